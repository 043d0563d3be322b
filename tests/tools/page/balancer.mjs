// The balancer's migrations of a user's collection.
import assert from 'node:assert/strict';
import { startCluster } from '../../support/cluster.mjs';
import { happened, open, page, says, sees, snap } from './browser.mjs';

let cluster;
const admin = command => cluster.client.db('admin').command(command);

export const stop = () => cluster.stop();

export const steps = {
  'the page does not open on the collection of shardlet watch': async () => {
    cluster = await startCluster(2, 3);
    await admin({ shardCollection: 'shardlet_watch_1.writes', key: { _id: 1 } });
    await open(cluster.port);
    await sees('None of your collections is sharded yet');
    await says('#collection', 'Writes of shardlet watch');
  },
  'the page follows the balancer to another collection': async () => {
    await admin({ shardCollection: 'test.c', key: { _id: 1 } });
    await sees('1 chunk on 1 shard');
    assert.doesNotMatch(await page.evaluate(() => String(globalThis.said)), /is not a sharded collection/);
    await admin({ shardCollection: 'test.big', key: { _id: 1 } });
    await says('#collection', 'test.big');
    await cluster.client.db('test').collection('big').insertMany(Array.from({ length: 600 }, (_, _id) => ({ _id, text: 'x'.repeat(10000) })));
    await admin({ configureCollectionBalancing: 'test.big', chunkSize: 1 });
    await happened('of test.big migrated');
    assert.equal(await page.locator('#collection').inputValue(), 'test.big');
  },
  'it keeps a collection that the user has selected, and offers the other': async () => {
    await page.selectOption('#collection', 'test.c');
    await admin({ balancerStop: 1 });
    await cluster.client.db('test').collection('big').insertMany(Array.from({ length: 1200 }, (_, i) => ({ _id: 600 + i, text: 'x'.repeat(10000) })));
    await Promise.all([says('#detour', 'Follow test.big'), admin({ balancerStart: 1 })]);
    assert.equal(await page.locator('#collection').inputValue(), 'test.c');
    await snap('follow');
  },
};
