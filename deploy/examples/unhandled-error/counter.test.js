import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { showPage } from './counter.js';

test('a view is counted', async t => {
  const client = new MongoClient(process.env.MONGODB_URI), db = client.db('site');
  t.after(() => client.close());
  assert.equal(showPage(db, 'home'), '<h1>home</h1>');
  while (!await db.collection('views').findOne({ _id: 'home' })) await sleep(10);
  await sleep(500); // lets the background write finish before the client is closed
});
