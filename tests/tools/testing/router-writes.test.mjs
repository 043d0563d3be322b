// Compares the writes of router-writes.mjs with MongoDB's recorded outcomes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { RECORD, dividedStatements, missingDatabases } from './router-writes.mjs';

const recorded = JSON.parse(fs.readFileSync(RECORD, 'utf8'));

async function connect(t, options) {
  const started = await startForFaults({ members: 1, shards: 2, ...options });
  t.after(started.stop);
  return started.connect(started.cluster.uri);
}

/**
 * Returns whether each code is MongoDB's. MongoDB's router skips the checks of an update if no document matches, and shardlet
 * may then return the error that MongoDB has for a matching document.
 */
function agree(actual, expected) {
  const codes = expected.split(' ');
  return actual.split(' ').every((code, i) => code === codes[i] || (code === codes[0] && code !== '0'));
}

test('in strict mode, a router rejects every divided statement that MongoDB rejects', async t => {
  const outcomes = await dividedStatements(await connect(t, { strict: true }));
  assert.deepEqual(Object.keys(outcomes), Object.keys(recorded.divided));
  const differences = Object.entries(recorded.divided).filter(([name, codes]) => !agree(outcomes[name], codes));
  assert.deepEqual(differences.map(([name, codes]) => `${name}: ${outcomes[name]} instead of ${codes}`), []);
});

for (const option of ['strict', 'realistic']) {
  test(`with the option ${option}, a write that matches nothing creates its database`, async t => {
    assert.deepEqual(await missingDatabases(await connect(t, { [option]: true })), recorded.missing);
  });
}

test('by default, such a write creates nothing, and a divided upsert may use $expr', async t => {
  const client = await connect(t, {}), c = client.db('shop').collection('c');
  assert.deepEqual(Object.values(await missingDatabases(client)).filter(outcome => outcome.includes(' ')), []);
  await client.db('admin').command({ shardCollection: c.namespace, key: { _id: 'hashed' } });
  assert.equal((await c.updateOne({ a: 1, $expr: true }, { $set: { b: 1 } }, { upsert: true })).upsertedCount, 1);
});
