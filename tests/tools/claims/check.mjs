// Compares claims with the truth. A claim has the fields of the event `claims`, and `reportedAt` is the time of its report.
import { AssertionError } from 'node:assert';
import { CAUSE_MS, CONDITIONS, EVENTS, hasRole, precisionOf, PROBE_MS } from './predicates.mjs';
import { isPresent } from './truth.mjs';

/** A reply describes some instant since its request, and the next request follows within a second. */
const SAMPLE_MS = PROBE_MS + 1000;
const RESUMPTION_MS = 5;
/** A claim must end or become unknown within this time after its condition has ended. */
const STALE_MS = 10000;

/** Returns the earliest time that a reply can describe if it arrived at `at`. An observer does not count the time in which it is paused. */
function sampledSince(truth, at) {
  const pause = truth.facts.findLast(({ what, port, at: resumed }) => what === 'resumed' && resumed <= at + precisionOf(truth) && resumed > at - SAMPLE_MS && truth.isObserver(port));
  return pause ? sampledSince(truth, truth.facts.findLast(({ what, port, at: paused }) => what === 'paused' && port === pause.port && paused < pause.at)?.at ?? 0) : at - SAMPLE_MS;
}

/** Returns why a claim about a condition is false, or undefined. `beganAt` is the time of the claim that an end refers to. */
function refuteCondition(truth, { kind, state, at, earliest, values }, beganAt = -Infinity) {
  const [before, after] = CAUSE_MS[kind] ?? [0, 0], holds = now => CONDITIONS[kind](now, values), from = earliest ?? sampledSince(truth, at);
  if (state === 'ended') {
    if (truth.instants(Math.min(Math.max(from, beganAt - before), at) - precisionOf(truth), at + precisionOf(truth)).every(now => holds(now) === true)) return 'it still held';
    // A role from before the fault does not count, although a resumed member keeps it for a moment.
    return truth.instants(earliest ? earliest + RESUMPTION_MS : Math.max(from, beganAt), at + SAMPLE_MS).some(now => hasRole(now, values)) ? undefined : 'the daemon had another role';
  }
  if (truth.instants(from - before - precisionOf(truth), at + after + precisionOf(truth)).every(now => holds(now) === false)) return 'it did not hold at that time';
  // A probe that was sent during a pause can get its reply in a short break of the silence.
  const replied = Math.min(at, earliest + SAMPLE_MS);
  if (earliest && truth.instants((earliest === at ? at : sampledSince(truth, earliest)) - precisionOf(truth), replied + precisionOf(truth)).every(now => holds(now) === true))
    return 'it began earlier';
}

function refute(truth, claim, beganAt) {
  try {
    if (claim.earliest > claim.at) return 'its span ends before it begins';
    if (claim.state === 'unknown') return undefined;
    if (CONDITIONS[claim.kind]) return refuteCondition(truth, claim, beganAt);
    if (!EVENTS[claim.kind]) return 'its kind has no predicate';
    EVENTS[claim.kind](truth, claim);
  } catch (error) {
    return error instanceof AssertionError ? error.message.split('\n')[0] : error.stack;
  }
}

const describe = ({ kind, state, at, earliest, text, values }, why) =>
  `${kind} ${state} at ${earliest ? `${earliest} to ` : ''}${at}: ${why}. ${JSON.stringify(text)} ${JSON.stringify(values)}`;

/** Returns a sentence for each claim that is false in all of the possible truths. */
export function falseClaims(truths, claims) {
  const beginnings = new Map();
  return claims.flatMap(claim => {
    if (claim.id && claim.state === 'holds') beginnings.set(claim.id, claim.at);
    const reasons = truths.map(truth => refute(truth, claim, beginnings.get(claim.id)));
    return reasons.every(Boolean) ? describe(claim, reasons[0]) : [];
  });
}

/** Returns a sentence for each claim that an observer has shown although its condition was long over. Each claim has `shownUntil`. */
export function staleClaims(truth, claims) {
  return claims.flatMap(claim => {
    let falseSince;
    for (const now of [...truth.instants(claim.reportedAt, claim.shownUntil), truth.instant(claim.shownUntil)]) {
      if (now.at - falseSince > STALE_MS) return describe(claim, `it was shown until ${Math.round(claim.shownUntil)}, but it was over at ${Math.round(falseSince)}`);
      const isWatching = now.all.every(d => !truth.isObserver(d.port) || isPresent(d));
      falseSince = isWatching && CONDITIONS[claim.kind](now, claim.values) === false ? falseSince ?? now.at : undefined;
    }
    return [];
  });
}

/** The kinds that report each fault, without and with a launcher. One of them must name the fault's target. */
const REPORTS = {
  kill: [['unreachable', 'unanswered'], ['killed']],
  shutdown: [['unreachable', 'stopping', 'quiesce'], ['stopping', 'killed', 'exited']],
  pause: [['unresponsive', 'unanswered'], ['paused']],
  cut: [['isolated', 'unanswered']],
  'cut link': [['cut']],
  'cut clients': [['client cut']],
  'silent network': [['unresponsive', 'lost link', 'blind']],
  'silent peers': [['lost link']],
  'low disk': [['disk']],
  ...Object.fromEntries(['stall', 'delay', 'lag', 'lock', 'fail point'].map(kind => [kind, [[kind]]])),
};

/** Returns what the claims fail to say about a single fault in a healthy cluster: the fault, and each winner with its duration. */
export function omissions(truth, claims, { fault, name, from, to, hasLauncher }) {
  const reported = claims.filter(claim => claim.state === 'holds' && claim.reportedAt >= from), kinds = REPORTS[fault]?.at(hasLauncher ? -1 : 0);
  // A router that has a launcher is never blind. It reports its own silent network as the silence of all other daemons.
  const names = ({ values, text }) => [values.name, ...values.names ?? [], ...values.peers ?? []].includes(name) || text?.includes(`respond to ${name}.`);
  const lacksFault = kinds && !reported.some(claim => kinds.includes(claim.kind) && names(claim) && claim.reportedAt <= to);
  const unclaimed = truth.find({ kind: 'writable' }).filter(won => won.at > from && won.at < to &&
    !reported.some(({ kind, values }) => kind === 'elected' && values.name === won.name && values.term === won.term && values.afterMs >= 0));
  return [...lacksFault ? [`no claim reports the ${fault} of ${name} at ${Math.round(from)}`] : [],
    ...unclaimed.map(won => `after the ${fault} of ${name} at ${Math.round(from)}, no claim has the winner ${won.name} of term ${won.term} and a duration`)];
}
