// Generators of repeatable data, and builders of requests. A request is a function of the database that returns a result.
import { Double } from 'mongodb';
import { range, scaled } from '../data.mjs';

export { range };

/** The number of documents in a large collection. */
export const LARGE = scaled(200000);
export const HOUR = 3600e3, DAY = 24 * HOUR;

/** Returns the size of a collection that is this many times smaller than a large one. */
export const part = divisor => Math.ceil(LARGE / divisor);

// --- data ---

/** Returns 32 random bits that depend only on the arguments. Each field uses its own salt. */
export function hash(i, salt = 0) {
  let x = Math.imul(i ^ salt * 0x9e3779b1, 0x85ebca6b);
  x = Math.imul(x ^ x >>> 15, 0xc2b2ae35);
  return (x ^ x >>> 16) >>> 0;
}

export const pick = (i, salt, values) => values[hash(i, salt) % values.length];

/** Returns a number below n. Small numbers are far more frequent. */
export const skewed = (i, salt, n) => Math.floor((hash(i, salt) / 2 ** 32) ** 3 * n);

export const word = i => hash(i, 99).toString(36);
const VOCABULARY = range(3000, word);
export const text = (i, words) => range(words, j => VOCABULARY[skewed(i, 100 + j, VOCABULARY.length)]).join(' ');

/** Returns an object with n fields, whose names are the prefix and a number. */
export const fields = (n, prefix, make) => Object.fromEntries(range(n, i => [prefix + i, make(i)]));

export const at = ms => new Date(Date.UTC(2024, 0, 1) + ms);
export const day = n => at(n * DAY);
export const money = cents => new Double(cents / 100);

// --- requests ---

/** Calls `action(i)` for each i below n in turn, and returns the results. */
export async function each(n, action) {
  const results = [];
  for (let i = 0; i < n; i++) results.push(await action(i));
  return results;
}

/** Divides the calls of each() among concurrent clients. */
export const together = (clients, n, action) => Promise.all(range(clients, j => each(Math.ceil(n / clients), i => action(i * clients + j))));

export const aggregate = (name, ...stages) => db => db.collection(name).aggregate(stages).toArray();
export const times = (n, makeRequest) => db => each(n, i => makeRequest(i)(db));

/** Marks a request as a write, whose processor time includes a following `fsync`. */
export const writes = request => Object.assign(request, { writes: true });

// --- stages ---

/** Returns a $group that also counts its documents as `n`. */
export const group = (_id, accumulators) => ({ $group: { _id, n: { $sum: 1 }, ...accumulators } });
export const top = (field, n = 10) => [{ $sort: { [field]: -1, _id: 1 } }, { $limit: n }];
export const byId = { $sort: { _id: 1 } };

/** Consumes whole documents, so that their transfer is not measured. */
export const weigh = group(null, { bytes: { $sum: { $bsonSize: '$$ROOT' } } });

export const join = (from, localField, foreignField, as, ...pipeline) =>
  ({ $lookup: { from, localField, foreignField, as, ...pipeline.length && { pipeline } } });
export const innerJoin = (from, localField, foreignField, as, ...pipeline) => [join(from, localField, foreignField, as, ...pipeline), { $unwind: `$${as}` }];
