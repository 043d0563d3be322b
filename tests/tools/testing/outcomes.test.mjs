// The report follows a retry to another router or to a new primary, and it explains the kinds of fault that never occurred.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Long, UUID } from 'mongodb';
import { slowOnly } from '../../support/environment.mjs';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';

const aimed = ['retries', 'conflicts', 'streams', 'lost-replies'];
const outcomes = ({ events }) => events.map(e => `${e.action} ${e.outcome}`);
const portOf = host => Number(host.split(':').at(-1));

/** Starts a cluster for the enclosing suite. */
function useCluster(options) {
  let runs = 0;
  const suite = {
    /** Runs an application on a new collection, and returns the report's `chaos`. */
    async underChaos(chaos, application, settings) {
      const c = await suite.client.db('shop').createCollection(`c${++runs}`), admin = suite.client.db('admin');
      await admin.command({ shardletConfigure: 1, chaos, record: true, seed: 1, ...settings });
      await admin.command({ shardletReport: 1, clear: true });
      await application(c).finally(() => admin.command({ shardletConfigure: 1, chaos: [] }));
      return (await admin.command({ shardletReport: 1 })).chaos;
    },
    transact: callback => suite.client.withSession(session => session.withTransaction(callback)),
  };
  before(async () => {
    Object.assign(suite, await startForFaults({ record: true, ...options }));
    suite.client = suite.connect(suite.cluster.uri, { localThresholdMS: 10000 });
  });
  after(() => suite.stop());
  return suite;
}

/** Opens a change stream without a driver and lets chaos interrupt it. Returns a function that resumes it on a given port. */
async function interruptStream(port, c, comment) {
  const base = { $db: 'shop', lsid: { id: new UUID() }, comment };
  const open = (to, $changeStream) => send(to, { aggregate: c.collectionName, pipeline: [{ $changeStream }], cursor: {}, ...base });
  const { cursor } = await open(port, {});
  const failure = await send(port, { getMore: Long.fromValue(cursor.id), collection: c.collectionName, ...base });
  assert.deepEqual(failure.errorLabels, ['ResumableChangeStreamError']);
  return async to => assert.equal((await open(to, { resumeAfter: cursor.postBatchResumeToken })).ok, 1);
}

describe('two routers', () => {
  const suite = useCluster({ shards: 1, members: 1, routers: 2 });
  const routers = () => suite.client.options.hosts.map(host => host.port);

  for (const chaos of [aimed, ['lost-replies']]) test(`a correct program leaves no unknown outcome under ${chaos}`, slowOnly(chaos !== aimed), async () => {
    const { events } = await suite.underChaos(chaos, async c => {
      for (const line of range(10)) {
        const comment = `app.js:${line + 1}`;
        await c.deleteOne({ _id: 'absent' }, { comment });
        await suite.transact(session => c.insertOne({}, { session, comment }));
      }
    });
    assert.ok(events.length > 1);
    assert.deepEqual(events.filter(e => e.outcome !== 'retried'), []);
  });

  test('only the write that was sent again counts as retried', async () => {
    const [first, second] = routers();
    const chaos = await suite.underChaos(aimed, async c => {
      const insert = { insert: c.collectionName, $db: 'shop', lsid: { id: new UUID() } };
      const write = (port, n) => send(port, { ...insert, documents: [{ _id: n }], txnNumber: Long.fromNumber(n), comment: `app.js:${n}` });
      assert.deepEqual([(await write(first, 1)).ok, (await write(first, 2)).ok, (await write(second, 2)).ok], [0, 0, 1]);
    });
    assert.deepEqual(outcomes(chaos), ['lost-reply undefined', 'lost-reply retried']);
  });

  test('a resumption on the other router resolves one interruption, also after a drop', async () => {
    const [first, second] = routers();
    const chaos = await suite.underChaos(['streams'], async c => {
      const resume = await interruptStream(first, c, 'app.js:1');
      await interruptStream(first, c, 'app.js:2');
      await c.drop();
      await resume(second);
    });
    assert.deepEqual(outcomes(chaos), ['stream retried', 'stream undefined']);
  });

  test('each missed kind has its own reason', async () => {
    const { missed, notes, sparedTransactions } = await suite.underChaos(['migrations', 'failovers', 'retries', 'streams'], async c => {
      await c.findOne();
      for (const _id of range(4)) await suite.transact(session => c.insertOne({ _id }, { session, comment: 'shardlet:allow' }));
    });
    assert.deepEqual(missed, {
      migrations: 'no operation used a sharded collection', failovers: 'the replica sets had fewer than three members',
      retries: 'chaos spared all eligible operations', streams: 'the run read no change stream',
    });
    assert.equal(notes.length, 2);
    assert.deepEqual(sparedTransactions, { comment: 4 });
  });

  test('a kind that has occurred is not missed, and another one lacks only time', async () => {
    const { missed, sparedTransactions } = await suite.underChaos(['migrations', 'conflicts'], async c => {
      await suite.client.db('admin').command({ shardCollection: c.namespace, key: { _id: 1 } });
      await suite.transact(session => c.insertOne({}, { session }));
    });
    assert.deepEqual([missed, sparedTransactions], [{ migrations: 'the run was too short' }, undefined]);
  });

  test('the kind retries needs recording', async () => {
    const { missed } = await suite.underChaos(['retries'], c => suite.transact(session => c.insertOne({}, { session })), { record: false });
    assert.deepEqual(missed, { retries: 'recording was off' });
  });
});

describe('a plain set', () => {
  const suite = useCluster({ shards: 0, members: 3 });
  const primary = async () => (await suite.cluster.status()).find(m => m.state === 'primary')?.host;

  test('the retries after an election resolve the faults of the old primary', async () => {
    const chaos = await suite.underChaos(aimed, async c => {
      const base = () => ({ insert: c.collectionName, documents: [{}], $db: 'shop', lsid: { id: new UUID() }, txnNumber: Long.ONE });
      const write = base(), transaction = { ...base(), startTransaction: true, autocommit: false, comment: 'app.js:1' };
      const abandoned = { ...transaction, lsid: { id: new UUID() }, comment: 'app.js:2' }, old = await primary();
      for (const request of [write, transaction, abandoned]) assert.equal((await send(portOf(old), request)).ok, 0);
      const resume = await interruptStream(portOf(old), c);
      await suite.client.db('admin').command({ replSetStepDown: 60, secondaryCatchUpPeriodSecs: 30 });
      const port = portOf(await until(async () => (await suite.client.db('admin').command({ hello: 1 })).me.replace(old, '')));
      await send(port, write);
      await send(port, { ...transaction, txnNumber: Long.fromNumber(2) });
      await resume(port);
    });
    const [lost, retried, abandoned, stream] = outcomes(chaos);
    assert.deepEqual([lost, retried, stream], ['lost-reply retried', 'conflict retried', 'stream retried']);
    assert.notEqual(abandoned, 'conflict retried');
  });
});
