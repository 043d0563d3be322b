// Generates three differently skewed collections, and writes dumps and logs in the formats of the real tools.
import fs from 'node:fs';
import path from 'node:path';
import { BSON, ObjectId } from 'mongodb';
import { randomNumbers } from './random.mjs';

export { randomNumbers };

const START = 1700000000;
export const objectId = i => new ObjectId((START + i).toString(16) + i.toString(16).padStart(16, '0'));
/** Returns a rank below n whose probability is about inversely proportional to the rank. */
const zipf = (random, n) => Math.floor((n + 1) ** random()) - 1;

/** Each data set has about 30 MB in 60,000 documents, which is more than the sample keeps. */
export const datasets = {
  // One tenant has a third of the documents.
  orders: {
    keys: [{ tenant: 1 }, { tenant: 'hashed' }, { tenant: 1, _id: 1 }],
    make: (i, random) => ({ tenant: random() < 0.35 ? 'secret-big' : `secret-${Math.floor(300 * random())}`, pad: 'x'.repeat(440) }),
  },
  // The devices follow Zipf's law, and the rare devices have much larger documents.
  events: {
    keys: [{ device: 1 }, { device: 'hashed' }, { time: 1 }],
    make(i, random) {
      const device = zipf(random, 20000);
      return { device, time: new Date(1000 * (START + i) + Math.floor(5000 * random())), pad: 'x'.repeat(device > 2000 ? 1200 : 200) };
    },
  },
  // There are few countries, and a quarter of the documents have no user.
  messages: {
    keys: [{ country: 1 }, { user: 1 }, { _id: 'hashed' }],
    make: (i, random) => ({ country: `c${zipf(random, 9)}`, ...random() < 0.75 && { user: Math.floor(30000 * random()) }, pad: 'x'.repeat(440) }),
  },
};

export function generate(make, count = 60000) {
  const random = randomNumbers(1);
  return Array.from({ length: count }, (_, i) => ({ _id: objectId(i), ...make(i, random) }));
}

export const toBson = documents => Buffer.concat(documents.map(document => BSON.serialize(document)));

export function metadata(name, indexes = [], options = {}, stringify = document => BSON.EJSON.stringify(document, { relaxed: false })) {
  const specs = [{ key: { _id: 1 } }, ...indexes].map(spec => ({ v: 2, name: Object.keys(spec.key).map(field => `${field}_`).join(''), ...spec }));
  return stringify({ options, indexes: specs, collectionName: name, type: 'collection' });
}

/** Writes a collection into a mongodump directory. */
export function writeCollection(directory, db, name, documents, indexes, options) {
  const stem = path.join(directory, db, encodeURIComponent(name));
  fs.mkdirSync(path.dirname(stem), { recursive: true });
  fs.writeFileSync(`${stem}.bson`, toBson(documents));
  fs.writeFileSync(`${stem}.metadata.json`, metadata(name, indexes, options));
}

export const LOG_TIME = '2026-01-01T00:00:00.000+00:00';

/** Returns a line of mongod's log for a command on a namespace. */
export function logLine(ns, command, attributes = {}, stringify = BSON.EJSON.stringify) {
  const attr = stringify({ type: 'command', ns, command, durationMillis: 0, ...attributes });
  return `{"t":{"$date":"${LOG_TIME}"},"s":"I",  "c":"COMMAND",  "id":51803,   "ctx":"conn1","msg":"Slow query","attr":${attr}}\n`;
}

export const findLine = (ns, filter, attributes) => logLine(ns, { find: ns.slice(ns.indexOf('.') + 1), filter }, attributes);
