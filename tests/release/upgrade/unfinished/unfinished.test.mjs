// The background tasks complete the work that a release has left, and they handle the states that the changelog warns about.
// record.mjs has written the archives.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { MaxKey, MinKey } from 'mongodb';
import { connect } from '../../../acceptance/generated/connection.mjs';
import { Server } from '../../../support/server.mjs';
import { until } from '../../../support/wait.mjs';
import { awaitRangeDeletions, checkNewMember, find, open, trimLog, unpack, validate } from '../stored-cluster.mjs';

const ALL = [...Array(12).keys()], ODD = ALL.filter(k => k % 2);
const keys = async (run, name, filter, db = 'old') => (await find(run, db, name, filter, { k: 1 })).map(document => document.k);

async function chunks(router, name) {
  const [{ uuid }] = await find(router, 'config', 'collections', { _id: `old.${name}` });
  return (await find(router, 'config', 'chunks', { uuid }, { min: 1 })).map(({ min, shard }) => `${min.k._bsontype ?? min.k} ${shard}`);
}

async function checkExpiry(run) {
  for (const [name, expected] of Object.entries({ ttl: ODD, ttlPartial: [0, ...ODD], ttlSeries: ODD, ttlClustered: ODD })) {
    await until(async () => (await keys(run, name)).length <= expected.length, `the documents of ${name} expire`);
    assert.deepEqual(await keys(run, name), expected);
  }
}

async function checkInterruptedOperations({ router, sh1, sh2 }) {
  const contents = { 'old.committed': ALL.slice(1, -1), 'old.undecided': ALL, 'old.migrated': ALL, 'drop.c': [], 'rename.from': [], 'rename.to': ALL, 'reshard.c': ALL };
  for (const [ns, expected] of Object.entries(contents)) {
    const [db, name] = ns.split('.');
    // The write waits for the locks and the critical sections of the interrupted operation.
    await router(db, { update: name, updates: [{ q: {}, u: { $set: { seen: true } }, multi: true }] });
    assert.deepEqual(await keys(router, name, { seen: true }, db), expected, ns);
  }
  for (const shard of [sh1, sh2]) {
    for (const [db, names] of Object.entries({ drop: '', rename: 'to', reshard: 'c' }))
      await until(async () => `${(await shard(db, { listCollections: 1 })).cursor.firstBatch.map(row => row.name)}` === names, `the ${db} has left no other collection`);
  }
  assert.deepEqual((await find(router, 'config', 'collections', { _id: 'reshard.c' }))[0].key, { _id: 'hashed' });
  assert.deepEqual(await keys(sh2, 'migrated'), ALL.slice(3));
}

async function checkBalancer({ router }) {
  await router('admin', { reshardCollection: 'old.zonedResharded', key: { k: 1, j: 1 }, forceRedistribution: true, numInitialChunks: 1 });
  await router('old', { createIndexes: 'zonedRefined', indexes: [{ key: { k: 1, j: 1, _id: 1 }, name: 'refined' }] });
  await router('admin', { refineCollectionShardKey: 'old.zonedRefined', key: { k: 1, j: 1, _id: 1 } });
  await router('admin', { balancerStart: 1 });
  const names = ['zoned', 'zonedResharded', 'zonedRefined'];
  for (const name of names) await until(async () => (await router('admin', { balancerCollectionStatus: `old.${name}` })).balancerCompliant, `${name} is balanced`);
  await until(async () => (await chunks(router, 'fragments')).length === 3, 'the auto-merger has run');
  await router('admin', { balancerStop: 1 });
  for (const name of names) {
    // If a merge crossed a zone's bound, the balancer and the auto-merger would undo each other's work forever.
    await router('admin', { mergeAllChunksOnShard: `old.${name}`, shard: 'sh2' });
    assert.deepEqual((await chunks(router, name)).slice(1, -1), ['0 sh1', '3 sh2', '6 sh2'], name);
    assert.deepEqual(await keys(router, name), ALL);
  }
}

/** Follows the changelog's advice for zones with incomplete bounds. */
async function repairZones({ router }, expected) {
  const findings = async () => (await router('old', { checkMetadataConsistency: 1 })).cursor.firstBatch.map(finding => finding.type);
  assert.deepEqual(await findings(), Array(expected).fill('CorruptedZoneShardKey'));
  const zones = await find(router, 'config', 'tags', { ns: 'old.zoned' });
  for (const { ns, min, max } of zones) await router('admin', { updateZoneKeyRange: ns, min, max, zone: null });
  for (const { ns, min, max, tag } of zones) await router('admin', { updateZoneKeyRange: ns, min, max, zone: tag });
  assert.deepEqual(await findings(), []);
}

/** The recipient creates its collection with the current version, but it must treat the meta field as the donor does. */
async function checkSeries({ router }, sortsMeta) {
  const [{ _id: ns, key }] = await find(router, 'config', 'collections', { _id: /series$/ }), [field] = Object.keys(key), meta = { b: 2, a: 1 };
  const insert = k => router('old', { insert: 'series', documents: [{ k, at: new Date(), meta }] });
  await insert(12);
  await router('admin', { moveRange: ns, min: { [field]: new MinKey() }, max: { [field]: new MaxKey() }, toShard: 'sh2' });
  await insert(13);
  assert.deepEqual(await keys(router, 'series', { meta: sortsMeta ? { a: 1, b: 2 } : meta }), [...sortsMeta ? ALL : ODD, 12, 13]);
}

async function checkCleanup(cluster, folder) {
  const { sh1, sh2 } = cluster;
  await awaitRangeDeletions(cluster);
  await until(() => /Merged range files.*old\.fragments/.test(fs.readFileSync(`${folder}/data/sh2.log`, 'utf8')), 'the range files are merged');
  assert.deepEqual([await keys(sh1, 'fragments'), await keys(sh2, 'fragments')], [[0, 1, 10, 11], ALL.slice(2, 10)]);
}

for (const archive of fs.readdirSync(import.meta.dirname).filter(name => name.endsWith('.tar.xz'))) {
  const version = path.basename(archive, '.tar.xz'), folder = unpack(path.join(import.meta.dirname, archive));
  const isBefore = other => version.localeCompare(other, 'en', { numeric: true }) < 0;

  test(`a cluster continues the work of version ${version}`, async t => {
    const cluster = await open(t, folder);
    await checkInterruptedOperations(cluster);
    await checkExpiry(cluster.router);
    await checkBalancer(cluster);
    await repairZones(cluster, isBefore('0.6') ? 3 : 0);
    await checkSeries(cluster, !isBefore('0.3'));
    await checkCleanup(cluster, folder);
    await validate(cluster.router);
    await checkNewMember(cluster.cfg);
  });

  test(`a replica set of version ${version} expires its documents, trims its log and grows`, async t => {
    const argv = ['--replSet', 'set', '--oplogSize', 1, '--setParameter', 'ttlMonitorSleepSecs=1', '--setParameter', 'logSizeKB=1024'];
    const member = await new Server('shardd', { folder, name: 'set', argv }).launch(), run = connect(member.hostPort, {});
    t.after(() => member.stop());
    await run('admin', { replSetReconfig: { _id: 'set', version: 2, members: [{ _id: 0, host: member.hostPort }] }, force: true });
    await until(async () => (await run('admin', { hello: 1 })).isWritablePrimary);
    await checkExpiry(run);
    await trimLog(run);
    await checkNewMember(run);
  });
}
