// The operations that last through a failure. open() starts them, and run() ends them afterwards. operations.mjs describes the fields.
import { setTimeout as sleep } from 'node:timers/promises';
import { both, counters, ignore, increment } from './operations.mjs';

const INTERVAL_MS = 200;
// Before the driver resumes a stream, it searches up to twice for the cursor's member. Both searches must fit into the stream's limit.
// That limit expires before the driver's monitor gives up on a paused member.
const STREAM_SELECTION_MS = 4000, STREAM_LIMIT_MS = 15000;

/** Repeats a step until it fails. Returns a function that ends the loop, and that returns the number of steps or throws the error. */
function startLoop(step) {
  let stopped = false;
  const ended = (async () => {
    let steps = 0;
    while (!stopped) {
      await step(steps++);
      await sleep(INTERVAL_MS);
    }
    return steps;
  })();
  ended.catch(ignore);
  return () => {
    stopped = true;
    return ended;
  };
}

/** Inserts the event with the number `n`, on the two shards in turn. It uses another client than the stream does. */
const emit = (x, n, last = false) => x.observer.events.insertOne({ _id: `${n % 2 ? x.z : x.a}-${n}`, stream: x.name, n, last });

async function readEvents(stream) {
  for (let expected = 0; ; expected++) {
    const { n, last } = (await stream.next()).fullDocument;
    if (n !== expected) return 'wrong events';
    if (last) return 'each event once';
  }
}

const waitingStream = (name, { scope = x => x.events, options, client, busy } = {}) => ({
  name: `waiting stream ${name}`,
  client: { serverSelectionTimeoutMS: STREAM_SELECTION_MS, ...client },
  limitMs: STREAM_LIMIT_MS,
  outlastsRepair: true,
  async open(x) {
    const stream = scope(x).watch([{ $match: { 'fullDocument.stream': x.name } }], options);
    const hasPosition = new Promise(resolve => { stream.once('resumeTokenChanged', resolve); });
    const result = readEvents(stream);
    await Promise.race([hasPosition, result]);
    if (busy) return { result, stop: startLoop(n => emit(x, n)) };
    await emit(x, 0);
    return { result };
  },
  async run(x, { result, stop }) {
    const emitted = stop ? await stop() : 1;
    await emit(x, emitted);
    await emit(x, emitted + 1, true);
    return result;
  },
});

export const waitingStreams = [
  waitingStream('of a collection'),
  waitingStream('of the deployment', { scope: x => x.client }),
  waitingStream('on a secondary', { client: { readPreference: 'secondaryPreferred' } }),
  waitingStream('with maxAwaitTimeMS', { options: { maxAwaitTimeMS: 5000 } }),
  waitingStream('under writes', { busy: true }),
];

const readLoop = readPreference => ({
  name: `loop of find ${readPreference}`,
  open: x => startLoop(() => x.items.find({}, { readPreference }).toArray()),
  run: (x, stop) => stop(),
});
// Each step increments both counters.
const writeLoop = (name, step) => ({
  name: `loop of ${name}`,
  setUp: counters.setUp,
  open: x => startLoop(() => step(x)),
  async run(x, stop) {
    const steps = await stop();
    return await x.writes.countDocuments({ ...both(x), n: steps }) === 2 ? 'each applied once' : 'wrong counters';
  },
});
async function incrementBoth(x, method, session) {
  for (const _id of [x.a, x.z]) await x.writes[method]({ _id }, increment, { session });
}

export const loops = [
  readLoop('primary'),
  readLoop('secondaryPreferred'),
  ...['updateOne', 'findOneAndUpdate'].map(method => writeLoop(method, x => incrementBoth(x, method))),
  writeLoop('withTransaction', x => x.client.withSession(session => session.withTransaction(() => incrementBoth(x, 'updateOne', session)))),
];
