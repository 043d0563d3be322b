// The sentences about an episode. Each states only what the records support.
import { countOf, longestOf } from './request_stories.js';
import { refusalsOf, repliesOf, wasCounted } from './set_ballots.js';
import { entriesText, roughSpan, span } from './set_scene.js';
import { timerOf } from './set_sequence.js';
import { alternativesText, listText, many } from './words.js';
/** @import { Episode } from './set_episodes.js' */
/** @import { Logs } from './set_logs.js' */
/** @import { ClientRequest, Fact, PageEvent } from './set_records.js' */
/** @import { Passage } from './set_scene.js' */

/** @type {Record<string, string>} */
const transferReasons = {
  step_down: 'It was asked to step down.', step_up: 'Another member was asked to step up.', priority: 'Another member has a higher priority.',
  disk_space: 'Its disk is nearly full.', shutdown: 'It is shutting down.', removed: 'It was removed from the set.', ineligible: 'It may no longer be primary.',
};
/** @type {Record<string, string>} */
const withheldReasons = {
  arbiter: 'is an arbiter', priority: 'has priority 0', frozen: 'is frozen', maintenance: 'is in maintenance mode', shutdown: 'is shutting down', locked: 'is locked',
  disk_full: 'has a full disk', removed: 'was removed', starting: 'is still starting', old_config: 'has an old configuration',
};
/** @type {Record<string, (candidate: string) => string>} */
const refusalReasons = {
  has_primary: () => 'it still trusted its primary', older_log: candidate => `${candidate} had an older log`, already_voted: () => 'it had already voted in that term',
  lower_term: () => 'it knew a higher term', installing: () => 'it was copying the data', not_voter: () => 'it has no vote',
};
/** @type {Record<string, string>} */
const verdicts = {
  'no majority': 'Too few members can vote.', 'no candidate': 'No remaining member can become primary.', electing: 'Enough members are running for an election.',
  partitioned: 'No electable member can reach a majority.',
};

/** @param {(string | false | undefined | null | 0)[]} parts */
const join = (...parts) => parts.filter(Boolean).join(' ');
/** @param {number} voters */
export const majorityOf = voters => Math.floor(voters / 2) + 1;
/** @param {PageEvent | null} health */
export const verdictText = health => verdicts[health?.condition] ?? '';

export class Wording {
  /** @param {Episode} e */
  constructor(e) {
    this.e = e;
    this.old = e.old ? this.name(e.old.host) : 'the old primary';
    this.next = e.next ? this.name(e.next.host) : '';
    this.error = 2 * Math.max(0, ...e.facts.map(f => f.skew));
    this.lostMajority = e.facts.some(f => f.kind === 'stepped_down' && f.host === e.old?.host && f.reason === 'no_majority');
    this.hasRollbacks = e.recording.readings.some(r => r.rollbacks);
    this.isRealistic = e.recording.readings.some(r => r.failoverTimeMs);
  }

  /** @param {string} host */
  name(host) { return this.e.recording.nameOf(host); }

  /** @param {string[]} hosts */
  names(hosts) { return listText(this.e.recording.byName(hosts).map(host => this.name(host))); }

  /** Returns the members whose votes the winner counted, without the winner. */
  electors() {
    const ballot = this.e.final?.ballots.at(-1);
    return ballot?.replies.filter(r => wasCounted(ballot, r)).map(r => r.peer) ?? [];
  }

  /** Returns what happened to the old primary, as a predicate and as a word for the timeline. */
  fault() {
    const { cause, absence, facts } = this.e;
    if (cause === 'handover' && facts.some(f => f.kind === 'transfer' && f.reason === 'shutdown')) return ['shut down', 'shut down'];
    if (cause === 'step down' && this.lostMajority) return ['lost its majority', 'stepped down'];
    if (cause === 'handover' || cause === 'step down') return ['stepped down', 'stepped down'];
    if (absence?.word === 'killed') return ['was killed', 'killed'];
    if (cause === 'exit') return ['exited', 'exited'];
    if (cause === 'restart') return ['restarted', 'restarted'];
    if (absence?.kind === 'stalled') return [`${absence.word === 'paused' ? 'was paused' : 'stalled'} for ${span(absence.to - absence.from)}`, absence.word];
    if (absence?.word === 'paused') return ['was paused', 'paused'];
    if (this.e.isolated) return ['was cut off', 'cut off'];
    return cause === 'silence' ? ['fell silent', 'silent'] : ['lost its role', 'replaced'];
  }

  /** Names the other members that were away when the outage began. */
  absentees() {
    const { hosts, lives, old, fault } = this.e;
    const away = hosts.filter(host => host !== old?.host && (lives.get(host)?.absenceAt(fault)?.kind ?? 'unknown') !== 'unknown');
    return away.length ? `${this.names(away)} ${away.length > 1 ? 'were' : 'was'} not responding.` : '';
  }

  /** Returns a member that was not eligible when its timer expired, and the reason. */
  withheld() {
    const { facts, next } = this.e, f = facts.find(x => x.kind === 'withheld' && x.t <= (next?.t ?? Infinity) && x.host !== next?.host);
    const reason = f && (withheldReasons[f.reason] ?? 'is not eligible');
    return f && { host: f.host, t: f.t, reason, text: `${this.name(f.host)} ${reason}, so it does not stand.` };
  }

  mark() {
    const { kind, cause, old, absence } = this.e;
    if (kind === 'doubt' && !absence) return `${this.old} suspected`;
    return old ? `${this.old} ${this.fault()[1]}` : cause === 'start' ? 'first election' : `${this.next} elected`;
  }

  /** @returns {Passage} */
  headline() {
    const { kind, cause, old, next, fault, facts, comeback } = this.e;
    if (kind === 'doubt') {
      if (this.e.absence) return [`${this.old} ${this.fault()[0]}, and kept its role`, join('No other member was elected meanwhile.', this.absentees())];
      const doubters = facts.filter(f => (f.kind === 'timeout' || f.kind === 'postponed') && f.t <= (this.e.end ?? Infinity)).map(f => f.host);
      return [`${this.names(doubters)} lost contact with the primary ${this.old}`, 'No other member was elected. The arrows show the recorded messages.'];
    }
    if (!next) return [`${this.old} ${this.fault()[0]}, and no member has taken over`, join(`An election needs ${majorityOf(this.e.voters)} of ${this.e.voters} votes.`, verdictText(this.e.recording.health), this.clientText())];
    if (!old) return [`${this.next} became ${cause === 'start' ? 'the first primary' : `the primary in term ${next.term}`}`, cause === 'start' ? 'A new set starts with an election.' : 'No record shows what happened to the previous primary.'];
    const after = cause === 'unknown' || cause === 'restart' ? '' : ` after ${roughSpan((next.writable ?? next).t - fault, this.error)}`;
    const outcome = next.host === old.host ? 'was elected again' : `${this.next} ${next.writable || !next.won ? 'took over' : 'was elected'}`;
    const repeated = this.e.rounds.some(r => r !== this.e.final && r.t >= this.e.asked) && next.t - this.e.asked > 500;
    const obstacles = cause === 'exit' && !this.isRealistic && this.e.asked - fault > 1000 && join(this.absentees(), this.withheld()?.text);
    const why = repeated ? join(this.absentees(), `The election needed several rounds, and took ${span(next.t - this.e.asked)}.`) : obstacles || {
      exit: this.isRealistic ? 'Its port was closed, but --realistic makes the members wait for the failover time.' : 'The closed port showed the exit at once, without an election timeout.',
      silence: this.e.isolated ? 'It kept running, but the others could not hear it, and waited for a timeout.' : 'No connection was refused, so only a timeout could reveal the fault.',
      handover: `${this.old} chose its successor, so no member waited for an election timeout.`,
      'step down': this.lostMajority ? join(this.absentees(), 'A primary that hears from no majority steps down.') : 'It named no successor, so the others waited for a timeout.',
      restart: this.e.voters > 1 ? 'No surviving record shows its exit.' : 'A set with one voter has no primary while that member is down.',
      start: '', unknown: 'No record shows how the others noticed.',
    }[cause];
    const rolledBack = comeback?.rollback && `${this.old} rolled back ${many(comeback.rollback.writes, 'write')}.`;
    return [`${this.old} ${this.fault()[0]}, and ${outcome}${after}`, join(why, rolledBack || this.clientText())];
  }

  /** Sums up the recorded requests. Without a record, only the page's writer knows what a client saw. */
  clientText() {
    const { insert, met } = this.e, running = met.filter(r => r.running), failed = met.filter(r => r.code), left = met.filter(r => r.clientLeft), errors = [...new Set(failed.map(r => r.error))];
    const trouble = join(running.length && `${many(countOf(running), 'request is', 'requests are')} still waiting.`, left.length && `${many(countOf(left), 'request')} ended because the client left.`,
      failed.length && `${many(countOf(failed), 'request')} failed with ${errors.length > 2 ? `${errors.length} different errors` : alternativesText(errors)}.`,
      failed.length && failed.every(r => r.retryable && /NotWritable|ReplStateChange/.test(r.error)) && 'A driver retries such a write.');
    const writer = insert && `The page’s writer ${insert.errors ? 'saw an error' : 'saw no error'}`;
    if (!met.length) return writer ? `${writer} and waited ${span(insert.ms)}.` : '';
    return join(trouble || `${many(countOf(met), 'request')} waited ${countOf(met) > 1 ? 'up to ' : ''}${span(longestOf(met))}.`, writer && (!trouble || !this.e.routing) && `${writer}.`);
  }

  /** @returns {Passage} */
  lastWrite() {
    const { write, voters, old } = this.e;
    if (!old) return ['There was no known primary', 'No record shows an earlier write.'];
    if (!write) return ['The last write is unknown', 'No surviving record shows it.'];
    const enough = `${majorityOf(voters)} of ${voters} members have stored`;
    if (this.hasRollbacks) return ['A majority stores an entry', `Entry ${write.index} is safe once ${enough} it. A write with w: 1 does not wait for that.`];
    if (write.noop) return ['A majority stores each entry', `${this.old} acknowledges a write only after ${enough} it. Entry ${write.index} is an internal one.`];
    return ['A majority stores a write', `${this.old} replies only after ${enough} entry ${write.index}.`];
  }

  /** @returns {Passage} */
  notice() {
    const { cause, facts, hosts, fault, rounds, asked } = this.e;
    const timers = hosts.flatMap(host => { const timer = timerOf(this.e, host); return timer ? [{ host, ...timer }] : []; }).sort((a, b) => a.to - b.to);
    if (cause === 'handover') {
      const transfer = facts.find(f => f.kind === 'transfer'), successor = facts.find(f => f.kind === 'transfer_received')?.host;
      return [`${this.old} hands over`, join(transferReasons[transfer?.reason], successor && `It waits until ${this.name(successor)} has its whole log, and asks it to take over.`)];
    }
    if (cause === 'restart') return [`${this.old} starts again`, 'The exact time of its exit is unknown. A restarted member is not the primary until it wins an election.'];
    if (cause === 'exit') {
      const refused = facts.filter(f => f.kind === 'connection_refused' && f.t <= asked), several = new Set(refused.map(f => f.host)).size > 1;
      const who = several ? 'The secondaries notice' : `${this.name(refused[0]?.host ?? timers[0]?.host ?? '')} notices`;
      const withheld = this.withheld(), delayed = withheld && asked - withheld.t > 500 && withheld.text;
      const wait = this.isRealistic ? 'The election waits for the failover time.' : delayed || (several && 'The secondaries’ waits differ, to avoid a split vote.');
      return [`${who} the exit`, join(`${this.old} closes its connections, and refuses new ones${refused[0] ? ` ${span(refused[0].t - fault)} later` : ''}.`, wait)];
    }
    const first = timers.find(timer => timer.fires), doubted = rounds.some(r => r.t < asked && refusalsOf(r).length);
    if (cause === 'step down') return [`${this.old} steps down`, join(this.lostMajority ? 'It has not heard from a majority for an election timeout.' : 'It names no successor.', first && 'The others then wait for their timeouts.')];
    if (!first && timers.length) return ['Only silence shows the fault', 'The secondaries have noticed it, and wait for the failover time.'];
    if (!first) return cause === 'start' ? ['The members know no primary', 'A member starts an election.'] : ['The detection is unknown', 'No record shows who noticed the fault.'];
    return ['Only silence shows the fault',
      join(`${this.name(first.host)} gives up first, after ${span(first.ms)}.`, doubted ? 'Its pre-vote fails, because one member’s doubt is not enough.' : 'Each secondary waits for a random time.')];
  }

  /** Describes the demonstration's requests to a primary that is cut off. @param {ClientRequest[]} requests @returns {Passage | undefined} */
  isolatedWrites(requests) {
    const [write, local, majority] = ['write', 'local', 'majority'].map(step => requests.findLast(r => r.step === step && !r.error));
    if (!write || !local || !majority) return undefined;
    return [`${this.old} still acknowledges w: 1`, `A local read returns stock: ${local.value}, and a majority read stock: ${majority.value}. The secondaries hear nothing, and wait.`];
  }

  /** @param {ClientRequest[]} requests @returns {Passage | undefined} */
  successorRead(requests) {
    const read = requests.find(r => r.step === 'successor' && !r.error);
    return read && [`${this.next} returns stock: ${read.value}`, `The writes of ${this.old} after the cut have never reached it.`];
  }

  /** Explains the first refusal of each kind. @param {number} from @param {number} to */
  refusals(from, to) {
    const texts = new Map();
    for (const round of this.e.rounds.filter(r => r.t >= from && r.t < to)) {
      for (const { peer, answer } of refusalsOf(round)) {
        const reason = refusalReasons[answer?.reason]?.(this.name(round.host));
        if (!texts.has(answer?.reason)) texts.set(answer?.reason, `${this.name(peer)} refused ${this.name(round.host)}${reason ? `, because ${reason}` : ' for an unknown reason'}.`);
      }
    }
    return [...texts.values()].slice(0, 2).join(' ');
  }

  /** @returns {Passage} */
  election() {
    const { next, rounds, final, asked, voters, cause } = this.e, failed = rounds.filter(r => r !== final && r.t >= asked);
    const withheld = this.withheld(), abstains = withheld?.text;
    const unanswered = failed.length > 0 && failed.every(r => !refusalsOf(r).length && !r.won && r.ballots.every(b => b.preVote));
    if (!next) {
      const why = unanswered ? `Too few members answer, and a candidate needs ${majorityOf(voters)} of ${voters} votes.` : this.refusals(asked, Infinity);
      return [rounds.length ? 'No candidate has won' : 'No member has asked for votes', join(why, abstains) || 'The set has no primary.'];
    }
    if (voters === 1) return [`${this.next} elects itself`, 'It is the only voter, so its own vote is a majority.'];
    const title = next.won ? `${this.next} wins with ${next.won.votes} of ${next.won.voters} votes` : `${this.next} wins term ${next.term}`;
    const interim = failed.findLast(r => r.won), split = failed.some(r => !r.won && refusalsOf(r).some(x => x.answer?.reason === 'already_voted'));
    if (interim?.won?.caretaker) return [title, `${this.name(interim.host)} won first. It ${withheld?.host === interim.host ? withheld.reason : 'is not eligible'}, so it only passed on its log and its role.`];
    if (interim) return [title, `${this.name(interim.host)} won first, but it lost that role before it accepted writes.`];
    if (split) return [title, 'Candidates split the vote at first, because each member votes once in a term. Random timers break the tie.'];
    if (!final) return [title, 'No record of the votes has survived.'];
    if (failed.some(r => refusalsOf(r).length)) return [title, this.refusals(asked, Infinity)];
    if (unanswered && failed.some(r => repliesOf(r).some(x => x.granted === undefined))) return [title, 'Earlier rounds failed, because too few members answered.'];
    if (failed.length) return [title, 'An earlier round ended without a known winner.'];
    if (cause === 'handover' && !final.ballots[0].preVote) return [title, 'It has the whole log, and asks for votes without a pre-vote.'];
    const trial = rounds.some(r => r.t < asked) ? `Now a majority ${next.host === this.e.old?.host ? 'knows no primary' : `has given up on ${this.old}`}, and the winner’s log is new enough.` : 'It asks first, and its log is new enough.';
    return [title, join(trial, abstains || (!rounds.some(r => r.t < asked) && final.ballots[0].preVote && 'A pre-vote is a trial that changes no term.'))];
  }

  /** @returns {Passage} */
  commit() {
    const { next } = this.e;
    if (next?.writable) return [`${this.next} commits in the new term`, 'That commits all earlier entries too. Only now does it accept writes.'];
    return next?.won ? [`${this.next} must commit in the new term`, 'It accepts no writes until a majority has stored an entry of that term.'] : ['The first commit is unknown', `The records of ${this.next} have not survived.`];
  }

  /** @returns {Passage} */
  resume() {
    const { routing, insert, met, example, cause } = this.e, r = example ?? met[0];
    const title = routing?.found ? `The router finds ${this.next}` : insert && !r ? `The writer finds ${this.next}` : `${this.next} accepts requests`;
    if (r) return [title, `${/^[aeiou]/.test(r.command) ? 'An' : 'A'} ${r.command} met this failover. ${r.text}`];
    if (insert) return [title, 'Like a driver, it sends its insert to the primary, and waits for the reply or an error. A retryable write is applied only once.'];
    return [title, join('No record shows what the clients saw.', cause === 'silence' && !routing && `A request that was sent to ${this.old} can hang until that member responds or the driver gives up.`)];
  }

  /** @returns {Passage} */
  comeback() {
    const { comeback, old, next, until } = this.e;
    if (!old || !next) return ['No member has to return', 'No earlier primary is known.'];
    if (old.host === next.host) return [`${this.old} is the primary again`, 'It had to win an election like any other member.'];
    const isAway = until === Infinity && (this.e.lives.get(old.host)?.absenceAt(Number.MAX_VALUE)?.kind ?? 'unknown') !== 'unknown';
    if (!comeback) return [isAway ? `${this.old} has not returned yet` : `No record shows a return of ${this.old} in term ${next.term}`, 'When it hears of a higher term, it becomes a secondary and catches up.'];
    const discarded = comeback.discarded.reduce((sum, f) => sum + f.to - f.from + 1, 0), caughtUp = comeback.facts.some(f => f.kind === 'caught_up');
    const rest = [`learns of term ${next.term}`, ...discarded ? [`discards ${many(discarded, 'entry', 'entries')}`] : [], ...caughtUp ? ['catches up'] : []];
    if (comeback.restarted) return [`${this.old} returns as a secondary`, `It restarts, ${listText(rest)}.`.replace('restarts, learns', rest.length > 1 ? '$&' : 'restarts and learns')];
    if (comeback.facts.some(f => f.kind === 'stood_still')) return [`${this.old} runs again and steps down`, `It still considers itself primary. Then it ${listText(rest)}.`];
    return [`${this.old} follows ${this.next}`, join(this.lostMajority && 'It had stepped down without a majority.', `It ${listText(rest)}.`)];
  }

  /** @param {Logs} logs @returns {Passage | undefined} */
  lastWriteNote({ members }) {
    const { write } = this.e;
    if (!write) return undefined;
    const unaware = members.some(log => log.last >= write.index && log.commit < write.index && log.host !== this.e.old?.host);
    return [write.acknowledged ? `The client has its reply for entry ${write.index}.` : `A majority has stored entry ${write.index}.`,
      unaware ? 'A secondary applies it only after it has heard that it is committed.' : 'The secondaries have heard that it is committed, and have applied it.'];
  }

  /** @param {Logs} logs @returns {Passage | undefined} */
  noticeNote({ members }) {
    const { old, cause, fault, asked } = this.e, log = members.find(m => m.host === old?.host);
    const isUnrecorded = cause === 'exit' && this.e.lives.get(old?.host ?? '')?.absenceAt(fault - 1e-3)?.kind === 'unknown';
    if (log?.pending) return [`Only a minority has ${entriesText(log.pending[0], log.pending[1])}.`, `${this.old} has acknowledged such writes with w: 1, and local reads see them. Majority reads do not.`];
    if (cause === 'handover') return ['A handover loses no entry.', 'The primary accepts no further entry until its successor has all of them. Open transactions are aborted, as in any failover.'];
    if (cause === 'silence')
      return ['Silence proves nothing.', join('After a kill, a closed port usually shows the exit at once. A paused or cut-off member closes no port, so the others must wait.', this.refusals(fault, asked))];
    return log?.open ? [`The end of ${this.old}’s log is unknown.`, join('It may have stored entries that it never sent.',
      this.hasRollbacks ? 'Only w: 1 can have acknowledged those.' : 'None of those was acknowledged.', isUnrecorded && 'The hatched part of its lane is the time from its last message until its exit.')] : undefined;
  }

  /** @param {Logs} logs @returns {Passage} */
  electionNote({ members }) {
    const rule = 'A member never votes for a candidate whose log is older than its own.', electors = this.electors();
    const ends = new Set([this.e.final?.host, ...electors].map(host => members.find(log => log.host === host)?.last));
    if (!electors.length) return ['A candidate needs a majority.', 'Two majorities always share a member, so a term cannot have two primaries.'];
    return [`${this.names(electors)} voted for ${this.next} in term ${this.e.next?.term}.`, join('Terms number the elections.', ends.size === 1 && [...ends][0] && 'These members’ logs end with the same entry.', rule)];
  }

  /** @returns {Passage | undefined} */
  commitNote() {
    const { write, voters } = this.e, subject = write ? `entry ${write.index}` : 'that entry';
    if (voters === 1) return undefined;
    return [write ? `${write.acknowledged ? 'The acknowledged entry' : 'Entry'} ${write.index} is safe.` : 'A committed entry is safe.',
      `A majority had it, and a majority voted. They share a member, which would have refused a candidate without ${subject}.`];
  }

  /** @returns {Passage | undefined} */
  resumeNote() {
    const { voters, old, next, routing, insert, example } = this.e;
    if (voters === 1) return undefined;
    return [`${majorityOf(voters)} of ${voters} members are a majority.`, join(
      old && old.host !== next?.host && voters > 2 ? `The set can commit new writes without ${this.old}.` : 'They suffice to commit new writes.',
      (insert || example?.code === 0) && 'This step omits the arrows of their replication.', routing?.found && `The router finds ${this.next} by its reply to the command hello.`)];
  }

  /** @returns {Passage | undefined} */
  comebackNote() {
    const { comeback, next } = this.e;
    if (!comeback) return undefined;
    const { discarded, rollback, facts, refused } = comeback;
    const refusal = refused && `${this.name(refused.host)} refused its ${refused.from ? entriesText(refused.from, refused.to) : 'heartbeat'}, because term ${refused.ofTerm} was over.`;
    if (!discarded.length) return facts.some(f => f.kind === 'first_append') ? [`${this.old} had nothing to discard.`, join(`The log of ${this.next} contains all its entries.`, refusal)] : undefined;
    const entries = entriesText(Math.min(...discarded.map(f => f.from)), Math.max(...discarded.map(f => f.to)));
    if (rollback) {
      const file = rollback.files[0]?.path.replace(/.*\/(?=rollback\/)/, '').replaceAll('`', '\'');
      return [`${this.old} rolls back ${many(rollback.writes, 'write')}.`, join(`No majority had stored ${entries}.`, file && `It saved ${many(rollback.documents, 'document')} in \`${file}\``)];
    }
    const acknowledged = discarded.some(f => f.pending) ? 'Writes with w: 1 in there are lost.' : 'No write was acknowledged without a majority.';
    return ['An old primary can commit nothing.', join(refusal, `No majority stored its ${entries}, and the log of term ${next?.term} replaces that part.`, acknowledged)];
  }

  /** Returns the verdicts on the writes. Only the page's own writer can show that none was lost. @returns {Passage[]} */
  results() {
    const { recording, next, comeback, insert, until } = this.e, check = next && insert && recording.checks.find(c => c.t > next.t && c.t < until);
    if (comeback?.rollback) return [[`${many(comeback.rollback.writes, 'write was', 'writes were')} rolled back.`, 'Only w: 1 acknowledges a write that no majority has.']];
    if (!check) return [];
    return [check.lost ? [`${many(check.lost, 'acknowledged write is', 'acknowledged writes are')} missing.`, 'The writer has read its inserts back.']
      : ['No acknowledged write was lost.', 'The writer has read all of them back.']];
  }
}
