// Runs `shardlet watch` beside simulated clusters, and compares each claim with what really happened.
//
//   node tests/tools/claims/simulated.mjs [--seeds 1-6] [--workload NAME] [--folder DIRECTORY]
//
// Odd seeds run the workload sharded-failures, and even seeds run failures. `--workload any` lets the seed choose among the
// simulation's other workloads. --folder keeps the runs, and it reuses those that it already has.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { bin, seed } from '../../support/environment.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { falseClaims, omissions, staleClaims } from './check.mjs';
import { contradictions } from './contradictions.mjs';
import { claimKinds, claimsIn, derive, subsetsOf, withLauncher } from './evidence.mjs';
import { CONDITIONS, EVENTS } from './predicates.mjs';
import { Truth } from './truth.mjs';
import { claimsOfEvents } from './watch_events.mjs';

const { values: options } = parseArgs({ options: { seeds: { type: 'string' }, workload: { type: 'string' }, folder: { type: 'string' } } });
const [first, last = first] = options.seeds?.split('-').map(Number) ?? (start => [start, start + (process.env.SOAK ? 39 : 5)])(seed());
const folder = options.folder ?? fs.mkdtempSync(path.join(os.tmpdir(), 'claims-'));

const problems = [];

function report(text) {
  console.log(text);
  problems.push(text);
}

/** Returns the facts of a run. */
function simulate(n, workload) {
  const file = path.join(folder, `seed-${n}`, 'truth.json');
  const words = ['--seed', n, '--histories', '--log', '--folder', folder, ...workload === 'any' ? [] : ['--workload', workload]];
  if (!fs.existsSync(file)) {
    const { status, stdout } = spawnSync(`${bin}/simulator/simulate-cluster`, words, { encoding: 'utf8' });
    if (status !== 0) report(`seed ${n}, the simulation: ${/VIOLATION.*/.exec(stdout)}`);
  }
  return JSON.parse(fs.readFileSync(file));
}

/** The simulation numbers the members of a set from 0, and an observer from 1. */
function daemonsIn(facts) {
  const machines = [...new Map(facts.filter(fact => fact.what === 'started').map(({ name, port }) => [name, port]))];
  return machines.map(([machine, port]) => {
    const [set, index] = machine.split('-'), isAlone = !machines.some(([other]) => other === `${set}-1`);
    return { port, set: set === 'cfg' ? 'config' : set, name: set === 'mongos' ? `${machine}:${port}` : isAlone ? set : `${set}-${Number(index) + 1}` };
  });
}

function singleFaults(truth) {
  return truth.facts.filter(fact => fact.what === 'repair').map(repair => {
    const { at, port, details } = truth.facts.findLast(fact => fact.what === 'single fault' && fact.at < repair.at);
    return { fault: details.fault, name: truth.nameOf(port), from: at, to: repair.at };
  });
}

/** Returns the claims that an observer has listed as current, each with the time until which it was listed. */
function shownClaims(facts) {
  const claims = new Map();
  for (const [i, { at, details }] of facts.entries()) {
    for (const claim of details?.claims ?? []) claims.getOrInsert(claim.id, { ...claim, reportedAt: at }).shownUntil = facts[i + 1]?.at ?? at;
  }
  return [...claims.values()];
}

/** Returns the problems of one run. */
function check(facts, isPunctual, random) {
  const truth = new Truth(facts, daemonsIn(facts), { isComplete: true, isPunctual }), found = [];
  const factsOf = (name, ...kinds) => facts.filter(fact => fact.name === name && kinds.includes(fact.what));
  const judge = (observer, claims, further = () => []) => {
    for (const { kind } of claims) counts.set(kind, (counts.get(kind) ?? 0) + 1);
    found.push(...[...falseClaims([truth], claims), ...further(claims)].map(text => `${observer}: ${text}`));
  };
  const judgeDerived = (observer, { claims, lists }, further = () => []) => judge(observer, claims, () => [...further(claims), ...contradictions(lists)]);
  const missing = hasLauncher => claims => singleFaults(truth).flatMap(fault => omissions(truth, claims, { ...fault, hasLauncher }));
  judge('the lines of watch', claimsOfEvents(factsOf('watch', 'printed').map(fact => fact.details)));
  judge('watch', claimsIn(factsOf('watch', 'claimed')), missing(false));
  judge('the status', shownClaims(factsOf('watch', 'shown', 'ended')), claims => (isPunctual ? staleClaims(truth, claims) : []));
  for (const router of ['mongos-0', 'mongos-1']) judge(router, claimsIn(factsOf(router, 'claimed')));
  for (const name of ['watch', 'mongos-0', 'mongos-1'])
    judge(name, [], () => contradictions(factsOf(name, 'shown').map(({ at, details }) => ({ at, shown: details.claims }))));
  const observations = factsOf('watch', 'awaited', 'observed'), launched = withLauncher(observations, truth);
  judgeDerived('with a launcher', derive(launched), missing(true));
  const [origin, all] = random() < 0.5 ? ['', observations] : ['with a launcher, ', launched];
  for (const [description, subset] of Object.entries(subsetsOf(all, random))) judgeDerived(origin + description, derive(subset));
  return found;
}

const counts = new Map(claimKinds().map(kind => [kind, 0]));
for (const kind of counts.keys()) if (!CONDITIONS[kind] && !EVENTS[kind]) report(`The kind "${kind}" has no predicate.`);
for (let n = first; n <= last; n++) {
  const workload = options.workload ?? (n % 2 ? 'sharded-failures' : 'failures'), before = problems.length;
  for (const text of check(simulate(n, workload), workload.endsWith('failures'), randomNumbers(n))) report(`seed ${n}, ${text}`);
  if (problems.length === before && !options.folder) fs.rmSync(path.join(folder, `seed-${n}`), { recursive: true });
}
console.log([...counts].map(([kind, n]) => `${n} ${kind}`).join(', '));
console.log(`${last - first + 1} seeds, ${counts.values().reduce((a, b) => a + b)} claims, ${problems.length} problems`);
assert.ok(!problems.length, `${problems[0]}\nThe runs are in ${folder}.`);
if (!options.folder) fs.rmSync(folder, { recursive: true });
