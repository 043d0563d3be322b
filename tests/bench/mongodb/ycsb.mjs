// The core workloads A to F of the Yahoo! Cloud Serving Benchmark (Cooper and others, 2010), with its default record of
// ten fields of 100 bytes and its Zipfian constant of 0.99.
import { createHash } from 'node:crypto';
import { drive } from './wire.mjs';
import { createSharded, load, randomSequence, range } from './workloads.mjs';

const RECORDS = 100000, FIELDS = 10, CLIENTS = 16;

const hash = (text, bytes, encoding) => createHash('shake128', { outputLength: bytes }).update(text).digest(encoding);
const key = i => `user${hash(String(i), 8, 'hex')}`;
const value = seed => hash(seed, 75, 'base64');
const record = i => ({ _id: key(i), ...Object.fromEntries(range(FIELDS, field => [`field${field}`, value(`${i}.${field}`)])) });

const cumulativeWeights = new Float64Array(RECORDS);
for (let rank = 0, sum = 0; rank < RECORDS; rank++) cumulativeWeights[rank] = sum += (rank + 1) ** -0.99;

function zipfian(random) {
  const target = random() * cumulativeWeights[RECORDS - 1];
  let low = 0;
  for (let high = RECORDS - 1; low < high;) {
    const middle = low + high >> 1;
    if (cumulativeWeights[middle] < target) low = middle + 1; else high = middle;
  }
  return low;
}

const read = i => ({ find: 'ycsb', filter: { _id: key(i) }, limit: 1, singleBatch: true });
const update = (i, random) => ({ update: 'ycsb', updates: [{ q: { _id: key(i) }, u: { $set: { [`field${Math.floor(random() * FIELDS)}`]: value(String(random())) } } }] });

// Each function returns one operation. `next` is the number of the next new record.
const operations = {
  read: ({ random }) => read(zipfian(random)),
  readLatest: ({ random, next }) => read(next - 1 - zipfian(random)),
  update: ({ random }) => update(zipfian(random), random),
  insert: state => ({ insert: 'ycsb', documents: [record(state.next++)] }),
  scan: ({ random }) => ({ find: 'ycsb', filter: { _id: { $gte: key(zipfian(random)) } }, sort: { _id: 1 }, limit: 1 + Math.floor(random() * 100), singleBatch: true }),
  readModifyWrite({ random }) {
    const i = zipfian(random);
    return [read(i), update(i, random)];
  },
};

const mix = (name, count, share, main, other, firstNew = RECORDS) => ({
  name: `YCSB ${name}`,
  run(port) {
    const state = { random: randomSequence(name.charCodeAt(0)), next: firstNew };
    return drive(port, { count, clients: CLIENTS, operation: () => operations[state.random() < share ? main : other](state) });
  },
});

export const ycsb = [
  {
    ...mix('A: 50% reads, 50% updates', 10000, 0.5, 'read', 'update'),
    before: port => createSharded(port, 'ycsb').then(() => load(port, 'ycsb', 0, RECORDS, record)),
  },
  mix('B: 95% reads, 5% updates', 15000, 0.95, 'read', 'update'),
  mix('C: reads', 15000, 1, 'read'),
  mix('D: 95% reads of recent records, 5% inserts', 15000, 0.95, 'readLatest', 'insert'),
  mix('E: 95% short scans, 5% inserts', 3000, 0.95, 'scan', 'insert', 2 * RECORDS),
  mix('F: 50% reads, 50% read-modify-writes', 10000, 0.5, 'read', 'readModifyWrite'),
];
