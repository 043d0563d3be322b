// Changes the observations of a run, and derives the claims again. Every claim must stay true, whatever an observer has missed.
import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { bin } from '../../support/environment.mjs';
import { send } from '../../support/wire.mjs';
import { isCut } from './truth.mjs';

const PROGRAM = `${bin}/simulator/derive-claims`;
/** The pause between two requests to a router or a launcher. */
const POLL_MS = 200;

export const claimKinds = () => execFileSync(PROGRAM, ['kinds'], { encoding: 'utf8' }).trim().split('\n');

/** Returns the claims in facts of the kind "claimed". */
export const claimsIn = facts => facts.map(({ at, details }) => ({ ...details, reportedAt: at }));

/** Returns the `claims` that an observer reports while it receives these observations, and the `lists` of those that hold together. */
export function derive(observations) {
  const plain = !observations.some(fact => fact.details.event?.set === 'config');
  const input = observations.map(fact => `${JSON.stringify(fact.what === 'awaited' ? { ...fact, details: { ...fact.details, plain } } : fact)}\n`).join('');
  const lines = execFileSync(PROGRAM, { input, encoding: 'utf8', maxBuffer: Infinity }).split('\n').filter(Boolean).map(line => JSON.parse(line));
  return { claims: claimsIn(lines.filter(line => line.details)), lists: lines.filter(line => line.shown) };
}

/** Records the observations and the claims of a real router until `signal` aborts. */
export async function recordRouter(port, signal) {
  const observations = [], claims = [];
  for (let cursor = {}; !signal.aborted; await sleep(POLL_MS)) {
    const reply = await send(port, { shardletWatch: 1, ...cursor, $db: 'admin' }).catch(() => null), at = Date.now();
    if (!reply?.ok) continue;
    if (String(reply.started) !== String(cursor.started)) observations.push({ at, what: 'awaited', details: { launcher: reply.launcher } });
    cursor = { started: reply.started, next: reply.next };
    for (const event of reply.events.toString('utf8').split('\n').filter(Boolean).map(line => JSON.parse(line))) {
      if (event.type === 'claims') claims.push(...event.changes);
      else observations.push({ at, what: 'observed', details: { type: event.type, event } });
    }
  }
  return { observations, claims };
}

/** The simulation has no launcher, so this function adds the records that a launcher would have made of the signals, exits and cuts. */
export function withLauncher(observations, truth) {
  // A router calls itself by another host than the other routers do.
  const hosts = [...new Set(observations.flatMap(({ details: { event } }) => event?.routers ?? event ?? []).map(row => row.host))].filter(Boolean);
  const observed = (at, type, event) => ({ at, what: 'observed', details: { type, event: { at, ...event } } });
  const rowAt = (host, at) => {
    const now = truth.instant(at), d = now.of(host), cutFrom = now.all.filter(peer => isCut(d, peer)).map(peer => peer.name);
    const state = { down: d.killed ? 'killed' : 'ended', running: d.terminated ? 'stopping' : d.isolated ? 'cut off' : 'running' }[d.process] ?? d.process;
    return { host, name: d.name, state, cutFrom, pid: d.process === 'down' ? 0 : d.starts };
  };
  const nextPoll = at => Math.ceil(at / POLL_MS) * POLL_MS;
  const changes = truth.changes.filter(({ what, details, at }) =>
    (what !== 'changed' || 'isolated' in details || 'cutFrom' in details) && what !== 'link' && at > observations[0].at && at < observations.at(-1).at);
  const records = changes.flatMap(({ at }) => hosts.flatMap(host => {
    const row = rowAt(host, at), before = rowAt(host, at - 0.0005), sameState = row.state === before.state && row.pid === before.pid;
    const resumed = before.state === 'paused' && !sameState && row.pid === before.pid;
    return isDeepStrictEqual(row, before) ? [] : observed(nextPoll(at), 'process', { ...row, sameState, resumed, run: 'launcher', time: Math.floor(at), fetched: nextPoll(at) });
  }));
  const polls = new Set([...changes, ...observations.filter(fact => fact.what === 'awaited')].map(({ at }) => nextPoll(at)));
  const lists = [...polls].map(at => observed(at, 'launcher', { daemons: hosts.map(host => Object.values(rowAt(host, at))) }));
  const own = observations.filter(fact => fact.details.type !== 'launcher').map(fact => (fact.what === 'awaited' ? { ...fact, details: { launcher: true } } : fact));
  return [...own, ...records, ...lists].sort((a, b) => a.at - b.at);
}

/** Returns the observations that introduce the daemons. An observer says nothing without them. */
function introductions(observations) {
  let lacksRoster = false;
  return new Set(observations.filter(({ what, details: { type } }) => {
    lacksRoster = what === 'awaited' || (lacksRoster && type !== 'roster');
    return (lacksRoster && type === 'member') || what === 'awaited' || ['roster', 'observer', 'launcher'].includes(type);
  }));
}

/** Returns several subsets of the observations, by their descriptions. */
export function subsetsOf(observations, random) {
  const pick = items => items[Math.floor(random() * items.length)];
  const kept = introductions(observations), without = isLost => observations.filter(fact => kept.has(fact) || !isLost(fact.details, fact.at));
  const share = pick([0.05, 0.2, 0.5]), type = pick(['history', 'history', 'faults', 'process']), { at: from } = pick(observations);
  const runs = new Set([...new Set(observations.map(fact => fact.details.event?.run))].filter(run => run && random() < 0.3));
  return {
    [`without ${share * 100}% of the observations`]: without(() => random() < share),
    [`without half of the events "${type}"`]: without(details => details.type === type && random() < 0.5),
    'without the records of some processes': without(({ type: own, event }) => own === 'history' && runs.has(event.run)),
    [`without the ten seconds from ${Math.round(from)}`]: without((_, at) => at >= from && at < from + 10000),
  };
}
