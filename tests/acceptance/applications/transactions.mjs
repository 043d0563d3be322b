// Transactions as applications write them: with the Node.js driver, Mongoose, MikroORM and PyMongo. Each moves money
// between accounts on two shards, by several clients at once that read a balance and write another; under the drivers a
// primary steps down meanwhile. What fails is repeated by the libraries' own means, where they have any.
//
//   tests/acceptance/applications/run.sh        BIN: the folder with the programs (build)
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import path from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { EntitySchema, MikroORM } from '@mikro-orm/mongodb';
import mongoose from 'mongoose';
import { startShardlet } from '../../oracle/servers.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { seed } from '../../support/environment.mjs';

const { MongoClient } = createRequire(new URL('../../package.json', import.meta.url))('mongodb'); // the newest
const ACCOUNTS = 4, BALANCE = 100, CLIENTS = 3, TRANSFERS = 8, limit = { timeout: 180000 };
const random = randomNumbers(seed());
const range = n => [...Array(n).keys()];
/** What each client is to do. */
const plans = range(CLIENTS).map(c => range(TRANSFERS).map(i =>
  ({ _id: c * TRANSFERS + i + 1, from: (c + i) % ACCOUNTS + 1, to: (c + i + 1 + i % 3) % ACCOUNTS + 1, amount: c + i + 1 })));
const regret = new Error('the application changes its mind');
const regretted = { _id: -1, from: 1, to: ACCOUNTS, amount: 1000 };

const cluster = await startShardlet(2);
const uri = `mongodb://${cluster.host}/`, client = new MongoClient(uri), admin = client.db('admin');
after(async () => {
  await client.close();
  await cluster.stop();
});

async function stepDown(shard) {
  const { shards } = await admin.command({ listShards: 1 });
  const set = new MongoClient(`mongodb://${shards.find(s => s._id === shard).host.split('/')[1]}/?replicaSet=${shard}`);
  await set.db('admin').command({ replSetStepDown: 10 }).finally(() => set.close());
}

/** Runs work(), which carries out the plans in a database. A transaction on two shards cannot create the ledger. */
async function bank(name, work, failingShard) {
  const db = client.db(name), ns = `${name}.accounts`, middle = { _id: ACCOUNTS / 2 + 1 };
  const accounts = range(ACCOUNTS).map(i => ({ _id: i + 1, balance: BALANCE }));
  await admin.command({ enableSharding: name, primaryShard: 'sh1' });
  await admin.command({ shardCollection: ns, key: { _id: 1 } });
  await admin.command({ split: ns, middle });
  await admin.command({ moveChunk: ns, find: middle, to: 'sh2' });
  await db.collection('accounts').insertMany(accounts);
  await db.createCollection('ledger');
  const failover = async () => {
    while (!await db.collection('ledger').findOne()) await sleep(5);
    await stepDown(failingShard);
  };
  await Promise.all([work(db), failingShard && failover()]);
  for (const { from, to, amount } of plans.flat()) {
    accounts[from - 1].balance -= amount;
    accounts[to - 1].balance += amount;
  }
  assert.deepEqual(await db.collection('accounts').find().sort({ _id: 1 }).toArray(), accounts);
  assert.deepEqual(await db.collection('ledger').find().sort({ _id: 1 }).toArray(), plans.flat());
}

/** transfer(t, last): last() is called at the end of its transaction. */
async function carryOut(db, transfer) {
  await assert.rejects(transfer(regretted, () => { throw regret; }), regret);
  assert.equal(await db.collection('ledger').countDocuments(), 0);
  await Promise.all(plans.map(async plan => { for (const t of plan) await transfer(t, () => {}); }));
}

const sides = t => [[t.from, -t.amount], [t.to, t.amount]];

test('withTransaction of the Node.js driver', limit, () => bank('driver', db => carryOut(db, (t, last) =>
  client.withSession(session => session.withTransaction(async () => {
    for (const [_id, change] of sides(t)) {
      const { balance } = await db.collection('accounts').findOne({ _id }, { session });
      await db.collection('accounts').updateOne({ _id }, { $set: { balance: balance + change } }, { session });
    }
    await db.collection('ledger').insertOne(t, { session });
    last();
  }, { readConcern: { level: 'snapshot' } }))), 'sh1'));

test('with_transaction of PyMongo', limit, () => bank('pymongo', db => promisify(execFile)('/usr/bin/python3',
  [path.join(import.meta.dirname, 'transactions.py'), uri + db.databaseName, JSON.stringify({ plans, regretted })]), 'sh2'));

test('Connection.transaction of Mongoose', limit, () => bank('mongoose', async db => {
  const connection = await mongoose.createConnection(uri + db.databaseName).asPromise();
  const model = (name, fields) => connection.model(name, new mongoose.Schema(fields, { versionKey: false, autoCreate: false }), name);
  const Account = model('accounts', { _id: Number, balance: Number });
  const Entry = model('ledger', { _id: Number, from: { type: Number, ref: 'accounts' }, to: Number, amount: Number });
  await carryOut(db, (t, last) => connection.transaction(async session => {
    const balances = [];
    for (const [id, change] of sides(t)) {
      const account = await Account.findById(id).session(session);
      balances.push(account.balance += change);
      await account.save();
    }
    await Entry.create([t], { session });
    assert.equal((await Entry.findById(t._id).session(session).populate('from')).from.balance, balances[0]);
    last();
  })).finally(() => connection.close());
}));

test('transactional of MikroORM', limit, () => bank('mikro', async db => {
  const entity = (name, ...fields) => new EntitySchema({
    name, collection: name,
    properties: Object.fromEntries(['_id', ...fields].map(f => [f, { type: 'number', primary: f === '_id' }])),
  });
  const Account = entity('accounts', 'balance'), Entry = entity('ledger', 'from', 'to', 'amount');
  const orm = await MikroORM.init({ entities: [Account, Entry], clientUrl: uri, dbName: db.databaseName });
  const transfer = (t, last) => orm.em.fork().transactional(async em => {
    for (const [_id, change] of sides(t)) (await em.findOneOrFail(Account, { _id })).balance += change;
    em.create(Entry, t);
    await em.flush();
    last();
  }).catch(async e => { // it leaves that to the application
    if (!e.errorLabelSet?.has('TransientTransactionError')) throw e;
    await sleep(random() * 50);
    return transfer(t, last);
  });
  await carryOut(db, transfer).finally(() => orm.close());
}));
