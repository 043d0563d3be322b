// The aimed faults, as a driver sees them on a plain replica set and through routers.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { fails, has, range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';

const aimed = ['retries', 'conflicts', 'streams', 'lost-replies'];
const [HostUnreachable, CursorNotFound, WriteConflict, NoSuchTransaction, InterruptedDueToReplStateChange] = [6, 43, 112, 251, 11602];
const summary = events => events.map(e => `${e.action} ${e.method} ${e.sites.map(s => `${s.file}:${s.line}`)} ${e.outcome}`);

for (const plain of [true, false]) describe(plain ? 'a plain set' : 'routers', quickToo(!plain), () => {
  const interruption = plain ? InterruptedDueToReplStateChange : HostUnreachable;
  let suite, admin, runs = 0;
  before(async () => {
    suite = await startForFaults({ record: true, ...plain ? { shards: 0, members: 3 } : { shards: 1, routers: 2 } });
    admin = suite.connect(suite.cluster.uri).db('admin');
  });
  after(() => suite.stop());

  /** Runs an application on a new collection. Returns the report, the driver's failed commands, and its changes of a server's type. */
  async function underChaos(chaos, application, uri = plain ? suite.cluster.uri : `mongodb://127.0.0.1:${suite.cluster.port}/`) {
    const client = suite.connect(uri, { monitorCommands: true }), failures = [], lostServers = [];
    const c = await client.db('shop').createCollection(`c${++runs}`);
    client.on('commandFailed', e => e.commandName === 'abortTransaction' || failures.push([e.commandName, e.failure.code]));
    client.on('serverDescriptionChanged', e => e.newDescription.type === 'Unknown' && lostServers.push(e.address));
    await admin.command({ shardletReport: 1, clear: true });
    await admin.command({ shardletConfigure: 1, chaos });
    const transact = callback => client.withSession(session => session.withTransaction(callback));
    await application({ c, client, transact }).finally(() => admin.command({ shardletConfigure: 1, chaos: [] }));
    const report = await admin.command({ shardletReport: 1 });
    return { ...report, ...report.chaos, kinds: report.findings.map(f => f.kind), failures, lostServers };
  }

  async function readThree(c, stream) {
    await stream.tryNext();
    for (const n of range(3)) {
      await c.insertOne({ n });
      assert.equal((await stream.next()).fullDocument.n, n);
    }
    await stream.close();
  }

  test('a transaction fails once at its first write and at its commit, and loses one reply', quickToo(), async () => {
    const { failures, events, kinds } = await underChaos(aimed, async ({ c, transact }) => {
      for (const _id of range(3)) await transact(async session => {
        await c.findOne({ _id }, { session, comment: 'app.js:1' });
        await c.insertOne({ _id }, { session, comment: 'app.js:2' });
        await c.updateOne({ _id }, { $inc: { n: 1 } }, { session });
      });
      assert.equal(await c.countDocuments({ n: 1 }), 3);
    });
    assert.deepEqual(failures, [['insert', WriteConflict], ['commitTransaction', NoSuchTransaction], ['commitTransaction', interruption]]);
    assert.deepEqual(summary(events), ['conflict insert app.js:2 retried', 'retry find app.js:1 retried', 'lost-reply find app.js:1 retried']);
    assert.deepEqual(kinds, []);
  });

  test('a write that a retry omits is found after either abort', quickToo(), async () => {
    for (const [chaos, copies] of [[aimed, 1], [aimed, 2], [['conflicts'], 1]]) {
      const queue = range(copies);
      const { findings } = await underChaos(chaos, ({ c, transact }) => transact(async session => {
        await c.findOne({}, { session });
        if (queue.length) await c.insertOne({ n: queue.pop() }, { session });
        await c.updateOne({ _id: 0 }, { $inc: { n: 1 } }, { session, upsert: true });
      }));
      assert.deepEqual(findings.map(f => [f.kind, f.method]), [['retry-differs', 'insert']], `${chaos} ${copies}`);
    }
  });

  test('the history knows which errors have reached the application', quickToo(), async () => {
    const { events, kinds } = await underChaos(aimed, async ({ c, client }) => {
      await c.insertOne({}, { comment: 'shardlet:allow' });
      await c.updateMany({}, { $set: { n: 1 } });
      await assert.rejects(c.updateMany({}, { $inc: { n: 1 } }, { comment: 'app.js:3' }), { name: 'MongoNetworkError' });
      await client.withSession(session => {
        session.startTransaction();
        return fails(c.deleteOne({}, { session, comment: 'app.js:4' }), WriteConflict);
      });
    });
    assert.deepEqual(summary(events), ['lost-reply updateMany app.js:3 not-retried', 'conflict deleteOne app.js:4 unfinished']);
    assert.deepEqual(kinds, ['not-retried', 'not-retried']);
  });

  test('the first write of each shape loses its reply, and the driver keeps its server', quickToo(), async () => {
    const { failures, lostServers } = await underChaos(aimed, async ({ c }) => {
      await c.insertOne({ _id: 0 });
      await Promise.all(range(40).map(i => c.updateOne({ _id: 0 }, { $inc: { n: 1 } }, { comment: `app.js:${1 + i % 20}` })));
      has(await c.findOne(), { n: 40 });
    });
    assert.deepEqual([failures.map(([, code]) => code), lostServers], [Array(21).fill(interruption), []]);
  });

  test('a rejected commit keeps its own error', quickToo(), async () => {
    const { events } = await underChaos(aimed, () => send(suite.cluster.port, { commitTransaction: 1, $db: 'admin' }));
    assert.deepEqual(events, []);
  });

  test('each change stream is interrupted at its start and after an event', quickToo(), async () => {
    const options = { maxAwaitTimeMS: 20, comment: 'app.js:5' };
    const { failures, events, suspects, lostServers } = await underChaos(['streams'], async ({ c, client }) => {
      for (const source of [c, c, client.db('shop'), client]) await readThree(c, source.watch([], options));
      await readThree(c, c.watch([], { ...options, comment: 'shardlet:allow' }));
    });
    assert.deepEqual(failures, Array(8).fill(['getMore', interruption]));
    assert.deepEqual(summary(events), Array(8).fill('stream watch app.js:5 retried'));
    assert.deepEqual(events.slice(0, 2).map(e => e.detail), ['before its first event', 'after an event']);
    assert.deepEqual([suspects[0].cause, lostServers], ['stream', []]);
  });

  test('an interruption closes the cursor', quickToo(), () => underChaos(['streams'], ({ c, client }) => client.withSession(async session => {
    const run = command => client.db('shop').command(command, { session });
    const { cursor } = await run({ aggregate: c.collectionName, pipeline: [{ $changeStream: {} }], cursor: {} });
    for (const code of [interruption, CursorNotFound]) await fails(run({ getMore: cursor.id, collection: c.collectionName }), code);
  })));

  test('the kind retries touches no write and no stream, and the report counts the streams', quickToo(), async () => {
    const { failures, counts, streamsWithoutFaults } = await underChaos(['retries'], async ({ c, transact }) => {
      await readThree(c, c.watch([], { maxAwaitTimeMS: 20 }));
      await transact(session => c.insertOne({}, { session }));
    });
    assert.deepEqual([failures, counts.streams, streamsWithoutFaults], [[['commitTransaction', NoSuchTransaction]], undefined, 1]);
  });

  test('a kind for another topology is rejected', quickToo(), () =>
    assert.rejects(admin.command({ shardletConfigure: 1, chaos: [plain ? 'pauses' : 'crashes'] }), /needs a .*, because/));

  if (!plain) test('a scheduled fault at a commit names the transaction', quickToo(), async () => {
    const { events } = await underChaos(['lost-replies'], async ({ c, transact }) => {
      for (const _id of range(8)) await transact(session => c.insertOne({ _id }, { session, comment: 'app.js:6' }));
    });
    assert.equal(summary(events)[0], 'lost-reply insert app.js:6 retried');
  });

  if (!plain) test('retries succeed on another router', async () => {
    const { kinds } = await underChaos(aimed, async ({ c, transact }) => {
      for (const line of range(12)) {
        const comment = `app.js:${line + 1}`;
        await c.deleteOne({ _id: 'absent' }, { comment });
        await transact(session => c.insertOne({}, { session, comment }));
      }
      await readThree(c, c.watch([{ $match: { 'fullDocument.n': { $exists: true } } }], { maxAwaitTimeMS: 20 }));
    }, suite.cluster.uri);
    assert.deepEqual(kinds, []);
  });

  if (plain) test('an election between an abort and its retry causes no finding, and the report covers both primaries', async () => {
    const { kinds, events } = await underChaos(['conflicts'], async ({ c, transact }) => {
      let attempts = 0;
      await admin.command({ shardletLabel: 'election' });
      await transact(async session => {
        if (++attempts === 2) await admin.command({ replSetStepDown: 1, secondaryCatchUpPeriodSecs: 1, force: true });
        await c.insertOne({}, { session });
      });
    });
    assert.deepEqual([kinds, events.map(e => e.label)], [[], ['election', 'election']]);
  });

  if (plain) test('a new primary spares the first write of a session, which may be a retry', async () => {
    const { events } = await underChaos(aimed, async ({ c }) => {
      for (const line of [1, 2]) await c.insertOne({}, { comment: `app.js:${line}` });
    });
    assert.deepEqual(summary(events), ['lost-reply insert app.js:2 retried']);
  });

  if (plain) test('a restarted member keeps its records and gets the current settings', async () => {
    const { name, host } = (await suite.cluster.status()).find(m => m.state === 'secondary');
    const member = suite.connect(`mongodb://${host}/`, { directConnection: true });
    const { operations } = await underChaos(['streams'], async () => {
      await member.db('shop').collection('c').findOne();
      assert.equal((await suite.shardlet('restart', name)).code, 0);
      await until(async () => (await member.db('admin').command({ shardletConfigure: 1 }).catch(() => {}))?.chaos[0] === 'streams');
    });
    assert.equal(operations, 1);
  });
});
