// Turns an episode into the bands and arrows of its picture.
import { refusalsOf, wasCounted } from './set_ballots.js';
import { entriesText, span } from './set_scene.js';
/** @import { RequestRecord } from './request_stories.js' */
/** @import { Ballot, Reply, Round } from './set_ballots.js' */
/** @import { Details } from './set_details.js' */
/** @import { Fact } from './set_records.js' */
/** @import { Arrow, BandKind, Marks, Status } from './set_scene.js' */

/** The picture has room for this many failed rounds. It shows the first of each kind. */
const maxFailedRounds = 3;
/** Separates two marks that belong to the same record. */
const tick = 2e-6;

/** @type {Record<string, string[]>} */
const refusalLabels = {
  has_primary: ['no, I have\na primary'], older_log: ['no, your log\nis older', 'no, old\nlog'], already_voted: ['no, I have\nvoted', 'no,\nvoted'],
  lower_term: ['no, your\nterm is old', 'no, old\nterm'], installing: ['no, I am\ncopying'], not_voter: ['no, I have\nno vote'],
};

/** @param {Details} e @param {string} host */
const isArbiter = (e, host) => e.config.some(m => m.host === host && m.arbiter);

/** Returns the refusals of a member's pre-votes before the election began. @param {Details} e @param {string} host */
const earlyRefusals = (e, host) => e.rounds.filter(r => r.host === host && r.t < e.asked && r.ballots.every(b => b.preVote)).flatMap(refusalsOf);
/** Returns true if a member's pre-vote was refused before the election, and it has not stood in that election yet. @param {Details} e @param {string} host @param {number} t */
const wasPremature = (e, host, t) => earlyRefusals(e, host).some(r => r.t < t) && !e.rounds.some(r => r.host === host && r.t >= e.asked && r.t <= t);

/** Returns a member's role or absence at a time. @param {Details} e @param {string} host @param {number} t @returns {Status & {kind: BandKind, labels: string[]}} */
export function statusAt(e, host, t) {
  const member = e.members.get(host), absence = member?.absenceAt(t), { role, term } = member?.roleAt(t) ?? { role: 'unknown' };
  if (!absence && role === 'unknown') return { kind: 'unknown', labels: ['unknown', '?'], word: 'unknown', symbol: 'unknown' };
  if (absence) {
    const { kind, word, from, to } = absence, length = kind === 'stalled' && to < Infinity ? [`${word} for ${span(to - from)}`] : [];
    return { kind, labels: [...length, word, ...word === 'stood still' ? ['still'] : []], word, symbol: kind === 'exited' ? 'exited' : 'silent', bad: true };
  }
  if (role === 'primary' && term !== undefined && term < ((e.next && t > e.next.t ? e.next : e.old)?.term ?? 0))
    return { kind: 'primary', labels: [`still term ${term}`, `term ${term}`], word: 'old primary', symbol: 'primary', bad: true };
  if (role === 'primary') return { kind: 'primary', labels: [`primary, term ${term}`, 'primary'], word: 'primary', symbol: 'primary' };
  if (role === 'candidate' && wasPremature(e, host, t)) return { kind: 'secondary', labels: ['waits again', 'waits'], word: 'secondary', symbol: 'member' };
  // The records have the role "elected" for any leader that accepts no writes, which includes a primary that is giving up its role.
  if (role === 'elected' && member?.facts.some(f => f.t < t && f.term === term && f.role === 'primary'))
    return { kind: 'candidate', labels: ['steps down', 'ends'], word: 'steps down', symbol: 'member' };
  if (role === 'elected') return { kind: 'candidate', labels: [role, 'won'], word: role, symbol: 'member' };
  const word = isArbiter(e, host) ? 'arbiter' : role === 'follower' ? 'secondary' : role;
  return { kind: word === 'candidate' ? 'candidate' : 'secondary', labels: [word], word, symbol: 'member' };
}

/** Returns the time of a member's state in the first step. A member that was absent at the write has received it later. @param {Details} e @param {string} host */
export function lastWriteTime({ write, heard }, host) {
  const copy = write?.holders.find(f => f.host === host);
  return Math.min(heard, copy ? copy.t - copy.receivedAgo + 1 : write?.t ?? heard) - tick;
}

/** Returns the election timer of a secondary, if its records show one. @param {Details} e @param {string} host */
export function timerOf(e, host) {
  const own = e.facts.filter(f => f.host === host && f.term === e.old?.term && f.peer === e.old?.host && f.t < (e.next?.t ?? e.end));
  const timeout = own.find(f => f.kind === 'timeout'), refused = own.find(f => f.kind === 'connection_refused' && f.t < (timeout?.t ?? Infinity));
  if (timeout) {
    const ms = refused ? timeout.t - refused.t : timeout.silenceMs;
    return ms === undefined ? undefined : { from: Math.max(timeout.t - ms, e.heard), to: timeout.t, ms, fires: true };
  }
  const postponed = own.findLast(f => f.kind === 'postponed' && f.delayMs), planned = postponed ?? refused, from = refused?.t ?? e.heard;
  if (!planned) return undefined;
  const ended = e.facts.find(f => f.host === host && f.t > planned.t && (f.term > planned.term || f.role !== 'follower'));
  return { from, to: ended?.t ?? Infinity, ms: planned.t - from + planned.delayMs, fires: false };
}

/** @param {Marks} marks @param {Details} e @param {string} host @param {[number, number][]} periods that the picture shows */
export function addMember(marks, e, host, periods) {
  const member = e.members.get(host), timer = timerOf(e, host);
  const changes = [...member?.changes() ?? [], ...earlyRefusals(e, host).map(r => r.t + tick), ...(timer ? [timer.from, timer.to] : []), ...(e.next && host === e.old?.host ? [e.next.t + tick] : []), e.heard].sort((a, b) => a - b);
  // The old primary had its role at the last write, even if its absence began a moment before the winner last heard it.
  const first = host === e.old?.host ? { kind: /** @type {BandKind} */ ('primary'), labels: [`primary, term ${e.old.term}`, 'primary'] } : statusAt(e, host, lastWriteTime(e, host));
  let shown = first.labels[0];
  marks.band(-Infinity, host, first.kind, first.labels);
  for (const t of periods.flatMap(([from, to]) => [from, ...changes.filter(x => x > from && x <= to && x < Infinity)])) {
    let { kind, labels } = statusAt(e, host, t);
    const waits = kind === 'secondary' && timer && t >= timer.from && t < timer.to;
    if (waits) [kind, labels] = [timer.fires ? 'timer' : 'idle timer', [`${timer.fires ? 'waits' : 'would wait'} ${span(timer.ms)}`, ...timer.fires ? [span(timer.ms)] : []]];
    if (labels[0] === shown) continue;
    shown = labels[0];
    const roomy = !!waits || labels[0] === 'candidate' || kind === 'exited' || (periods.length > 1 && t >= periods[1][0] && host === e.old?.host);
    marks.band(t, host, kind, labels, { roomy, labelled: ['stalled', 'silent', 'candidate'].includes(kind), fires: kind === 'timer' });
  }
}

/** Draws an entry's way from the primary to the secondaries, between the request and the reply if a client's are known. @param {Marks} marks @param {Details} e @param {string[]} path from the client to the primary */
export function addLastWrite(marks, e, path) {
  const { write, old } = e;
  if (!write || !old) return;
  let t = e.heard - 1;
  const add = (/** @type {{from: string, to: string}[]} */ legs, /** @type {string[]} */ labels) => marks.arrow(t += 1e-3, legs, labels, { step: 0 });
  const hops = [...path, old.host].slice(1).map((to, i) => ({ from: path[i], to }));
  const stored = write.holders.filter(f => f.index !== write.index || f.storedAgo !== undefined).sort((a, b) => a.t - (a.storedAgo ?? 0) - (b.t - (b.storedAgo ?? 0)));
  hops.forEach((hop, i) => add([hop], i ? [] : [write.command ?? '']));
  add(write.holders.map(f => ({ from: old.host, to: f.host })), [`${write.index}`]);
  const needed = stored.filter(f => e.config.some(m => m.host === f.host && m.votes)).slice(0, Math.floor(e.voters / 2));
  if (needed.length) add(needed.map(f => ({ from: f.host, to: old.host })), ['stored', '']);
  hops.toReversed().forEach(({ from, to }) => add([{ from: to, to: from }], to === hops[0].to ? ['ok'] : []));
}

/** Draws how the members learned of the fault, or how the primary transferred its role. @param {Marks} marks @param {Details} e */
export function addNotice(marks, e) {
  const before = e.facts.filter(f => f.t <= (e.next?.t ?? e.end));
  const refused = before.filter(f => f.kind === 'connection_refused' && f.peer === e.old?.host), hosts = [...new Set(refused.map(f => f.host))];
  if (hosts.length) marks.arrow(refused[0].t - tick, hosts.map(from => ({ from, to: refused[0].peer, lost: true })), ['connection refused', 'connection\nrefused'], { bad: true });
  for (const f of before.filter(x => x.kind === 'transfer_received').slice(-2)) marks.arrow(Math.max(f.t - tick, e.heard), [{ from: f.peer, to: f.host }], ['take over', 'take\nover']);
}

/** @param {Marks} marks @param {Ballot} ballot @param {boolean} succeeded */
function addBallot(marks, ballot, succeeded) {
  const answered = ballot.replies.filter(r => r.granted !== undefined), refused = answered.filter(r => !r.granted);
  const drawn = succeeded || refused.length ? answered : ballot.replies, name = ballot.preVote ? 'pre-vote' : 'vote';
  if (!drawn.length) return;
  const legs = drawn.map(r => ({ from: ballot.host, to: r.peer, lost: r.granted === undefined }));
  const request = marks.arrow(ballot.t, legs, answered.length ? [name, name.replace('-', '-\n')] : [`${name},\nno answer`, 'no\nanswer'], { bad: !answered.length });
  /** @type {Map<string, Reply[]>} */
  const groups = new Map();
  for (const reply of answered.filter(r => !r.granted || !succeeded || wasCounted(ballot, r))) {
    const key = reply.granted ? 'yes' : reply.answer?.reason ?? 'no';
    groups.set(key, [...groups.get(key) ?? [], reply]);
  }
  for (const [key, replies] of groups) {
    const back = replies.map(r => ({ from: r.peer, to: ballot.host, lost: ballot.recorded && !r.receipt }));
    const labels = key === 'yes' ? ['yes'] : [...refusalLabels[key] ?? [], 'no'];
    // A voter can become a candidate while its refusal is in transit, so a refusal is drawn when it was given.
    const timeOf = (/** @type {Reply} */ r) => (key === 'yes' || !r.answer ? r.t : Math.max(ballot.t + tick, Math.min(r.t, r.answer.t)));
    marks.arrow(Math.max(...replies.map(timeOf)), back, labels, { bad: key !== 'yes', answers: request });
  }
}

/** Omits the refusals that arrived after the election. @param {Details} e @param {Ballot} ballot @returns {Ballot} */
const beforeDecision = (e, ballot) => ({ ...ballot, replies: ballot.replies.filter(r => r.granted !== false || r.t <= (e.next?.t ?? Infinity)) });

/** Draws the rounds, and folds those for which there is no room. Rounds with refusals are the last to be folded. @param {Marks} marks @param {Details} e */
export function addRounds(marks, e) {
  const failed = e.rounds.filter(r => r !== e.final), hasVote = (/** @type {Round} */ r) => r.ballots.some(b => !b.preVote);
  const weight = (/** @type {Round} */ r) => (r.won ? 4 : 0) + (hasVote(r) ? 2 : 0) + (refusalsOf(r).length ? 1 : 0);
  // A split vote has several candidates, and is shown with each of them.
  const kindOf = (/** @type {Round} */ r) => (r.t < e.asked ? 'early' : `${weight(r)} ${hasVote(r) ? r.host : refusalsOf(r)[0]?.answer?.reason}`);
  const ranked = failed.toSorted((a, b) => weight(b) - weight(a) || a.t - b.t);
  const shown = ranked.filter(r => ranked.find(other => kindOf(other) === kindOf(r)) === r).slice(0, maxFailedRounds), folded = failed.filter(r => !shown.includes(r));
  for (const round of [...shown, ...e.final ? [e.final] : []])
    round.ballots.forEach((ballot, i) => addBallot(marks, beforeDecision(e, ballot), i < round.ballots.length - 1 || !!round.won || round === e.final));
  // A member's ring omits repeated rounds, so their number is not known exactly.
  if (folded.length) marks.arrow(/** @type {Round} */ (folded.at(-1)).t, [], folded.length > 1 ? ['more\nrounds'] : ['another\nround', 'more\nrounds'], { bad: true });
}

/** Draws the first entry of the new term. @param {Marks} marks @param {Details} e */
export function addCommit(marks, { facts, next }) {
  if (!next) return;
  const own = facts.filter(f => f.host === next.host && f.term === next.term), committed = own.find(f => f.kind === 'committed');
  const acknowledged = own.filter(f => f.kind === 'append_acknowledged' && f.t <= (committed?.t ?? Infinity) + 0.01);
  const taken = facts.filter(f => f.kind === 'first_append' && f.term === next.term && f.t <= (committed?.t ?? next.t + 100));
  const peers = [...new Set([...acknowledged.map(f => f.peer), ...taken.map(f => f.host)])], sent = own.find(f => f.kind === 'append_sent');
  if (!peers.length) return;
  const from = sent?.from ?? taken[0]?.from, to = Math.max(sent?.to ?? taken[0]?.to, ...acknowledged.map(f => f.index));
  const request = marks.arrow(sent?.t ?? next.t + 3 * tick, peers.map(peer => ({ from: next.host, to: peer })), from === undefined ? [] : [to > from ? `${from}–\n${to}` : `${from}`]);
  if (to > from && to < 1000) request.labels = [`${from}${to > from + 1 ? '–' : ', '}${to}`, ...request.labels];
  if (acknowledged.length) marks.arrow(acknowledged[0].t, acknowledged.map(f => ({ from: f.peer, to: next.host })), ['stored'], { answers: request });
}

/** Describes a request's wait. The bar above the steps starts at the former primary's last message, so an earlier part is named. @param {Details} e @param {string} command @param {number} sentAt @param {number} ms */
function waitLabels({ heard, claim }, command, sentAt, ms) {
  const text = `The ${command} waits ${span(ms)}`, before = claim.values.afterMs === undefined ? 'before this picture' : 'before the bar starts';
  return [...heard - sentAt >= 1 ? [`${text}, including ${span(heard - sentAt)} ${before}`] : [], text, `waits ${span(ms)}`];
}

/** Draws a recorded request with its first and last call to the set. @param {Marks} marks @param {Details} e @param {RequestRecord & {t: number}} r */
function addRequest(marks, e, r) {
  const { recording } = e, found = e.routing?.found, calls = r.steps.filter(s => s.for === 'reply' && s.set === recording.set);
  let t = Math.max(e.heard + 2 * tick, r.t), previous = marks.arrow(t, [{ from: 'client', to: 'router' }]);
  marks.band(t - tick, 'client', 'wait', r.running ? [`The ${r.command} is still waiting after ${span(r.ms)}`, 'still waits'] : waitLabels(e, r.command, r.t, r.ms));
  // A record's start is rounded to milliseconds, so each mark is kept after the previous one and after the `hello` that caused it.
  const at = (/** @type {number} */ ms, earliest = -Infinity) => (t = Math.max(t + tick, r.t + ms, earliest + 2 * tick));
  for (const call of calls.filter((_, i) => !i || i === calls.length - 1)) {
    const host = e.hosts.find(h => recording.nameOf(h) === call.on) ?? '', lost = !!(call.running || call.lost);
    const held = r.steps.findLast(s => s.for === 'primary' && s.set === recording.set && s.start <= call.start && r.t + s.start + s.ms > t);
    if (held) marks.band(at(held.start), 'router', 'wait', [`knows no primary, and holds the ${r.command}`, `holds the ${r.command}`, 'no primary']);
    const sent = marks.arrow(at(call.start, host === found?.peer && host !== e.old?.host ? found.t : undefined), [{ from: 'router', to: host, lost }], lost ? ['no reply', ''] : call === calls[0] ? [] : ['retry']);
    if (call.ms >= 100) marks.band(t, 'router', 'wait', [`waits for the reply of ${call.on}`, 'waits'], { labelled: true });
    else marks.band(t, 'router', 'line');
    if (call.running) return;
    at(call.start + call.ms, lost && found && Math.abs(r.t + call.start + call.ms - found.t) < 2 ? found.t : undefined);
    if (!lost) previous = marks.arrow(t, [{ from: host, to: 'router' }], call.error ? ['refused'] : [], { answers: sent, bad: !!call.error });
    marks.band(t, 'router', 'line');
  }
  const last = r.steps.at(-1);
  if (last?.for === 'primary') marks.band(at(last.start), 'router', 'wait', [`knows no primary, and holds the ${r.command}`, 'no primary']);
  if (r.running) return;
  if (r.clientLeft) at(r.ms);
  else marks.arrow(at(r.ms), [{ from: 'router', to: 'client' }], r.code ? ['error'] : ['ok'], { answers: previous, bad: !!r.code });
  for (const lane of ['router', 'client']) marks.band(t + tick / 2, lane, 'line');
}

/** @param {Marks} marks @param {Details} e */
export function addRouter(marks, e) {
  const { lost, found } = e.routing ?? {};
  if (found) marks.arrow(found.t, [{ from: found.peer, to: 'router' }], ['hello']);
  if (e.example) return addRequest(marks, e, e.example);
  if (lost && lost.t < (found?.t ?? Infinity) - 0.5) marks.band(Math.max(lost.t, e.heard + tick), 'router', 'wait', ['knows no primary', 'no primary']);
  return found && marks.band(found.t + tick, 'router', 'line');
}

/** Draws the insert of a writer that connects directly to the set. @param {Marks} marks @param {Details} e */
export function addDirectInsert(marks, e) {
  const { insert, next, heard } = e;
  if (!insert || !next) return;
  const end = insert.t + insert.ms;
  marks.band(Math.max(insert.t, heard + tick), 'client', 'wait', waitLabels(e, 'insert', insert.t, insert.ms));
  const sent = marks.arrow(end - 3 * tick, [{ from: 'client', to: next.host }], [insert.attempts > 1 ? 'retry' : 'insert']);
  marks.band(marks.arrow(end - 2 * tick, [{ from: next.host, to: 'client' }], ['ok'], { answers: sent }).t + tick, 'client', 'line');
}

/** Draws how the old primary learns of its successor. @param {Marks} marks @param {Details} e */
export function addComeback(marks, { comeback, old, next }) {
  if (!comeback || !old || !next || marks.stepAt(comeback.t) < marks.starts.length - 1) return;
  const { facts, refused } = comeback, learned = facts.find(f => ['stepped_down', 'new_term'].includes(f.kind) && f.term === next.term);
  /** @type {Arrow | undefined} */
  let before;
  if (refused && learned?.kind === 'stepped_down') {
    const labels = refused.from ? [`${entriesText(refused.from, refused.to)}\nis refused`, 'entry\nrefused'] : ['heartbeat\nrefused', 'old\nterm'];
    before = marks.arrow(Math.max(comeback.t + tick, Math.min(refused.t, learned.t - 2 * tick)), [{ from: old.host, to: refused.host, lost: true }], labels, { bad: true });
  }
  if (learned?.peer && facts[0].kind !== 'started') before = marks.arrow(Math.max(comeback.t, learned.t - tick), [{ from: learned.peer, to: old.host }], [`term ${next.term}`, `term\n${next.term}`], { answers: before });
  const taken = facts.find(f => f.kind === 'first_append' || f.kind === 'snapshot');
  if (!taken) return;
  const labels = taken.kind === 'snapshot' ? ['a full\ncopy'] : [`entries\nfrom ${taken.from}`, `from\n${taken.from}`];
  marks.arrow(taken.t + tick, [{ from: next.host, to: old.host }], labels, { answers: before });
}
