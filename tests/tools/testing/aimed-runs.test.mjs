// The choices of chaos that depend on the hooks or on the launcher of `shardlet test`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectExit, write } from '../../support/program.mjs';

/** Writes a program whose body begins in line 2. */
const program = (name, body) => write(name, `import { MongoClient } from 'mongodb'; const client = new MongoClient(process.env.MONGODB_URI);${body}
  await client.close();`);
const run = async (file, ...options) => JSON.parse(await expectExit(0, ['test', '--shards', '0', '--json', ...options, '--', process.execPath, file]));

test('a transaction without withTransaction needs only one retry', async () => {
  const { chaos, findings } = await run(program('by-hand.mjs', `
    async function order(session, retries) {
      session.startTransaction();
      try {
        await client.db('shop').collection('orders').insertOne({}, { session });
        await session.commitTransaction();
      } catch (error) {
        if (!retries) throw error;
        if (session.inTransaction()) await session.abortTransaction();
        await order(session, retries - 1);
      }
    }
    for (let i = 0; i < 3; i++) await client.withSession(session => order(session, 1));`), '--members', '1', '--chaos=retries,conflicts');
  assert.deepEqual([chaos.events.map(e => `${e.action} ${e.outcome}`), findings], [['retry retried', 'conflict retried'], []]);
});

test('a baseline spares a write whose lost reply fails a test', async () => {
  const file = program('counting.mjs', `
    const monitored = new MongoClient(process.env.MONGODB_URI, { monitorCommands: true });
    monitored.on('commandFailed', () => process.exit(1));
    await monitored.db('shop').collection('orders').insertOne({});
    await monitored.close();`);
  await run(file, '--members=1', '--chaos', '--saveBaseline=b.json');
  const { spared } = await run(file, '--members=1', '--chaos', '--baseline=b.json');
  assert.deepEqual(spared.map(x => [x.method, x.count]), [['insert', 1]]);
});

test('the output distinguishes a crash at a commit from one at the first statement', async () => {
  const file = program('commit.mjs', `
    await client.withSession(s => s.withTransaction(session => client.db('shop').collection('orders').insertOne({}, { session })));`);
  const output = await expectExit(0, ['test', '--shards=0', '--chaos=crashes', '--seed=2', '--', process.execPath, file]);
  assert.match(output, /killed the primary at commit\.mjs:2, commit of/);
});

test('a transaction is not blamed if the program ends after a crash', async () => {
  const { chaos, findings } = await run(program('ending.mjs', `
    const orders = client.db('shop').collection('orders');
    await orders.createIndex({ a: 1 }).catch(() => {});
    client.startSession().withTransaction(session => orders.insertOne({}, { session }).catch(error => {
      if (error.codeName === 'WriteConflict') process.exit();
      throw error;
    }));
    await new Promise(() => {});`), '--chaos=crashes,aimed', '--seed=1');
  assert.deepEqual([chaos.events.map(e => e.action), findings], [['crash', 'conflict'], []]);
});

const readThrice = "\nfor (let i = 0; i < 3; i++) await client.db('shop').collection('orders').findOne({ i }).catch(() => {});";

test('the seed selects one crash among the distinct operations, and the killed primary keeps its records', async () => {
  const file = program('reads.mjs', readThrice.repeat(30));
  for (const [seed, position] of [[1, 1], [12, 2], [8, 11], [18, 18], [9, 26]]) {
    const { chaos, operations } = await run(file, '--chaos=crashes', `--seed=${seed}`);
    assert.deepEqual(chaos.events.map(e => [e.action, e.method, e.sites[0].line]), [['crash', 'find', position + 1]], `seed ${seed}`);
    assert.ok(operations === 89 || operations === 90, `${operations} operations`);
  }
});

test('a second run crashes a short suite, and one that has only test files', async () => {
  for (const [name, seed, line] of [['short.mjs', 9, 2], ['only.test.mjs', 2, 3]]) {
    const { chaos } = await run(program(name, readThrice.repeat(2)), '--chaos=crashes', `--seed=${seed}`);
    assert.deepEqual(chaos.events.map(e => [e.action, e.sites[0].line]), [['crash', line]], name);
  }
});

test('a command that fails before its crash does not run again', async () => {
  const file = program('failing.mjs', `${readThrice} process.exitCode = 1;`);
  assert.match(await expectExit(1, ['test', '--shards=0', '--chaos=crashes', '--seed=2', '--', process.execPath, file]), /the run was too short/);
});
