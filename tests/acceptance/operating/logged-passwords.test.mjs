// No log, and no entry of the profiler, holds the value of a password field.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { quickToo } from '../../support/environment.mjs';

const secret = 'hunter2';

test('errors and expressions that quote a password do not reach the logs', quickToo(), async t => {
  const cluster = await launchCluster({ shards: 1, members: 1 }), daemons = await cluster.status();
  t.after(() => cluster.stop());
  await using client = new MongoClient(cluster.uri);
  await using shard = new MongoClient(`mongodb://${daemons.find(d => d.name === 'sh1').host}/`, { directConnection: true });
  const db = client.db('shop'), users = db.collection('users');
  await users.insertMany([{ _id: 1, password: secret, login: { pwd: secret }, email: 'a' }, { _id: 2, password: secret, email: 'b' }]);
  await users.createIndex({ 'login.pwd': 1 }, { unique: true, sparse: true });
  await users.createIndex({ email: 1 }, { unique: true });
  await db.createCollection('numbers', { viewOn: 'users', pipeline: [{ $set: { n: { $toInt: '$password' } } }] });
  await db.command({ profile: 0, slowms: -1 });
  await shard.db('shop').command({ profile: 2, slowms: -1 });

  for (const request of [
    () => users.insertOne({ login: { pwd: secret }, email: 'c' }),
    () => users.createIndex({ password: 1 }, { unique: true }),
    () => users.aggregate([{ $set: { n: { $toInt: '$password' } } }]).toArray(),
    () => users.updateMany({}, [{ $set: { n: { $dateToString: { date: new Date(), timezone: '$password' } } } }]),
    () => users.updateOne({ _id: 1 }, { $set: { 'password.old': 1 } }),
    () => users.aggregate([{ $replaceWith: '$password' }]).toArray(),
    () => db.collection('numbers').find().toArray(),
  ]) await assert.rejects(request(), { message: new RegExp(secret) }, String(request));
  for (const filter of [{ $expr: { $eq: ['$password', secret] } }, { $expr: { $eq: [{ $toLower: '$password' }, secret] } },
    { $where: `this.password == '${secret}'` }])
    assert.equal((await users.find(filter).toArray()).length, 2);
  await users.findOne({ 'password.hash': secret });
  await assert.rejects(users.insertOne({ email: 'a', password: secret }));
  await assert.rejects(users.findOne({ email: { $nonsense: 1 } }));

  const profile = await shard.db('shop').collection('system.profile').find().toArray();
  const logs = daemons.map(({ name }) => fs.readFileSync(`${cluster.data}/${name}.log`, 'utf8')).join('');
  for (const text of [logs, profile.map(entry => JSON.stringify(entry)).join('\n')]) {
    assert.deepEqual(text.split('\n').filter(line => line.includes(secret)), []);
    assert.match(text, /dup key: \{ email: \\"a/);
  }
  assert.match(logs, /unknown operator: \$nonsense/);
});
