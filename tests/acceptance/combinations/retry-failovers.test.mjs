// A member sends each record of a retryable write to a shard only once. Retries must still find the records after a failure of the
// sender or the recipient.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Long, MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { initiate } from '../../support/manual-cluster.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { Server } from '../../support/server.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const cluster = await launchCluster({ members: 3, waitsForElections: true });
const client = new MongoClient(cluster.uri), admin = command => client.db('admin').command(command);
after(() => client.close().then(() => cluster.stop()));
await admin({ balancerStop: 1 });

const membersOf = async set => (await cluster.status()).filter(m => m.set === set);
const failures = {
  failover: async set => cluster.kill((await membersOf(set)).find(m => m.state === 'primary').name),
  restart: set => cluster.kill(set),
};

// Each of these gives the name `c` of a database from sh1 to sh2, with a new collection.
const transfers = {
  dropDatabase: db => db.dropDatabase().then(() => admin({ enableSharding: db.databaseName, primaryShard: 'sh2' })),
  movePrimary: db => db.dropCollection('c').then(() => admin({ movePrimary: db.databaseName, to: 'sh2' })),
  async migration(db) {
    await db.dropCollection('c');
    await db.createCollection('c');
    await admin({ moveCollection: `${db.databaseName}.c`, toShard: 'sh2' });
  },
  async resharding(db) {
    await db.dropCollection('c');
    await admin({ shardCollection: `${db.databaseName}.c`, key: { k: 1 } });
    await admin({ unshardCollection: `${db.databaseName}.c`, toShard: 'sh2' });
  },
};
const writes = Object.fromEntries(Object.keys(transfers).map(name => [name, []]));

async function writeOnFirstShard(name) {
  const db = client.db(name), session = client.startSession();
  await db.dropDatabase();
  await admin({ enableSharding: name, primaryShard: 'sh1' });
  const write = () => db.command({ insert: 'c', documents: [{ _id: 1 }, { _id: 2 }], txnNumber: Long.fromNumber(1000) }, { session });
  assert.equal((await write()).n, 2);
  writes[name].push(write);
}

async function transferAndRetry(name) {
  await transfers[name](client.db(name));
  for (const write of writes[name]) assert.equal((await write()).n, 2);
  assert.deepEqual(await client.db(name).collection('c').find().toArray(), [], name);
}

test('a second transfer of a name sends the new records', async () => {
  for (const name of [...Object.keys(transfers), ...Object.keys(transfers)]) {
    await writeOnFirstShard(name);
    await transferAndRetry(name);
  }
});

for (const [role, set] of [['sender', 'sh1'], ['recipient', 'sh2']]) {
  for (const [failure, cause] of Object.entries(failures)) {
    test(`sent and unsent records survive a ${failure} of the ${role}`, async () => {
      for (const name in transfers) await writeOnFirstShard(name);
      await cause(set);
      await cluster.revive();
      await until(async () => (await membersOf(set)).map(m => m.state).sort().join() === 'primary,secondary,secondary');
      await untilNoError(() => admin({ listDatabases: 1 }));
      for (const name in transfers) await transferAndRetry(name);
    });
  }
}

test('an empty shard with the name and the address of a removed one gets the records too', async t => {
  const port = await reservePorts(), host = `127.0.0.1:${port}`, db = client.db('replaced'), session = client.startSession();
  const write = () => db.command({ insert: 'c', documents: [{ _id: 1 }], txnNumber: Long.fromNumber(1000) }, { session });
  await admin({ enableSharding: 'replaced', primaryShard: 'sh1' });
  await write();
  await db.dropCollection('c');
  // addShard does not send the records of a name that has a collection.
  await db.createCollection('c');
  await admin({ moveCollection: 'replaced.c', toShard: 'sh2' });
  for (let life = 0; life < 2; life++) {
    const shard = await Object.assign(new Server('shardd', { argv: ['--shardsvr', '--replSet', 'extra'] }), { port }).start();
    t.after(() => shard.stop());
    await initiate([shard]);
    await untilNoError(() => admin({ addShard: `extra/${host}` }));
    await admin({ moveCollection: 'replaced.c', toShard: 'extra' });
    assert.equal((await write()).n, 1);
    assert.deepEqual(await db.collection('c').find().toArray(), []);
    await admin({ moveCollection: 'replaced.c', toShard: 'sh2' });
    await until(async () => (await admin({ removeShard: 'extra' })).state === 'completed');
    await shard.stop();
  }
});
