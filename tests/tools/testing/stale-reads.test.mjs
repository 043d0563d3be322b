// The finding `stale-read`. The comments of the operations supply their source lines.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { until } from '../../support/wait.mjs';

const LAGGING = { readPreference: 'secondaryPreferred', comment: 'src/stock.js:2' };
const FIXTURE = { comment: 'test/fixture.js:1' };

/** Defines the cases that hold on every topology. Returns the means for further cases. */
function commonCases(options) {
  let cluster, operator, n = 0;
  before(async () => {
    cluster = await launchCluster({ ...options, waitsForElections: true });
    operator = new MongoClient(cluster.uri, { appName: 'shardlet' });
    await operator.db('admin').command({ shardletConfigure: 1, record: true });
  });
  after(async () => {
    await operator.close();
    await cluster.stop();
  });

  /** Runs a program with its own client and database. Returns its findings and suspects, each as "METHOD x COUNT". */
  async function run(program, uri = cluster.uri) {
    const name = `program${n++}`, client = new MongoClient(uri, { appName: name }), db = client.db(name);
    await program(db.collection('c'), client, db).finally(() => client.close());
    const report = await operator.db('admin').command({ shardletReport: 1 });
    const own = list => list.filter(f => f.ns.startsWith(`${name}.`) && (f.kind ?? f.cause) === 'stale-read');
    const short = list => own(list).map(f => `${f.method} x ${f.count}`).sort();
    return { findings: short(report.findings), suspects: short(report.suspects), first: own(report.findings)[0] };
  }
  async function expect(findings, suspects, program, uri) {
    const result = await run(program, uri);
    assert.deepEqual([result.findings, result.suspects], [findings, suspects], String(program));
  }

  test('every kind of read after a write is a finding with its line', async () => {
    const { findings, first } = await run(async c => {
      await c.findOne({}, LAGGING);
      await c.insertOne({});
      await c.findOne({}, LAGGING);
      await c.countDocuments({}, LAGGING);
      await c.estimatedDocumentCount(LAGGING);
      await c.distinct('a', {}, LAGGING);
    });
    assert.deepEqual(findings, ['aggregate x 1', 'count x 1', 'distinct x 1', 'find x 1']);
    assert.deepEqual(first.sites, [{ file: 'src/stock.js', line: 2, count: 1 }]);
    assert.ok(first.explanation.length + first.remedy.length <= 200);
    assert.equal(first.check, undefined);
  });

  test('the selected server does not matter', () => expect(['find x 20'], [], async c => {
    await c.insertOne({});
    for (let i = 0; i < 20; i++) await c.findOne({}, { ...LAGGING, readPreference: 'nearest' });
  }));

  test('a write counts for the other sessions of its client, and a transaction counts if it commits', async () => {
    for (const [end, findings] of [['commitTransaction', ['find x 1']], ['abortTransaction', []]]) {
      await expect(findings, [], async (c, client, db) => {
        await db.createCollection('c');
        const session = client.startSession();
        session.startTransaction();
        await c.insertOne({}, { session });
        await session[end]();
        await db.collection('other').findOne({});
        await c.findOne({}, LAGGING);
        await session.endSession();
      });
    }
  });

  test('a causal session is a finding only if it has not seen the write', async () => {
    await expect([], [], (c, client) => Promise.all([1, 2, 3, 4].map(() => client.withSession(async session => {
      for (let i = 0; i < 5; i++) {
        await c.insertOne({}, { session });
        await c.findOne({}, { ...LAGGING, session });
      }
    }))));
    await expect(['find x 1'], [], (c, client) => client.withSession(async session => {
      await c.findOne({}, { session });
      await c.insertOne({});
      await c.findOne({}, { ...LAGGING, session });
    }));
    await expect(['find x 1'], [], (c, client) => client.withSession({ causalConsistency: false }, async session => {
      await c.insertOne({}, { session });
      await c.findOne({}, { ...LAGGING, session });
    }));
  });

  // The member applies the other writes together with the session's write, so its own time is later than that of the reply.
  test('a causal session is no finding while other collections are written', () => expect([], [], async (c, client, db) => {
    for (let i = 0; i < 60; i++) {
      await client.withSession(async session => {
        await Promise.all([0, 1, 2, 3, 4, 5, 6, 7].map(k => k === i % 8 ? c.insertOne({}, { session }) : db.collection('other').insertOne({})));
        await c.findOne({}, { ...LAGGING, session });
      });
    }
  }));

  test('correct reads are no finding', () => expect([], [], async (c, client, db) => {
    const other = new MongoClient(cluster.uri, { appName: client.options.appName });
    await other.db(db.databaseName).collection('foreign').insertOne({}).finally(() => other.close());
    await db.collection('foreign').deleteOne({ missing: true });
    await db.collection('foreign').findOne({}, LAGGING);
    await c.insertOne({});
    await c.findOne({}, { ...LAGGING, readPreference: 'primaryPreferred' });
    await c.findOne({}, { ...LAGGING, comment: 'shardlet:allow' });
    await c.find({}, LAGGING).explain();
    const stream = c.watch([], { ...LAGGING, maxAwaitTimeMS: 1 });
    await stream.tryNext();
    await stream.close();
    await c.drop();
    await c.findOne({}, LAGGING);
    await c.insertOne({});
    await db.dropDatabase();
    await c.findOne({}, LAGGING);
  }));

  test('a write or a read of a test file gives only a suspect', async () => {
    await expect([], ['find x 1'], async c => {
      await c.insertOne({}, { comment: 'src/stock.js:1' });
      await c.insertOne({}, FIXTURE);
      await c.findOne({}, LAGGING);
    });
    await expect([], ['find x 1'], async c => {
      await c.insertOne({});
      await c.findOne({}, { ...LAGGING, ...FIXTURE });
    });
    await expect(['find x 1'], [], async c => {
      await c.insertOne({}, FIXTURE);
      await c.findOne({}, LAGGING);
      await c.insertOne({});
      await c.findOne({}, LAGGING);
    });
  });

  return { expect, cluster: () => cluster };
}

const readsAfter = w => async c => {
  await c.insertOne({}, { writeConcern: { w } });
  await c.findOne({}, LAGGING);
};

describe('a plain set', () => {
  const { expect, cluster } = commonCases({ shards: 0, members: 3 });

  test('only a write on all members is safe', async () => {
    await expect([], [], readsAfter(3));
    await expect(['find x 1'], [], readsAfter(2));
    await expect(['find x 1'], [], readsAfter('majority'));
  });

  test('a direct connection to the primary is no finding', async () => {
    const { host } = await until(async () => (await cluster().status()).find(m => m.state === 'primary'));
    await expect([], [], readsAfter(1), `mongodb://${host}/?directConnection=true`);
  });
});

describe('a plain set of one member', () => commonCases({ shards: 0, members: 1 }));

describe('two routers', () => {
  const { expect } = commonCases({ shards: 1, routers: 2 });
  test('a majority of a single member is not safe', () => expect(['find x 1'], [], readsAfter('majority')));
});
