// `shardlet requests` agrees with the driver's command monitoring and with the data. Each request has a unique comment, which
// identifies its record and its documents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, quickOr, quickToo } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { shardlet, watch } from '../../support/watching.mjs';

// `make test` does not install the packages that validate a format.
const { assertFormat } = quickOr(true, false) ? { assertFormat: (name, value) => value } : await import('../../support/formats.mjs');
const SECRET = 'a value of a document';

/** Starts a cluster whose collection shop.c has the negative keys on sh1. Its clients note each command and its result. */
async function setUp(t, options) {
  const cluster = await launchCluster(options), members = await cluster.status(), sent = [], clients = [];
  t.after(() => Promise.all(clients.map(client => client.close())).finally(() => cluster.stop()));
  const routers = members.filter(m => m.set === 'mongos');
  function connect(settings, router = routers.at(-1)) {
    const client = new MongoClient(router ? `mongodb://${router.host}/` : cluster.uri, { appName: 'shop', monitorCommands: true, ...settings });
    const open = new Map(), end = (e, code) => Object.assign(open.get(e.requestId), { code, end: Date.now() });
    client.on('commandStarted', ({ requestId, commandName, command, address }) => {
      open.set(requestId, { command: commandName, comment: command.comment, server: members.find(m => m.host === address).name, start: Date.now() });
      sent.push(open.get(requestId));
    });
    client.on('commandSucceeded', e => end(e, e.reply.writeErrors?.[0].code ?? e.reply.writeConcernError?.code ?? 0));
    client.on('commandFailed', e => end(e, e.failure.code));
    clients.push(client);
    return Object.assign(client, { c: client.db('shop').collection('c') });
  }
  const app = connect(), operator = connect({}, routers[0]), admin = command => operator.db('admin').command(command);
  if (routers.length) {
    await admin({ enableSharding: 'shop', primaryShard: 'sh1' });
    await admin({ shardCollection: 'shop.c', key: { k: 1 } });
    await admin({ moveRange: 'shop.c', min: { k: 0 }, toShard: 'sh2' });
  }
  await app.c.insertMany([-1, 1].map(k => ({ _id: k, k, value: SECRET })));
  const run = async (...words) => (await shardlet(t, ['requests', '--data', cluster.data, ...words]).ended).lines;
  const list = async () => assertFormat('Requests', JSON.parse((await run('--json'))[0]));
  const listed = (comment, matches = r => !r.running) => until(async () => (await list()).requests.findLast(r => r.comment === comment && matches(r)), comment);

  /** Compares each record with the command that it describes, and each verdict with the documents. */
  async function compare() {
    const output = await list(), docs = await untilNoError(() => app.c.find().toArray());
    const records = output.requests.filter(r => r.comment && !r.running), same = (a, b) => ['comment', 'command', 'server'].every(k => a[k] === b[k]);
    assert.ok(!JSON.stringify(output).includes(SECRET));
    for (const r of records) {
      const attempts = sent.filter(c => same(c, r)), exists = docs.some(doc => doc.marks?.includes(r.comment));
      assert.ok(attempts.some(c => r.clientLeft || c.code === undefined || c.code === r.code), JSON.stringify([r, attempts]));
      assert.equal(/may have been/.test(r.text), r.applied === 'unknown', r.text);
      assert.ok(r.text.includes(r.error ?? ''), r.text);
      if (['yes', 'partly'].includes(r.applied)) assert.ok(exists, JSON.stringify(r));
      if (r.applied === 'no' && sent.filter(c => c.comment === r.comment).length === 1) assert.ok(!exists, JSON.stringify(r));
    }
    for (const c of sent.filter(c => c.comment && c.code && c.start > output.sources.find(s => s.name === c.server).since)) {
      const counted = r => r.omitted && r.command === c.command;
      assert.ok(records.some(r => r.code === c.code && (same(c, r) || counted(r))), JSON.stringify(c));
    }
  }
  return { cluster, members, routers, connect, app, operator, admin, run, list, listed, compare };
}

const doc = (k, comment) => ({ k, value: SECRET, marks: [comment] }), ignore = promise => promise.catch(() => {});
const insert = (client, k, comment, options) => ignore(client.c.insertOne(doc(k, comment), { comment, ...options }));
const mark = (client, method, k, comment, options) => ignore(client.c[method]({ k, value: SECRET }, { $addToSet: { marks: comment } }, { comment, ...options }));

test('failures, waits and marked requests of a cluster', quickToo(), async t => {
  const { cluster, members, routers, app, operator, admin, run, list, listed, compare } = await setUp(t, { routers: 2 }), w = await watch(t, '--data', cluster.data);
  for (let i = 0; i < 30; i++) await ignore(app.c.insertOne({ ...doc(1, `twice ${i}`), _id: 1 }, { comment: `twice ${i}` }));
  await ignore(app.c.insertMany([doc(1, 'half'), { _id: 1, k: 1 }], { comment: 'half' }));
  const marked = 'shardlet \x1b[2J\n';
  await app.c.insertMany([-1, 1].map(k => doc(k, marked)), { comment: marked });

  const session = operator.startSession();
  session.startTransaction();
  await ignore(operator.c.insertOne({ _id: 1, k: 1 }, { session }));
  await session.abortTransaction();
  await until(async () => (await list()).requests.some(r => r.command === 'abortTransaction' && r.code === 251), 'the failed abort');

  session.startTransaction();
  await operator.c.updateOne({ _id: 1, k: 1 }, { $set: { n: 1 } }, { session });
  const blocked = mark(app, 'updateOne', 1, 'blocked');
  const waiting = /The request is still waiting\..* sh2 has waited \S+ m?s for a lock that an open .*transaction holds\./;
  assert.match((await w.event('requests', { request: r => r?.running })).text, waiting);
  assert.match((await run()).join('\n'), /^Waiting now:\n\n\S+ +update on shop\.c by shop .*\n +The request is still waiting/);
  await session.commitTransaction();
  await blocked;
  assert.equal((await w.event('requests', { request: r => r?.comment === 'blocked' && !r.running })).count, 1);
  assert.ok(!w.events('requests').some(e => e.request?.error === 'DuplicateKey' && e.request.ms < 1000));
  assert.ok(!w.events('requests').some(e => e.request?.command === 'abortTransaction' && e.request.ms < 1000));

  await admin({ moveRange: 'shop.c', min: { k: -200 }, max: { k: -100 }, toShard: 'sh2' });
  await insert(app, -150, 'stale');
  assert.match((await listed('stale')).text, /sh1 refused version \d+\|\d+ with StaleConfig\. The router refreshed its routing table in .* retried on sh2\..* The write was applied\.$/);
  assert.match((await listed('half')).text, /DuplicateKey\..* The write was applied at least in part/);
  assert.match((await listed(marked)).text, /sh1 replied after .* sh2 replied after /);
  const twice = (await list()).requests.filter(r => r.comment?.startsWith('twice'));
  assert.equal(twice.reduce((n, r) => n + 1 + (r.omitted ?? 0), 0), 30);
  const lines = await run();
  assert.ok(lines.some(line => line.includes('comment "shardlet \\u001b[2J\\u000a"')));
  for (const line of lines) assert.match(line, /^[ -~]*$/);
  await compare();

  // A router passes this command on only to another router, and not even to its own shard.
  await admin({ _shardletRequestsOf: (await app.db('admin').command({ shardletWatch: 1 })).router });
  await assert.rejects(admin({ _shardletRequestsOf: members.find(m => m.set === 'sh1').host }), { codeName: 'HostNotFound' });

  const page = `http://${routers[0].host}`, [token] = (await (await fetch(page)).text()).match(/[0-9a-f]{32}/);
  assert.equal((await fetch(`${page}/requests?token=wrong`)).status, 403);
  const served = await (await fetch(`${page}/requests?token=${token}`)).json();
  assert.deepEqual(served.requests.find(r => r.comment === 'stale'), await listed('stale'));
  await w.stop();
  for (const line of w.lines) assertFormat('WatchEvent', JSON.parse(line));
});

test('a killed primary, a paused primary and a missing router', async t => {
  const { cluster, connect, app, run, list, listed, compare } = await setUp(t, { members: 3, routers: 2, waitsForElections: true });
  const cursor = app.c.find({ k: -1 }, { comment: 'cursor', batchSize: 1 }), session = app.startSession(), once = connect({ retryWrites: false });
  await insert(app, -1, 'second document');
  await cursor.next();
  session.startTransaction();
  await insert(app, -1, 'lost statement', { session });
  const { names: [killed] } = await cluster.kill('sh1-primary');
  await ignore(cursor.toArray());
  await assert.rejects(session.commitTransaction(), { code: 251 });
  assert.match((await listed('cursor')).text, new RegExp(`${killed}.* The router did not retry, because a cursor cannot move to another member\\. The client got HostUnreachable\\.`));
  assert.match((await list()).requests.findLast(r => r.command === 'commitTransaction').text, /NoSuchTransaction.* The transaction was not applied/);
  await cluster.revive();

  // A write that must first open a connection has not reached the paused member, so the router would retry it.
  await cluster.delay('sh2-primary', 300);
  await Promise.all([app, app, once, once].map(client => client.c.findOne({ k: 1 })));
  await cluster.delay('sh2-primary', 0);
  const { name, pid } = (await cluster.status()).find(m => m.set === 'sh2' && m.state === 'primary');
  process.kill(pid, 'SIGSTOP');
  await Promise.all([insert(app, 1, 'retried'), mark(app, 'updateMany', 1, 'many'), insert(once, 1, 'once')]).finally(() => process.kill(pid, 'SIGCONT'));
  assert.match((await listed('retried')).text, new RegExp(`${name} (sent nothing|had not replied).* retried on sh2-\\d.* The write was applied\\.$`));
  assert.match((await listed('many')).text, /did not retry, because a write to many documents is not retryable\. The client got HostUnreachable\. The write may have been applied/);
  assert.match((await listed('once')).text, /did not retry, because the write is not retryable/);
  await compare();

  await cluster.pause('mongos-2');
  assert.deepEqual((await list()).sources.map(s => [s.name, s.reached]), [['mongos-1', true], ['mongos-2', false]]);
  assert.ok((await run()).includes('mongos-2 does not answer. Requests that were sent to it are not listed.'));
  await cluster.continue();
});

test('a slow migration or DDL command names what its work waited for', async t => {
  const { cluster, admin, operator, list } = await setUp(t, { setParameter: { orphanCleanupDelaySecs: 900, receiveChunkWaitForRangeDeleterTimeoutMS: 1500 } });
  /** Expects the sentence while the command waits, and in its record after `release` has let it finish. */
  async function explains(command, running, sentence, release) {
    const find = async waits => (await list()).requests.find(r => r.command === command && Boolean(r.running) === waits && sentence.test(r.text));
    await until(() => find(true), `${sentence} for the waiting ${command}`);
    await release();
    await running;
    await until(() => find(false), `${sentence} for the finished ${command}`);
  }
  const move = (min, toShard) => admin({ moveRange: 'shop.c', min: { k: min }, max: { k: min + 100 }, toShard });

  await cluster.hold('migration', 'caught-up');
  await explains('moveRange', move(-100, 'sh2'), /sh1 (has )?held the request for \S+ m?s at a hold or a fail point \(caught-up\)/, () => cluster.release());

  await assert.rejects(move(-100, 'sh1'), /orphans/);
  assert.match((await list()).requests.findLast(r => r.command === 'moveRange').text, /sh1 waited \S+ m?s for the deletion of orphaned documents on shop\.c/);

  await cluster.kill('sh2');
  await assert.rejects(operator.c.rename('d'), { codeName: 'FailedToSatisfyReadPreference' });
  assert.match((await list()).requests.findLast(r => r.command === 'renameCollection').text, /sh1 found no (suitable member|primary) in sh2 for/);
  await cluster.revive();

  await cluster.stall('sh2');
  await explains('drop', operator.c.drop(), /sh2 (has )?held the request for \S+ m?s because of 'shardlet stall'/, () => cluster.continue());
});

test('the members of a plain replica set', async t => {
  const { cluster, app, list, listed, compare } = await setUp(t, { shards: 0 }), w = await watch(t, '--data', cluster.data, '--page', '0');
  const { names: [paused] } = await cluster.pause('rs0-secondary');
  await insert(app, 1, 'unconfirmed', { writeConcern: { w: 3, wtimeoutMS: 300 } });
  assert.match((await listed('unconfirmed')).text, /rs0-\d waited \S+ m?s for replication.* The client got WriteConcernFailed.* may have been applied/);
  await w.event('requests', { request: r => r?.comment === 'unconfirmed' });
  assert.deepEqual((await list()).sources.filter(s => !s.reached).map(s => s.name), [paused]);
  await cluster.continue();
  const { url } = await w.event('page'), [token] = (await (await fetch(url)).text()).match(/[0-9a-f]{32}/);
  assert.ok((await (await fetch(`${url}requests?token=${token}`)).json()).requests.some(r => r.comment === 'unconfirmed'));
  await compare();
});

for (const shards of [2, 0]) test(`a workload through failovers with ${shards} shards`, longOnly(), async t => {
  const { cluster, connect, app, compare } = await setUp(t, { shards, members: 3, waitsForElections: true }), once = connect({ retryWrites: false });
  let running = true, serial = 0;
  const kinds = [insert, (c, k, comment) => mark(c, 'updateMany', k, comment), (c, k, comment) => ignore(c.c.insertMany([doc(k, comment), doc(-k, comment)], { comment }))];
  const workers = kinds.flatMap(kind => [app, once].flatMap(client => [-1, 1].map(async k => {
    for (; running; await sleep(100)) await kind(client, k, `request ${serial++}`, { maxTimeMS: 1500 });
  })));
  try {
    for (const set of shards ? ['sh1', 'sh2'] : ['rs0']) {
      await cluster.kill(`${set}-primary`);
      await cluster.revive();
      await cluster.pause(`${set}-primary`);
      await cluster.continue();
      await untilNoError(() => cluster.stepDown(set));
    }
  } finally {
    running = false;
    await Promise.all(workers);
  }
  await compare();
});

test('an entry has only requests with the same collection, outcome and waits, and filters select among them', async t => {
  const { cluster, app, operator, connect, run, list } = await setUp(t, { routers: 2, setParameter: { enableTestCommands: 1 } });
  const clock = r => new Date(r.start).toLocaleTimeString('en-GB'), shop = app.db('shop');
  const block = (client, blockTimeMS) => failPoint(client, 'failCommand', { failCommands: ['insert'], blockConnection: true, blockTimeMS }, { times: 1 });
  for (const ms of [300, 1500]) {
    await block(app, ms);
    await insert(app, 1, 'blocked');
    if (ms < 1000) await sleep(1000);
  }
  const [first, longest] = (await list()).requests.filter(r => r.comment === 'blocked');
  assert.match((await run()).join(' ').replace(/\s+/g, ' '), new RegExp(`${clock(longest)} insert on shop.c by shop [^)]*\\), and 1 similar request of up to [\\d.]+ m?s since ${clock(first)}`));

  await shop.collection('d').insertOne({ _id: -1 });
  const duplicate = (client, name, comment) => ignore(client.db('shop').collection(name).insertOne({ _id: -1, k: -1 }, { comment }));
  await duplicate(app, 'c', 'plain');
  await duplicate(app, 'c', 'same');
  await duplicate(app, 'd', 'collection');
  await duplicate(operator, 'c', 'router');
  await duplicate(connect({ appName: 'mailer' }), 'c', 'application');
  await block(app, 1); // This wait is too short to be the cause, but the text names it.
  await duplicate(app, 'c', 'wait');
  await ignore(shop.command({ frobnicate: SECRET, comment: 'unknown' }));
  await ignore(shop.command({ find: 'c', comment: 'malformed', maxTimeMS: 'soon' }));
  await ignore(shop.command({ atlasVersion: 1, comment: 'mongosh' }));
  const selected = async (...words) => assertFormat('Requests', JSON.parse((await run('--json', ...words))[0])).requests;
  const failed = await selected('--failed'), byComment = Object.fromEntries(failed.map(r => [r.comment, r]));
  assert.deepEqual(Object.keys(byComment), ['plain', 'same', 'collection', 'router', 'application', 'wait', 'unknown', 'malformed']);
  assert.equal(new Set(failed.filter(r => r.comment !== 'same').map(r => r.story)).size, 7);
  if (byComment.plain.ms < 100 && byComment.same.ms < 100) assert.equal(byComment.same.story, byComment.plain.story);
  assert.partialDeepStrictEqual([byComment.unknown, byComment.malformed], [{ command: 'frobnicate', error: 'CommandNotFound' }, { ns: 'shop.c', error: 'BadValue' }]);
  assert.ok(!JSON.stringify(failed).includes(SECRET));

  assert.deepEqual((await selected('--app', 'mailer', '--since', '1h')).map(r => r.comment), ['application']);
  assert.deepEqual((await selected('--since', clock(longest))).filter(r => r.comment === 'blocked').map(r => r.id), [longest.id]);
  assert.deepEqual(await selected('--since', '0s'), []);
  assert.ok((await run('--app', 'typo')).includes('Other requests appear with --app shop and --app mailer.'));
  for (const words of [['--since', 'yesterday'], ['--follow']]) assert.equal((await shardlet(t, ['requests', '--data', cluster.data, ...words]).ended).code, 2);
});

test('a waiting write has written nothing until it is sent, and the writer of watch is no application', async t => {
  const { cluster, app, run, list, listed } = await setUp(t, {}), w = await watch(t, '--data', cluster.data, '--write');
  await w.event('writes');
  await cluster.stall('sh1');
  const sent = insert(app, -1, 'sent');
  assert.match((await listed('sent', r => r.cause?.for === 'stall')).text, /The write may have been applied\.$/);
  await until(async () => (await run('--app', 'shardlet watch')).some(line => line.includes("'shardlet stall'")), 'the writer\'s request');
  assert.deepEqual([...new Set((await list()).requests.map(r => r.app))], ['shop']);
  await cluster.continue();
  await sent;

  await cluster.kill('sh1');
  await ignore(app.c.findOne({ k: -1 }, { maxTimeMS: 300 }));
  const unsent = insert(app, -1, 'unsent'), { text, steps } = await listed('unsent', r => r.cause?.for === 'primary');
  assert.match(text, /had written nothing when this list was made/);
  assert.equal(steps.find(s => s.for === 'primary').needs, 'sh1');
  await cluster.revive();
  await unsent;
  await w.stop();
  assert.deepEqual(w.events('requests').filter(e => e.request && e.request.app !== 'shop'), []);
});

test('an ordered bulk, a secondary without metadata, and a poll of slow config servers', async t => {
  const { cluster, app, operator, list, listed } = await setUp(t, { members: 3, realistic: true, setParameter: { periodicNoopIntervalSecs: 1 } });
  for (const ordered of [true, false]) {
    const comment = `shardlet ${ordered}`;
    await app.c.insertMany(Array.from({ length: 40 }, (_, i) => doc(i % 2 ? 1 : -1, comment)), { comment, ordered });
  }
  assert.match((await listed('shardlet true')).text, /The bulk is ordered.* 40 round trips to 2 shards.* ordered: false/);
  assert.doesNotMatch((await listed('shardlet false')).text, /order/);

  await cluster.stall('sh2-primary');
  const reads = ['leads', 'follows'].map(comment => app.c.findOne({ k: 1 }, { comment, readPreference: 'secondary' }));
  for (const comment of ['leads', 'follows']) {
    const { text, steps } = await listed(comment, r => r.steps.some(s => s.for === 'refresh' && s.running && s.ms > 300));
    assert.match(text, /The secondary sh2-\d has waited .* for the routing metadata of shop\.c, which it can get only from its primary/);
    assert.equal(steps.findLast(s => s.for === 'refresh').needs, 'sh2');
  }
  await cluster.continue();
  await Promise.all(reads);

  const stream = app.c.watch(), secondaries = (await cluster.status()).filter(m => m.set === 'cfg' && m.state === 'secondary');
  await stream.tryNext();
  const signal = name => secondaries.forEach(m => process.kill(m.pid, name)), next = stream.next();
  signal('SIGSTOP');
  await insert(operator, 1, 'event').then(() => sleep(500)).finally(() => signal('SIGCONT'));
  await next;
  await stream.close();
  assert.deepEqual((await list()).requests.filter(r => r.command === 'getMore' && r.steps.some(s => s.errorName === 'ExceededTimeLimit')), []);
});
