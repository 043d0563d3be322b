// The core workloads A to F of the Yahoo! Cloud Serving Benchmark (Cooper and others, 2010), with its default record of
// ten fields of 100 bytes and its Zipfian constant of 0.99.
import { createHash } from 'node:crypto';
import { randomNumbers } from '../../support/random.mjs';
import { concurrently, createSharded, figure, load, range, scaled } from './data.mjs';

const RECORDS = scaled(100000), FIELDS = 10, CLIENTS = 16;

const hash = (text, bytes, encoding) => createHash('shake128', { outputLength: bytes }).update(text).digest(encoding);
const key = i => `user${hash(String(i), 8, 'hex')}`;

function record(i) {
  const text = hash(String(i), 75 * FIELDS, 'base64');
  return { _id: key(i), ...Object.fromEntries(range(FIELDS, field => [`field${field}`, text.slice(100 * field, 100 * field + 100)])) };
}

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

const read = async (records, i) => Number(await records.findOne({ _id: key(i) }) !== null);
const update = async (records, i, seed) =>
  (await records.updateOne({ _id: key(i) }, { $set: { [`field${Math.floor(seed * FIELDS)}`]: hash(String(seed), 75, 'base64') } })).matchedCount;

// Each function draws its random numbers before it waits, so both systems receive the same operations. It returns 1.
// `next` is the number of the next new record.
const operations = {
  read: ({ records, random }) => read(records, zipfian(random)),
  readLatest: ({ records, random, next }) => read(records, next - 1 - zipfian(random)).then(() => 1), // its insert may be in progress
  update: ({ records, random }) => update(records, zipfian(random), random()),
  insert: async state => Number((await state.records.insertOne(record(state.next++))).acknowledged),
  scan: async ({ records, random }) =>
    Math.sign((await records.find({ _id: { $gte: key(zipfian(random)) } }).sort({ _id: 1 }).limit(1 + Math.floor(random() * 100)).toArray()).length),
  async readModifyWrite({ records, random }) {
    const i = zipfian(random), seed = random();
    return await read(records, i) && update(records, i, seed);
  },
};

const mix = (letter, name, count, share, main, other, firstNew = RECORDS) => ({
  id: `ycsb-${letter.toLowerCase()}`, name: `YCSB ${letter}: ${name}, ${figure(scaled(count))} operations`, writes: share < 1,
  async before(db) {
    if (await db.collection('records').findOne()) return;
    await createSharded(db.collection('records'), '_id');
    await load(db.collection('records'), RECORDS, record, 2);
  },
  run(db) {
    const state = { records: db.collection('records'), random: randomNumbers(letter.charCodeAt(0)), next: firstNew };
    return concurrently(scaled(count), CLIENTS, () => operations[state.random() < share ? main : other](state));
  },
});

export const ycsb = [
  mix('A', '50% reads, 50% updates', 4000, 0.5, 'read', 'update'),
  mix('B', '95% reads, 5% updates', 5000, 0.95, 'read', 'update'),
  mix('C', 'reads', 5000, 1, 'read'),
  mix('D', '95% reads of recent records, 5% inserts', 5000, 0.95, 'readLatest', 'insert'),
  mix('E', '95% short scans, 5% inserts', 1000, 0.95, 'scan', 'insert', 2 * RECORDS),
  mix('F', '50% reads, 50% read-modify-writes', 3000, 0.5, 'read', 'readModifyWrite'),
];
