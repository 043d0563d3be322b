// The commands that the collectors of Percona's mongodb_exporter give, and the BSON types of what they read: Go is strict about those.
// Written after reading its source of August 2026. The program itself is not run, and its collector for Percona's backup agent is left out.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../support/wait.mjs';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, member, sharded } = await start({ members: 2 });
const c = await sharded('seen', range(200).map(_id => ({ _id })));
const daemons = { router, shard: await member('sh1'), secondary: await member('sh1', 'secondary'), config: await member('cfg') };
const exact = { promoteValues: false }, typeOf = value => value?._bsontype ?? value?.constructor.name;

/** types: paths with spaces between, by their type. `*` is every element, of which there has to be one. */
function reads(doc, types) {
  const wrong = Object.entries(types).flatMap(([type, paths]) => paths.split(/\s+/).flatMap(path => {
    const found = path.split('/').reduce((all, name) => all.flatMap(v => name === '*' ? Object.values(v ?? {}) : [v?.[name]]), [doc]).map(typeOf);
    return found.length && found.every(t => (type === 'number' ? ['Int32', 'Long', 'Double'] : [type]).includes(t)) ? [] : [`${path} is ${found}, not ${type}`];
  }));
  assert.deepEqual(wrong, []);
}

for (const [name, client] of Object.entries(daemons)) {
  const routes = client === router, ask = (command, db = 'admin') => client.db(db).command(command, exact);
  const rows = (db, collection, ...stages) => client.db(db).collection(collection).aggregate(stages, exact).toArray();

  test(`${name}: labels and versions`, async () => {
    reads(await ask({ isMaster: 1 }), { Boolean: 'ismaster', String: routes ? 'msg' : 'setName me hosts/*' });
    reads(await ask({ getCmdLineOpts: '1' }), { String: `parsed/sharding/${routes ? 'configDB' : 'clusterRole'}` });
    reads(await ask({ buildInfo: 1 }), { String: 'version', Int32: 'versionArray/*', Array: 'modules' });
    reads(await ask({ getParameter: 1, featureCompatibilityVersion: 1 }), { String: 'featureCompatibilityVersion/version' });
    if (routes || name === 'config') reads(await rows('config', 'version'), { Int32: '0/_id', ObjectId: '0/clusterId' });
    else reads(await rows('admin', 'system.version', { $match: { _id: 'shardIdentity' } }), { ObjectId: '0/clusterId', String: '0/shardName 0/configsvrConnectionString' });
  });

  test(`${name}: diagnostic data`, async () => {
    const { data } = await ask({ getDiagnosticData: '1' }), { serverStatus, replSetGetStatus } = Object.assign({}, ...Object.values(data));
    reads(data, { Object: 'common' });
    reads(serverStatus, { number: `uptime asserts/* connections/current connections/available connections/totalCreated extra_info/page_faults mem/resident mem/virtual
      network/bytesIn network/bytesOut network/numRequests opcounters/* opLatencies/*/ops opLatencies/*/latency metrics/cursor/open/total metrics/cursor/timedOut` });
    if (routes) return;
    reads(replSetGetStatus, { Date: 'date members/*/optimeDate' });
    reads(serverStatus, { String: 'storageEngine/name', number: `globalLock/activeClients/* globalLock/currentQueue/* metrics/document/* metrics/operation/scanAndOrder
      metrics/queryExecutor/scanned metrics/queryExecutor/scannedObjects metrics/ttl/passes metrics/ttl/deletedDocuments` });
  });

  test(`${name}: databases, collections and indexes`, async () => {
    const { databases } = await ask({ listDatabases: 1, nameOnly: true, authorizedDatabases: true, filter: { $and: [{ name: { $ne: 'local' } }] } });
    for (const { name: db } of databases) {
      const stats = await ask({ dbStats: 1, scale: 1, freeStorage: 1 }, db), filter = { $or: [{ name: /./i }], type: { $in: ['collection', 'timeseries'] } };
      for (const part of [stats, ...routes && db === 'seen' ? Object.values(stats.raw) : []]) reads(part, { String: 'db', number: 'collections objects dataSize indexes indexSize' });
      for (const one of await client.db(db).listCollections(filter, { nameOnly: true, authorizedCollections: true }).toArray()) {
        if (one.name === 'system.profile') continue; // It has no index.
        const parts = await rows(db, one.name, { $collStats: { latencyStats: { histograms: false }, storageStats: { scale: 1 } } },
          { $project: { 'storageStats.wiredTiger': 0, 'storageStats.indexDetails': 0 } });
        reads(parts, { number: '*/latencyStats/*/ops */storageStats/size */storageStats/count */storageStats/indexSizes/*', ...routes && db === 'seen' && { String: '*/shard' } });
        reads(await rows(db, one.name, { $indexStats: {} }), { String: '*/name', Long: '*/accesses/ops' });
      }
    }
  });

  // A router reads the profile of the database's primary shard, and the config servers have no such database.
  test(`${name}: the profiler's entries since the last collection`, async () => {
    const db = name === 'config' ? 'config' : 'seen', profiled = (routes ? daemons.shard : client).db(db, { readPreference: 'primaryPreferred' });
    const countSince = time => client.db(db).collection('system.profile').countDocuments({ ts: { $gte: time }, 'command.comment': name });
    const before = new Date();
    await profiled.command({ profile: 2 });
    for (const _id of [1, 2]) await profiled.collection('c').findOne({ _id }, { comment: name });
    await profiled.command({ profile: 0 });
    await until(async () => await countSince(before) === 2);
    assert.equal(await countSince(new Date(Date.now() + 1)), 0);
  });

  test(`${name}: operations`, async () => {
    const slow = { currentOp: true, active: true, op: { $ne: '' }, ns: { $ne: '', $not: { $regex: '^admin.*|^local.*' } }, microsecs_running: { $exists: true, $gte: 0 } };
    reads(await ask(slow), { Array: 'inprog' });
    reads(await ask({ ...slow, ns: /^admin/ }), { String: 'inprog/*/ns inprog/*/op inprog/*/desc', Long: 'inprog/*/microsecs_running', ...!routes && { Int32: 'inprog/*/opid' } });
  });

  if (routes) continue;
  test(`${name}: its set, its log and top`, async () => {
    const status = await until(() => ask({ replSetGetStatus: '1' }).then(s => s.members.some(m => m.stateStr === 'PRIMARY') && s));
    const { config } = await ask({ replSetGetConfig: '1' });
    reads(status, { String: 'set', Date: 'date', number: 'myState term heartbeatIntervalMillis' });
    reads(status.members, { String: '*/name */stateStr', Date: '*/optimeDate', number: '*/_id */health */state */uptime */configVersion' });
    reads(status.members.filter(m => !m.self), { Date: '*/lastHeartbeat */lastHeartbeatRecv', number: '*/pingMs' });
    reads(status.members.filter(m => m.stateStr === 'PRIMARY'), { Timestamp: '*/electionTime', Date: '*/electionDate' });
    reads(config, { String: '_id', number: 'version protocolVersion settings/electionTimeoutMillis', ObjectId: 'settings/replicaSetId' });
    reads(config.members, { String: '*/host', number: '*/_id */votes */priority', Boolean: '*/arbiterOnly */hidden */buildIndexes', Object: '*/tags' });
    for (const $natural of [1, -1]) reads(await client.db('local').collection('oplog.rs').findOne({}, { sort: { $natural } }), { Timestamp: 'ts' });
    reads(Object.values((await ask({ top: '1' })).totals).filter(v => typeof v !== 'string'), { number: '*/*/time */*/count' });
  });
}

test('router: shards, chunks and the balancer', async () => {
  const config = router.db('config'), count = (name, $match, _id) => config.collection(name).aggregate([{ $match }, { $group: { _id, n: { $sum: 1 } } }], exact).toArray();
  const row = await config.collection('collections').findOne({ _id: { $regex: `^${c.dbName}.`, $options: 'i' } });
  reads(row, { Timestamp: 'timestamp', Binary: 'uuid' });
  for (const filter of [{}, { uuid: row.uuid }]) reads(await count('chunks', filter, '$shard'), { String: '0/_id 1/_id', Int32: '*/n' });
  reads(await count('changelog', { time: { $gt: new Date(0) } }, { event: '$what', note: '$details.note' }), { String: '*/_id/event', number: '*/n' });
  for (const [name, filter, n] of [['shards', {}, 2], ['shards', { draining: true }, 0], ['databases', { partitioned: true }, 0], ['collections', { dropped: false }, 0]])
    assert.equal(await config.collection(name).countDocuments(filter), n);
  reads(await router.db('admin').command({ balancerStatus: '1' }), { String: 'mode', Boolean: 'inBalancerRound' });
});
