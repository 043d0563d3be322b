// Divides the records of a set into episodes, and finds the facts of each. Nothing here depends on the fault that a user has requested.
import { refusalsOf, repliesOf, roundsOf } from './set_ballots.js';
import { isSuspicion, Life, reignsOf } from './set_lives.js';
import { onsetOf } from './set_onset.js';
/** @import { RequestRecord, RequestStep } from './request_stories.js' */
/** @import { Round } from './set_ballots.js' */
/** @import { Absence, Reign } from './set_lives.js' */
/** @import { Cause, Onset } from './set_onset.js' */
/** @import { ClientRequest, Fact, Recording } from './set_records.js' */

/**
 * @typedef {{t: number, index: number, term: number, noop: boolean, holders: Fact[], acknowledged?: Record<string, any>}} LastWrite The last entry that a majority stored before the fault.
 *   `holders` are the secondaries' records of it, and `acknowledged` names its `command` if the router or the writer has received its reply.
 * @typedef {{host: string, lastWrite?: Fact, lost?: Fact, found?: Fact}} Routing
 * @typedef {{t: number, facts: Fact[], restarted: boolean, discarded: Fact[], refused?: Fact, rollback?: Record<string, any>}} Comeback
 *   The old primary's records from the end of its absence until it has caught up. `refused` is another member's record of its stale message.
 *
 * @typedef {object} Episode
 * @property {'failover' | 'outage' | 'doubt'} kind An outage has no winner yet. In a doubt, a member suspects a primary that keeps its role.
 * @property {Recording} recording
 * @property {Map<string, Life>} lives
 * @property {string[]} hosts
 * @property {Record<string, any>[]} config
 * @property {number} voters
 * @property {Cause} cause
 * @property {Reign} [old]
 * @property {Reign} [next]
 * @property {number} heard the last message of the old primary
 * @property {number} fault the start of the outage, as exactly as it is known
 * @property {boolean} dated true if the records prove `fault`, so that durations may count from it
 * @property {boolean} [late] true if the fault can be much older than `fault`
 * @property {Fact} [trigger] the record of the handover or of the step-down
 * @property {number} asked the start of the election
 * @property {number} [end] of a doubt
 * @property {number} until the start of the next episode
 * @property {Fact[]} facts from `heard` to `until`
 * @property {Round[]} rounds up to the winner's
 * @property {Round} [final] the winner's round
 * @property {Absence} [absence] of the old primary
 * @property {boolean} [isolated] true if the old primary kept running while the others could not hear it
 * @property {LastWrite} [write]
 * @property {Routing} [routing]
 * @property {RequestRecord[]} met the recorded requests that the outage has held or failed, with the running and the longest first
 * @property {RequestRecord & {t: number}} [example] the first of them that began in the picture's router before the outage ended
 * @property {ClientRequest} [insert] the writer's insert that waited for this failover
 * @property {Comeback} [comeback]
 * @property {boolean} [departs] true if the old primary has shut down, and no record shows its return
 */

/** The members notice a failure within about this time after the last message. */
const onsetMs = 1000;
const failoverErrors = /HostUnreachable|Network|Socket|NotWritable|NotPrimary|ReplStateChange|SteppedDown|Shutdown/;
/** A request with such a main wait has not waited for a failover that merely overlaps it. */
const unrelatedWaits = ['hold', 'criticalSection', 'lock', 'fsyncLock', 'session', 'ddl', 'delay', 'cut'];

/** @param {Episode} e @returns {Routing | undefined} */
function routingOf({ recording, heard, until, next, met }) {
  const facts = recording.routerFacts.filter(f => f.t >= heard && f.t < until);
  const routings = [...new Set(facts.map(f => f.host))].map(host => {
    const own = facts.filter(f => f.host === host), found = next && own.find(f => f.kind === 'primary_found' && f.term === next.term);
    const before = (/** @type {string} */ kind) => own.find(f => f.kind === kind && f.t <= (found?.t ?? Infinity) + 1000);
    return { host, found, lastWrite: before('last_write'), lost: before('primary_lost') };
  });
  const weight = (/** @type {Routing} */ r) => Object.values(r).filter(Boolean).length + (recording.nameOf(r.host) === met[0]?.server ? 10 : 0);
  return routings.sort((a, b) => weight(b) - weight(a))[0];
}

/** Returns the recorded requests that waited for the set during the outage, or that got one of the errors of a failover. @param {Episode} e */
function requestsMeeting({ recording, heard, until, old, next, comeback }) {
  const { list, origin, isPlain } = recording.archive, over = next ? (next.writable ?? next).t : until, back = comeback?.facts.at(-1)?.t ?? until;
  /** @param {RequestRecord} r @param {RequestStep} s */
  function meets(r, s) {
    const from = r.start - origin + s.start, isOld = !!old && (s.on ?? s.by) === recording.nameOf(old.host);
    if ((!isPlain && s.set !== recording.set) || from + s.ms < heard - 2 || from > until) return false;
    // A client learns that it has lost its transaction only when it continues, and a transaction lives for a minute.
    if (s.errorName === 'NoSuchTransaction') return from < over + 60000;
    if (failoverErrors.test(s.errorName)) return from < (isOld ? Math.max(over, back) : over) + 1000;
    if (s.for === 'primary') return from < over + 1000;
    return !unrelatedWaits.includes(r.cause?.for) && s.for !== 'newData' && !(r.awaits && s.for === 'reply') && s.ms >= 100 && from < over && from + s.ms > heard + 100;
  }
  // A member's own reply is no step of its record.
  const stepsOf = (/** @type {RequestRecord} */ r) => (isPlain ? [...r.steps, { for: 'reply', on: r.server, start: r.ms, ms: 0, errorName: r.error }] : r.steps);
  return (list?.requests ?? []).filter(r => stepsOf(r).some(s => meets(r, s))).sort((a, b) => Number(!!b.running) - Number(!!a.running) || b.ms - a.ms);
}

/** @param {Episode} e */
function exampleOf({ recording, routing, met }) {
  const { origin, list } = recording.archive, isDrawn = (/** @type {RequestRecord} */ r) => list?.sources.length === 1 || r.server === recording.nameOf(routing?.host ?? '');
  const example = routing && met.find(r => isDrawn(r) && r.start - origin < (routing.found?.t ?? Infinity) + 200);
  return example && { ...example, t: example.start - origin };
}

/** Returns the only entry that arrived during an insert. The writer does not know its entries' timestamps. @param {Fact[]} copies @param {ClientRequest} insert */
function entryOf(copies, { t, ms }) {
  const during = copies.filter(f => !f.noop && f.t - f.receivedAgo >= t && f.t - f.receivedAgo <= t + ms);
  return during.every(f => f.index === during[0].index) ? during[0] : undefined;
}

/** @param {Episode} e @returns {LastWrite | undefined} */
function lastWriteOf({ recording, facts, old, voters, config, routing, insert, heard, asked, next }) {
  if (!old) return undefined;
  const isVoter = (/** @type {Fact} */ f) => config.some(m => m.host === f.host && m.votes);
  const copies = facts.filter(f => f.kind === 'last_append' && f.peer === old.host && f.entryTerm === old.term && f.t <= (next?.t ?? asked + 60000));
  const holdersOf = (/** @type {number} */ index) => [...new Set(copies.filter(f => f.last >= index).map(f => f.host))]
    .map(host => /** @type {Fact} */ (copies.find(f => f.host === host && f.index === index) ?? copies.findLast(f => f.host === host)));
  // A primary sends an entry before it has stored it, so its own copy counts only if the entry has survived.
  const hasSurvived = (/** @type {Fact} */ f) => !!next?.won && next.won.last >= f.index && next.won.lastTerm === f.entryTerm;
  const isReplied = (/** @type {Fact} */ f) => !next && String(f.ts) === String(routing?.lastWrite?.ts ?? '') && !recording.readings.some(r => r.rollbacks);
  const safe = copies.filter(f => 2 * (holdersOf(f.index).filter(isVoter).length + Number(hasSurvived(f) || isReplied(f))) > voters || f.commit >= f.index).sort((a, b) => b.index - a.index);
  const acknowledged = routing ? safe.find(f => f.ts && String(f.ts) === String(routing.lastWrite?.ts)) : insert?.previous && entryOf(safe, insert.previous), entry = acknowledged ?? safe[0];
  return entry && { t: Math.min(heard, entry.t - entry.receivedAgo), index: entry.index, term: entry.entryTerm, noop: !!entry.noop, holders: holdersOf(entry.index), acknowledged: acknowledged && (routing?.lastWrite ?? { command: 'insert' }) };
}

/**
 * Returns the rollback of a member's pending writes. If no record names it, it is the one that first appears after the discard.
 * @param {Recording} recording @param {Fact[]} own the member's records @param {number} from @param {number} until
 */
function rollbackOf({ readings, latest }, own, from, until) {
  const named = own.find(f => f.kind === 'rolled_back' && f.t >= from), cause = named ?? own.find(f => f.kind === 'discarded' && f.pending && f.t >= from);
  const all = [...readings, ...latest.values()].filter(r => r.run === cause?.run && r.rollbacks), before = all.findLast(r => r.t < from);
  if (named) return all.flatMap(r => r.rollbacks).findLast(r => r.id === named.id);
  const known = before?.rollbacks.at(-1)?.id ?? 0;
  return before && all.filter(r => r.t < until).flatMap(r => r.rollbacks).find(r => r.id > known);
}

/** Returns the old primary's processes that began to shut down before the election. @param {Fact[]} facts @param {Reign} old @param {Reign} next */
const stoppedRuns = (facts, old, next) => facts.filter(f => f.host === old.host && f.t > old.t && f.t < next.t && (f.kind === 'stopping' || (f.kind === 'transfer' && f.reason === 'shutdown'))).map(f => f.run);

/** @param {Episode} e @returns {Comeback | undefined} */
function comebackOf({ recording, facts, old, next, until }) {
  if (!old || !next || old.host === next.host) return undefined;
  // A primary that shuts down follows its successor for a moment, which is no return.
  const stopped = stoppedRuns(recording.facts, old, next), own = facts.filter(f => f.host === old.host && !stopped.includes(f.run)), following = own.find(f => f.kind === 'following' && f.term === next.term);
  if (!following) return undefined;
  // Messages that have waited in a buffer report an old commit point, so `caught_up` can precede the first new entry.
  const since = own.filter(f => f.run === following.run && f.term === next.term && f.t >= following.t);
  const end = since.findLast(f => ['caught_up', 'first_append', 'discarded', 'snapshot'].includes(f.kind) && since.find(x => x.kind === f.kind) === f) ?? following;
  const woke = own.findLast(f => (f.kind === 'started' || f.kind === 'stood_still') && f.t <= following.t);
  const learned = own.find(f => f.term === next.term && f.run === following.run) ?? following, t = Math.min(woke?.t ?? Infinity, learned.t);
  return {
    t, facts: own.filter(f => f.t >= t && f.t <= end.t), restarted: own.some(f => f.kind === 'started' && f.t <= following.t),
    discarded: own.filter(f => f.kind === 'discarded' && f.term > old.term && f.term <= next.term), rollback: rollbackOf(recording, own, t, until),
    refused: facts.find(f => f.kind === 'stale_append' && f.peer === old.host && f.t > t - 1000 && f.t < end.t + 1000),
  };
}

/** Returns true if the old primary has shown that it ran while the others could not hear it. @param {Episode} e */
function ranOn({ recording, facts, old, next, fault, lives }) {
  if (!old) return false;
  const noticed = facts.find(isSuspicion)?.t ?? fault;
  const signs = [...[...facts, ...recording.readings].filter(f => f.host === old.host && f.term === old.term && f.t > fault + onsetMs / 2 && (f.t < noticed || f.reason === 'no_majority') && !recording.runs.get(f.run)?.suspended),
    ...recording.sightings.filter(s => s.host === old.host && s.role.endsWith('cut off') && s.t > fault && s.t < fault + 3 * onsetMs),
    ...recording.requests.filter(r => r.member === old.host && !r.error && r.t > fault && r.t < (next?.t ?? Infinity))];
  return signs.some(({ t }) => !lives.get(old.host)?.absences.some(a => a.to > fault && a.from < t));
}

/** Returns the start of the election. A pre-vote that fails because the voter still has a primary belongs to the detection. @param {Episode} e */
function electionStart({ rounds, final, old, next, fault }) {
  const isPremature = (/** @type {Round} */ r) => r !== final && refusalsOf(r).some(reply => reply.answer?.reason === 'has_primary' && reply.answer.primary === old?.host);
  const serious = rounds.slice(rounds.findLastIndex(isPremature) + 1).filter(r => r === final || r.host !== old?.host || !next || r.host === next.host || repliesOf(r).some(x => x.answer));
  return Math.max(fault, Math.min(serious[0]?.t ?? Infinity, (final ?? next)?.t ?? Infinity));
}

/**
 * @typedef {{recording: Recording, lives: Map<string, Life>, rounds: Round[]}} Survey
 * @typedef {Onset & {kind: Episode['kind'], old?: Reign, next?: Reign, end?: number}} Outline
 * @param {Survey} survey @param {Outline} outline @param {number} until @returns {Episode}
 */
function episodeOf({ recording, lives, rounds: all }, outline, until) {
  const { old, next, heard, fault } = outline, end = outline.end ?? (next ? next.t : until);
  const facts = recording.facts.filter(f => f.t >= heard - 1e-3 && f.t < until), config = recording.configAt(next?.t ?? heard);
  const rounds = all.filter(r => r.t >= heard && r.t <= end && r.ballots[0].term <= (next?.term ?? Infinity) && !(old && r.won && r.won.term <= old.term));
  const involved = [...facts.filter(f => f.t <= end).map(f => f.host), ...rounds.flatMap(r => [r.host, ...repliesOf(r).map(x => x.peer)]), old?.host ?? [], next?.host ?? []];
  /** @type {Episode} */
  const e = {
    ...outline, recording, lives, config, until, facts, rounds, met: [], asked: fault, hosts: recording.byName([...config.map(m => m.host), ...involved.flat()]),
    voters: next?.won?.voters ?? config.filter(m => m.votes).length,
    final: rounds.findLast(r => r.host === next?.host && r.ballots.some(b => !b.preVote && b.term === next.term)),
  };
  e.asked = electionStart(e);
  // A later failure of the old primary is not the cause of this outage.
  const absences = old ? lives.get(old.host)?.absences.filter(a => a.kind !== 'unknown' && a.to > fault && a.from < Math.min(e.asked, end, fault + onsetMs) + 1e-3) : [];
  const isFitting = (/** @type {Absence} */ a) => (e.cause === 'exit' ? a.kind === 'exited' || a.word === 'unreachable' : e.cause !== 'silence' ? !a.suspected && a.from <= fault + 1e-3 : (a.kind !== 'exited' && (a.kind !== 'stalled' || a.to > fault + onsetMs / 2)));
  e.absence = e.trigger ? undefined : absences?.filter(isFitting).sort((a, b) => a.from - b.from)[0];
  if (e.kind === 'doubt') return e;
  e.isolated = e.cause === 'silence' && !e.absence && ranOn(e);
  e.comeback = comebackOf(e);
  e.departs = !e.comeback && !!old && !!next && stoppedRuns(recording.facts, old, next).length > 0;
  if (old) e.met = requestsMeeting(e);
  e.routing = routingOf(e);
  e.example = exampleOf(e);
  e.insert = next && recording.inserts.filter(i => i.t < (next.writable ?? next).t && i.t + i.ms > next.t).sort((a, b) => b.ms - a.ms)[0];
  e.write = lastWriteOf(e);
  return e;
}

/** Returns true if there is evidence that the last known primary has lost its role. @param {Survey} survey @param {Reign} reign @param {Fact[]} facts since its election */
function isOver({ lives }, reign, facts) {
  const life = lives.get(reign.host), { role, term } = life?.roleAt(Infinity) ?? {}, holdsOffice = role === 'primary' || (role === 'elected' && !reign.served);
  if (facts.some(f => f.term > reign.term) || (role !== 'unknown' && (!holdsOffice || term !== reign.term))) return true;
  return !!life?.absences.some(a => a.kind === 'exited' && a.from > reign.t && a.to === Infinity);
}

/** Returns true if the members still suspect the last known primary. @param {Survey} survey @param {Reign} reign @param {Fact[]} facts since its election */
function isDoubted({ recording, lives }, reign, facts) {
  const life = lives.get(reign.host);
  const doubters = [...new Set(facts.filter(isSuspicion).map(f => f.host))].filter(host => {
    const last = facts.findLast(f => f.host === host && (isSuspicion(f) || f.kind === 'following'));
    return last?.kind !== 'following';
  });
  return doubters.length > 0 && (2 * doubters.length >= recording.configAt(Infinity).filter(m => m.votes).length || !!life?.absenceAt(Number.MAX_VALUE));
}

/** Returns the suspicions that did not replace a primary. @param {Reign} reign @param {Fact[]} facts of its time @returns {Outline[]} */
function doubtsOf(reign, facts) {
  /** @type {Outline[]} */
  const doubts = [];
  for (const f of facts.filter(x => isSuspicion(x) && x.term === reign.term)) {
    const heard = Math.max(reign.t, f.t - (f.silenceMs ?? 0)), before = doubts.at(-1);
    const end = facts.find(x => x.kind === 'following' && x.host === f.host && x.t > f.t)?.t ?? facts.at(-1)?.t ?? f.t;
    if (before && heard <= (before.end ?? 0)) before.end = Math.max(before.end ?? 0, end);
    else doubts.push({ kind: 'doubt', old: reign, cause: 'silence', heard, fault: heard, dated: false, end });
  }
  return doubts;
}

/** Returns the episodes of a set by time. @param {Recording} recording @returns {Episode[]} */
export function episodesOf(recording) {
  recording.sort();
  const { facts } = recording, reigns = reignsOf(recording);
  const hosts = new Set([...facts.flatMap(f => [f.host, f.peer ?? f.host]), ...[...recording.readings, ...recording.latest.values()].flatMap(r => r.members?.map((/** @type {any} */ m) => m.host) ?? []), ...recording.probes.keys()]);
  const lives = new Map([...hosts].map(host => [host, new Life(recording, reigns, host)])), survey = { recording, lives, rounds: roundsOf(facts, lives) };
  const primaries = reigns.filter(r => r.established);
  const entryTerms = [...new Set([...facts.map(f => f.lastTerm), ...recording.readings.flatMap(r => r.terms?.map((/** @type {number[]} */ run) => run[1]) ?? [])])];
  /** @type {Outline[]} */
  const outlines = [];
  for (const [i, next] of [...primaries, undefined].entries()) {
    const known = primaries[i - 1], between = facts.filter(f => f.t >= (known?.t ?? -Infinity) && f.t <= (next?.t ?? Infinity));
    // Entries of a term without a known leader show that the records have missed a primary.
    const isMissed = (/** @type {number} */ term) => term > known.term && term < (next?.term ?? Infinity) && !reigns.some(r => r.term === term);
    // Without the winner's record, a term that has left no record can have had a primary too.
    const hasGap = known && next && !next.won && next.term > known.term + 1 && !facts.some(f => f.term > known.term && f.term < next.term);
    const old = known && !hasGap && !entryTerms.some(isMissed) ? known : undefined, happened = next ? !!old || !!next.won : old && isOver(survey, old, between);
    const found = happened || (old && isDoubted(survey, old, between)) ? onsetOf({ recording, lives, facts: between, old, next }) : undefined;
    // A suspicion without a cause is outdated: the primary has committed since, and the doubters' next records are still missing.
    const onset = !happened && found?.cause === 'unknown' && found.late ? undefined : found;
    // A suspicion that lasts until the primary has lost its majority belongs to that failover.
    const isSeparate = (/** @type {Outline} */ d) => !onset || ((d.end ?? 0) < onset.heard && (onset.trigger?.reason !== 'no_majority' || between.some(f => f.kind === 'following' && f.t === d.end)));
    if (old) outlines.push(...doubtsOf(old, between.filter(f => f.t < (onset?.heard ?? Infinity))).filter(isSeparate));
    if (onset) outlines.push({ kind: next ? 'failover' : 'outage', old, next, ...onset });
  }
  return outlines.map((outline, i) => episodeOf(survey, outline, outlines.slice(i + 1).find(o => o.kind !== 'doubt')?.heard ?? Infinity));
}
