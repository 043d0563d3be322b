// A query returns the same result with any index and any shard key as with a collection scan.
import { after } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { connect, inTransaction } from './connection.mjs';
import { COLLATIONS, CompoundCase, ExpressionCase, IndexCase, KINDS } from './index-cases.mjs';
import { checkNearest, checkRanking, countCheck, distinctCheck, drawBounded, drawCheck, drawFind, drawSummary, findCheck, groupCheck, runChecks } from './index-checks.mjs';
import { GeoCase, TextCase } from './index-special.mjs';
import { generatedTest, times } from './rounds.mjs';
import { spellIndex, spellNumbers } from './spellings.mjs';

const SEED = seed(), DOCUMENTS = 30, QUERIES = 30, EXPLAINED = 4;
const member = connect((await newMember()).host, { promoteValues: false });
// With this limit, even a short scan tries to prove that its collection has no orphans.
const cluster = await launchCluster({ shards: 2, setParameter: { internalOrphanProofRows: 2, orphanCleanupDelaySecs: 900 } });
const router = connect(`127.0.0.1:${cluster.port}`, { promoteValues: false });
after(() => cluster.stop());
await router('admin', { balancerStop: 1 });
await router('admin', { enableSharding: 'test', primaryShard: 'sh1' });

const spellIndexes = (r, c) => c.indexes.map(index => (r.spelling.chance(0.5) ? spellIndex(r.spelling, index) : index));
/** Changes the types of the numbers in some of the commands, but not in the scans that they are compared with. */
const spellChecks = (r, checks) => checks.map(([check, command, scan]) => [check, scan && r.spelling.chance(0.25) ? spellNumbers(r.spelling, command) : command, scan]);

async function recordPlan(r, c, command) {
  const plan = JSON.stringify((await member('test', { explain: command, verbosity: 'queryPlanner' })).queryPlanner?.winningPlan ?? {});
  if (!plan.includes('"main"')) return r.reach(`${c.kind} unused`);
  r.reach(c.kind);
  if (c.hasArrays) r.reach(`${c.kind} multikey`);
  if (c.collation) r.reach(`${c.kind} collated`);
  if (command.sort && !plan.includes('"SORT"')) r.reach('sorted by the index');
  if (!plan.includes('"FETCH"')) r.reach('covered');
}

// A transaction makes the last writes, or precedes them, or follows them.
const TRANSACTIONS = ['writes', 'writes', 'precedes', 'follows'];

/** Fills a collection, and runs random checks and the given ones. */
async function play(r, c, givenChecks, transaction = r.chance(0.25) && r.pick(TRANSACTIONS)) {
  const half = DOCUMENTS / 2, startsWithArrays = r.chance(0.5);
  const session = transaction ? inTransaction(member) : member, run = command => session('test', command), runOutside = command => member('test', command);
  const setup = r.shuffle([{ createIndexes: 'c', indexes: spellIndexes(r, c) }, { insert: 'c', documents: times(half, i => c.document(i, startsWithArrays)) }]);
  // These writes move documents into and out of the indexes, and they can make an index multikey.
  const writes = [
    { insert: 'c', documents: times(half, i => c.document(half + i, startsWithArrays)) },
    { update: 'c', updates: times(half, i => ({ q: { _id: 2 * i }, u: c.document(2 * i, true) })) },
    { update: 'c', updates: [{ q: { _id: { $mod: [7, 1] } }, u: { $set: { a: c.value() } }, multi: true }] },
    { delete: 'c', deletes: [{ q: { _id: { $mod: [11, 3] } }, limit: 0 }] },
  ];
  [...setup, { transaction }, ...writes].forEach(r.note);
  await Promise.all([...[{ drop: 'c' }, ...setup].map(runOutside), transaction === 'precedes' && run({ find: 'c', limit: 1 }),
    ...writes.map(transaction === 'writes' ? run : runOutside)]);

  const checks = [...times(QUERIES, () => drawCheck(r, c, transaction)), ...givenChecks];
  const sizes = await runChecks(run, spellChecks(r, checks)).catch(async error => {
    await member('admin', { killAllSessions: [] }); // an open transaction would block the next test
    throw error;
  });
  if (transaction) {
    await session('admin', { commitTransaction: 1 });
    r.reach(`transaction ${transaction}`);
  }
  await Promise.all(checks.filter(([, command], i) => command.find && sizes[i]).slice(0, EXPLAINED).map(([, command]) => recordPlan(r, c, command)));
}

/** Returns checks without a filter. Only a sort or a group can then make the planner choose the index. */
function unfilteredChecks(r, c) {
  return (c.collation ? COLLATIONS : [undefined]).flatMap(collation =>
    [findCheck(c, { sort: { [c.paths[0]]: c.direction() }, collation }), drawSummary(r, c, { filter: {}, collation }, true)]);
}

const mustReach = ['sorted by the index', 'covered', ...TRANSACTIONS.map(kind => `transaction ${kind}`),
  ...KINDS.flatMap(kind => [kind, `${kind} unused`, `${kind} collated`, ...kind === 'hashed' ? [] : [`${kind} multikey`]])];

generatedTest('indexes agree with a collection scan', { seed: SEED, rounds: 112, quickRounds: 28, mustReach }, r => {
  const c = new IndexCase(r), bounded = times(c.kind === 'plain' ? 4 : 0, () => drawBounded(r, c));
  return play(r, c, [...unfilteredChecks(r, c), findCheck(c, c.mergedQuery()), ...bounded]);
});

generatedTest('the bounds of expressions and of missing fields agree with a collection scan', { seed: SEED, rounds: 42, quickRounds: 8, mustReach: ['plain multikey', 'plain collated', 'hashed', 'sparse'] },
  r => play(r, new ExpressionCase(r), []));

// These plans rely on the keys of the index, which a transaction computes itself for the changed documents.
generatedTest('a compound index supplies merged sorts and distinct values', { seed: SEED, rounds: 10, quickRounds: 5 }, r => {
  const c = new CompoundCase(r);
  const summaries = [distinctCheck, groupCheck].flatMap(check => [{}, { a: { $gte: 3 } }].flatMap(filter => ['a', 'b'].map(key => check(c, { filter }, key))));
  return play(r, c, [...summaries, ...times(6, () => findCheck(c, c.mergedQuery())), ...times(4, () => drawBounded(r, c))], [false, ...TRANSACTIONS][r.number % 5]);
});

// Random queries seldom imply a partial filter, so this test tries every pair of conditions on three values.
const CONDITIONS = [{ $exists: true }, { $type: 'int' }, { $type: 'number' }, { $eq: null }, { $in: [1, 3] }, { $in: [2, null] },
  ...['$eq', '$lt', '$lte', '$gt', '$gte'].map(operator => ({ [operator]: 2 })),
  ...['$gt', '$gte'].flatMap(lower => ['$lt', '$lte'].map(upper => ({ [lower]: 1, [upper]: 3 })))];
const EDGES = [...CONDITIONS, { $exists: false }, { $ne: 2 }, { $ne: null }, { $in: [1, 2] }, { $in: [2, 3] }, { $in: [3, 4] }, { $not: { $lt: 2 } }];

generatedTest('a partial index answers only the conditions that imply its own', { seed: SEED, rounds: CONDITIONS.length }, async r => {
  const run = command => member('test', command), partialFilterExpression = Object.fromEntries(r.shuffle([['a', CONDITIONS[r.number % CONDITIONS.length]], ['b', 1]]));
  const documents = [undefined, null, NaN, 0, 1, 2, 2.5, 3, 4, 'a', [], [0, 4]].map((a, _id) => ({ _id, a, b: 1 }));
  r.note(partialFilterExpression);
  await Promise.all([{ drop: 'c' }, { createIndexes: 'c', indexes: [{ key: { b: 1 }, name: 'main', partialFilterExpression }] }, { insert: 'c', documents }].map(run));
  await runChecks(run, EDGES.map(a => findCheck({}, { filter: { a, b: 1 } })));
});

generatedTest('text indexes agree with regular expressions', { seed: SEED, rounds: 8, quickRounds: 3, mustReach: ['text'] }, r => {
  const c = new TextCase(r);
  return play(r, c, times(4, () => [checkRanking, { find: 'c', filter: { ...c.search()[0], ...c.otherClauses() }, limit: 1 + r.below(5) }]));
});

generatedTest('geospatial indexes agree with a collection scan', { seed: SEED, rounds: 8, quickRounds: 2, mustReach: ['2d', '2dsphere'] }, r => {
  const c = new GeoCase(r, r.number % 2 ? '2d' : '2dsphere');
  return play(r, c, times(4, () => [checkNearest, { others: c.otherClauses(), nearness: c.nearness() }]));
});

/** Shards the collection, and moves every other chunk. The donor keeps the orphans, and the recipient gets several files. */
async function distribute(r, c, key) {
  const admin = command => router('admin', command), values = [null, ...c.values.filter(value => !/M..Key/.test(value._bsontype))];
  const bounds = times(3, () => Object.fromEntries(Object.entries(key).map(([path, kind]) => [path, r.pick(kind === 1 ? values : [-(2n ** 62n), 0n, 2n ** 62n])])));
  const ignore = pattern => error => { if (!pattern.test(error.message)) throw error; };
  r.note({ key, bounds });
  await router('test', { createIndexes: 'c', indexes: [{ key, name: 'key' }] }).catch(ignore(/already exists/));
  await router('test', { createIndexes: 'c', indexes: [{ key: { ...key, z: 1 }, name: 'wider', collation: c.collation }] });
  await admin({ shardCollection: 'test.c', key: spellNumbers(r.spelling, key) });
  for (const middle of bounds) await admin({ split: 'test.c', middle }).catch(ignore(/boundary key/));
  const chunks = (await router('config', { find: 'chunks', sort: { min: 1 } })).cursor.firstBatch, parity = r.below(2);
  for (const { min, max } of chunks.filter((_, i) => i % 2 === parity)) await admin({ moveRange: 'test.c', min, max, toShard: 'sh2' });
}

const SHARD_KEYS = [[1], [1, 1], ['hashed'], [1], [1, 'hashed']];

async function playSharded(r, Case) {
  const c = new Case(r, { hasArrays: false, copy: 'copy' }), run = command => router('test', command), paths = c.paths.slice(r.pick([0, 0, 1]));
  const documents = times(DOCUMENTS, i => c.document(i));
  const insert = some => Promise.all(['c', c.copy].map(name => run({ insert: name, documents: some })));
  [c.indexes, documents].forEach(r.note);
  await run({ createIndexes: 'c', indexes: spellIndexes(r, c) });
  await insert(documents.slice(10));
  await distribute(r, c, Object.fromEntries(SHARD_KEYS[r.number % SHARD_KEYS.length].map((kind, i) => [paths[i], kind])));
  await insert(documents.slice(0, 10));
  // Without a filter, the command count includes the orphans, as it does on MongoDB.
  const isExact = ([, command]) => !command.count || Object.keys(command.query).length;
  const equalities = c.values.map((value, i) => drawFind(r, c, { filter: { [paths[0]]: value }, collation: c.collation, hint: i % 2 ? 'wider' : undefined }));
  await runChecks(run, spellChecks(r, [...times(QUERIES, () => drawCheck(r, c)).filter(isExact), ...unfilteredChecks(r, c), ...equalities]));
  for (const drop of ['c', c.copy]) await run({ drop });
}

generatedTest('a sharded collection with orphans agrees with an unsharded copy', { seed: SEED, rounds: 12, quickRounds: 5 }, r => playSharded(r, IndexCase));
generatedTest('targeting by expressions and by missing fields agrees with an unsharded copy', { seed: SEED, rounds: 10, quickRounds: 3 }, r => playSharded(r, ExpressionCase));

// A long count passes rows inside SQLite, which must not skip the checks for orphans, arrays and later fields.
generatedTest('a long count by an index agrees with a collection scan', { seed: SEED, rounds: 1 }, async r => {
  const run = command => router('test', command), documents = times(9000, _id => ({ _id, a: r.pick([undefined, r.below(50)]), b: r.below(20), c: [1, 2] }));
  const filters = [{ a: null }, { a: { $lt: 45 } }, { a: { $ne: 7 } }, { a: { $ne: 7 }, b: { $gt: 0 } }, { a: { $exists: false } }, { c: { $gt: 0 } }, { _id: { $gt: r.below(99) } }];
  const compare = () => runChecks(run, filters.map(filter => countCheck({}, { filter })));
  await run({ insert: 'c', documents });
  await run({ createIndexes: 'c', indexes: [{ key: { a: r.pick([1, -1]), b: 1 }, name: 'main' }, { key: { c: 1 }, name: 'other' }] });
  await router('admin', { shardCollection: 'test.c', key: { _id: 1 } });
  await compare();
  await router('admin', { moveRange: 'test.c', min: { _id: 3000 }, max: { _id: 3100 }, toShard: 'sh2' });
  await compare();
  await run({ drop: 'c' });
});
