// A lesson holds both secondaries back, writes with w: 1, and compares the read and write concerns. The expected values are those of MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { configOf, hello, newStableCluster, reconfigure, run, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { HOUR, LIMIT_MS, MAJORITY, PASSIVE, W1, argvOf, collectionOn, outcome, setDelay, statusOf } from './set.mjs';

const concern = w => ({ writeConcern: { w, wtimeoutMS: w === 1 ? 0 : LIMIT_MS } }), LIMIT = { maxTimeMS: LIMIT_MS };
const read = (notes, level, options, filter = { _id: 1 }) => notes.findOne(filter, { readConcern: { level }, ...options }).then(note => note?.text ?? 'nothing');
const insert = (notes, options) => notes.insertOne({}, options).then(() => 'ok');
const age = (a, b) => a.ts.lessThan(b.ts) ? 'older' : 'current';

function causal(lab, notes, level, options) {
  const session = notes.client.startSession();
  session.advanceClusterTime(lab.session.clusterTime);
  session.advanceOperationTime(lab.session.operationTime);
  return read(notes, level, { session, ...options });
}

async function transaction({ primary }, level, w, writes) {
  const session = primary.client.startSession();
  session.startTransaction({ readConcern: { level }, ...concern(w) });
  const { text } = await primary.findOne({ _id: 1 }, { session });
  if (writes) await primary.insertOne({}, { session });
  return `${text}, ${await outcome(session.commitTransaction().then(() => 'ok'))}`;
}

// All members have {_id: 1, text: "old"} and {_id: 2, text: "gone"}. Only the primary has applied "new" and the deletion.
const HELD = [
  ['a local read', 'new', l => read(l.primary, 'local')],
  ['a majority read', 'old', l => read(l.primary, 'majority')],
  ['a majority read of the deleted document, by an index', 'gone', l => read(l.primary, 'majority', { hint: 'text_1' }, { text: 'gone' })],
  ['a majority aggregation', 'old,gone', l => l.primary.aggregate([{ $sort: { _id: 1 } }], MAJORITY).map(note => note.text).toArray()],
  ['a majority read of a newer collection', 'nothing', l => read(l.newer, 'majority')],
  ['a snapshot read', 'old', l => read(l.primary, 'snapshot')],
  ['a linearizable read', 'error 50', l => read(l.primary, 'linearizable', LIMIT)],
  ['a causal local read', 'new', l => causal(l, l.primary, 'local')],
  ['a causal majority read', 'error 50', l => causal(l, l.primary, 'majority', LIMIT)],
  ['a local read on a secondary', 'old', l => read(l.secondary, 'local')],
  ['a majority read on a secondary', 'old', l => read(l.secondary, 'majority')],
  ['a snapshot read on a secondary', 'old', l => read(l.secondary, 'snapshot')],
  ['a causal local read on a secondary', 'error 50', l => causal(l, l.secondary, 'local', LIMIT)],
  ['an insert with w: 1', 'ok', l => insert(l.primary, concern(1))],
  ['an insert with w: 2', 'error 64', l => insert(l.primary, concern(2))],
  ['an insert with w: 3', 'error 64', l => insert(l.primary, concern(3))],
  ['an insert with w: "majority", then a local and a majority read', 'error 64,late,nothing', async l =>
    [await outcome(l.primary.insertOne({ _id: 3, text: 'late' }, concern('majority'))),
      await until(() => l.primary.findOne({ _id: 3 })).then(() => read(l.primary, 'local', {}, { _id: 3 })),
      await read(l.primary, 'majority', {}, { _id: 3 })]],
  ['an insert with the default write concern', 'error 50', l => insert(l.primary, LIMIT)],
  ['a majority update that changes nothing', 'error 64', l => l.primary.updateOne({ _id: 1 }, { $set: { text: 'new' } }, concern('majority'))],
  ['a snapshot transaction that writes, with w: 1', 'new, ok', l => transaction(l, 'snapshot', 1, true)],
  ['a majority transaction that writes, with w: "majority"', 'new, error 64', l => transaction(l, 'majority', 'majority', true)],
  ['a snapshot transaction that only reads, with w: "majority"', 'new, error 64', l => transaction(l, 'snapshot', 'majority', false)],
  ['a change stream', 'nothing', l => l.stream.tryNext().then(event => event?.operationType ?? 'nothing')],
  ['lastCommittedOpTime and readConcernMajorityOpTime', 'older,older', l => statusOf(l.member)
    .then(({ optimes }) => [optimes.lastCommittedOpTime, optimes.readConcernMajorityOpTime].map(time => age(time, optimes.appliedOpTime)))],
  ['the secondaries in replSetGetStatus', 'SECONDARY older,SECONDARY older', l => statusOf(l.member)
    .then(status => status.members.slice(1).map(m => `${m.stateStr} ${age(m.optime, status.optimes.appliedOpTime)}`))],
  ['majorityOpTime of hello', 'older', l => hello(l.member).then(({ lastWrite }) => age(lastWrite.majorityOpTime, lastWrite.opTime))],
];
// The first released secondary completes the majority.
const ONE_RELEASED = [
  ['the majority insert that has waited', 'ok', l => l.waiting],
  ['a majority read', 'new', l => l.waiting.then(() => read(l.primary, 'majority'))],
  ['a linearizable read', 'new', l => read(l.primary, 'linearizable')],
  ['the change stream', 'update', async l => (await l.stream.next()).operationType],
  ['an insert with w: 3', 'error 64', l => insert(l.primary, concern(3))],
  ['a majority read on the secondary that is still held', 'old', l => l.waiting.then(() => read(l.secondary, 'majority'))],
];
const RELEASED = [['a causal majority read on that secondary', 'new', l => causal(l, l.secondary, 'majority')]];

async function observe(rows, lab) {
  const seen = await Promise.all(rows.map(([, , look]) => outcome(look(lab))));
  assert.deepEqual(rows.map(([name], i) => [name, seen[i]]), rows.map(row => row.slice(0, 2)));
}

async function lesson([member, ...others], name, hold, whileHeld = []) {
  const primary = (await member.client()).db('app').collection(name);
  const copies = await Promise.all(others.map(other => collectionOn(other, name)));
  const lab = { member, primary, secondary: copies[1], newer: primary.client.db('app').collection(`${name}Newer`), session: primary.client.startSession() };
  await primary.createIndex({ text: 1 });
  await primary.insertMany([{ _id: 1, text: 'old' }, { _id: 2, text: 'gone' }], { writeConcern: { w: 3 } });
  lab.stream = primary.watch([], { maxAwaitTimeMS: LIMIT_MS });
  await lab.stream.tryNext();
  for (const other of others) await hold(other, true);
  await primary.updateOne({ _id: 1 }, { $set: { text: 'new' } }, { session: lab.session, ...W1 });
  await primary.deleteOne({ _id: 2 }, W1);
  await lab.newer.insertOne({ _id: 1, text: 'new' }, W1);
  lab.waiting = outcome(insert(primary, { writeConcern: { w: 'majority' } }));
  await observe([...HELD, ...whileHeld], lab);
  const { majorityPoint } = await statusOf(member);
  assert.deepEqual([majorityPoint.waitsFor.sort(), majorityPoint.ageMillis > 0], [others.map(other => other.hostPort).sort(), true]);
  await hold(others[0], false);
  await observe(ONE_RELEASED, lab);
  await hold(others[1], false);
  await observe(RELEASED, lab);
  await lab.stream.close();
}

const start = (t, settings) => startSet(newStableCluster(t), [{}, PASSIVE, PASSIVE], argvOf(settings), 'mongod');

test('delayed secondaries teach the concerns without an option', quickToo(), async t => {
  const members = await start(t), [primary, ...others] = members;
  await lesson(members, 'delayed', (member, on) => setDelay(primary, [member], on ? HOUR : 0), [
    ['hello of a delayed member', `true,true,${HOUR}`, () => hello(others[0]).then(reply => [reply.secondary, reply.passive, reply.secondaryDelaySecs])],
    ['a majority create that changes nothing', 'error 64', l => l.primary.client.db('app').createCollection(l.primary.collectionName, concern('majority'))],
    ['the hosts and passives in hello', primary.hostPort, () => hello(primary).then(reply => [...reply.hosts, ...reply.passives ?? []])],
    ['the configured delays', `0,${HOUR},${HOUR}`, () => configOf(primary).then(config => config.members.map(m => m.secondaryDelaySecs))],
    ['a read with the read preference "secondary"', 'error MongoServerSelectionError', () => {
      const client = new MongoClient(`mongodb://${primary.hostPort}/?replicaSet=set`, { serverSelectionTimeoutMS: LIMIT_MS });
      return client.db('app').collection('c').findOne({}, { readPreference: 'secondary' }).finally(() => client.close());
    }],
  ]);
  // Unlike on MongoDB, a lag has no effect on the primary once the last delay is removed.
  for (const member of others) await failPoint(member, 'stopReplProducer');
  const notes = await collectionOn(primary);
  await notes.insertOne({ _id: 1, text: 'new' }, { writeConcern: { w: 'majority' } });
  assert.deepEqual([await read(notes, 'majority'), await read(notes, 'linearizable'), (await statusOf(primary)).majorityPoint], ['new', 'new', undefined]);
});

test('locks and fail points teach the concerns with realisticFailures', async t => {
  const members = await start(t, { realisticFailures: true });
  await lesson(members, 'fsyncLock', (member, on) => run(member, on ? { fsync: 1, lock: true } : { fsyncUnlock: 1 }));
  for (const name of ['stopReplProducer', 'rsSyncApplyStop']) await lesson(members, name, (member, on) => (on ? failPoint : turnOff)(member, name));
});

test('a delay is validated, and it ends by itself', async t => {
  const [primary, ...others] = await start(t), notes = await collectionOn(primary);
  for (const fields of [{ secondaryDelaySecs: 5, priority: 1 }, { secondaryDelaySecs: -1 }, { secondaryDelaySecs: 366 * 86400 + 1 }, { slaveDelay: 5 }])
    await assert.rejects(reconfigure(primary, list => list.map(m => m._id === 1 ? { ...m, ...fields } : m)), { code: 93 });
  await setDelay(primary, others, 1);
  const begun = Date.now();
  await notes.insertOne({ _id: 1, text: 'new' });
  assert.ok(Date.now() - begun >= 1000, 'The insert has waited for the delay.');
  assert.equal(await read(notes, 'majority'), 'new');
});

test('a linearizable read waits for a delayed voter although the set is idle', quickToo(), async t => {
  const [primary, ...others] = await start(t, { writePeriodicNoops: false }), notes = await collectionOn(primary);
  await setDelay(primary, [others[0]], HOUR);
  await notes.insertOne({ _id: 1, text: 'new' });
  assert.equal(await read(notes, 'linearizable'), 'new');
  await others[1].stop();
  await until(async () => !(await statusOf(primary)).members[2].health, 'the primary misses the secondary');
  assert.deepEqual([await read(notes, 'majority'), await outcome(read(notes, 'linearizable', LIMIT))], ['new', 'error 50']);
  await setDelay(primary, [others[0]], 0);
  assert.equal(await read(notes, 'linearizable'), 'new');
});
