// Measures the claims of a job queue whose filter lacks the shard key, on a sharded and on an unsharded collection.
//
//   node tests/bench/queue.mjs [CLAIMS [MEMBERS]]        BIN: the folder with the daemons (build)
//
// MongoDB 7.0 rejects such a claim on a sharded collection, so the unsharded queue serves as the comparison.
import { Cluster } from '../support/manual-cluster.mjs';
import { concurrently, figure, load } from './mongodb/data.mjs';
import { startStopwatch } from './mongodb/processor-time.mjs';

const [claims = 3000, members = 3] = process.argv.slice(2).map(Number);
const WARM_UP = 200;
const cluster = await Cluster.start({ members }), admin = cluster.client.db('admin');
let queues = 0;

/**
 * Returns the claims per second, and the daemons' processor time for each claim in microseconds.
 * @param {boolean} sharded @param {number} workers @param {object} options
 */
async function measure(sharded, workers, options) {
  const jobs = cluster.client.db('work').collection(`jobs${queues++}`);
  if (sharded) await admin.command({ shardCollection: jobs.namespace, key: { tenant: 'hashed' } });
  await jobs.createIndex({ state: 1, at: 1 });
  await load(jobs, WARM_UP + claims, at => ({ tenant: at, state: 'ready', at }));
  const claim = async () => Number(await jobs.findOneAndUpdate({ state: 'ready' }, { $set: { state: 'taken' } }, options) !== null);
  await concurrently(WARM_UP, workers, claim);
  const stopwatches = cluster.daemons.map(daemon => startStopwatch(daemon.process.pid)), begin = performance.now();
  const taken = await concurrently(claims, workers, claim), seconds = (performance.now() - begin) / 1000;
  if (taken !== claims) throw new Error(`Only ${taken} of ${claims} claims got a job.`);
  const times = await Promise.all(stopwatches.map(stop => stop()));
  return { rate: claims / seconds, us: 1000 * times.reduce((a, b) => a + b) / claims };
}

try {
  await admin.command({ balancerStop: 1 });
  console.log('| Queue without the shard key | Claims per second | Unsharded | Processor time for each claim (µs) | Unsharded |\n| --- | --- | --- | --- | --- |');
  for (const [name, options] of Object.entries({ 'Any job': {}, 'The oldest job': { sort: { at: 1 } } })) {
    for (const workers of [10, 100]) {
      const sharded = await measure(true, workers, options), plain = await measure(false, workers, options);
      console.log(`| ${name}, ${workers} workers | ${[sharded.rate, plain.rate, sharded.us, plain.us].map(value => figure(Math.round(value))).join(' | ')} |`);
    }
  }
} finally {
  await cluster.stop();
}
