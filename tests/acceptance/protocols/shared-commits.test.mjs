// The statements of a batch share their commits although they depend on each other, and reads need no commit at all.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Timestamp } from 'mongodb';
import { seed } from '../../support/environment.mjs';
import { newStableCluster, startSet } from '../../support/replica-set.mjs';
import { clientOf, newSession } from '../../support/requests.mjs';
import { until } from '../../support/wait.mjs';
import { generatedTest, times } from '../generated/rounds.mjs';
import { parameters, whilePaused } from '../rollbacks/set.mjs';

const WRITE_CONCERN_FAILED = 64, DUPLICATE_KEY = 11000, ALL = { writeConcern: { w: 3 } }, INC = { $inc: { n: 1 } };
const LISTS = { insert: 'documents', update: 'updates', delete: 'deletes' };

// Small entries and short time slices divide a batch, so that its statements also depend on its earlier proposals.
const settings = { syncFiles: false, writePeriodicNoops: false, internalEntryBytes: 4096, internalSliceMicros: 300 };
const [first, ...others] = await startSet(newStableCluster({ after }), [{}, { priority: 0 }, { priority: 0 }], parameters(settings));
const [primary, secondary] = [first, others[0]].map(member => clientOf({ host: member.hostPort }));
const send = command => primary.send({ ...command, $db: 'app' }), run = command => primary.run({ ...command, $db: 'app' });
const batch = (kind, name, statements, options) => ({ [kind]: name, [LISTS[kind]]: statements, ...options });
const contents = async (member, find) =>
  (await member.run({ find, batchSize: 1000, $db: 'app', $readPreference: { mode: 'nearest' } })).cursor.firstBatch;

let collections = 0;
async function create(documents) {
  const name = `c${collections++}`;
  await run({ create: name, changeStreamPreAndPostImages: { enabled: true } });
  await run({ createIndexes: name, indexes: [{ key: { u: 1 }, name: 'u', unique: true, sparse: true }, { key: { g: 1 }, name: 'g' }] });
  const { operationTime } = await run(batch('insert', name, documents, ALL));
  return { name, operationTime };
}

test('W1: a batch that repeats a key has all its results before its first commit', async () => {
  const rows = [
    ['update', () => ({ q: { _id: 0 }, u: INC }), 50],
    ['update', n => ({ q: { n }, u: INC }), 50],
    ['update', () => ({ q: { g: 0 }, u: INC, multi: true }), 50],
    ['update', i => ({ q: { u: i % 2 }, u: INC, upsert: true }), 50],
    ['insert', i => ({ _id: 1 + (i >> 1) }), 25],
    ['insert', i => ({ u: i >> 1 }), 25],
    ['delete', () => ({ q: { _id: 0 }, limit: 1 }), 1],
    ['delete', () => ({ q: { g: 0 }, limit: 0 }), 1],
  ];
  const targets = await Promise.all(rows.map(() => create([{ _id: 0, g: 0, n: 0 }])));
  const replies = await whilePaused(others, () => Promise.all(rows.map(([kind, statement], i) =>
    send(batch(kind, targets[i].name, times(50, statement), { ordered: false, writeConcern: { w: 'majority', wtimeout: 500 } })))));
  assert.deepEqual(replies.map(reply => [reply.n, reply.writeConcernError?.code]), rows.map(row => [row[2], WRITE_CONCERN_FAILED]));
});

test('W1: concurrent batches and single writes lose no update of a document', async () => {
  const { name } = await create(times(2, _id => ({ _id, n: 0 })));
  const client = async size => {
    for (let i = 0; i < 10; i++) await run(batch('update', name, times(size, k => ({ q: { _id: (k + i) % 2 }, u: INC })), ALL));
  };
  await Promise.all([200, 100, 1, 1].map(client));
  assert.deepEqual(await contents(secondary, name), times(2, _id => ({ _id, n: 1510 })));
});

test('W1: a text search finds the change of an earlier statement', async () => {
  const { name } = await create([{ _id: 0, text: 'cat' }]);
  await run({ createIndexes: name, indexes: [{ key: { text: 'text' }, name: 'text' }] });
  await run(batch('update', name, [{ q: { _id: 0 }, u: { $set: { text: 'dog' } } }, { q: { $text: { $search: 'dog' } }, u: INC }]));
  assert.deepEqual(await contents(primary, name), [{ _id: 0, text: 'dog', n: 1 }]);
});

function drawStatement({ below, chance, pick }, kind, isRetryable) {
  const q = pick([{ _id: below(8) }, { _id: below(8) }, { u: below(8) }, { g: below(3) }, { n: { $lt: below(4) } }, { g: below(3), n: below(3) }]);
  const multi = !isRetryable && chance(0.3);
  if (kind === 'insert') return { _id: below(24), u: chance(0.8) ? below(24) : [below(24), below(24)] };
  if (kind === 'delete') return { q, limit: multi ? 0 : 1 };
  const u = pick([INC, INC, { $set: { n: 0 } }, { $set: { u: below(8) } }, { $unset: { u: 1 } }, { $inc: { u: -1 } }, { $set: { g: below(3) } },
    { $set: { g: [below(3), below(3)] } }, { $push: { list: below(9) } }, { $inc: { text: 1 } }]);
  return { q, multi, ...chance(0.3) ? { upsert: true, u: q._id === undefined ? { ...u, $setOnInsert: { _id: below(16) } } : u } : { u } };
}

/** Combines the replies to consecutive parts of a batch. Each part is a pair of its first statement's position and its reply. */
function summarize(parts) {
  const sum = field => parts.reduce((total, [, reply]) => total + (reply[field] ?? 0), 0);
  const list = (field, value) => parts.flatMap(([at, reply]) => (reply[field] ?? []).map(item => [at + item.index, item[value]]));
  for (const [, reply] of parts) assert.equal(reply.ok, 1, reply.errmsg);
  return { n: sum('n'), nModified: sum('nModified'), upserted: list('upserted', '_id'), errors: list('writeErrors', 'code') };
}

async function eventsOf({ name, operationTime }) {
  await run(batch('insert', name, [{ _id: 'end' }], ALL));
  const startAtOperationTime = new Timestamp({ t: operationTime.t, i: operationTime.i + 1 });
  const $changeStream = { startAtOperationTime, fullDocument: 'required', fullDocumentBeforeChange: 'required' };
  const { cursor } = await run({ aggregate: name, pipeline: [{ $changeStream }], cursor: {} }), events = cursor.firstBatch;
  while (events.at(-1)?.documentKey._id !== 'end') events.push(...(await run({ getMore: cursor.id, collection: name })).cursor.nextBatch);
  return events.map(event => [event.operationType, event.fullDocumentBeforeChange, event.updateDescription, event.fullDocument]);
}

generatedTest('W1: a batch has the results and the events of its single statements',
  { seed: seed(), rounds: 12, quickRounds: 5, mustReach: ['duplicate', 'upsert', 'retry'] }, async round => {
    await primary.run({ setParameter: 1, logPatchMinDocumentBytes: round.pick([0, 4096]) });
    const kind = ['update', 'insert', 'update', 'delete'][round.number % 4], isRetryable = round.chance(0.5);
    const documents = times(6, _id => ({ _id, u: _id, g: _id % 3, n: 0, text: 'x'.repeat(round.below(500)) }));
    const statements = times(kind === 'update' ? 60 : 20, () => drawStatement(round, kind, isRetryable));
    statements.forEach(round.note);
    const [together, alone] = await Promise.all([create(documents), create(documents)]), parts = [];
    for (const [i, statement] of statements.entries()) parts.push([i, await send(batch(kind, alone.name, [statement]))]);
    const command = batch(kind, together.name, statements, { ordered: false, ...isRetryable && newSession() });
    const result = summarize([[0, await send(command)]]);
    assert.deepEqual(result, summarize(parts));
    assert.deepEqual(await eventsOf(together), await eventsOf(alone));
    assert.deepEqual(await contents(secondary, together.name), await contents(primary, alone.name));
    assert.equal((await run({ validate: together.name, full: true })).valid, true);
    if (result.errors.some(([, code]) => code === DUPLICATE_KEY)) round.reach('duplicate');
    if (result.upserted.length) round.reach('upsert');
    if (!isRetryable) return;
    const changing = parts.filter(([, reply]) => reply.upserted || (reply.nModified ?? reply.n)).map(([i]) => i);
    assert.deepEqual((await send(command)).retriedStmtIds ?? [], changing);
    round.reach('retry');
  });

const INDEXES = [{ key: { u: 1 }, name: 'u', unique: true, partialFilterExpression: { u: { $gte: 0 } } }, { key: { state: 1 }, name: 'state' }];
const COLLECTION_OPTIONS = [{}, { collation: { locale: 'en', strength: 2 } }, { clusteredIndex: { key: { _id: 1 }, unique: true } },
  { validator: { n: { $not: { $gt: 3 } } } }, { capped: true, size: 1 << 20 }];
const MIXED_ROUNDS = { seed: seed(), rounds: COLLECTION_OPTIONS.length, longRounds: 2 * COLLECTION_OPTIONS.length };

/** Returns the operations of a bulkWrite. Each form occurs several times in a row, so that it depends on its own earlier effects. */
function drawOperations({ below, pick, shuffle }) {
  const state = () => pick(['new', 'NEW', 'done']), update = (filter, updateMods, options) => ({ update: 0, filter, updateMods, ...options });
  return shuffle([
    () => ({ insert: 0, document: { _id: 36 + below(8), u: 36 + below(8), state: state() } }),
    () => ({ delete: 0, filter: { state: 'done' } }),
    () => ({ delete: 0, filter: { n: 0 } }),
    () => ({ delete: 0, filter: { _id: 20 + below(3) } }),
    () => ({ delete: 0, filter: { _id: { $in: times(2, () => 24 + below(5)) } }, multi: true }),
    () => update({ state: 'new' }, { $set: { state: 'done' } }),
    () => update({ _id: { $gt: 34 } }, INC, { multi: true }),
    () => update({ _id: 30 + below(3) }, { u: 29 + below(4), state: state() }),
    () => update({ _id: 21 + below(2) }, [{ $set: { n: { $sum: ['$n', 1] } } }], { upsert: true }),
  ]).flatMap(form => times(5, form));
}

generatedTest('W1: a batch of all kinds of statements has the results of its single statements', MIXED_ROUNDS, async round => {
  const documents = times(40, _id => ({ _id, u: _id, n: 0, state: ['new', 'done', 'NEW'][_id % 3] }));
  const operations = [...drawOperations(round), ...round.shuffle(drawOperations(round)).slice(30)];
  operations.forEach(round.note);
  const [together, alone] = await Promise.all([[operations], operations.map(operation => [operation])].map(async batches => {
    const name = `c${collections++}`, results = [];
    await run({ create: name, ...COLLECTION_OPTIONS[round.number % COLLECTION_OPTIONS.length] });
    await run({ createIndexes: name, indexes: INDEXES });
    await run(batch('insert', name, documents));
    for (const ops of batches) results.push(...(await primary.send({ bulkWrite: 1, nsInfo: [{ ns: `app.${name}` }], ops, ordered: false })).cursor.firstBatch);
    return { results: results.map(({ n, nModified, upserted, code }) => ({ n, nModified, upserted, code })),
      documents: await contents(primary, name), count: (await run({ count: name })).n };
  }));
  assert.deepEqual(together, alone);
});

// No commit can renew the batch's view while the secondaries are paused.
test('W1: equal statements take successive documents of a queue', async () => {
  const rows = [{ g: 0 }, { n: 0 }].flatMap(q => [['delete', { q, limit: 1 }], ['update', { q, u: { $set: { g: 1, n: 1 } } }], ['update', { q, u: {} }]]);
  const targets = await Promise.all(rows.map(() => create(times(8, _id => ({ _id, g: 0, n: 0 })))));
  const replies = await whilePaused(others, () => Promise.all(rows.map(([kind, statement], i) =>
    send(batch(kind, targets[i].name, times(6, () => statement), { writeConcern: { w: 'majority', wtimeout: 500 } })))));
  await create([{}]);
  for (const [i, { name }] of targets.entries())
    assert.deepEqual([replies[i].n, (await run({ distinct: name, key: '_id', query: { n: 0 } })).values], [6, [6, 7]], JSON.stringify(rows[i]));
});

const confirmedRequests = {
  'a majority read': name => run({ find: name, readConcern: { level: 'majority' } }),
  'a snapshot read': name => run({ find: name, readConcern: { level: 'snapshot' } }),
  'an empty poll': name => run({ findAndModify: name, query: { n: -1 }, update: INC }),
  async 'a read-only transaction'(name) {
    const transaction = { ...newSession(), autocommit: false };
    await run({ find: name, ...transaction, startTransaction: true });
    await primary.run({ commitTransaction: 1, ...transaction });
  },
};
const lastIndex = async () => Number((await primary.run({ _isSelf: 1 })).last.index);

// A busy machine can delay a roll call until a barrier replaces it, so the request is repeated.
for (const [title, request] of Object.entries(confirmedRequests)) {
  test(`${title} adds no entry to the log, even without one member`, async () => {
    const { name } = await create([{}]);
    await whilePaused([others[1]], () => until(async () => {
      const before = await lastIndex();
      await request(name);
      return await lastIndex() === before;
    }));
  });
}
