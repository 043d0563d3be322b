// Concurrent writes to the same documents build on each other's uncommitted entries (rules W1 to W5), and upserts race as on MongoDB.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient, Timestamp } from 'mongodb';
import { longOnly } from '../../support/environment.mjs';
import { newCluster, newStableCluster, primaryOf, restart, startSet } from '../../support/replica-set.mjs';
import { clientOf, errorOf, newSession } from '../../support/requests.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { Connection, encode } from '../../support/wire.mjs';
import { times } from '../generated/rounds.mjs';
import { LIMIT, W1, parameters, whilePaused } from '../rollbacks/set.mjs';

const TYPE_MISMATCH = 14, TIME_LIMIT = 50, WRITE_CONCERN_FAILED = 64, WRITE_CONFLICT = 112, DUPLICATE_KEY = 11000, STEPPED_DOWN = 11602;
const CLIENTS = 20, INC = { $inc: { n: 1 } }, ALL = { writeConcern: { w: 3 } }, IN_FLIGHT_BYTES = 4 << 20;
const update = (name, ...updates) => ({ update: name, updates });
const increment = (name, _id = 0) => update(name, { q: { _id }, u: INC });
const codeOf = reply => errorOf(reply)?.code ?? 0;
const inApp = command => ({ ...command, $db: command.$db ?? 'app' });

let collections = 0, comments = 0;

/** Starts a set whose first member stays primary while the others are paused. */
async function start(settings, scope = { after }) {
  const argv = parameters({ syncFiles: false, writePeriodicNoops: false, failoverTimeMillis: 600000, internalSliceMicros: 100, internalInFlightBytes: IN_FLIGHT_BYTES, ...settings });
  const [first, ...others] = await startSet(newStableCluster(scope), [{}, { priority: 0 }, { priority: 0 }], argv);
  const [primary, secondary] = [first, others[0]].map(member => clientOf({ host: member.hostPort }));
  const send = command => primary.send(inApp(command)), run = command => primary.run(inApp(command));
  const read = async (find, member = primary) => (await member.run({ find, batchSize: 1000, $db: 'app', $readPreference: { mode: 'nearest' } })).cursor.firstBatch;
  const lastIndex = async () => Number((await primary.run({ _isSelf: 1 })).last.index);
  async function create(documents, options, indexes = [{ key: { u: 1 }, unique: true, sparse: true }]) {
    const name = `c${collections++}`;
    await run({ create: name, ...options });
    await run({ createIndexes: name, indexes: indexes.map((index, i) => ({ name: `index${i}`, ...index })), ...ALL });
    if (documents.length) await run({ insert: name, documents, ...ALL });
    return name;
  }
  /** Sends the commands together, and returns {replies}, a promise, when each has replied or waits for another write or member. */
  async function begin(commands, sender = send) {
    const comment = `step ${comments++}`, filter = { 'command.comment': comment, waitingFor: /majority|lock/ };
    let replied = 0;
    const replies = Promise.all(commands.map(command => sender({ ...command, comment }).finally(() => replied++)));
    await until(async () => replied + (await primary.operations(filter)).length >= commands.length);
    return { replies };
  }
  /** Begins each list of commands in turn without a majority, calls `meanwhile`, and returns the lists of replies. */
  async function stalled(lists, meanwhile) {
    const begun = [];
    await whilePaused(others, async () => {
      for (const commands of lists) begun.push(await begin(commands));
      await meanwhile?.();
    });
    return Promise.all(begun.map(each => each.replies));
  }
  /** Returns the documents after all members have applied them. */
  async function contents(name) {
    await run({ insert: 'marks', documents: [{}], ...ALL });
    const documents = await read(name);
    assert.deepEqual(await read(name, secondary), documents);
    return documents;
  }
  await run({ create: 'marks' });
  return { first, others, primary, send, run, read, lastIndex, create, begin, stalled, contents };
}

// The set `patient` publishes nothing before ten seconds have passed, so its writes normally behave as on a healthy set.
const [plain, patient, publishing] = await Promise.all([{}, { rollbacks: 1, internalOverlayStallMillis: 10000 }, { rollbacks: 1 }].map(settings => start(settings)));

const COUNTER = [{ _id: 0, n: 0 }], CAPPED = { capped: true, size: 1 << 20 }, valuesOf = (replies, field) => replies.map(reply => reply.value[field]).sort((a, b) => a - b);
const hasCounted = documents => assert.deepEqual(documents.map(document => document.n), [CLIENTS]);
const PATTERNS = {
  'a counter': { documents: COUNTER, command: name => increment(name), check: hasCounted },
  'a counter with updateMany': { documents: COUNTER, command: name => update(name, { q: {}, u: INC, multi: true }), check: hasCounted },
  'a retryable sequence': {
    documents: COUNTER, command: name => ({ findAndModify: name, query: { _id: 0 }, update: INC, ...newSession() }),
    check: (_, replies) => assert.deepEqual(valuesOf(replies, 'n'), times(CLIENTS, i => i)),
  },
  'a queue': {
    documents: times(CLIENTS + 5, _id => ({ _id, u: -_id })), command: name => ({ findAndModify: name, query: { u: { $lte: 0 } }, sort: { u: 1 }, remove: true }),
    check: (_, replies) => assert.deepEqual(valuesOf(replies, '_id'), times(CLIENTS, i => i + 5)),
  },
  'an upsert': { documents: [], command: name => update(name, { q: { u: 1 }, u: INC, upsert: true }), check: hasCounted },
  'a patch': { documents: [{ _id: 0, n: 0, text: 'x'.repeat(5000) }], command: name => increment(name), check: hasCounted },
  'an array of unique keys': {
    documents: [{ _id: 0, n: 0, u: [0, 1] }], command: name => update(name, { q: {}, u: [{ $set: { n: { $add: ['$n', 1] }, u: { $map: { input: '$u', in: { $mod: [{ $add: ['$$this', 1] }, 3] } } } } }] }),
    check: hasCounted,
  },
  'a counter in a capped collection': { options: CAPPED, documents: COUNTER, command: name => increment(name), check: hasCounted },
  'a capped log': {
    options: { ...CAPPED, max: 30 }, documents: times(30, _id => ({ _id })), command: name => ({ insert: name, documents: [{ isNew: true }] }),
    check: documents => assert.deepEqual(documents.map(document => document.isNew ?? document._id), [...times(10, i => CLIENTS + i), ...times(CLIENTS, () => true)]),
  },
  'a capped log that is shorter than the pending inserts': {
    options: { ...CAPPED, max: 3 }, documents: COUNTER, command: name => ({ insert: name, documents: [{ isNew: true }] }),
    check: documents => assert.deepEqual(documents.map(document => document.isNew), [true, true, true]),
  },
};
const QUICK_WITH_ROLLBACKS = ['a counter', 'a capped log'];

for (const [mode, set] of Object.entries({ 'by default': plain, 'with rollbacks': patient })) {
  for (const [title, { documents, options, command, check }] of Object.entries(PATTERNS)) {
    // The clients begin in turn, because a write that is overtaken while it yields may have to wait.
    test(`W1: the clients of ${title} propose their entries before the first commit ${mode}`, longOnly(set === patient && !QUICK_WITH_ROLLBACKS.includes(title)), async () => {
      const name = await set.create(documents, options), before = await set.lastIndex();
      const replies = await set.stalled(times(CLIENTS, () => [command(name)]), async () => assert.ok(await set.lastIndex() >= before + CLIENTS));
      assert.deepEqual(replies.flat().map(codeOf), times(CLIENTS, () => 0));
      check(await set.contents(name), replies.flat());
      assert.equal((await set.run({ validate: name, full: true })).valid, true);
    });
  }
}

test('W1: batches that yield on their views lose no update, and their events have the right pre-images', async () => {
  const name = await plain.create(COUNTER, { changeStreamPreAndPostImages: { enabled: true } }), size = 60;
  const { operationTime } = await plain.run({ insert: 'marks', documents: [{}] });
  await plain.stalled([[increment(name)], times(4, () => update(name, ...times(size, () => ({ q: { _id: 0 }, u: INC }))))]);
  assert.deepEqual(await plain.contents(name), [{ _id: 0, n: 4 * size + 1 }]);
  const $changeStream = { startAtOperationTime: new Timestamp(operationTime), fullDocumentBeforeChange: 'required' };
  const { cursor } = await plain.run({ aggregate: name, pipeline: [{ $changeStream }], cursor: {} }), events = cursor.firstBatch;
  while (events.length <= 4 * size) events.push(...(await plain.run({ getMore: cursor.id, collection: name })).cursor.nextBatch);
  assert.deepEqual(events.map(event => event.fullDocumentBeforeChange.n), times(4 * size + 1, i => i));
});

test('W1: a retry does not build on its own first attempt', async () => {
  const name = await plain.create(COUNTER), draw = { findAndModify: name, query: { _id: 0 }, update: INC, ...newSession() };
  const replies = await plain.stalled([[draw], [increment(name)], [draw]]);
  assert.deepEqual([replies[0][0].value.n, replies[2][0].value.n], [0, 0]);
  assert.deepEqual(await plain.contents(name), [{ _id: 0, n: 2 }]);
});

test('W1: a transaction passes no lock, and no write passes the locks of its commit', async () => {
  const name = await plain.create([{ _id: 0, n: 0 }, { _id: 1, n: 0 }]), [early, late] = times(2, () => ({ ...newSession(), autocommit: false }));
  await plain.run({ ...increment(name, 1), ...early, startTransaction: true });
  const both = update(name, { q: { _id: 0 }, u: INC }, { q: { _id: 1 }, u: INC });
  const replies = await plain.stalled([[{ commitTransaction: 1, ...early, $db: 'admin' }], [increment(name)], [{ ...increment(name), ...late, startTransaction: true }], [both]]);
  assert.deepEqual(replies.flat().map(codeOf), [0, 0, WRITE_CONFLICT, 0]);
  assert.deepEqual(await plain.contents(name), [{ _id: 0, n: 2 }, { _id: 1, n: 2 }]);
});

test('W1: pending changes count toward the size of a capped collection, and a failed insert evicts nothing', async () => {
  const name = await plain.create(times(4, _id => ({ _id })), { capped: true, size: 4096, max: 4 }), insert = _id => ({ insert: name, documents: [{ _id }] });
  const remove = { delete: name, deletes: [{ q: { _id: 0 }, limit: 1 }] }, enlarge = update(name, { q: { _id: 2 }, u: { $set: { text: 'x'.repeat(4040) } } });
  const first = await plain.stalled([remove, insert(4), insert(4), insert(5), insert(1), insert(5)].map(command => [command]));
  assert.deepEqual(first.flat().map(codeOf), [0, 0, DUPLICATE_KEY, 0, 0, DUPLICATE_KEY]);
  assert.deepEqual((await plain.contents(name)).map(document => document._id), [3, 4, 5, 1]);
  await plain.run({ collMod: name, cappedMax: 100 });
  await plain.run(insert(2));
  await plain.stalled([[enlarge], [insert(6)]]);
  assert.deepEqual((await plain.contents(name)).map(document => document._id), [1, 2, 6]);
});

/** Returns a write that changes the counter, and commands whose results rest on it, each with its error code. */
const dependentWrites = name => [update(name, { q: { _id: 0 }, u: { $set: { n: 'text', u: 1 } } }), [
  [DUPLICATE_KEY, { insert: name, documents: [{ u: 1 }] }],
  [TYPE_MISMATCH, increment(name)],
  [TYPE_MISMATCH, { findAndModify: name, query: { _id: 0 }, update: INC }],
  [0, update(name, { q: { _id: 0 }, u: { $set: { n: 'text' } } })],
  [0, { findAndModify: name, query: { n: 0 }, remove: true }],
]];

// A capped collection's entries are never published, so only rule W2 delays these replies with w: 1.
for (const [mode, set, options] of [['by default', plain, {}], ['with rollbacks', publishing, CAPPED]]) {
  test(`W2: a write that fails or changes nothing waits for the entry that it has read ${mode}`, async () => {
    const name = await set.create(COUNTER, options), [change, rows] = dependentWrites(name);
    const [, replies] = await set.stalled([[change], rows.map(([, command]) => command)], async () => {
      const limited = await Promise.all(rows.map(([, command]) => set.send({ ...command, ...W1, ...LIMIT })));
      assert.deepEqual(limited.map(codeOf), rows.map(() => TIME_LIMIT));
      assert.deepEqual(await set.read(name), COUNTER);
    });
    assert.deepEqual(replies.map(codeOf), rows.map(([code]) => code));
  });
}

test('W2: after a publication, only w: 1 succeeds on the basis of the entry', async () => {
  const name = await publishing.create(COUNTER), [change, rows] = dependentWrites(name), majority = { writeConcern: { w: 'majority', wtimeout: 1 } };
  await whilePaused(publishing.others, async () => {
    const before = await publishing.lastIndex(), changed = publishing.send({ ...change, ...W1 });
    await until(async () => await publishing.lastIndex() > before);
    await Promise.all(rows.flatMap(([code, command]) => [
      publishing.send({ ...command, ...majority }).then(reply => assert.equal(reply.writeConcernError?.code, WRITE_CONCERN_FAILED, JSON.stringify(command))),
      publishing.send({ ...command, ...W1 }).then(async reply => assert.deepEqual([codeOf(reply), (await publishing.read(name))[0].n], [code, 'text'])),
    ]));
    await changed;
  });
});

test('W2: a write whose entry may be lost at a step-down gives no result to the writes that have read it', longOnly(), async t => {
  const set = await start({}, t), name = await set.create(COUNTER), [change, rows] = dependentWrites(name);
  const [, replies] = await set.stalled([[change], rows.map(([, command]) => command)], () => set.primary.run({ replSetStepDown: 60, force: true, secondaryCatchUpPeriodSecs: 0 }));
  assert.deepEqual(replies.map(reply => reply.code), rows.map(() => STEPPED_DOWN));
});

// The view has room for two versions of the large document, so the batch gives it up after its first statement.
test('W3: a statement sees the changes that an earlier statement of its batch has seen', async () => {
  const name = await plain.create([{ _id: 0, n: 0, text: 'x'.repeat(IN_FLIGHT_BYTES / 10) }, { _id: 1, n: 0 }]);
  const earlier = update(name, { q: { _id: 1 }, u: { $set: { ready: true } } }, { q: { _id: 0 }, u: INC });
  const later = update(name, { q: { _id: 0 }, u: INC }, { q: { ready: true }, u: INC });
  const [, [reply]] = await plain.stalled([[earlier], [later]]);
  assert.equal(reply.nModified, 2);
});

test("W4: a client's write is not published on top of a daemon's hidden entry", async () => {
  const name = await publishing.create(COUNTER), daemon = new Connection(publishing.first.port, {}), call = body => daemon.exchange(encode(inApp(body)));
  await call({ hello: 1, client: { driver: { name: 'shardlet', version: '0' }, os: { type: 'Linux' } } });
  const hidden = await whilePaused(publishing.others, async () => {
    const begun = await publishing.begin([increment(name)], call), before = await publishing.lastIndex();
    assert.equal(codeOf(await publishing.send({ ...increment(name), ...W1, ...LIMIT })), TIME_LIMIT);
    assert.equal(await publishing.lastIndex(), before);
    return begun;
  });
  await hidden.replies.finally(() => daemon.close());
  assert.deepEqual(await publishing.contents(name), [{ _id: 0, n: 1 }]);
});

test('W5: long writes, index builds and DDL finish beside a busy counter', async () => {
  const name = await plain.create(times(2000, i => ({ _id: 1999 - i, n: 0 })));
  let isBusy = true, increments = 0;
  const clients = times(8, async () => { for (; isBusy; increments++) await plain.run(increment(name)); });
  try {
    await until(() => increments > 20);
    assert.equal((await plain.run(update(name, { q: {}, u: { $inc: { many: 1 } }, multi: true }))).nModified, 2000);
    for (let i = 0; i < 3; i++) await plain.run({ findAndModify: name, query: { $expr: { $lt: [{ $abs: '$_id' }, 1] } }, update: { $inc: { slow: 1 } } });
    await plain.run({ createIndexes: name, indexes: [{ key: { n: 1 }, name: 'n' }] });
    await plain.run({ collMod: name, validator: { n: { $gte: 0 } } });
  } finally {
    isBusy = false;
    await Promise.all(clients);
  }
  assert.deepEqual((await plain.run({ find: name, filter: { n: { $gt: 0 } } })).cursor.firstBatch, [{ _id: 0, n: increments, many: 1, slow: 3 }]);
  assert.equal((await plain.run({ validate: name, full: true })).valid, true);
});

// Each row has the filter, whether MongoDB retries the loser, and further options of the upsert, the index and the collection.
const CASELESS = { collation: { locale: 'en', strength: 2 } };
const RACES = [
  [{ _id: 1 }, true], [{ u: 1 }, true], [{ u: { $eq: 1 } }, true], [{ u: { $in: [1] } }, true], [{ u: null }, true], [{ u: { a: 1 } }, true],
  [{ $and: [{ v: 2 }, { u: 1 }] }, true, { index: { key: { u: 1, v: -1 } } }], [{ 'u.a': 1 }, true, { index: { key: { 'u.a': 1 } } }],
  [{ u: 'a' }, true, { index: CASELESS, statement: CASELESS }], [{ _id: 'a' }, true, { collection: CASELESS }],
  [{ u: 1, active: true }, false], [{ _id: 1, u: 1 }, false], [{ u: 1, gone: { $ne: true } }, false], [{ u: [1, 2] }, false],
  [{ u: 1 }, false, { index: { key: { u: 1, v: 1 } } }], [{ u: 'a' }, false, { index: CASELESS }], [{ u: 'a' }, false, { statement: CASELESS }],
  [{ u: 1 }, false, { statement: { multi: true } }], [{ u: 1 }, false, { set: { _id: 7 } }], [{ other: 1 }, false, { set: { u: 1 } }],
];

test('The loser of an upsert race is retried only if its filter equals the unique key', async () => {
  const rows = [];
  for (const [q, isRetried, { index, statement, collection, set } = {}] of RACES) {
    const u = { ...INC, ...set && { $setOnInsert: set } }, create = () => plain.create([], collection, [{ key: { u: 1 }, unique: true, ...index }]);
    rows.push({ q, isRetried, command: update(await create(), { q, u, upsert: true, ...statement }) });
    if (!statement?.multi) rows.push({ q, isRetried, command: { findAndModify: await create(), query: q, update: u, upsert: true, ...statement } });
  }
  const commands = rows.map(row => row.command), [winners, losers] = await plain.stalled([commands, commands]);
  assert.deepEqual(winners.map(codeOf), rows.map(() => 0));
  assert.deepEqual(rows.map(({ q }, i) => [q, codeOf(losers[i])]), rows.map(({ q, isRetried }) => [q, isRetried ? 0 : DUPLICATE_KEY]));
});

test('An upsert does not race with its own batch, its own retry, or a write that has replied', async () => {
  const name = await plain.create([]), upsert = _id => ({ q: { _id, active: true }, u: INC, upsert: true }), retryable = { ...update(name, upsert(2)), ...newSession() };
  const replied = { ...update(name, upsert(3)), writeConcern: { w: 'majority', wtimeout: 1 } };
  let following;
  const replies = await plain.stalled([[update(name, upsert(1), upsert(1))], [retryable], [retryable]], async () => {
    assert.equal(codeOf(await plain.send(replied)), WRITE_CONCERN_FAILED);
    following = await plain.begin([update(name, upsert(3))]);
  });
  assert.deepEqual([...replies.flat(), ...await following.replies].map(codeOf), [0, 0, 0, 0]);
  assert.deepEqual((await plain.contents(name)).map(document => document.n), [2, 1, 2]);
});

test('W1: a sequence returns no number twice across kills and step-downs', longOnly(), async t => {
  const members = await startSet(newCluster(t), [{}, {}, {}]), numbers = [];
  const client = new MongoClient(`mongodb://${members.map(member => member.hostPort).join()}/?replicaSet=set`, { heartbeatFrequencyMS: 500, minHeartbeatFrequencyMS: 20 });
  const c = client.db('app').collection('c'), ask = (member, command) => clientOf({ host: member.hostPort }).send(command);
  t.after(() => client.close());
  await c.insertOne({ _id: 0, n: 0 });
  let isBusy = true, unknown = 0;
  const clients = times(8, async () => { while (isBusy) await c.findOneAndUpdate({ _id: 0 }, INC).then(({ n }) => numbers.push(n), () => unknown++); });
  const progress = (goal = numbers.length + 50) => until(() => numbers.length > goal);
  try {
    for (const kills of [true, false, true]) {
      await progress();
      const primary = await primaryOf(members);
      await (kills ? restart(primary, {}, 'SIGKILL') : ask(primary, { replSetStepDown: 1, secondaryCatchUpPeriodSecs: 0, force: true }));
    }
    await progress();
  } finally {
    isBusy = false;
    await Promise.all(clients);
  }
  const { n } = await untilNoError(() => c.findOneAndUpdate({ _id: 0 }, INC, ALL));
  assert.equal(new Set(numbers).size, numbers.length);
  assert.ok(Math.max(...numbers) < n && n >= numbers.length && n <= numbers.length + unknown, `${n} after ${numbers.length} replies and ${unknown} errors`);
  const hashes = await Promise.all(members.map(async member => (await ask(member, { dbHash: 1, $db: 'app', $readPreference: { mode: 'nearest' } })).md5));
  assert.deepEqual([typeof hashes[0], new Set(hashes).size], ['string', 1]);
});
