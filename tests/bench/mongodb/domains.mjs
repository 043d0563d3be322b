// Loads the data of the application domains in the folder `domains`, measures their requests, and compares the results.
import { flush, resources } from './clusters.mjs';
import { BATCH } from './data.mjs';
import { clicks } from './domains/clicks.mjs';
import { driver, restore } from './domains/driver.mjs';
import { entry } from './domains/entry.mjs';
import { events } from './domains/events.mjs';
import { metrics } from './domains/metrics.mjs';
import { range, together } from './domains/parts.mjs';
import { recipes } from './domains/recipes.mjs';
import { testSuite } from './domains/test-suite.mjs';
import { trade } from './domains/trade.mjs';
import { startStopwatch } from './processor-time.mjs';
import { detectRejection } from './rejections.mjs';
import { MONGODB, record, skipIfRejected } from './table.mjs';

// A domain has `collections` and `requests`. A collection has `n` documents from `make(i)`. It may have `indexes`, the `options`
// of its creation, the field `key` for a hashed shard key, a number of loading `clients`, and the flag `indexesLast`.
export const domains = { clicks, events, trade, metrics, entry, recipes, driver, restore, 'test-suite': testSuite };

const TURNS = 3, MAX_ROW_MS = 3000, LOAD_STEP = 20000, TICK_ERROR_MS = 20;

/** Runs an action on one cluster, and returns its result with the elapsed time and the daemons' processor time. */
async function timed(clusters, system, action, writes) {
  const cluster = clusters[system], ticked = resources(cluster).processorMs;
  const stops = cluster.daemons.map(({ pid }) => startStopwatch(pid)), begin = performance.now();
  const result = await detectRejection(system === MONGODB, () => action(cluster)), elapsed = performance.now() - begin;
  if (writes) await flush(cluster);
  // The threads' clocks are exact, but they miss a thread that has exited. The processes' clocks include it.
  const ofThreads = sum(await Promise.all(stops.map(stop => stop())));
  const ofProcesses = resources(cluster).processorMs - ticked - TICK_ERROR_MS * stops.length;
  return { result, elapsed, daemons: Math.max(ofThreads, ofProcesses) };
}

const sum = numbers => numbers.reduce((a, b) => a + b, 0);

/** The measurements of one row, for each system. */
class Turns {
  samples = [[], []];

  constructor(clusters, order) {
    Object.assign(this, { clusters, order });
  }

  /** Runs the action on both clusters. The cluster that begins alternates. */
  async take(action, writes) {
    for (const system of this.samples[0].length % 2 ? this.order.toReversed() : this.order)
      this.samples[system].push(await timed(this.clusters, system, action, writes));
  }

  /** Records the row, with `combine` applied to the times of its turns. */
  record(name, combine) {
    for (const [system, own] of this.samples.entries())
      if (own.length) record(name, system, { elapsed: combine(own.map(({ elapsed }) => elapsed)), daemons: combine(own.map(({ daemons }) => daemons)) });
  }
}

async function load(clusters, order, domain, isSharded) {
  const loads = new Turns(clusters, order), builds = new Turns(clusters, order);
  for (const [name, { n, make, indexes = [], key, options, clients = 1, indexesLast }] of Object.entries(domains[domain].collections)) {
    const collection = ({ client }) => client.db(domain).collection(name);
    const specs = indexes.map(index => Array.isArray(index) ? { key: index[0], ...index[1] } : { key: index });
    for (const system of order) {
      await timed(clusters, system, async cluster => {
        await cluster.client.db(domain).createCollection(name, options);
        if (isSharded && key) await cluster.client.db('admin').command({ shardCollection: `${domain}.${name}`, key: { [key]: 'hashed' } });
        if (specs.length && !indexesLast) await collection(cluster).createIndexes(specs);
      });
    }
    // The documents are generated in steps, so that the client's time and memory are not measured.
    for (let from = 0; from < n; from += LOAD_STEP) {
      const documents = range(Math.min(LOAD_STEP, n - from), i => make(from + i)), batch = i => documents.slice(i * BATCH, (i + 1) * BATCH);
      const insert = (cluster, i) => batch(i).length && collection(cluster).insertMany(batch(i), { ordered: false });
      await loads.take(cluster => together(clients, documents.length / BATCH, i => insert(cluster, i)), from + LOAD_STEP >= n);
    }
    if (indexesLast) await builds.take(cluster => collection(cluster).createIndexes(specs), true);
  }
  loads.record(`${domain}: load`, sum);
  builds.record(`${domain}: build the indexes`, sum);
  return true;
}

/** Returns a string that ignores the order of fields and the last digits of fractions, because a sum of doubles depends on its order. */
const canonical = result => JSON.stringify(result, (_, value) => {
  if (typeof value === 'number' && !Number.isInteger(value)) return Number(value.toPrecision(9));
  return value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a < b ? -1 : 1)) : value;
});

async function measure(clusters, order, domain, name, request) {
  const turns = new Turns(clusters, order);
  for (let turn = 0; turn < TURNS && sum(turns.samples.flat().map(({ elapsed }) => elapsed)) < MAX_ROW_MS; turn++)
    await turns.take(({ client }) => request(client.db(domain)), request.writes);
  const results = turns.samples.map(own => canonical(own.map(({ result }) => result)));
  if (results[0] !== results[1]) throw new Error(`${name}: the results are ${results.map(result => result.slice(0, 500)).join(' and ')}.`);
  turns.record(name, times => Math.min(...times));
}

/**
 * Records all rows of a domain, and then drops its data. Fails if the systems' results differ.
 * @param {object[]} clusters In the order of SYSTEMS.
 * @param {number[]} order
 * @param {keyof domains} domain
 * @param {boolean} isSharded
 */
export async function runDomain(clusters, order, domain, isSharded) {
  const rows = Object.entries(domains[domain].requests).map(([text, request]) => ({ name: `${domain}: ${text.replace(/\$\w+|_id/g, '`$&`')}`, request }));
  if (await skipIfRejected(rows, () => load(clusters, order, domain, isSharded)))
    for (const row of rows) await skipIfRejected([row], () => measure(clusters, order, domain, row.name, row.request));
  for (const { client } of clusters) await client.db(domain).dropDatabase();
}
