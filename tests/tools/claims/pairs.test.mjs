// Causes a single fault and then pairs of faults on real processes, and compares the claims of `watch` and of a router with what happened.
// PAIRS sets the number of pairs for each kind of cluster.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { seed } from '../../support/environment.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { until } from '../../support/wait.mjs';
import { watch } from '../../support/watching.mjs';
import { falseClaims, omissions } from './check.mjs';
import { derive, recordRouter, subsetsOf } from './evidence.mjs';
import { FAULTS, LaunchedCluster, ManualCluster } from './real.mjs';
import { claimsOfEvents } from './watch_events.mjs';

const SEED = seed(), PAIRS = Number(process.env.PAIRS || (process.env.SOAK ? 8 : 2));
const MAX_GAP_MS = 3000, MAX_OVERLAP_MS = 5000;

const CLUSTERS = [
  ['a sharded cluster with a launcher', LaunchedCluster, 1],
  ['a sharded cluster without a launcher', ManualCluster, 1],
  ['a plain set with a launcher', LaunchedCluster, 0],
  ['a plain set without a launcher', ManualCluster, 0],
];

/** A command does not reach a stopped daemon, and one `join` or `continue` would repair both faults. */
function conflict(first, second) {
  const [a, b] = [first.fault.name, second.fault.name];
  if (first.target === second.target && (first.fault.stops || a === b || (a === 'stall' && b === 'pause'))) return true;
  return (a.startsWith('cut') && b.startsWith('cut')) || (first.fault.stops && b === 'cut link');
}

class Script {
  constructor(t, cluster, random) { Object.assign(this, { t, cluster, random }); }

  pick(items) { return items[Math.floor(this.random() * items.length)]; }

  /** Draws a fault for a daemon of the set or for a router. The roles are those before the first fault of a pair. */
  draw(primary, first) {
    const { cluster } = this, members = cluster.members.filter(d => d.set === primary.set);
    const roles = { primary: [primary], secondary: members.filter(d => d !== primary), router: cluster.daemons.filter(d => d.set === 'mongos') };
    for (;;) {
      const fault = this.pick(FAULTS.flatMap(row => Array(row.weight ?? 1).fill(row))), target = this.pick(roles[this.pick(fault.roles)]);
      if (target && !(first && conflict(first, { fault, target }))) return { fault, target };
    }
  }

  begin({ fault, target }) {
    this.t.diagnostic(`${Date.now()}: ${fault.name} ${target.name}`);
    return fault.begin(this.cluster, target);
  }

  end({ fault, target }) {
    this.t.diagnostic(`${Date.now()}: end of ${fault.name} ${target.name}`);
    return fault.end(this.cluster, target);
  }

  /** Fails unless the fault, the winner and the duration are claimed. */
  async singleFault(claims) {
    const { cluster } = this, primary = this.pick(await cluster.settle());
    const fault = this.pick(FAULTS.filter(({ name }) => ['kill', 'pause', 'cut'].includes(name))), injection = { fault, target: primary };
    const expected = { fault: fault.name, name: primary.name, from: Date.now(), to: Infinity, hasLauncher: cluster.hasLauncher };
    await this.begin(injection);
    await until(() => cluster.truths()[0].find({ kind: 'writable' }).some(won => won.at > expected.from), 'an election');
    const missing = () => omissions(cluster.truths()[0], claims(), expected);
    await until(() => !missing().length, { toString: () => missing().join('\n') });
    await this.end(injection);
  }

  async pairOfFaults() {
    const primary = this.pick(await this.cluster.settle()), first = this.draw(primary), second = this.draw(primary, first);
    await this.begin(first);
    await sleep(this.random() ** 2 * MAX_GAP_MS);
    await this.begin(second);
    await sleep(this.random() * MAX_OVERLAP_MS);
    const order = this.random() < 0.5 ? [first, second] : [second, first];
    for (const injection of order.toSorted((a, b) => !a.fault.stops - !b.fault.stops)) {
      await this.end(injection);
      await sleep(this.random() ** 2 * MAX_GAP_MS);
    }
  }
}

describe('the observers make no false claim', { concurrency: true }, () => {
  for (const [i, [name, Kind, shards]] of CLUSTERS.entries()) {
    test(name, async t => {
      const cluster = await Kind.start(t, shards), w = await watch(t, ...cluster.target), random = randomNumbers(SEED * CLUSTERS.length + i);
      const script = new Script(t, cluster, random), lines = () => claimsOfEvents(w.lines.map(line => JSON.parse(line)));
      const router = cluster.daemons.find(d => d.set === 'mongos'), end = new AbortController();
      const recording = router && recordRouter(router.port, AbortSignal.any([end.signal, t.signal]));
      await script.singleFault(lines);
      for (let n = 0; n < PAIRS; n++) await script.pairOfFaults();
      await cluster.settle();
      end.abort();
      assert.equal((await w.stop()).code, 0);
      const { observations, claims } = await recording ?? {}, truths = cluster.truths();
      const subsets = Object.entries(observations ? subsetsOf(observations, random) : {}).map(([description, subset]) => [description, derive(subset).claims]);
      const accounts = [['watch', lines()], ['the router', claims ?? []], ...subsets];
      t.diagnostic(`${accounts.flatMap(([, all]) => all).length} claims`);
      assert.deepEqual(accounts.flatMap(([observer, all]) => falseClaims(truths, all).map(text => `${observer}: ${text}`)), []);
    });
  }
});
