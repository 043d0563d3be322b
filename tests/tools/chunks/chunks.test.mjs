// `shardlet chunks` on a launcher's cluster.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, test } from 'node:test';
import { Long, MaxKey, MinKey, ObjectId, UUID } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { program, shardlet, start } from '../../support/program.mjs';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { chunksOf, compareWithCatalog, compareWithFiles, fileNames, outline, readFile } from './listing.mjs';

const { cluster, connect, member, stop } = await startForFaults({ routers: 2, setParameter: { rangeFileMergeIntervalSecs: 0 } });
after(stop);
const [first, second] = (await cluster.status()).filter(m => m.set === 'mongos').map(m => connect(`mongodb://${m.host}/`));
const shards = { sh1: await member('sh1', 'primary'), sh2: await member('sh2', 'primary') };
const admin = first.db('admin'), chunks = chunksOf(['--data', cluster.data]);
await admin.command({ balancerStop: 1 });
await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });

async function create(name, key = { k: 1 }, documents = range(100).map(k => ({ k }))) {
  const ns = `shop.${name}`;
  await admin.command({ shardCollection: ns, key });
  await first.db('shop').collection(name).insertMany(documents);
  return ns;
}
const split = (ns, k) => admin.command({ split: ns, middle: { k } });
const move = (ns, k, to, options) => admin.command({ moveChunk: ns, find: { k }, to, ...options });
const setOnShards = parameter => Promise.all(Object.values(shards).map(shard => shard.db('admin').command({ setParameter: 1, ...parameter })));
const tables = async ns => (await chunks.one(ns)).routers.map(({ name, table }) => `${name} ${table}`);

async function verified(ns, keyOf) {
  const listing = await chunks.one(ns);
  await compareWithCatalog(first, listing);
  await compareWithFiles(listing, keyOf);
  return listing;
}

async function assertFound(ns, text, isWanted) {
  const { file } = await chunks.one(ns, '--find', text);
  await untilNoError(async () => readFile(file).some(isWanted), `${text} in ${file}`);
}

test('the listing is right before, during and after a migration', quickToo(), async () => {
  const ns = await create('moved'), [file] = fileNames((await chunks.one(ns)).chunks[0]);
  await split(ns, 40);
  const before = await verified(ns);
  assert.deepEqual(before.chunks.map(fileNames), [[file], [file]]);

  const ranges = listing => [listing.chunks, listing.incoming, listing.orphans].map(outline);
  const stays = '-Infinity 40 sh1 40', onDonor = '40 Infinity sh1 60', onRecipient = '40 Infinity sh2 60';
  await cluster.hold('migration', 'caught-up');
  const migration = move(ns, 40, 'sh2');
  await cluster.held();
  for (const step of ['caught-up', 'critical-section', 'committed', 'unblocked']) {
    const hasMoved = ['committed', 'unblocked'].includes(step);
    assert.equal((await cluster.hold()).step, step);
    assert.deepEqual(ranges(await verified(ns)), hasMoved ? [[stays, onRecipient], [], [onDonor]] : [[stays, onDonor], [onRecipient], []], step);
    await cluster.release({ next: step !== 'unblocked' });
  }
  await migration;
  assert.match(await chunks.text(ns), /^ {2}\[40, MaxKey\) +- +sh1 +60 {2}\d+\.sqlite {2}orphans/m);

  await setOnShards({ orphanCleanupDelaySecs: 0 });
  await shards.sh1.db('admin').command({ cleanupOrphaned: ns });
  await setOnShards({ orphanCleanupDelaySecs: 900 });
  assert.deepEqual(ranges(await verified(ns)), [[stays, onRecipient], [], []]);
});

test('it reports stale routers, and refreshes no router and no shard', quickToo(), async () => {
  const ns = 'shop.stale', read = router => router.db('shop').collection('stale').countDocuments({ k: { $gte: 0 } });
  await first.db('shop').createCollection('stale');
  await read(second);
  await create('stale');
  assert.deepEqual(await tables(ns), ['mongos-1 current', 'mongos-2 stale']);
  await read(second);
  await split(ns, 50);
  assert.equal((await tables(ns))[1], 'mongos-2 compatible');
  await move(ns, 50, 'sh2');
  await read(first);
  await shards.sh2.db('admin').command({ flushRouterConfig: ns });

  const counters = () => Promise.all([first, second, shards.sh1, shards.sh2].map(async client => {
    const { catalogCache } = (await client.db('admin').command({ serverStatus: 1 })).shardingStatistics;
    assert.equal(typeof catalogCache.countFullRefreshesStarted, 'number');
    return [catalogCache.countFullRefreshesStarted, catalogCache.countIncrementalRefreshesStarted];
  }));
  const before = await counters();
  for (const { host } of (await cluster.status()).filter(m => m.set === 'mongos')) {
    const { routers } = await chunksOf(['--uri', `mongodb://${host}/`]).one(ns);
    assert.deepEqual(routers, [{ name: 'mongos-1', table: 'current', version: '2|1' }, { name: 'mongos-2', table: 'stale', version: '1|0' }]);
  }
  await chunks.text();
  assert.deepEqual(await counters(), before);
  await read(second);
  assert.equal((await tables(ns))[1], 'mongos-2 current');
  await second.db('admin').command({ flushRouterConfig: ns });
  assert.equal((await tables(ns))[1], 'mongos-2 none');
});

test('a hashed key is listed with and without its index', quickToo(), async () => {
  const ns = await create('hashed', { k: 'hashed' }), hashed = first.db('shop').collection('hashed');
  const hashes = new Map((await hashed.aggregate([{ $project: { k: 1, hash: { $toHashedIndexKey: '$k' } } }]).toArray()).map(d => [d.k, Number(d.hash)]));
  await split(ns, Long.fromString('4611686018427387904'));
  const listing = await verified(ns, doc => hashes.get(doc.k));
  assert.ok(listing.chunks.length === 3 && listing.chunks.every(chunk => chunk.documents > 10));
  for (const k of range(6)) await assertFound(ns, `{k: ${k}}`, doc => doc.k === k);
  await hashed.dropIndex('k_hashed');
  assert.deepEqual((await chunks.one(ns)).chunks, listing.chunks);
});

test('a merged chunk lists its files until they are merged too', quickToo(), async () => {
  const ns = await create('merged');
  for (const k of [20, 40, 60, 80]) await split(ns, k);
  for (const k of [20, 40, 60, 80]) await move(ns, k, 'sh2', { _waitForDelete: true });
  await admin.command({ mergeChunks: ns, bounds: [{ k: 20 }, { k: 60 }] });
  const before = (await verified(ns)).chunks[1];
  assert.deepEqual(before.files.map(file => file.documents), [20, 20]);
  for (const k of [39, 40]) await assertFound(ns, `{k: ${k}}`, doc => doc.k === k);

  await setOnShards({ rangeFileMergeIntervalSecs: 1 });
  await until(async () => new Set((await chunks.one(ns)).chunks.slice(1).flatMap(fileNames)).size === 1);
  await setOnShards({ rangeFileMergeIntervalSecs: 0 });
  const [merged] = fileNames((await verified(ns)).chunks[1]);
  assert.ok(!fileNames(before).includes(merged));
});

test('--find accepts the values of mongosh, and rejects a key without its first field', quickToo(), async () => {
  const id = new ObjectId(), uuid = new UUID(), date = new Date('2026-01-02T03:04:05Z');
  const values = [[`ObjectId('${id}')`, id], [`UUID("${uuid}")`, uuid], [`ISODate('${date.toISOString()}')`, date], ["Long('7')", 7], ['-1.5', -1.5],
    [String.raw`'it\'s "a": b'`, 'it\'s "a": b'], ['null', null], [`{"$oid": "${id}"}`, id]];
  const ns = await create('typed', { 'a.b': 1, k: 'hashed' }, values.map(([, k], i) => ({ _id: i, a: { b: 1 }, k })));
  await admin.command({ split: ns, middle: { 'a.b': 1, k: Long.ZERO } });
  await admin.command({ moveRange: ns, min: { 'a.b': 1, k: Long.ZERO }, toShard: 'sh2', waitForDelete: true });
  for (const [i, [text]] of values.entries()) await assertFound(ns, i % 2 ? `{a: {b: 1}, k: ${text}}` : `{'a.b': 1, k: ${text}, other: 1}`, doc => doc._id === i);
  assert.match(await chunks.text(ns, '--find', '{a.b: 1, k: 7}'), /stores the documents with this key in:\n\S+\.sqlite\n$/);
  for (const [words, code, message] of [
    [[ns, '--find', '{k: 7}'], 2, /needs the field a\.b/], [[ns, '--find', '{a.b: 1, k: {$gt: 1}}'], 2, /not a condition/],
    [[ns, '--find', '{a.b: 1, k: [1]}'], 2, /not a valid value/], [[ns, '--find', "{k: 'x}"], 2, /needs a document/],
    [['--find', '{k: 7}'], 2, /needs a collection/], [['orders'], 2, /with its database/],
    [['shop.absent'], 1, /no collection shop\.absent/], [['absent.c'], 1, /no collection absent\.c/],
  ]) {
    const result = await shardlet(['chunks', ...words, '--data', cluster.data]);
    assert.match(result.stderr, message);
    assert.equal(result.code, code, result.stderr);
  }
});

test('--find with a prefix lists every chunk that can hold it', quickToo(), async () => {
  const documents = range(40).map(i => ({ t: i % 4, k: i, n: i })), hashOf = async value =>
    (await admin.aggregate([{ $documents: [{ hash: { $toHashedIndexKey: value } }] }], { promoteLongs: false }).next()).hash;
  const listed = async (ns, text) => (await chunks.one(ns, '--find', text)).chunks.map(chunk => chunk.documents);
  const last = await create('hashedLast', { t: 1, k: 'hashed' }, documents), leading = await create('hashedFirst', { t: 'hashed', k: 1, n: 1 }, documents);
  for (const k of [new MinKey(), Long.ZERO, new MaxKey()]) await admin.command({ split: last, middle: { t: 1, k } });
  const halves = await listed(last, '{t: 1}');
  assert.deepEqual([halves.length, halves[0] + halves[1]], [2, 10]);
  assert.deepEqual(await listed(last, '{t: 2}'), [20]);
  assert.match(await chunks.text(last, '--find', '{t: 1}'), /2 chunks can hold documents with \{ t: 1 \}/);

  const t = await hashOf(2);
  for (const k of [new MinKey(), 10, 100]) await admin.command({ split: leading, middle: { t, k, n: new MinKey() } });
  assert.deepEqual((await listed(leading, '{t: 2}')).slice(0, -1), [2, 8]);
  assert.deepEqual(await listed(leading, '{t: 2, k: 10}'), [8]);
  assert.match((await shardlet(['chunks', leading, '--find', '{t: 2, n: 1}', '--data', cluster.data])).stderr, /needs the field k,/);
});

test('it shows the file of an unsharded collection only on request', quickToo(), async () => {
  const ns = 'shop.plain';
  await first.db('shop').collection('plain').insertMany(range(5).map(k => ({ k })));
  for (const shard of ['sh1', 'sh2']) {
    if (shard === 'sh2') await admin.command({ moveCollection: ns, toShard: shard });
    const listing = await chunks.one(ns);
    assert.deepEqual([listing.sharded, ...outline(listing.chunks)], [false, `-Infinity Infinity ${shard} 5`]);
    await compareWithFiles(listing);
    assert.ok(!(await chunks.all()).some(collection => collection.ns === ns));
  }
});

test('the table has paths that lead to the files, fits a terminal, and escapes keys', quickToo(), async () => {
  const ns = await create('text', { k: 1 }, [{ k: 1 }]);
  for (const k of ['a\x1b[2J', 'é'.repeat(100), new ObjectId(), new ObjectId()]) await split(ns, k);
  const { stdout } = await start(program, ['chunks', ns, '--data', cluster.data], { cwd: cluster.data }).done;
  assert.ok(stdout.includes('"a\\u001b[2J"') && stdout.split('\n').every(line => line.length <= 110), stdout);
  const [, file] = stdout.match(/ 1 {2}(\d+\.sqlite)$/m), [, directory] = stdout.match(/^ {2}sh1 +sh1 +(sh1\/\S+)$/m);
  await until(() => fs.existsSync(`${cluster.data}/${directory}/${file}`));
});

test('a shard and a router that are down are marked', async t => {
  const ns = await create('down');
  await split(ns, 50);
  await move(ns, 50, 'sh2');
  await cluster.kill('sh2');
  await cluster.kill('mongos-1');
  t.after(() => cluster.revive());
  const listing = await chunks.one(ns);
  assert.deepEqual(outline(listing.chunks), ['-Infinity 50 sh1 50', '50 Infinity sh2 undefined']);
  assert.deepEqual([listing.shards[1], listing.routers[0]], [{ name: 'sh2', error: 'sh2 is down.' }, { name: 'mongos-1', table: 'unknown' }]);
  assert.match(await chunks.text(ns), /^ {2}\[50, MaxKey\) +2\|0 +sh2 +\? +\? +shard unavailable$/m);
});
