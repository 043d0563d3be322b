// A lock, a wait, a removal or a fault affects its target, and spares the objects with similar names.
// The cluster has realisticFailures, because it then takes more locks.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Long, MinKey, UUID } from 'mongodb';
import { slowOnly } from '../../support/environment.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { clientOf, clientsOf, errorOf } from '../../support/requests.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { until, within } from '../../support/wait.mjs';
import { BYSTANDERS, commandOn, createCollections, increment, LIMIT, OTHER_DATABASES, TARGET } from './bystanders.mjs';

const { cluster, connect, stop } = await startForFaults({ shards: 2, routers: 2, realistic: true,
  setParameter: { enableTestCommands: true, syncFiles: false, periodicNoopIntervalSecs: 1 } });
after(stop);
const { router, otherRouter, cfg, sh1, sh2 } = await clientsOf(cluster);
await router.run({ balancerStop: 1 });
await createCollections(router, BYSTANDERS);

const INTERNAL_ERROR = 1, LOCK_TIMEOUT = 24, MAX_TIME_EXPIRED = 50;
const onTarget = (name, fields) => commandOn(TARGET, name, fields);
const updateOf = (q, u = { $inc: { n: 1 } }) => ({ updates: [{ q, u }] });
const move = (k, more) => ({ moveChunk: TARGET, find: { k }, to: 'sh2', ...more });
const RESHARD = { reshardCollection: TARGET, key: { k: 'hashed' }, numInitialChunks: 1 };

// The ids of all sessions differ only in their last two bytes, and all use the same transaction number.
let sessions = 0;
const similarSession = () => ({ lsid: { id: new UUID(`00000000-0000-4000-8000-00000000${(++sessions).toString(16).padStart(4, '0')}`) }, txnNumber: Long.ONE });

/** Starts a transaction with `statement`, which gets the transaction's fields. */
async function begin(statement) {
  const fields = { ...similarSession(), autocommit: false };
  await statement({ ...fields, startTransaction: true });
  return { fields, commit: () => router.run({ commitTransaction: 1, ...fields }), abort: () => router.send({ abortTransaction: 1, ...fields }) };
}

/** Creates the target with the same documents as its bystanders. Only the key 2 is on sh2. */
async function createTarget() {
  await router.run(onTarget('drop'));
  await createCollections(router, [TARGET]);
  await router.run({ split: TARGET, middle: { k: 2 } });
  await router.run(move(2, { _waitForDelete: true }));
}

/** Sends each kind of request that can wait for a lock. */
const useBystanders = (names = BYSTANDERS) => Promise.all(names.map(async ns => {
  await increment(router, ns, similarSession());
  await (await begin(fields => increment(router, ns, fields))).commit();
  await router.run(commandOn(ns, 'find', { readConcern: { level: 'snapshot' }, ...LIMIT }));
  await router.run(commandOn(ns, 'collMod', { validationLevel: 'strict', ...LIMIT }));
}));

async function assertBlocked(command = onTarget('update', updateOf({ k: 0 }))) {
  assert.equal(errorOf(await router.send({ ...command, maxTimeMS: 100 }))?.code, MAX_TIME_EXPIRED, 'The target is not blocked.');
}

// --- The target waits, and the bystanders work ---

// Each of these functions makes the target wait, and returns the function that ends the wait.
const lockTarget = () => begin(fields => router.run(onTarget('update', { updates: [0, 2].map(k => ({ q: { k }, u: { $inc: { n: 1 } } })), ...fields })));

const heldAt = (daemon, point, work, data) => async () => {
  const held = await failPoint(daemon, point, data), ended = work();
  await held.reached();
  return () => held.off().then(() => ended);
};
const running = command => () => router.run(command);
const failing = command => ({ failCommands: [command], errorCode: INTERNAL_ERROR });
const commitOnTarget = async () => (await lockTarget()).commit();

const behindTransaction = command => async () => {
  const transaction = await lockTarget(), ended = router.run(command), other = onTarget('update', { ...updateOf({ k: 1 }), maxTimeMS: 100 });
  await until(async () => errorOf(await otherRouter.send(other)), 'the wait of the DDL command');
  return () => transaction.commit().then(() => ended);
};

const waits = [
  { name: 'an open transaction', start: async () => (await lockTarget()).commit },
  { name: 'a prepared transaction', start: heldAt(sh1, 'hangBeforeWritingDecision', commitOnTarget) },
  { name: 'a drop behind a transaction', start: behindTransaction(onTarget('drop')) },
  { name: 'an index build behind a transaction', start: behindTransaction(onTarget('createIndexes', { indexes: [{ key: { n: 1 }, name: 'n_1' }] })) },
  { name: 'the critical section of a migration', start: heldAt(sh1, 'hangBeforeLeavingCriticalSection', running(move(0))) },
  { name: 'the critical section of a resharding', start: heldAt(sh1, 'reshardingPauseBeforeCommit', running(RESHARD)) },
  { name: 'an unfinished drop', start: heldAt(cfg, 'failCommand', running(onTarget('drop')), failing('_configsvrCommitDropCollection')) },
  {
    name: 'an unfinished collMod', blocked: onTarget('dropIndexes', { index: '*' }),
    start: heldAt(sh2, 'hangBeforeChangeOfDefinition', running(onTarget('collMod', { validator: { n: { $gte: 0 } } }))),
  },
  ...['stall', 'pause'].map(fault => ({
    name: `a ${fault} of another shard`, blocked: onTarget('update', updateOf({ k: 2 })), sparesDdl: false,
    start: () => cluster[fault]('sh2').then(() => () => cluster.continue()),
  })),
];

async function checkWait({ start, blocked, bystanders, sparesDdl = true }) {
  await createTarget();
  const end = await start();
  try {
    await (sparesDdl ? useBystanders(bystanders) : Promise.all(BYSTANDERS.map(ns => increment(router, ns))));
    await assertBlocked(blocked);
  } finally {
    await end();
  }
}

for (const wait of waits) test(`similar collections do not wait for ${wait.name}`, () => checkWait(wait));

test('maxTransactionLockRequestTimeoutMillis limits the wait of a transaction on the target', async t => {
  const setLimit = ms => sh1.run({ setParameter: 1, maxTransactionLockRequestTimeoutMillis: ms });
  async function errorInTransaction() {
    let reply;
    const transaction = await begin(async fields => { reply = await router.send(onTarget('update', { ...updateOf({ k: 1 }), ...fields, maxTimeMS: 300 })); });
    await transaction.abort();
    return errorOf(reply)?.code;
  }
  await createTarget();
  t.after(await behindTransaction(onTarget('drop'))());
  await until(async () => await errorInTransaction() === LOCK_TIMEOUT);
  const { was } = await setLimit(60000);
  t.after(() => setLimit(was));
  assert.equal(await errorInTransaction(), MAX_TIME_EXPIRED);
});

test('similar keys do not wait for an open or a prepared transaction', async () => {
  const similar = ['a', 'abc', 'AB', 'ab\0', { ab: 1 }, 12, 12.5];
  for (const prepared of [false, true]) {
    await createTarget();
    await router.run(onTarget('createIndexes', { indexes: ['u', 'u2'].map(field => ({ key: { k: 1, [field]: 1 }, name: field, unique: true })) }));
    // The first shard coordinates, so only the second one is prepared.
    const documents = [{ k: 0, u: 1, u2: 1 }, { _id: 'ab', k: 2, u: 'ab', u2: 'other' }];
    const transaction = await begin(fields => router.run(onTarget('insert', { documents, ...fields })));
    const end = prepared ? await heldAt(sh1, 'hangBeforeWritingDecision', transaction.commit)() : transaction.commit;
    try {
      await router.run(onTarget('insert', { documents: [...similar.map(v => ({ _id: v, k: 2, u: v, u2: v })), { k: 2, u: 'other', u2: 'ab' }], ...LIMIT }));
      await router.run(onTarget('update', { updates: similar.map(u => ({ q: { u }, u: { $set: { n: 1 } }, multi: true })), ...LIMIT }));
      for (const document of [{ _id: 'ab', k: 2, u: 0, u2: 0 }, { k: 2, u: 'ab', u2: 0 }]) await assertBlocked(onTarget('insert', { documents: [document] }));
    } finally {
      await end();
    }
  }
});

// --- The bystanders hold locks and other state, and the target changes ---

/** Returns everything that the catalogs store about a collection. */
async function definitionOf(ns) {
  const rows = async command => (await router.run(command)).cursor.firstBatch, config = (find, filter) => rows({ find, filter, $db: 'config' });
  const { $db, listIndexes: name } = commandOn(ns, 'listIndexes'), [collection] = await config('collections', { _id: ns });
  return Promise.all([
    collection, config('chunks', { uuid: collection?.uuid ?? null }), config('tags', { ns }), config('databases', { _id: $db }),
    rows({ listIndexes: name, $db }), rows({ listCollections: 1, filter: { name }, $db }),
  ]);
}

/** Gives a bystander a retry record, a cursor, a change stream and an open transaction. Returns the function that checks them. */
async function occupy(ns) {
  const definition = await definitionOf(ns), session = similarSession(), { lsid } = similarSession();
  const write = commandOn(ns, 'findAndModify', { query: { k: 1 }, update: { $inc: { n: 1 } }, ...session }), { value } = await router.run(write);
  const { cursor } = await router.run(commandOn(ns, 'find', { batchSize: 1, lsid }));
  const scope = OTHER_DATABASES.includes(ns) && { aggregate: 1 }; // The stream then watches the whole database.
  const { cursor: stream } = await router.run(commandOn(ns, 'aggregate', { ...scope, pipeline: [{ $changeStream: {} }], cursor: {}, lsid }));
  const transaction = await begin(fields => increment(router, ns, fields));
  const { collection, $db } = commandOn(ns, 'collection');
  const next = async (from, fields) => (await router.run({ getMore: from.id, collection: from.ns.slice($db.length + 1), lsid, ...fields, $db })).cursor.nextBatch;
  return async () => {
    await transaction.commit();
    assert.deepEqual((await router.run(write)).value, value, `${ns} has lost a retry record.`);
    assert.equal((await next(cursor)).length, 2);
    const [event] = await until(() => next(stream, { maxTimeMS: 100 }).then(events => events.length && events), `an event of ${ns}`);
    assert.deepEqual([event.operationType, event.ns, event.documentKey._id], ['update', { db: $db, coll: collection }, 0]);
    await router.run(commandOn(stream.ns, 'killCursors', { cursors: [stream.id], lsid }));
    assert.deepEqual(await definitionOf(ns), definition);
  };
}

async function checkChanges(commands, bystanders = BYSTANDERS) {
  const checks = await Promise.all(bystanders.map(occupy));
  for (const command of commands) await router.run({ ...command, ...LIMIT });
  await Promise.all(checks.map(check => check()));
}

test('the changes of a collection neither wait for similar collections nor alter them', async () => {
  const zone = (ns, name) => ({ updateZoneKeyRange: ns, min: { k: new MinKey() }, max: { k: 0 }, zone: name }), { lsid } = similarSession();
  const index = ns => commandOn(ns, 'createIndexes', { indexes: [{ key: { n: 1 }, name: 'n_1' }] });
  await createTarget();
  await router.run({ addShardToZone: 'sh1', zone: 'eu' });
  for (const ns of BYSTANDERS) await router.run(index(ns));
  for (const ns of BYSTANDERS.filter(name => !name.endsWith('2'))) await router.run(zone(ns, 'eu'));
  await checkChanges([
    onTarget('update', updateOf({ k: 0 })), index(TARGET), onTarget('collMod', { validator: { n: { $gte: 0 } } }), onTarget('dropIndexes', { index: 'n_1' }),
    zone(TARGET, 'eu'), zone(TARGET, null), move(0, { _waitForDelete: true }), { mergeAllChunksOnShard: TARGET, shard: 'sh2' }, RESHARD,
    { unshardCollection: TARGET, toShard: 'sh1' }, { renameCollection: TARGET, to: 'shop.ord' }, { renameCollection: 'shop.ord', to: TARGET },
    onTarget('aggregate', { pipeline: [{ $out: 'orders' }], cursor: {} }), { shardCollection: TARGET, key: { _id: 1 } }, onTarget('drop'),
    { killSessions: [lsid] }, { endSessions: [lsid] },
  ]);
});

test('a removal by name spares similar indexes, zones and roles', slowOnly(), async () => {
  const names = ['eu', 'e', 'eu2', 'EU'], rest = names.slice(1).sort(), databases = ['shop', 'sho', 'shop2'];
  const rolesOf = async $db => (await router.run({ rolesInfo: 1, $db })).roles.map(({ role }) => role).sort();
  await createTarget();
  await router.run(onTarget('createIndexes', { indexes: names.map(name => ({ key: { [name]: 1 }, name })) }));
  for (const name of names) {
    await router.run({ addShardToZone: 'sh2', zone: name });
    for (const $db of databases) await router.run({ createRole: name, roles: [], privileges: [], $db });
  }
  for (const command of [onTarget('dropIndexes', { index: 'eu' }), { removeShardFromZone: 'sh2', zone: 'eu' }, { dropRole: 'eu', $db: 'shop' }]) await router.run(command);
  assert.deepEqual((await router.run(onTarget('listIndexes'))).cursor.firstBatch.map(({ name }) => name).sort(), [...rest, '_id_', 'k_1'].sort());
  assert.deepEqual((await router.run({ listShards: 1 })).shards.map(({ tags }) => tags.sort()), [['eu'], rest]);
  assert.deepEqual(await rolesOf('shop'), rest);
  await router.run({ dropAllRolesFromDatabase: 1, $db: 'shop' });
  assert.deepEqual(await Promise.all(databases.map(rolesOf)), [[], names.toSorted(), names.toSorted()]);
});

// --- Faults that select requests by a name ---

const applications = ['shop', 'sho', 'shop2', 'Shop'];
const clientNamed = (appName, { host } = router) => connect(`mongodb://${host}/`, { appName, retryReads: false, serverSelectionTimeoutMS: LIMIT.maxTimeMS });
const readAs = client => client.db('shop').collection('order').findOne({}, { timeoutMS: LIMIT.maxTimeMS });

test('failCommand spares similar namespaces, commands and applications', async t => {
  const [target, ...others] = applications.map(name => clientNamed(name)), fail = data => failPoint(router, 'failCommand', { errorCode: INTERNAL_ERROR, ...data });
  t.after(() => turnOff(router, 'failCommand'));
  await fail({ failCommands: ['find', 'findAndModify', 'collMod'], namespace: TARGET });
  assert.equal((await router.send(onTarget('find'))).code, INTERNAL_ERROR);
  await useBystanders();
  for (const [failed, spared] of [['find', 'findAndModify'], ['findAndModify', 'find']]) {
    const command = name => onTarget(name, name === 'find' ? {} : { query: { k: -1 }, remove: true });
    await fail({ failCommands: [failed] });
    assert.equal((await router.send(command(failed))).code, INTERNAL_ERROR);
    await router.run(command(spared));
  }
  await fail({ failCommands: ['find'], appName: 'shop' });
  await assert.rejects(readAs(target), { code: INTERNAL_ERROR });
  await Promise.all(others.map(readAs));
});

test('the cut of an application spares similar applications and the other router', slowOnly(), async t => {
  const [target, ...others] = [...applications.map(name => clientNamed(name)), clientNamed('shop', otherRouter)];
  t.after(() => cluster.join());
  await Promise.all([target, ...others].map(readAs));
  await cluster.cut(router.name, { from: 'app:shop' });
  const read = readAs(target);
  await Promise.all(others.map(readAs));
  for (const name of applications.slice(1)) await assert.rejects(cluster.join(router.name, { from: `app:${name}` }), /has no cut/);
  assert.equal(await within(0, read, 'cut'), 'cut');
  await cluster.join(router.name, { from: 'app:shop' });
  await read;
});

test('a fault of one router or shard spares those with similar names', slowOnly(), async t => {
  const large = await startForFaults({ shards: 10, routers: 10 });
  t.after(large.stop);
  const daemons = await large.cluster.status(), named = name => clientOf(daemons.find(daemon => daemon.name === name));
  const [first, tenth, firstShard, tenthShard] = ['mongos-1', 'mongos-10', 'sh1', 'sh10'].map(named);
  const faults = [[['delay', '1m'], ['delay', '0']], [['cut', '--from', 'clients'], ['join']], [['pause'], ['continue']], [['kill'], ['revive']]];
  const run = async ([command, ...words], name) => assert.equal((await large.shardlet(command, name, ...words)).code, 0);
  const replies = (daemon, ms) => within(ms, daemon.send({ ping: 1 }).then(reply => Boolean(reply.ok)), false);
  for (const [target, other, name = target.name] of [[first, tenth], [tenth, first], [firstShard, tenthShard, 'sh1-primary'], [tenthShard, firstShard]]) {
    for (const [fault, repair] of faults) {
      await run(fault, name);
      assert.deepEqual([await replies(other, LIMIT.maxTimeMS), await replies(target, 50)], [true, false], `${fault[0]} ${target.name}`);
      await run(repair, target.name);
    }
  }
});

// --- Whole databases. These cases remove the bystanders in the target's database. ---

test('similar databases neither wait for movePrimary and dropDatabase nor change', async () => {
  const bystanders = OTHER_DATABASES, dropDatabase = { dropDatabase: 1, $db: 'shop' };
  await checkWait({
    start: heldAt(sh1, 'hangBeforeMovePrimaryCommit', running({ movePrimary: 'shop', to: 'sh2' })),
    blocked: commandOn('shop.orders2', 'insert', { documents: [{}] }), bystanders,
  });
  await checkChanges([{ movePrimary: 'shop', to: 'sh1' }, dropDatabase], bystanders);
  await checkWait({ start: behindTransaction(dropDatabase), bystanders });
});

test('a transaction on a member does not wait for the drop of a similar database there', async () => {
  const [target, ...others] = ['own', 'ow', 'own2'].map(db => `${db}.orders`), insert = (ns, fields) => commandOn(ns, 'insert', { documents: [{}], ...LIMIT, ...fields });
  const transactionOn = async ns => {
    const { fields } = await begin(first => sh1.run(insert(ns, first)));
    return () => sh1.run({ commitTransaction: 1, ...fields });
  };
  for (const ns of [target, ...others]) await sh1.run(insert(ns));
  const commit = await transactionOn(target), dropped = sh1.run({ dropDatabase: 1, ...LIMIT, $db: 'own' });
  await until(async () => errorOf(await sh1.send(insert(target, { maxTimeMS: 100 }))), 'the wait of dropDatabase');
  for (const ns of others) await sh1.run(insert(ns));
  const commits = await Promise.all(others.map(transactionOn));
  await commit();
  await dropped;
  await Promise.all(commits.map(each => each()));
});
