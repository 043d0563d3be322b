// A build opens the data of every released version. Each stored-COMMIT.tar.xz is the data directory of a cluster that the scripts
// fill*.mjs filled and that was then killed. stored-COMMIT.json, which contents.mjs printed, describes the expected contents.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { slowOnly } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';
import { readContents } from './contents.mjs';
import { awaitRangeDeletions, checkNewMember, find, open, unpack, validate } from './stored-cluster.mjs';

const file = name => path.join(import.meta.dirname, name);

/** Returns the count and a checksum of the documents in each collection, which is much cheaper than reading them again. */
function checksums(router, collections) {
  const pipeline = [{ $group: { _id: null, count: { $sum: 1 }, sum: { $sum: { $mod: [{ $toHashedIndexKey: '$$ROOT' }, 1000003] } } } }];
  return Promise.all(collections.map(async ({ _id: ns }) => {
    const [db, aggregate] = ns.replace('system.buckets.', '').split('.');
    return [ns, (await router(db, { aggregate, pipeline, cursor: {} })).cursor.firstBatch];
  }));
}

/** Lets the balancer move all chunks to sh1, and waits until the auto-merger has merged them. */
async function drain(cluster) {
  const { router } = cluster, collections = await find(router, 'config', 'collections', { _id: /^(?!config)/ }), before = await checksums(router, collections);
  const zoned = (await find(router, 'config', 'tags')).map(zone => zone.ns);
  await router('admin', { removeShard: 'sh2' });
  await router('admin', { balancerStart: 1 });
  for (const { _id, uuid } of collections)
    await until(async () => `${(await find(router, 'config', 'chunks', { uuid })).map(chunk => chunk.shard)}` === (zoned.includes(_id) ? 'sh1,sh1,sh1' : 'sh1'), `${_id} is merged`);
  await router('admin', { balancerStop: 1 });
  await awaitRangeDeletions(cluster);
  for (const run of [router, cluster.sh1]) assert.deepEqual(await checksums(run, collections), before);
}

for (const archive of fs.readdirSync(import.meta.dirname).filter(name => name.endsWith('.tar.xz'))) {
  const name = path.basename(archive, '.tar.xz');
  test(`${name} opens with its contents, and keeps them through a drain and an initial sync`, slowOnly(name !== 'stored-1ca2b1bd'), async t => {
    const cluster = await open(t, unpack(file(archive)));
    assert.deepEqual(await readContents(cluster.uri), JSON.parse(fs.readFileSync(file(`${name}.json`))));
    await drain(cluster);
    await validate(cluster.router);
    assert.deepEqual((await cluster.router('admin', { checkMetadataConsistency: 1 })).cursor.firstBatch, []);
    await checkNewMember(cluster.sh1);
  });
}
