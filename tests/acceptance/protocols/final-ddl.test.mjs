// Rule F2 of shardd/ddl/ddl_run.h: a DDL command that has replied does not act after a later request.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { longOnly, quickOr, slowOnly } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';
import { runTable, startStage } from './final-replies.mjs';

const LONG = Boolean(process.env.LONG);
const NAMESPACE_NOT_FOUND = 26, INDEX_NOT_FOUND = 27, USER_NOT_FOUND = 11, ROLE_NOT_FOUND = 31, USER_EXISTS = 51003, CONFLICT = 117;

const documents = age => [-1, 1].map(k => ({ _id: `${age} ${k}`, k, age }));
const count = (x, name, age) => x.db.collection(name).countDocuments({ age });
const fill = x => x.c.insertMany(documents('old'));
const insertInto = name => x => x.db.collection(name).insertMany(documents('new'), { ordered: false });
const succeeded = ({ error }) => assert.ifError(error);
const config = (x, name, filter) => x.client.db('config').collection(name).findOne(filter);
const tracked = x => config(x, 'collections', { _id: x.ns });
const shardKey = async x => (await tracked(x))?.key;
const options = async (x, name = 'c') => (await x.db.listCollections({ name }).next())?.options;
const alsoSharded = rows => rows.flatMap(row => [row, { ...row, name: `${row.name}, sharded`, sharded: true }]);

const drop = x => x.run({ drop: 'c' });
const dropDatabase = x => x.run({ dropDatabase: 1 });
const rename = x => x.runAdmin({ renameCollection: x.ns, to: `${x.db.databaseName}.target`, dropTarget: true });
const out = x => x.run({ aggregate: 'c', pipeline: [{ $out: 'target' }], cursor: {} });
const createIndex = x => x.run({ createIndexes: 'c', indexes: [{ key: { k: 1, age: 1 }, name: 'age', unique: true }] });
const dropIndex = x => x.run({ dropIndexes: 'c', index: 'age' });
const validate = validationLevel => x => x.run({ collMod: 'c', validationLevel });
const cap = size => x => x.run({ convertToCapped: 'c', size });
const create = x => x.run({ create: 'target', capped: true, size: 4096 });
const shard = x => x.runAdmin({ shardCollection: x.ns, key: { _id: 1 } });
const movePrimary = to => x => x.runAdmin({ movePrimary: x.db.databaseName, to });
const moveCollection = toShard => x => x.runAdmin({ moveCollection: x.ns, toShard });
const reshard = key => x => x.runAdmin({ reshardCollection: x.ns, key, numInitialChunks: 1 });
const unshard = x => x.runAdmin({ unshardCollection: x.ns, toShard: 'sh2' });
const refine = x => x.runAdmin({ refineCollectionShardKey: x.ns, key: { k: 1, age: 1 } });
const createUser = x => x.run({ createUser: 'ann', pwd: 'secret', roles: [], mechanisms: ['SCRAM-SHA-1'] });
const createRole = x => x.run({ createRole: 'clerk', privileges: [], roles: [] });

/** The later insert into `name` stays there, and the old documents are moved or removed completely or not at all. */
const thenInsert = (command, first, name, oldIfDone) => ({
  name: `${command}, then an insert into ${name}`, setUp: fill, first, second: insertInto(name),
  async check(x, { reply }, second) {
    succeeded(second);
    assert.equal(await count(x, name, 'new'), 2);
    assert.ok((reply ? [oldIfDone] : [0, 2]).includes(await count(x, name, 'old')));
  },
});

/** The second command determines read(x). It may fail with `needless` if the state is already as it requests. */
const lastWins = (name, first, second, read, expected, { needless, ...more } = {}) => ({
  name, setUp: fill, first, second, ...more,
  async check(x, _, outcome) {
    if (!needless || outcome.error?.code !== needless) succeeded(outcome);
    assert.deepEqual(await read(x), expected);
  },
});
const twice = (name, command, ...rest) => lastWins(`${name} twice`, command, command, ...rest);

const indexed = { setUp: x => fill(x).then(() => createIndex(x)) };
const hasIndex = async x => (await x.c.aggregate([{ $indexStats: {} }]).toArray()).some(index => index.name === 'age');
const level = async x => (await options(x)).validationLevel;
const size = name => async x => (await options(x, name))?.size;
const oldInBoth = async x => [await count(x, 'c', 'old'), await count(x, 'target', 'old')];
const users = async x => (await x.run({ usersInfo: 1 })).users.length;
const roles = async x => (await x.run({ rolesInfo: 1 })).roles.length;
const primaryShard = async x => (await config(x, 'databases', { _id: x.db.databaseName })).primary;
const owner = async x => (await config(x, 'chunks', { uuid: (await tracked(x))?.uuid }))?.shard ?? 'sh1';
const routed = { routed: true }, sharded = { sharded: true };

const conflicts = [
  ...alsoSharded([
    thenInsert('drop', drop, 'c', 0),
    thenInsert('dropDatabase', dropDatabase, 'c', 0),
    thenInsert('rename', rename, 'c', 0),
    thenInsert('rename', rename, 'target', 2),
    lastWins('dropIndexes, then createIndexes', dropIndex, createIndex, hasIndex, true, indexed),
    lastWins('createIndexes, then dropIndexes', createIndex, dropIndex, hasIndex, false, { needless: INDEX_NOT_FOUND }),
    lastWins('collMod, then another', validate('off'), validate('moderate'), level, 'moderate'),
  ]),
  thenInsert('$out', out, 'target', 2),
  lastWins('drop, then createIndexes', drop, createIndex, hasIndex, true),
  lastWins('create, then drop', create, x => x.run({ drop: 'target' }), size('target'), undefined),
  lastWins('convertToCapped, then another', cap(4096), cap(8192), size('c'), 8192),
  lastWins('shardCollection, then drop', shard, drop, options, undefined, routed),
  lastWins('movePrimary, then back', movePrimary('sh2'), movePrimary('sh1'), primaryShard, 'sh1', routed),
  lastWins('moveCollection, then back', moveCollection('sh2'), moveCollection('sh1'), owner, 'sh1', routed),
  lastWins('unshardCollection, then shardCollection', unshard, x => x.runAdmin({ shardCollection: x.ns, key: { k: 1 } }), shardKey, { k: 1 }, sharded),
  lastWins('refineCollectionShardKey, then drop', refine, drop, tracked, null, { ...sharded, ...indexed }),
  lastWins('createUser, then dropUser', createUser, x => x.run({ dropUser: 'ann' }), users, 0, { needless: USER_NOT_FOUND }),
  lastWins('createRole, then dropRole', createRole, x => x.run({ dropRole: 'clerk' }), roles, 0, { needless: ROLE_NOT_FOUND }),
  {
    name: 'reshardCollection, then back', sharded: true, setUp: fill, first: reshard({ _id: 1 }), second: reshard({ k: 1 }),
    async check(x, _, { error }) {
      if (error) assert.equal(error.code, CONFLICT);
      else assert.deepEqual(await shardKey(x), { k: 1 });
      assert.equal(await count(x, 'c', 'old'), 2);
    },
  },
];

const repetitions = [
  ...alsoSharded([
    twice('drop', drop, options, undefined),
    twice('dropDatabase', dropDatabase, options, undefined),
    twice('rename', rename, oldInBoth, [0, 2], { needless: NAMESPACE_NOT_FOUND }),
    twice('createIndexes', createIndex, hasIndex, true),
    twice('dropIndexes', dropIndex, hasIndex, false, { ...indexed, needless: INDEX_NOT_FOUND }),
    twice('collMod', validate('off'), level, 'off'),
    twice('$out', out, oldInBoth, [2, 2]),
  ]),
  twice('create', create, size('target'), 4096),
  twice('convertToCapped', cap(4096), size('c'), 4096),
  twice('shardCollection', shard, shardKey, { _id: 1 }, routed),
  twice('movePrimary', movePrimary('sh2'), primaryShard, 'sh2', routed),
  twice('moveCollection', moveCollection('sh2'), owner, 'sh2', routed),
  twice('reshardCollection', reshard({ _id: 1 }), shardKey, { _id: 1 }, sharded),
  twice('unshardCollection', unshard, async x => (await tracked(x)).unsplittable, true, sharded),
  twice('refineCollectionShardKey', refine, shardKey, { k: 1, age: 1 }, { ...sharded, ...indexed }),
  twice('createUser', createUser, users, 1, { needless: USER_EXISTS }),
];

const pause = (set, state) => async ({ cluster }) => {
  const members = (await cluster.status()).filter(daemon => daemon.set === set && daemon.state === state);
  for (const { pid } of members) process.kill(pid, 'SIGSTOP');
  return () => { for (const { pid } of members) process.kill(pid, 'SIGCONT'); };
};
// A daemon searches for a primary for 15 seconds. This period only makes a violation likely.
const OUTAGE_MS = 17000;
// The members die in the order of `states`, so that no secondary replaces a killed primary.
const kill = (set, ...states) => async ({ cluster }) => {
  const members = (await cluster.status()).filter(daemon => daemon.set === set && states.includes(daemon.state));
  for (const { name } of members.toSorted((a, b) => states.indexOf(a.state) - states.indexOf(b.state))) await cluster.kill(name);
  return () => sleep(OUTAGE_MS).then(() => cluster.revive());
};
const otherFaults = {
  'the primary of a participant is stalled': ({ cluster }) => cluster.stall('sh2-primary').then(() => () => cluster.continue()),
  'the secondaries of a participant pause': pause('sh2', 'secondary'),
  'the primary of a participant pauses': pause('sh2', 'primary'),
  'the config secondaries pause': pause('cfg', 'secondary'),
  'the secondaries are dead': kill('sh1', 'secondary'),
  'the primary shard is dead': kill('sh1', 'secondary', 'primary'),
  'a participant is dead': kill('sh2', 'secondary', 'primary'),
  'the config servers are dead': kill('cfg', 'secondary', 'primary'),
};

// If the second request fails because a daemon is dead, the client repeats it, as a user would. With realisticFailures,
// a router returns error 202 if the revived config servers need long to elect a primary (mongos/routing/shard_list.h).
const UNAVAILABLE = [6, 133, 189, 202, 10107, 11602], DUPLICATE_KEY = 11000;
const repeating = row => ({
  ...row,
  async second(x) {
    let repeated = false;
    await until(() => (row.second ?? row.first)(x).then(() => true, error => {
      const codes = error.writeErrors?.length ? error.writeErrors.map(({ code }) => code) : [error.code];
      const failures = codes.filter(code => !(repeated && code === DUPLICATE_KEY));
      if (!failures.every(code => UNAVAILABLE.includes(code))) throw error;
      repeated = true;
      return !failures.length;
    }), `the second request of ${row.name}`);
  },
});

const SAME = ['the same router'], OTHER = ['another router'];
const trials = [
  { fault: 'the secondaries pause', ending: 'wtimeout', quick: [...OTHER, 'a direct connection'] },
  { fault: 'the secondaries pause', ending: 'maxTimeMS', mustReply: true },
  { fault: 'the secondaries pause', ending: 'killOp on the member', through: ['a direct connection'] },
  { fault: 'the secondaries pause', ending: 'killOp on the router', through: OTHER },
  { fault: 'the primary pauses', ending: 'maxTimeMS', mustReply: true, through: OTHER },
  { fault: 'the primary is stalled', ending: 'maxTimeMS', mustReply: true, through: OTHER },
  { fault: 'the primary of a participant is stalled', ending: 'maxTimeMS', mustReply: true, through: SAME },
  { fault: 'the secondaries of a participant pause', ending: 'maxTimeMS', mustReply: true, through: SAME },
  { fault: 'the primary of a participant pauses', ending: 'killOp on the router', through: SAME },
  { fault: 'the config secondaries pause', ending: 'maxTimeMS', mustReply: true, through: OTHER },
  { fault: 'the secondaries are dead', ending: 'maxTimeMS', mustReply: true, through: OTHER, quick: OTHER, repeats: true },
  { fault: 'the primary shard is dead', ending: 'maxTimeMS', mustReply: true, through: OTHER, repeats: true },
  { fault: 'a participant is dead', ending: 'maxTimeMS', mustReply: true, through: OTHER, repeats: true },
  { fault: 'the config servers are dead', ending: 'maxTimeMS', mustReply: true, through: OTHER, repeats: true },
];

/** Waits until no DDL operation is running, and checks that none has left anything behind. */
async function settle({ router, direct }) {
  const admin = router.db('admin');
  const running = () => admin.aggregate([{ $currentOp: {} }, { $match: { coordinatorState: { $exists: true } } }]).toArray();
  await until(async () => !(await running()).length);
  assert.deepEqual((await admin.command({ checkMetadataConsistency: 1 })).cursor.firstBatch, []); // it takes all DDL locks
  for (const name of ['system.sharding_ddl_coordinators', 'collection_critical_sections']) {
    await until(async () => !await direct.db('config').collection(name).findOne(), `an empty ${name}`);
  }
}

for (const realistic of [true, false]) {
  for (const { fault, quick, repeats, ...trial } of trials) {
    test(`F2: ${trial.ending} while ${fault}, ${realistic ? 'with' : 'without'} realisticFailures`, realistic && quick ? slowOnly(repeats === true) : longOnly(), async () => {
      const stage = await startStage({ realistic }), rows = LONG ? [...conflicts, ...repetitions] : conflicts;
      await runTable(stage, repeats ? rows.map(repeating) : rows, {
        ...trial, fault: otherFaults[fault] ?? fault, through: LONG ? trial.through : quick, rotates: quickOr(true, false), settled: () => settle(stage),
      });
    });
  }
}
