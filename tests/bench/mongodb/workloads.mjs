// The workloads that run on a cluster of two shards. Each one has a name, an optional `before` that is not measured, and
// a `run` that returns drive()'s result. `items` is the number of documents in an operation, if that is not 1.
import { createHash } from 'node:crypto';
import { ObjectId } from 'mongodb';
import { command } from './clusters.mjs';
import { batchLength, drive } from './wire.mjs';

export const range = (n, make) => Array.from({ length: n }, (_, i) => make(i));
export const BATCH = 1000;
const ORDERS = 100000, DOCUMENTS = Number(process.env.DOCUMENTS ?? 1000000);

/** Returns a function that gives the same sequence of numbers in [0, 1) for the same seed. */
export function randomSequence(seed) {
  let state = seed;
  return () => {
    state = state + 0x9e3779b9 | 0;
    let x = Math.imul(state ^ state >>> 16, 0x21f0aaad);
    x = Math.imul(x ^ x >>> 15, 0x735a2d97);
    return ((x ^ x >>> 15) >>> 0) / 2 ** 32;
  };
}

export async function createSharded(port, name, keys = []) {
  await command(port, { shardCollection: `bench.${name}`, key: { _id: 'hashed' }, $db: 'admin' });
  if (keys.length) await command(port, { createIndexes: name, indexes: keys.map(index) });
}

export const load = (port, name, from, to, make, clients = 2) => drive(port, {
  count: (to - from) / BATCH, clients, check: reply => reply.n === BATCH,
  operation: batch => ({ insert: name, ordered: false, documents: range(BATCH, i => make(from + batch * BATCH + i)) }),
});

const index = key => ({ key, name: Object.keys(key).join('_') });
const digest = i => createHash('md5').update(String(i)).digest('hex');
const word = i => `w${(i * 2654435761 % 1e6).toString(36)}`;
const once = body => port => drive(port, { count: 1, operation: () => body });

function order(_id) {
  const random = randomSequence(_id), below = n => Math.floor(random() * n);
  return {
    _id, customer: below(5000), total: _id % 997, token: digest(_id).slice(0, 14), at: new Date(1.7e12 + _id * 1000),
    text: range(12, () => word(below(5000))).join(' '), place: { type: 'Point', coordinates: [random() * 20, random() * 20] },
  };
}

function event(i) {
  const random = randomSequence(i);
  return { _id: new ObjectId(i.toString(16).padStart(24, '0')), a: digest(i), b: random(), c: Math.floor(random() * 1e5), d: new Date(1.7e12 + i), pad: 'x'.repeat(100) };
}

// The messages are prepared in tenths of a million documents to bound the client's memory.
async function loadEvents(port) {
  const step = Math.min(DOCUMENTS / 5, 100000), parts = [];
  for (let from = 0; from < DOCUMENTS; from += step) parts.push(await load(port, 'events', from, from + step, event));
  const time = list => list.reduce((sum, part) => sum + part.ms, 0), fifth = parts.length / 5;
  return { ms: time(parts), latencies: parts.flatMap(part => part.latencies), slowdown: time(parts.slice(-fifth)) / time(parts.slice(0, fifth)) };
}

const score = { score: { $meta: 'textScore' } }, chunk = Buffer.alloc(255 * 1024, 'abcdefghij');

// The workloads of a group share a collection, and run in this order.
export const groups = {
  orders: [{
    name: 'Bulk load with 3 indexes (documents)', items: BATCH,
    before: port => createSharded(port, 'orders', [{ customer: 1, at: -1 }, { token: 1 }, { total: 1 }]),
    run: port => load(port, 'orders', 0, ORDERS, order, 1),
  }, {
    name: 'Index range reads of 100 documents',
    run: port => drive(port, {
      count: 2000, clients: 8, check: reply => batchLength(reply) === 100,
      operation: i => ({ find: 'orders', filter: { token: { $gte: `${i % 10}${digest(i)}` } }, sort: { token: 1 }, limit: 100, singleBatch: true }),
    }),
  }, {
    name: '`$group` over all documents (documents)', items: ORDERS,
    run: port => drive(port, {
      count: 10, check: reply => batchLength(reply) === 997,
      operation: () => ({ aggregate: 'orders', pipeline: [{ $group: { _id: '$total', n: { $sum: '$customer' } } }], cursor: { batchSize: BATCH } }),
    }),
  }, {
    name: 'Text index build (documents)', items: ORDERS,
    run: once({ createIndexes: 'orders', indexes: [index({ text: 'text' })] }),
  }, {
    name: 'Text search, top 10 by score',
    run: port => drive(port, {
      count: 1000, clients: 8, check: reply => batchLength(reply) === 10,
      operation: i => ({ find: 'orders', filter: { $text: { $search: `${word(i)} ${word(i + 2000)}` } }, projection: score, sort: score, limit: 10 }),
    }),
  }, {
    name: 'Bulk upserts (documents)', items: BATCH,
    run: port => drive(port, {
      count: 20, check: reply => reply.n === BATCH,
      operation: batch => ({ update: 'orders', ordered: false, updates: range(BATCH, i => ({ q: { _id: ORDERS - 10 * BATCH + batch * BATCH + i }, u: { $set: { seen: true } }, upsert: true })) }),
    }),
  }],
  large: [{
    name: '`$inc` in a 1 MB document',
    before: port => command(port, { insert: 'large', documents: [{ _id: 1, n: 0, items: range(10000, i => ({ i, s: 'x'.repeat(80) })) }] }),
    run: port => drive(port, { count: 500, check: reply => reply.nModified === 1, operation: () => ({ update: 'large', updates: [{ q: { _id: 1 }, u: { $inc: { n: 1 } } }] }) }),
  }, {
    name: 'Inserts of 255 KB documents',
    before: port => command(port, { create: 'chunks' }),
    run: port => drive(port, { count: 400, operation: _id => ({ insert: 'chunks', documents: [{ _id, data: chunk }] }) }),
  }],
  scale: [{
    name: `Load of ${DOCUMENTS.toLocaleString('en')} documents with 3 random indexes (documents)`, items: BATCH,
    before: port => createSharded(port, 'events', [{ a: 1 }, { b: 1 }, { c: 1, d: 1 }]),
    run: loadEvents,
  }],
};

/** Creates 8 collections with 16 indexes concurrently and drops their database, as a test suite does between tests. */
export async function createAndDrop(connections) {
  const $db = 'bench_suite', indexes = [{ ...index({ a: 1 }), unique: true }, index({ b: 1, c: -1 })], latencies = [];
  for (let round = 0; round < 20; round++) {
    const begin = performance.now();
    await Promise.all(connections.map(async (connection, i) => {
      await connection.run({ createIndexes: `c${i}`, indexes, $db });
      await connection.run({ insert: `c${i}`, documents: [{ a: 1 }], $db });
    }));
    await connections[0].run({ dropDatabase: 1, $db });
    latencies.push(performance.now() - begin);
  }
  return { ms: latencies.reduce((a, b) => a + b), latencies };
}
