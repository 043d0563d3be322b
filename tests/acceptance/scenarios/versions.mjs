// Checks how a split and a migration change the chunk versions, and when a second router learns of them.
import { MaxKey, MinKey } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';
import { scenario, check } from './scenario.mjs';

await scenario(async use => {
  const c = use(await Cluster.start({ shards: 3, routers: 2 }));
  const admin = c.client.db('admin'), config = c.client.db('config'), orders = c.client.db('shop').collection('orders');
  const b = await c.routers[1].client(), bOrders = b.db('shop').collection('orders');
  const text = v => `${v.t}|${v.i}`; // a version is a Timestamp: major in the upper half, minor in the lower
  const version = async cl => text((await cl.db('admin').command({ getShardVersion: 'shop.orders' })).version);
  await admin.command({ balancerStop: 1 });
  await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'shop.orders', key: { customerId: 1 } });
  for (const at of [100, 200, 300, 400, 500]) await admin.command({ split: 'shop.orders', middle: { customerId: at } });
  for (const [from, to] of [[200, 'sh2'], [300, 'sh2'], [400, 'sh3'], [500, 'sh3']]) await admin.command({ moveChunk: 'shop.orders', find: { customerId: from }, to });
  const status = ['open', 'closed', 'open', 'paid'];
  await orders.insertMany(Array.from({ length: 600 }, (_, i) => ({ customerId: i, status: status[i % 4], orderDate: (i * 7919) % 600 })));
  const uuid = (await config.collection('collections').findOne({ _id: 'shop.orders' })).uuid;
  const chunks = async () => (await config.collection('chunks').find({ uuid }).sort({ min: 1 }).toArray());
  const layout = (await chunks()).map(k => k.shard).join();
  check('six chunks, two per shard', layout === 'sh1,sh1,sh2,sh2,sh3,sh3', layout);
  check('chunks cover MinKey..MaxKey without a gap', (await chunks()).every((k, i, a) => i === 0 ? k.min.customerId instanceof MinKey : JSON.stringify(k.min) === JSON.stringify(a[i - 1].max)) && (await chunks()).at(-1).max.customerId instanceof MaxKey);

  const shards = await Promise.all([1, 2, 3].map(i => c.sets[`sh${i}`].members[0].client()));
  const stale = async () => Promise.all(shards.map(async s => Number((await s.db('admin').command({ serverStatus: 1 })).shardingStatistics.countStaleConfigErrors)));
  // The counts are for this collection alone, because a shard's background work runs queries too.
  const finds = async () => Promise.all(shards.map(async s => (await s.db('admin').command({ top: 1 })).totals['shop.orders'].queries.count));
  const asks = async (name, want, read) => {
    const before = await finds(), r = await read(), d = (await finds()).map((v, k) => v - before[k]).join();
    check(`${name}: finds on sh1,sh2,sh3`, d === want, d); return r;
  };
  await bOrders.findOne({ customerId: 1 });

  const one = await asks('equality on the key', '0,0,1', () => orders.findOne({ customerId: 470 }));
  check('it is found', one?.customerId === 470);
  const some = await asks('a range of the key over two neighbours', '1,1,0', () => orders.find({ customerId: { $gte: 100, $lt: 300 } }).sort({ customerId: 1 }).toArray());
  check('all of the range, in order', some.map(x => x.customerId).join() === Array.from({ length: 200 }, (_, i) => 100 + i).join(), some.length);
  const top = await asks('no key, sorted, limited', '1,1,1', () => orders.find({ status: 'open' }).sort({ orderDate: -1 }).limit(3).toArray());
  const want = Array.from({ length: 600 }, (_, i) => ({ s: status[i % 4], o: (i * 7919) % 600 })).filter(x => x.s === 'open').sort((x, y) => y.o - x.o).slice(0, 3).map(x => x.o);
  check('the sorted answers are merged', top.map(t => t.orderDate).join() === want.join(), top.map(t => t.orderDate).join());

  // A split raises the minor version only; an old routing table is still right about the shard, so nothing is refused.
  // (sh3 must already be at the collection's major version: the split below is on the shard that moved last.)
  const v0 = await version(b), s0 = await stale();
  const major = Number(v0.split('|')[0]);
  await admin.command({ split: 'shop.orders', middle: { customerId: 580 } });
  const halves = (await chunks()).slice(-2);
  check('the chunk was cut at 580, both halves on sh3', halves.map(k => `${k.min.customerId}-${k.shard}`).join() === '500-sh3,580-sh3');
  const minor = Number(v0.split('|')[1]);
  check('the halves: same major, the next two minors', halves.map(k => text(k.lastmod)).join() === `${major}|${minor + 1},${major}|${minor + 2}`, `${v0} -> ${halves.map(k => text(k.lastmod))}`);
  check('router B finds through the old half', (await bOrders.findOne({ customerId: 590 })).customerId === 590);
  check('sh3 did not answer StaleConfig', (await stale())[2] === s0[2], `${s0} -> ${await stale()}`);
  check('router B still has the old version', await version(b) === v0, `${v0} -> ${await version(b)}`);

  // A move raises the major version: the donor refuses what B believes, B refreshes and retries; the client sees an answer.
  // (To sh2: on sh1, which had this range once, its deletion is still due, and it would refuse to take it back.)
  await admin.command({ moveChunk: 'shop.orders', find: { customerId: 420 }, to: 'sh2' });
  const moved = (await chunks()).find(k => k.min.customerId === 400);
  check('the moved chunk has major + 1, minor 0', moved.shard === 'sh2' && text(moved.lastmod) === `${major + 1}|0`, text(moved.lastmod));
  const onDonor = (await chunks()).filter(k => k.shard === 'sh3').map(k => text(k.lastmod));
  check('one chunk left on the donor has major + 1, minor 1', onDonor.includes(`${major + 1}|1`), onDonor.join());
  const s1 = await stale();
  check('router B is still right about 420', (await bOrders.findOne({ customerId: 420 })).customerId === 420);
  const s2 = await stale();
  check('the donor answered StaleConfig once', s2[2] - s1[2] === 1, `${s1} -> ${s2}`);
  check('router B caught up', await version(b) === `${major + 1}|1`, await version(b));

  // The one catch: the halves take the collection's major version, so a split on a shard that is behind lifts that shard.
  await admin.command({ split: 'shop.orders', middle: { customerId: 150 } });
  const lifted = (await chunks()).filter(k => [100, 150].includes(k.min.customerId));
  check('halves on sh1, at an older major until now, take the collection\'s', lifted.map(k => text(k.lastmod)).join() === `${major + 1}|2,${major + 1}|3`, lifted.map(k => text(k.lastmod)).join());
  const s3 = await stale();
  check('router B is still right about 110', (await bOrders.findOne({ customerId: 110 })).customerId === 110);
  const s4 = await stale();
  check('sh1 answered StaleConfig once, though nothing moved', s4[0] - s3[0] === 1, `${s3} -> ${s4}`);

  // Writes are routed the same way, and every document is where its chunk is.
  await bOrders.updateOne({ customerId: 420 }, { $set: { touched: true } });
  check('a routed write lands on the new owner', (await shards[1].db('shop').collection('orders').countDocuments({ customerId: 420, touched: true })) === 1);
  check('600 documents, each once', (await orders.countDocuments()) === 600 && new Set((await orders.find().toArray()).map(x => x.customerId)).size === 600);
  let e = await admin.command({ moveChunk: 'shop.orders', find: { customerId: 1 }, to: 'nosuch' }).catch(x => x);
  check('an unknown shard is refused', e.codeName === 'ShardNotFound', e.codeName);
  e = await admin.command({ split: 'shop.orders', middle: { customerId: 100 } }).catch(x => x);
  check('a split on a boundary is refused', e instanceof Error && /boundary/.test(e.message), e.message);
  e = await orders.insertOne({ status: 'open' }).catch(x => x);
  check('a document without the shard key is stored under null', !(e instanceof Error) && (await orders.countDocuments({ customerId: null })) === 1, e.message);
  check('in the first chunk', (await shards[0].db('shop').collection('orders').countDocuments({ customerId: null })) === 1);
});
