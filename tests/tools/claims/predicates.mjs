// One predicate over the truth for each kind of claim in claims.def. They follow from the meaning of each kind, and share no code
// with the derivation.
//
// Most kinds describe a condition. Its predicate gets an instant and the claim's values, and returns undefined if the truth cannot tell.
// The other kinds describe an event. Their predicates get the truth and the claim, and throw if the claim is false.
import assert from 'node:assert/strict';
import { areLinked, configRow, hasCut, isBroken, isCut, isPresent } from './truth.mjs';

/** Returns the precision of clocks and logs in milliseconds. A real process can be preempted between an event and its time. */
export const precisionOf = truth => (truth.isComplete ? 25 : 250);
/** An observer waits this long for a reply. */
export const PROBE_MS = 2000;

/** Marks a predicate whose facts only the simulation has. */
const simulated = predicate => (now, values) => (now.truth.isComplete ? predicate(now, values) : undefined);
/** Returns the common value of all answers, or undefined if they differ. */
const agreed = answers => (answers.every(answer => answer === answers[0]) ? answers[0] : undefined);
const each = (now, names, test) => names.every(name => test(now.of(name)));

// --- who reaches whom ---

/** Returns whether a daemon answers the observer, which may be any of the routers. */
function answers(now, d) {
  if (d.process !== 'running') return false;
  const isChanging = d.terminated || d.isolated || (now.truth.isComplete && (d.set === 'mongos' ? !d.mode : !d.state));
  if (isChanging || !now.truth.isPunctual) return undefined;
  return agreed([true, ...now.routers.map(router => !(router.isolated || isBroken(router, d) || isBroken(d, router)))]);
}

const isSilent = (now, { name }) => ({ true: false, false: true })[answers(now, now.of(name))];
const hasMajority = (now, d, counts = () => true) => now.voters(d).filter(voter => areLinked(d, voter) && counts(voter)).length > now.voters(d).length / 2;
/** Returns the primary of the highest term, if there is one. A deposed primary can keep its role for a while. */
const primaries = (now, set) => now.members(set).filter(d => d.state === 'PRIMARY').toSorted((a, b) => a.term - b.term).slice(-1);
const isArbiter = d => !!configRow(d)?.arbiterOnly;
const holdsBack = d => d.lagMs > 0 || d.fsyncLocked || configRow(d)?.secondaryDelaySecs > 0;

/** Returns whether the set has no primary that has a majority and that the observer can reach. */
function lacksPrimary(now, set) {
  const working = primaries(now, set).filter(d => hasMajority(now, d));
  return working.length ? agreed(working.map(d => isSilent(now, d))) : true;
}

/** Returns whether a majority of the voters answers the observer and has the set's data. */
function majorityAnswers(now, set) {
  return agreed(now.members(set).filter(d => d.config || !now.truth.isComplete).flatMap(d => [true, undefined].map(least => {
    const voters = now.voters(d), counts = voter => (least ? answers(now, voter) && ['PRIMARY', 'SECONDARY'].includes(voter.state) : answers(now, voter) !== false);
    return voters.filter(voter => counts(voter) && !voter.isolated).length > voters.length / 2;
  })));
}

const both = (a, b) => (a === false || b === false ? false : a && b);
const not = answer => (answer === undefined ? undefined : !answer);

const OUTAGES = {
  'no majority': (now, set) => both(lacksPrimary(now, set), not(majorityAnswers(now, set) ?? (now.members(set).some(d => d.config) || !now.truth.isComplete ? undefined : false))),
  electing: (now, set) => both(lacksPrimary(now, set), majorityAnswers(now, set)),
  // A member that is shutting down gives no vote.
  partitioned: (now, set) => both(lacksPrimary(now, set), now.members(set).some(a => a.terminated || now.members(set).some(b => isCut(a, b) || isBroken(a, b)))),
  'no candidate': (now, set) => both(lacksPrimary(now, set), now.truth.isComplete
    ? !now.members(set).some(d => answers(now, d) && d.state === 'SECONDARY' && !d.ineligible && !d.lowDiskSpace && !holdsBack(d) && configRow(d)?.priority !== 0 && !isArbiter(d))
    : undefined),
  mismatched: (now, set) => both(lacksPrimary(now, set), now.members(set).some(d => d.process !== 'down' && !d.config)),
  stalled: (now, set) => primaries(now, set).some(d => d.stalled && isPresent(d)),
  locked: (now, set) => primaries(now, set).some(d => d.fsyncLocked && isPresent(d)),
  // A handover ends this outage, although the former primary still lacks space.
  'disk full': (now, set) => now.members(set).some(d => d.lowDiskSpace)
    && (primaries(now, set).some(d => d.lowDiskSpace || !hasMajority(now, d, voter => !voter.lowDiskSpace)) || undefined),
  'no write majority': (now, set) => primaries(now, set).some(d => now.voters(d).some(isArbiter) && !hasMajority(now, d, voter => !isArbiter(voter) && voter.state !== 'STARTUP2' && voter.state !== 'RECOVERING')),
  // This condition ends an outage.
  writable: (now, set) => !primaries(now, set).some(d => hasMajority(now, d) && !d.stalled && !d.fsyncLocked),
};

const PROBLEMS = {
  died: (now, { name }) => now.of(name).process === 'down',
  'lost majority': (now, { set }) => lacksPrimary(now, set),
  'emptied member': simulated((now, { set }) => now.members(set).some(d => d.process !== 'down' && (!d.config || d.state === 'STARTUP2'))),
};

const waitsOf = d => [...d.frozenWaits ?? [], ...d.shardWaits ?? []];

/** `reach` is the time around a claim in which its cause must lie, if the claim reports only the cause's effect. */
export const CONDITIONS = {
  killed: (now, { name }) => now.of(name).process === 'down',
  exited: (now, { name }) => now.of(name).process === 'down',
  paused: (now, { name }) => now.of(name).process === 'paused',
  stopping: (now, { name }) => !!now.of(name).terminated,
  isolated: (now, { name }) => !!now.of(name).isolated,
  unreachable: isSilent,
  unresponsive: isSilent,
  unanswered: isSilent,
  starting: (now, { name }) => now.of(name).process !== 'down' && !['PRIMARY', 'SECONDARY'].includes(now.of(name).state),
  primary: (now, { name }) => now.of(name).state === 'PRIMARY',
  joined: simulated((now, { name, set }) => set === 'mongos' || agreed(now.members(set).filter(d => d.config).map(d => !!configRow({ ...now.of(name), config: d.config })))),
  blind: (now, { name }) => (now.all.some(d => d.name !== name && d.set !== 'watch' && areLinked(d, now.of(name))) ? now.truth.isPunctual ? false : undefined : true),
  hidden: (now, { peers }) => both(each(now, peers, isPresent), agreed(peers.map(name => isSilent(now, { name })))),
  // One end of a link can learn of a cut or of its repair much later than the other.
  cut: (now, { name, peers }) => peers.map(peer => agreed([hasCut(now.of(name), now.of(peer)), hasCut(now.of(peer), now.of(name))])).reduce(both),
  'client cut': (now, { name, peers }) => peers.every(peer => now.of(name).clientCuts?.some(({ app }) => peer === (app ? `app:${app}` : 'clients'))),
  'lost link': (now, { name, peers }) => (each(now, peers, peer => isBroken(now.of(name), peer) || isBroken(peer, now.of(name))) || (now.truth.isPunctual ? false : undefined)),
  route: (now, { name, peer }) => !areLinked(now.of(name), now.of(peer)) || (now.truth.isPunctual ? false : undefined),
  delay: (now, { names, delayMs }) => each(now, names, d => d.delayMs > 0 && (!delayMs || d.delayMs === delayMs)),
  lag: (now, { names, lagMs }) => each(now, names, d => d.lagMs > 0 && (!lagMs || d.lagMs === lagMs)),
  'link delay': (now, { what, from, delayMs }) => now.all.some(d => d.linkDelays?.some(rule => rule.what === what && rule.from === from && (!delayMs || rule.ms === delayMs))) || undefined,
  // The end of an absence says that every daemon is back, and each other claim says that every daemon has the fault.
  region(now, { fault, names, peers }) {
    const answers = names.map(name => CONDITIONS[{ silent: 'unreachable', absence: 'unreachable' }[fault] ?? fault]?.(now, { name, peers }));
    return fault === 'absence' ? not(answers.map(not).reduce(both)) : answers.reduce(both);
  },
  stall: (now, { name }) => !!now.of(name).stalled,
  lock: (now, { name }) => !!now.of(name).fsyncLocked,
  'fail point': (now, { name }) => !!now.of(name).failCommand,
  quiesce: (now, { name }) => !!now.of(name).terminated,
  disk: simulated((now, { name }) => !!now.of(name).lowDiskSpace),
  'configured delay': (now, { name, set, secondaryDelaySecs }) => agreed(now.members(set).filter(d => d.config).map(({ config }) => {
    const seconds = configRow({ ...now.of(name), config })?.secondaryDelaySecs;
    return seconds > 0 && (!secondaryDelaySecs || seconds === secondaryDelaySecs);
  })),
  timer: (now, { name, fault }) => !!now.of(name).timers?.includes(fault),
  behind: simulated((now, { names }) => each(now, names, d => now.members(d.set).some(other => other.applied > (d.applied ?? 0))) && undefined),
  pending: simulated((now, { name }) => now.of(name).pendingWrites > 0),
  summary: now => [...new Set(now.all.map(d => d.set))].filter(set => !['mongos', 'watch'].includes(set)).map(set => primaries(now, set).length > 0).every(Boolean),
  outage: (now, { set, condition }) => OUTAGES[condition](now, set),
  'old reads': simulated((now, { set }) => now.members(set).some(d => d.majority < d.applied) && undefined),
  frozen: (now, { names }) => (names.length ? agreed(names.map(name => isSilent(now, { name }))) : undefined),
  'majority wait': (now, { names }) => (names.length ? each(now, names, holdsBack) : undefined),
  'index wait': simulated((now, { set }) => now.members(set).some(d => d.indexBuildWaits)),
  'shard list': simulated((now, { names }) => (names.length ? each(now, names, d => d.lacksShardList) : undefined)),
  blocked: simulated((now, { operation, ns, name, set }) => now.all.flatMap(waitsOf).some(wait =>
    wait.operation === operation && wait.ns === ns && (name ? now.truth.nameOf(wait.host) === name : wait.shard === set))),
  'blocked writes': simulated((now, { set, ns }) => now.members(set).some(d => d.criticalSections?.some(section => section.ns === ns))),
  hold: simulated((now, { state, step }) => now.all.some(({ hold }) => (state === 'none' ? hold?.state === 'held' : hold?.state === state && (!step || hold.step === step)))),
  problem: (now, values) => PROBLEMS[values.kind]?.(now, values),
};

/** These kinds report an effect. Their cause can lie this long before and after the claim's time. */
export const CAUSE_MS = {
  unreachable: [1000, PROBE_MS], unresponsive: [1000, PROBE_MS], unanswered: [1000, PROBE_MS], blind: [PROBE_MS, PROBE_MS], hidden: [PROBE_MS, PROBE_MS],
  'lost link': [4000, 0], route: [4000, 0], frozen: [PROBE_MS, PROBE_MS], outage: [0, PROBE_MS],
};

/** Returns whether a daemon has the role in which it is said to be back. */
export function hasRole(now, { name, state }) {
  const expected = { primary: 'PRIMARY', secondary: 'SECONDARY' }[state];
  return !expected || now.of(name).state === expected;
}

// --- events ---

/** A suspended machine's clock stops, so its earlier records seem later than they were. */
function suspendedMs(truth, name) {
  return truth.factsOf(name, 'suspended').reduce((ms, { at }) => ms + (truth.factsOf(name, 'resumed').find(fact => fact.at > at)?.at ?? at) - at, 0);
}

/** Returns the records of the claim's member that have these fields and the claim's time. */
function recordsAt(truth, { at, values: { name } }, fields, earliest = at) {
  const found = truth.find({ name, ...fields }), slack = truth.isPunctual ? precisionOf(truth) : PROBE_MS;
  assert.ok(found.length, `${name} has no record ${JSON.stringify(fields)}`);
  const timely = found.filter(record => record.at <= at + slack && record.at >= earliest - slack - suspendedMs(truth, name));
  assert.ok(timely.length, `it happened ${Math.round(found.at(-1).at - at)} ms after the claimed time`);
  return timely;
}

/** Returns the durations in a text as {ms, error}, and its other numbers. */
function numbersIn(text) {
  const units = { ms: 1, s: 1000, min: 60000 }, durations = [], counts = [];
  for (const [, digits, unit] of text.matchAll(/(?<![\w:.-])(\d[\d,]*(?:\.\d+)?)(?: (ms|s|min)\b)?(?![\w-]|\.\d)/g)) {
    const value = Number(digits.replaceAll(',', ''));
    if (unit) durations.push({ ms: value * units[unit], error: units[unit] / 10 ** (digits.split('.')[1]?.length ?? 0) });
    else counts.push(value);
  }
  return { durations, counts };
}

/** Returns the predicate of a claim that restates one record. Each number of its text must come from that record. */
const restates = (...kinds) => (truth, claim) => {
  if (!truth.isComplete) return;
  const { term, peer } = claim.values, { durations, counts } = numbersIn(claim.text ?? '');
  const records = recordsAt(truth, claim, { term, ...peer && { peer: truth.daemon(peer).name } }).filter(record => kinds.includes(record.kind));
  assert.ok(records.length, `there is no record ${kinds.join(' or ')} at that time`);
  assert.ok(records.some(record => {
    const known = [...Object.values(record), record.to - record.from + 1].filter(Number.isFinite);
    return counts.every(n => known.includes(n)) && durations.every(({ ms, error }) => known.some(n => Math.abs(n - ms) <= error));
  }), `the numbers differ from ${JSON.stringify(records[0])}`);
};

function checkVotes(truth, { name, term, votedBy = [], votes, voters }) {
  const [won] = truth.find({ kind: 'won', name, term });
  assert.ok(won, `${name} has not won term ${term}`);
  if (votes) assert.deepEqual([votes, voters], [won.votes, won.voters], 'the numbers of votes differ');
  for (const voter of votedBy.filter(other => other !== name))
    assert.ok(truth.find({ kind: 'vote_answered', name: voter, peer: name, forTerm: term, granted: true, preVote: undefined }).length, `${voter} has not voted for it`);
}

function checkCause(truth, { name, term, cause, former, formerTerm, noticedBy, noticedAfterMs, handoverReason, refusals = [] }, writable) {
  // The election's records lie between the winner's last contact with a primary and its victory.
  const since = truth.records.findLast(r => r.name === name && r.at < writable.at && r.term < term && ['following', 'started', 'writable'].includes(r.kind))?.at ?? 0;
  const during = fields => truth.find(fields).filter(r => r.at >= since && r.at <= writable.at);
  const own = kind => during({ name, kind, ...former && { peer: former } });
  if (former) assert.ok(truth.find({ kind: 'won', name: former }).some(r => (formerTerm ? r.term === formerTerm : r.term < term)), `${former} was not the primary before`);
  if (cause === 'handover') assert.ok(own('transfer_received').length, 'nobody has handed over');
  if (cause === 'closed connection') assert.ok(own('connection_closed').length + own('connection_refused').length, 'no connection has closed');
  if (cause === 'silence') assert.ok(own('timeout').length, 'the winner has not waited for a silent primary');
  if (handoverReason) assert.ok(during({ kind: 'transfer', peer: name, reason: handoverReason }).length, 'the handover had another reason');
  if (noticedAfterMs !== undefined)
    assert.ok(truth.find({ name: noticedBy, peer: former }).some(r => r.at <= writable.at && Math.abs(r.silenceMs - noticedAfterMs) <= 1), `${noticedBy} has not noticed that`);
  for (const { name: voter, candidate, reason } of refusals)
    assert.ok(truth.find({ kind: 'vote_answered', name: voter, peer: candidate, reason }).some(r => r.at <= writable.at + PROBE_MS && r.forTerm <= term), `${voter} has not refused its vote`);
}

/** Returns the arrival of the last message that the winner had from each former primary, by its port. */
const heardBy = (truth, writable) => truth.factsOf(writable.name, 'heard').find(fact => fact.at >= writable.at).details;

/** The duration runs from the winner's receipt of the former primary's last message. */
function checkDuration(truth, { name, afterMs, former, cause }, writable) {
  const began = writable.at - afterMs, slack = precisionOf(truth) + suspendedMs(truth, name);
  if (!truth.isComplete) return assert.ok(afterMs >= 0 && (!former || truth.find({ kind: 'writable', name: former }).some(r => r.at <= began + slack)), 'the failover begins too early');
  const heard = heardBy(truth, writable);
  const times = cause === 'handover' ? truth.find({ kind: 'transfer_received', name }).map(r => r.at) : former ? [heard[truth.daemon(former).port]] : Object.values(heard);
  assert.ok(times.some(at => Math.abs(at - began) <= slack), `the last message as the primary arrived ${times.map(at => Math.round(writable.at - at)).join(' or ')} ms before`);
}

/** Returns whether a daemon was in a state of absence, for each instant that can have led to a record at a time. */
function answersAround(truth, at, name, state) {
  const kind = { ended: 'exited', 'cut off': 'isolated' }[state] ?? state, [before, after] = CAUSE_MS[kind] ?? [0, 0];
  return truth.instants(at - before - precisionOf(truth), at + after + precisionOf(truth)).map(now => CONDITIONS[kind](now, { name }));
}

export const EVENTS = {
  elected(truth, claim) {
    const { values } = claim, fields = { kind: 'writable', ...values.term && { term: values.term } };
    // Without the winner's records, the time is only an upper bound.
    const [writable] = recordsAt(truth, claim, fields, values.votes ? claim.at : -Infinity);
    if (values.afterMs !== undefined) checkDuration(truth, values, writable);
    if (!truth.isComplete) return;
    checkVotes(truth, { ...values, term: writable.term });
    checkCause(truth, values, writable);
  },
  restarted(truth, { at, earliest = 0, values: { name } }) {
    assert.ok(truth.factsOf(name, 'started').slice(1).some(fact => fact.at >= earliest - precisionOf(truth) && fact.at <= at + precisionOf(truth)), 'no process has started then');
  },
  // A rollback takes time. It can begin when the member learns of the newer term, and it ends when its files are durable.
  rollback(truth, { at, earliest, values: { name, id } }) {
    if (!truth.isComplete) return;
    const endedAt = truth.find({ kind: 'rolled_back', name, id }).at(-1)?.at ?? Infinity;
    const discarded = truth.find({ kind: 'discarded', name }).filter(r => r.at <= endedAt);
    assert.ok(discarded.some(({ term }) => truth.find({ name, term })[0].at <= at + precisionOf(truth)), `${name} had not begun the rollback ${id}`);
    assert.ok(!truth.isPunctual || !earliest || earliest <= endedAt + precisionOf(truth), `the rollback ${id} ended earlier`);
  },
  absent(truth, { at, earliest, values }) {
    const { name, state } = values, [before, after] = CAUSE_MS[state] ?? [0, 0];
    // This claim has the time of the member's first record, which follows the start of its process.
    if (state === 'started') {
      EVENTS.restarted(truth, { at, values });
      if (truth.isComplete) recordsAt(truth, { at, values }, { kind: 'started' }, earliest);
      return;
    }
    assert.ok(answersAround(truth, at, name, state).some(answer => answer !== false), `it was not ${state} then`);
    if (!truth.isComplete) return;
    const writable = truth.find({ kind: 'writable', term: values.term }).find(r => truth.daemon(r.name).set === values.set);
    const began = Math.max(...Object.values(heardBy(truth, writable)));
    assert.ok(truth.instants(began - before - PROBE_MS, writable.at + after + precisionOf(truth)).some(now => isSilent(now, { name }) !== false), 'it was present during the outage');
  },
  away(truth, { at, values: { name, state } }) {
    assert.ok(answersAround(truth, at, name, state).some(answer => answer !== false), `it was not ${state} then`);
  },
  // An unknown end is the last time at which the absence is known to have lasted.
  'away ended'(truth, { at, values: { name, state, unknown = false } }) {
    assert.ok(answersAround(truth, at, name, state).some(answer => answer !== !unknown), `it was ${unknown ? 'no longer' : 'still'} ${state} then`);
  },
  votes(truth, { values }) { if (truth.isComplete) checkVotes(truth, values); },
  'router found'(truth, { at, values: { peer } }) {
    assert.ok(truth.find({ kind: 'writable', name: peer }).some(r => r.at <= at + precisionOf(truth)), `${peer} was not the primary`);
  },
  'last entry': restates('last_append'),
  closed: restates('connection_closed'),
  'refused port': restates('connection_refused'),
  silence: restates('timeout'),
  postponed: restates('postponed'),
  'stood still': restates('stood_still'),
  withheld: restates('withheld'),
  transfer: restates('transfer', 'transfer_received'),
  'stepped down': restates('stepped_down'),
  refusal: restates('vote_answered', 'vote_ignored'),
  committed: restates('committed'),
  started: restates('started'),
  following: restates('following'),
  discarded: restates('discarded'),
  'caught up': restates('caught_up'),
};
