// `shardlet test --outage` with checks, transactions, several daemons, access control and interruptions.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { until } from '../../support/wait.mjs';
import { begin, heartbeat, impatient, lostStream, patient, reopenedStream } from './services.mjs';

// The service answers a request, which is a file, with a query. It does not retry, because a slow retry could outlast the outage.
const answering = recover => `
  const orders = new MongoClient(process.env.MONGODB_URI, { retryReads: false, minHeartbeatFrequencyMS: 20 }).db('shop').collection('orders');
  for (;; await sleep(20)) {
    for (const name of fs.readdirSync('.').filter(name => name.startsWith('ask-'))) {
      const ok = !globalThis.broken && await orders.findOne({ state: 'new' }).then(() => true, () => { globalThis.broken = ${!recover}; });
      fs.renameSync(name, name.replace('ask', ok ? 'yes' : 'no'));
    }
  }`;
const asking = ': >ask-$$; until [ ! -e ask-$$ ]; do sleep 0.05; done; [ -e yes-$$ ] || { printf "no \\033[31manswer\\n"; exit 22; }';

describe('--outage', { concurrency: 4 }, () => {
  test('a check gives an idle service regular work', async () => {
    const { output } = await begin([answering(true)], ['--check', asking, ...patient]).expect(0);
    assert.match(output, /The find on shop\.orders by state returned.*\n {2}The check passed after each outage\./);
  });

  test('a check that keeps failing is shown with its output as text', async () => {
    const { output } = await begin([answering(false)], ['--check', asking, ...impatient]).expect(1);
    assert.match(output, /- The check keeps failing\.\n {4}Its last failed run exited with code 22:\n {6}no \\u001b\[31manswer\n/);
  });

  test("a check's own requests are not the service's work", async () => {
    // This process sends the check's requests, because a busy machine can take longer to start a client than a check may last.
    const run = begin([heartbeat], ['--check', '[ -s uri ] || echo "$MONGODB_URI" >uri; [ -e pinged ]', ...patient]);
    const uri = await until(() => fs.existsSync(`${run.cwd}/uri`) && fs.readFileSync(`${run.cwd}/uri`, 'utf8').trim());
    await using client = new MongoClient(uri, { serverSelectionTimeoutMS: 1000 });
    for (; run.child.exitCode === null; await sleep(50))
      await client.db('shop').collection('direct').findOne().then(() => fs.writeFileSync(`${run.cwd}/pinged`, ''), () => {});
    assert.doesNotMatch((await run.expect(0)).output, /shop\.direct/);
  });

  test('an idle service gets no verdict', async () => {
    const { output } = await begin(["await db.collection('settings').findOne();"], []).expect(2);
    assert.match(output, /There is no verdict\. The service repeats no request.*\n.*--check/);
  });

  test('an exit with an error fails the run', async () => {
    assert.match((await begin(['await follow();'], patient).expect(1)).output, /exited with code 1 after an outage had begun at the change stream/);
  });

  test('a lost lock is a success, and the order of a filter does not matter', async () => {
    const locking = `let n = 0; await db.collection('locks').insertOne({ _id: 1, owner: 'other' });
      repeat(() => db.collection('locks').updateOne(n++ % 2 ? { _id: 1, owner: 'me' } : { owner: 'me', _id: 1 }, { $set: { n } }, { upsert: true }));`;
    assert.match((await begin([locking], patient).expect(0)).output, /does 1 kind of work regularly:\n {2}update on shop\.locks by _id, owner,/);
  });

  test('a tailable cursor is regular work, and an outage ends it', async () => {
    const tailing = `await (await db.createCollection('log', { capped: true, size: 4096 })).insertOne({});
      db.collection('log').find({}, { tailable: true, awaitData: true, maxAwaitTimeMS: 50 }).toArray().catch(log);`;
    const { output, errors } = await begin([tailing], ['--shards=1', ...impatient]).expect(1);
    assert.match(output, /Its tailable cursor on shop\.log was not reopened.*\n {4}Its last request failed with HostUnreachable \(6\)\./);
    assert.deepEqual(errors, ['MongoServerError 6']);
  });

  for (const topology of [['--shards=0'], ['--shards=1']]) {
    test(`an outage at a commit releases the transaction's locks with ${topology}`, async () => {
      const transacting = `await db.collection('stock').insertOne({ _id: 1 });
        repeat(async () => {
          const session = client.startSession();
          session.startTransaction();
          await db.collection('stock').updateOne({ _id: 1 }, { $inc: { n: 1 } }, { session });
          await session.commitTransaction();
        });`;
      const { output, errors } = await begin([transacting], [...topology, '--recoveryTime=40s']).expect(0);
      assert.match(output, /begins at the commitTransaction/);
      if (topology[0] === '--shards=1') assert.ok(errors.includes('MongoServerError 133'), String(errors));
    });
  }

  test('a router fails the statements of a write, as MongoDB does', async () => {
    const inserting = `repeat(() => db.collection('events').insertMany([{}, {}], { ordered: false })
      .catch(e => e.writeErrors?.length && fs.writeFileSync('codes', String(e.writeErrors.map(error => error.code)))));`;
    assert.equal((await begin([inserting], ['--shards=1', ...patient]).expect(0)).file('codes'), '133,133');
  });

  test('replication is not work of the service', async () => {
    const { output, file } = await begin([heartbeat], ['--members=3', '--data=data', ...patient]).expect(0);
    assert.doesNotMatch(output + file('data/shardlet-test-run/outage.events'), /admin/);
  });

  test('an outage affects both routers', async () => {
    await begin([heartbeat, lostStream], ['--routers=2', '--shards=1', ...impatient]).expect(1);
  });

  test('an outage affects the secondaries, with access control', async () => {
    const reading = "for (;; await sleep(50)) await db.collection('jobs').findOne({}, { readPreference: 'secondary' });";
    const env = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'for-this-test' };
    const { output } = await begin([heartbeat, reading], ['--members=3', '--auth', ...patient], { env }).expect(1);
    assert.match(output, /exited with code 1 after an outage had begun/);
  });

  // A terminal sends Ctrl-C to the whole process group.
  test('an interruption stops a service that a shell has started, and gives no verdict', async () => {
    const command = ['sh', '-c', `sleep 600 & echo $! >helper; ${process.execPath} service.mjs; true`];
    const run = begin([reopenedStream], patient, { command, detached: true });
    await until(() => run.output.stderr.includes('outage 1 of 1 begins') || run.child.exitCode !== null);
    process.kill(-run.child.pid, 'SIGINT');
    const { output, file } = await run.expect(130);
    assert.match(output, /There is no verdict\. The run was interrupted\./);
    assert.ok(!fs.existsSync(`/proc/${file('helper').trim()}`));
  });
});
