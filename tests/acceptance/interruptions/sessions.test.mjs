// The commands that end sessions and cursors affect everything that they list, and nothing else. The expected codes are those of
// MongoDB 8.0.23, except that its endSessions takes effect only at the next refresh of the sessions.
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { Long, UUID } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';
import { clientOf, errorOf, newSession } from '../../support/requests.mjs';
import { until } from '../../support/wait.mjs';

const OK = 0, CURSOR_NOT_FOUND = 43, TOO_OLD = 225, NO_SUCH_TRANSACTION = 251, INTERRUPTED = 11601;

const cluster = await Cluster.start({ routers: 2 });
after(() => cluster.stop());
await cluster.replicaSet('mongod', 'plain', 1);
const connect = server => clientOf({ host: server.hostPort });
const [router, otherRouter] = cluster.routers.map(connect), [plain, ...shards] = ['plain', 'sh1', 'sh2'].map(name => connect(cluster.sets[name].members[0]));

// Each database is on the shard of the same name.
const DATABASES = ['sh1', 'sh2'];
for (const $db of DATABASES) {
  await router.run({ enableSharding: $db, primaryShard: $db });
  for (const entry of [router, plain]) await entry.run({ insert: 'c', documents: [{ _id: 'locked' }, {}, {}], $db });
}

const codeOf = async reply => errorOf(await reply)?.code ?? OK;
const newTransaction = () => ({ ...newSession(), autocommit: false });
const UPDATE = { update: 'c', updates: [{ q: { _id: 'locked' }, u: { $inc: { n: 1 } } }] }, START = { startTransaction: true };
const openCursor = async (entry, $db, fields) => (await entry.run({ find: 'c', batchSize: 0, ...fields, $db })).cursor.id;
const getMore = (entry, $db, id, fields) => codeOf(entry.send({ getMore: id, collection: 'c', batchSize: 1, ...fields, $db }));

/** Each function starts work in a new session. It returns the session's id, and a function that continues the work and returns its code. */
const WORK = {
  'waiting write'(entry, $db) {
    const { lsid } = newSession(), code = codeOf(entry.send({ ...UPDATE, lsid, $db }));
    return { lsid, finish: () => code };
  },
  async cursor(entry, $db) {
    const { lsid } = newSession(), id = await openCursor(entry, $db, { lsid });
    return { lsid, finish: () => getMore(entry, $db, id, { lsid }) };
  },
  async transaction(entry, $db) {
    const transaction = newTransaction();
    await entry.run({ insert: 'c', documents: [{}], ...transaction, ...START, $db });
    return { lsid: transaction.lsid, finish: () => codeOf(entry.send({ commitTransaction: 1, ...transaction })) };
  },
};

const KILLED = { 'waiting write': INTERRUPTED, cursor: CURSOR_NOT_FOUND, transaction: NO_SUCH_TRANSACTION };
const COMMANDS = {
  killSessions: { listed: KILLED, unlisted: {} },
  killAllSessions: { listed: KILLED, unlisted: KILLED, takesNoIds: true },
  endSessions: { listed: { ...KILLED, 'waiting write': OK }, unlisted: {}, isLocal: true },
  refreshSessions: { listed: {}, unlisted: {}, isLocal: true },
};
// The work runs through `entry` on the `members`, and `receiver` gets the command.
const ROUTES = {
  'on a plain set': { entry: plain, receiver: plain, members: [plain] },
  'on a router': { entry: router, receiver: router, members: shards },
  'on another router': { entry: router, receiver: otherRouter, members: shards },
};

async function checkCommand(name, { entry, receiver, members }) {
  const command = COMMANDS[name], holder = newTransaction(), sessions = [];
  for (const $db of DATABASES) await entry.run({ ...UPDATE, ...holder, ...$db === DATABASES[0] && START, $db });
  for (const $db of DATABASES) for (const group of ['listed', 'unlisted']) for (const [work, begin] of Object.entries(WORK))
    sessions.push({ title: `${group} ${work} in ${$db}`, group, expected: command[group][work] ?? OK, ...await begin(entry, $db) });
  const waiting = () => Promise.all(members.map(member => member.operations({ 'command.update': 'c' })));
  await until(async () => (await waiting()).flat().length === 2 * DATABASES.length, 'the writes wait');
  await receiver.run({ [name]: command.takesNoIds ? [] : sessions.filter(({ group }) => group === 'listed').map(({ lsid }) => lsid) });
  await entry.send({ abortTransaction: 1, ...holder });
  assert.deepEqual(await Promise.all(sessions.map(async ({ title, finish }) => [title, await finish()])), sessions.map(({ title, expected }) => [title, expected]));
}

for (const [where, route] of Object.entries(ROUTES)) describe(where, () => {
  const { entry, receiver } = route, [$db] = DATABASES;
  for (const [name, { isLocal }] of Object.entries(COMMANDS))
    if (!isLocal || entry === receiver) test(`${name} affects the work of the right sessions`, () => checkCommand(name, route));
  if (entry !== receiver) return;

  test('refreshSessions and endSessions change the list of sessions', async () => {
    const ids = Array.from({ length: 4 }, () => ({ id: new UUID() }));
    async function listed() {
      const pipeline = [{ $listLocalSessions: { allUsers: true } }, { $match: { '_id.id': { $in: ids.map(({ id }) => id) } } }];
      const { cursor } = await entry.run({ aggregate: 1, pipeline, cursor: {} });
      return ids.map(({ id }) => cursor.firstBatch.some(session => id.equals(session._id.id)));
    }
    await entry.run({ refreshSessions: ids.slice(1) });
    assert.deepEqual(await listed(), [false, true, true, true]);
    await entry.run({ endSessions: [ids[0], ids[1], ids[3]] });
    assert.deepEqual(await listed(), [false, false, true, false]);
  });

  test('killCursors closes the listed cursors, and reports the unknown ones', async () => {
    const ids = await Promise.all([0, 1, 2].map(() => openCursor(entry, $db))), unknown = [1, 2].map(id => Long.fromInt(id));
    const reply = await entry.run({ killCursors: 'c', cursors: [unknown[0], ids[0], unknown[1], ids[2]], $db });
    assert.deepEqual([reply.cursorsKilled, reply.cursorsNotFound], [[ids[0], ids[2]], unknown]);
    assert.deepEqual(await Promise.all(ids.map(id => getMore(entry, $db, id))), [CURSOR_NOT_FOUND, OK, CURSOR_NOT_FOUND]);
  });

  test('a cursor of a transaction is readable only in that transaction, and it outlasts the transactions of other sessions', async () => {
    const [own, other] = [newTransaction(), newTransaction()], { lsid } = own;
    const outside = await openCursor(entry, $db, { lsid }), inside = await openCursor(entry, $db, { ...own, ...START });
    await openCursor(entry, $db, { ...other, ...START });
    await entry.run({ commitTransaction: 1, ...other });
    assert.equal(await getMore(entry, $db, inside, own), OK);
    // MongoDB's routers and members have different codes for each mismatch.
    const codes = entry === router ? [50801, 50800, 50801, 50803, 50802, 50799] : [50738, 50737, 50738, 50740, 50739, 50736];
    const [third, fourth] = [newTransaction(), newTransaction()], sessionless = await openCursor(entry, $db), answers = [];
    for (const transaction of [third, fourth]) await openCursor(entry, $db, { ...transaction, ...START });
    for (const [id, fields] of [[inside, fourth], [inside, {}], [inside, { lsid: other.lsid }], [inside, { lsid }], [outside, own], [sessionless, third]])
      answers.push(await getMore(entry, $db, id, fields));
    assert.deepEqual(answers, codes);
    for (const transaction of [own, third, fourth]) await entry.send({ abortTransaction: 1, ...transaction });
    assert.equal(await getMore(entry, $db, outside, { lsid }), OK);
  });

  for (const [newer, fields] of Object.entries({ transaction: { autocommit: false, ...START }, 'retryable write': {} })) {
    test(`a newer ${newer} of the session aborts an open transaction`, async () => {
      const older = newTransaction(), next = { lsid: older.lsid, txnNumber: Long.fromInt(2) }, _id = new UUID();
      await entry.run({ insert: 'c', documents: [{ _id, version: 1 }], ...older, ...START, $db });
      await entry.run({ insert: 'c', documents: [{ _id, version: 2 }], ...next, ...fields, maxTimeMS: 30000, $db });
      if (fields.startTransaction) await entry.run({ commitTransaction: 1, ...next, autocommit: false });
      assert.equal(await codeOf(entry.send({ commitTransaction: 1, ...older })), TOO_OLD);
      assert.deepEqual((await entry.run({ distinct: 'c', key: 'version', query: { _id }, $db })).values, [2]);
    });
  }
});

test('a broadcast reaches a shard that another router has just added, and it does not need the config servers', async () => {
  for (const [name, reaches] of Object.entries({
    statistics: async shard => Object.keys((await otherRouter.run({ dbStats: 1, $db: 'sh1' })).raw).includes(shard.hosts),
    operations: async shard => (await otherRouter.run({ currentOp: 1, $all: true })).inprog.some(row => shard.hosts.startsWith(`${row.shard}/`)),
    async kills(shard) {
      await router.run({ enableSharding: 'kills', primaryShard: shard.hosts.split('/')[0] });
      const { lsid, finish } = await WORK.transaction(router, 'kills');
      await otherRouter.run({ killSessions: [lsid] });
      return await finish() === NO_SUCH_TRANSACTION;
    },
  })) {
    const shard = await cluster.replicaSet('shardd', name, 1);
    await router.run({ addShard: shard.hosts });
    assert.ok(await reaches(shard), name);
  }
  cluster.sets.cfg.members[0].signal('SIGSTOP');
  await otherRouter.run({ currentOp: 1, maxTimeMS: 10000 }).finally(() => cluster.sets.cfg.members[0].signal('SIGCONT'));
});
