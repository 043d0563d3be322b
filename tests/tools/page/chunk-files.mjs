// Selects a chunk on the map, and compares its file and the balancer's forecast with those of `shardlet chunks`.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';
import { launchCluster, shardInto } from '../../support/cluster.mjs';
import { until } from '../../support/wait.mjs';
import { chunksOf } from '../chunks/listing.mjs';
import { open, page, press, redrawn, says, snap, textOf } from './browser.mjs';

let cluster, client;
const fileOf = async k => (await chunksOf(['--data', cluster.data]).one('shop.orders', '--find', `{k: ${k}}`)).file;

/** Repeats a selection until the page has learned the chunk's file. */
const selectUntilShown = (select, file) => until(async () => {
  await page.keyboard.press('Escape');
  await select();
  return (await textOf('#chunk')).includes(file);
}, file);

export const stop = () => client.close().then(() => cluster.stop());

export const steps = {
  'a chunk shows its file when the arrow keys select it': async () => {
    cluster = await launchCluster({ setParameter: { rangeFileMergeIntervalSecs: 0 } });
    client = new MongoClient(cluster.uri);
    await client.db('admin').command({ enableSharding: 'shop', primaryShard: 'sh1' });
    await client.db('admin').command({ shardCollection: 'shop.orders', key: { k: 1 } });
    await client.db('admin').command({ split: 'shop.orders', middle: { k: 100 } });
    await client.db('shop').collection('orders').insertMany([{ k: 1 }, { k: 100 }]);
    await open(cluster.port);
    await says('#as-text', 'Min – 100');
    await selectUntilShown(() => page.locator('#space').press('ArrowLeft'), await fileOf(1));
  },
  'a click selects a migrated chunk, which has a file on its new shard': async () => {
    await client.db('admin').command({ moveChunk: 'shop.orders', find: { k: 100 }, to: 'sh2' });
    const file = await fileOf(100), { x, width } = await page.locator('#space').boundingBox();
    const row = await page.locator('#names [data-member="sh2"]').boundingBox();
    await selectUntilShown(() => page.mouse.click(x + width * 0.6, row.y + row.height / 2), file);
    assert.match(await textOf('#chunk'), /From100BelowMaxShardsh2/);
    await snap('chunk-file');
  },
  'the map says what the balancer will do': async () => {
    await says('#forecast', 'The collection is balanced');
    await press('Stop balancer');
    await says('#forecast', 'The balancer is stopped');
    await client.db('admin').command({ addShardToZone: 'sh2', zone: 'east' });
    await client.db('admin').command({ updateZoneKeyRange: 'shop.orders', min: { k: 0 }, max: { k: 50 }, zone: 'east' });
    const { balancer } = await chunksOf(['--data', cluster.data]).one('shop.orders');
    assert.equal(balancer.next.length, 1);
    await says('#forecast', balancer.text);
    for (const [width, height] of [[390, 1300], [1280, 720]]) {
      await page.setViewportSize({ width, height });
      await redrawn();
      await snap(`forecast-${width}`);
      assert.ok(await page.locator('#forecast').evaluate(e => e.getBoundingClientRect().right <= innerWidth));
    }
  },
  'one of 400 chunks is measured when it is selected': async () => {
    await shardInto(client, 'shop.many', 400, 1);
    await client.db('shop').collection('many').insertOne({ customerId: 1500, text: 'x'.repeat(20480) });
    await page.selectOption('#collection', 'shop.many');
    await says('#what', '400 chunks');
    for (let i = 0; i < 2; i++) await page.locator('#space').press('ArrowRight');
    await says('#chunk', /From1000Below2000.*Size20 KiBFile.*sqlite/);
  },
};
