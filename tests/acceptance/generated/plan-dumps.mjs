// Generates collections, and stores them in the forms that mongodump and mongoexport write.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import zlib from 'node:zlib';
import { BSON, Decimal128, Long } from 'mongodb';
import { generate, metadata, objectId, toBson } from '../../support/datasets.mjs';
import { ENCODINGS } from './plan-logs.mjs';
import { spellFlag, spellJson, spellNumbers } from './spellings.mjs';

const SIGNATURE = Buffer.from('6de29981', 'hex'), TERMINATOR = Buffer.from('ffffffff', 'hex'), COLLATION = { locale: 'en', strength: 2 };
const NAMES = [['app', 'orders.old'], ['apple', 'orders'], ['app', 'é 100%']];
const VALUES = [n => n, n => `}"é\\${n}[`, n => new Date(n), n => Long.fromBits(n, 2 ** 30), n => Decimal128.fromString(`${n}.5`), objectId];
const INDEXES = [{ key: { customer: 1 } }, { key: { phone: 1, customer: 1 }, unique: true }, { key: { customer: 1, phone: -1 }, unique: true },
  { key: { phone: 1 }, sparse: true }, { key: { customer: 1, _id: 1 }, unique: true, collation: COLLATION }];

/** Returns app.orders and a collection with a similar name. */
export function drawCollections(r) {
  return [['app', 'orders'], r.pick(NAMES)].map(([db, name]) => {
    const phone = r.pick(VALUES), count = 40 + r.below(20), arrayAt = r.pick([-1, -1, 0, count - 1]);
    const documents = generate(i => ({ customer: i * 77 % 200, phone: i === arrayAt ? [] : phone(i * 53 % 200) }), count);
    return { db, name, documents, indexes: r.shuffle(INDEXES).slice(2 + r.below(2)), options: r.chance(0.2) ? { collation: COLLATION } : {} };
  });
}

function describe(r, c) {
  const indexes = r.shuffle(c.indexes).map(index => ({ ...index, unique: spellFlag(r.spelling, index.unique ?? false) }));
  return metadata(c.name, spellNumbers(r.spelling, indexes), c.options, document => spellJson(r.spelling, document));
}

/** mongodump reads several collections at once, so their blocks alternate. */
function archive(r, collections) {
  const names = c => ({ db: c.db, collection: c.name }), unfinished = new Map(collections.map(c => [c, [...c.documents]]));
  const prelude = [{ concurrent_collections: 4 }, ...r.shuffle(collections).map(c => ({ ...names(c), metadata: describe(r, c) }))];
  const parts = [SIGNATURE, toBson(prelude), TERMINATOR];
  while (unfinished.size) {
    const [c, rest] = r.pick([...unfinished]), block = rest.splice(0, 1 + r.below(30));
    parts.push(toBson([{ ...names(c), EOF: !block.length }, ...block]), TERMINATOR);
    if (!block.length) unfinished.delete(c);
  }
  return Buffer.concat(parts);
}

function exported(r, documents) {
  const indent = r.pick([0, 2]), texts = documents.map(document => (indent ? BSON.EJSON.stringify(document, null, indent, { relaxed: false }) : spellJson(r.spelling, document)));
  return r.pick(Object.values(ENCODINGS))(r.pick([texts.join('\n'), `[${texts}]\n`]));
}

/** Each function returns the files as [name, contents]. */
export const DUMP_FORMS = {
  mongodump: (r, collections) => collections.flatMap(c => [['bson', toBson(c.documents)], ['metadata.json', describe(r, c)]]
    .map(([suffix, contents]) => [`${c.db}/${encodeURIComponent(c.name)}.${suffix}`, contents])),
  archive: (r, collections) => [['all.archive', archive(r, collections)]],
  archives: (r, collections) => collections.map((c, i) => [`${i}.archive`, archive(r, [c])]),
  exports: (r, collections) => collections.map(c => [`${c.db}.${c.name}.${r.pick(['json', 'jsonl', 'ndjson'])}`, exported(r, c.documents)]),
};

/** Each function returns the values of --dump. */
export const DUMP_PACKINGS = {
  directory: folder => [folder],
  files: (folder, names) => names.filter(name => !name.includes('.metadata.')).map(name => path.join(folder, name)),
  tar(folder, names) {
    execFileSync('tar', ['cf', `${folder}.tar`, '-C', folder, ...names]);
    return [`${folder}.tar`];
  },
};

/** Writes the files, and compresses some of them. Returns their names in a random order. */
export function writeFiles(r, folder, files) {
  return r.shuffle(files).map(([stem, contents]) => {
    const name = stem + r.pick(['', '.gz']), file = path.join(folder, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, name === stem ? contents : zlib.gzipSync(contents));
    return name;
  });
}
