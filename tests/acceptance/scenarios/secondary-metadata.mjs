// Reads from secondaries while their primary is stopped. A secondary gets its routing metadata through its primary's
// writes, so the scenario compares a secondary that keeps running with one that is restarted.
import { untilNoError } from '../../support/wait.mjs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../../support/manual-cluster.mjs';
import { scenario, check } from './scenario.mjs';

await scenario(async use => {
  const c = use(await Cluster.start({ shards: 2, waitsForElections: true, members: [1, 0, 0].map((priority, i) => ({ tags: { node: `a${i}` }, priority })) }));
  const admin = c.client.db('admin'), coll = c.client.db('demo').collection('store_inventory');
  await admin.command({ enableSharding: 'demo', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'demo.store_inventory', key: { _id: 'hashed' } });
  const docs = []; for (let p = 1; p <= 100; p++) for (let s = 1; s <= 20; s++) docs.push({ _id: { productId: p, storeId: s }, qty: 10 });
  await coll.insertMany(docs);
  check('2,000 documents', await coll.countDocuments() === 2000);

  const set = c.sets.sh1, a0 = await c.primary('sh1');
  check('the member with priority 1 is the primary', a0 === set.members[0], a0?.name);
  const onSh1 = await (await a0.client()).db('demo').collection('store_inventory').findOne();
  const read = (node, extra = {}) => c.client.db('demo').collection('store_inventory', { readConcern: extra.readConcern })
    .find({ _id: onSh1._id }, { readPreference: { mode: 'secondary', tags: [{ node }] }, maxTimeMS: extra.maxTimeMS || 60000 }).toArray();
  const timed = async p => { const t = Date.now(); const r = await p.then(v => ({ docs: v }), e => ({ error: e })); return { ...r, ms: Date.now() - t }; };

  // A write is acknowledged before the last member has it: wait until each has what its primary has.
  const counts = async set => Promise.all(set.members.map(async m => (m.own ||= await m.client()).db('demo').collection('store_inventory').countDocuments({}, { readPreference: 'secondaryPreferred' })));
  await untilNoError(async () => { const [x, y] = [await counts(set), await counts(c.sets.sh2)]; return x.every(n => n === x[0]) && y.every(n => n === y[0]) && x[0] + y[0] === 2000; }, 'every member has the documents');

  for (const node of ['a1', 'a2']) {
    const r = await timed(read(node));
    check(`${node} answers while the primary runs`, r.docs?.length === 1, r.error?.message || `${r.ms} ms`);
  }
  const scattered = await c.client.db('demo').collection('store_inventory').find({}, { readPreference: 'secondary' }).toArray();
  check('a scattered secondary read returns every document once', new Set(scattered.map(d => JSON.stringify(d._id))).size === 2000 && scattered.length === 2000, scattered.length);

  const a1 = set.members[1];
  check('a1 ends with exit code 0 on SIGTERM', (await a1.stop('SIGTERM')).code === 0, JSON.stringify(a1.exit));
  await a1.start();
  // It must be a secondary that the router knows before its primary stops: what it then lacks is the metadata, not its
  // place in the set. Read concern "available" asks for no metadata, so it does not load any.
  const available = { readConcern: { level: 'available' }, maxTimeMS: 5000 };
  await untilNoError(async () => (await read('a1', available)).length === 1, 'the router finds a1 again');
  const d1 = await a1.client(), stale = async () => Number((await d1.db('admin').command({ serverStatus: 1 })).shardingStatistics.countStaleConfigErrors);
  a0.stopped = true; a0.signal('SIGSTOP');
  await sleep(500);
  let r = await timed(read('a2'));
  check('a2, not restarted, goes on reading', r.docs?.length === 1 && r.ms < 3000, r.error?.message || `${r.ms} ms`);
  r = await timed(read('a1', { maxTimeMS: 4000 }));
  check('a1, restarted, cannot answer: it has no metadata', r.error !== undefined, r.error?.message || `${r.ms} ms`);
  check('the client gets an error within its limit, not a hang', r.ms < 8000, `${r.ms} ms`);
  check('a1 counted StaleConfig', await stale() > 0, await stale());
  r = await timed(read('a1', available));
  check('a1 answers read concern available', r.docs?.length === 1 && r.ms < 3000, r.error?.message || `${r.ms} ms`);

  a0.signal('SIGCONT'); a0.stopped = false;
  await untilNoError(async () => (await read('a1', { maxTimeMS: 5000 })).length === 1, 'a1 reads again once the primary goes on');
  check('a1 reads again once the primary goes on', true);
  await coll.updateOne({ _id: onSh1._id }, { $set: { qty: 11 } });
  await untilNoError(async () => (await read('a1', { maxTimeMS: 5000 }))[0].qty === 11, 'the write reaches a1');
  check('writes go on, and reach the secondaries', true);
});
