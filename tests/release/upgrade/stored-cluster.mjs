// Starts a stored cluster, and lets its background tasks work on the data.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { connect } from '../../acceptance/generated/connection.mjs';
import { launchCluster } from '../../support/cluster.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { Server } from '../../support/server.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const setParameter = { syncFiles: false, logSizeKB: 1024, balancerRoundIntervalMs: 100, balancerMigrationsThrottlingMs: 0, autoMergerIntervalSecs: 1,
  minSnapshotHistoryWindowInSeconds: 0, orphanCleanupDelaySecs: 0, rangeDeleterBatchDelayMS: 0, rangeFileMergeIntervalSecs: 1, ttlMonitorSleepSecs: 1 };

export const find = async (run, db, name, filter, sort) => (await run(db, { find: name, filter, sort, batchSize: 1000 })).cursor.firstBatch;

export function unpack(archive) {
  const folder = newFolder('upgrade');
  execFileSync('tar', ['-xJf', archive, '-C', folder, '--no-same-owner']);
  return folder;
}

/** Returns the cluster's URI, and functions that run commands on its daemons. The launcher moves the cluster to reserved ports. */
export async function open(t, folder) {
  const cluster = await launchCluster({ data: `${folder}/data`, oplogSize: 1, setParameter }), router = connect(`127.0.0.1:${cluster.port}`, {});
  t.after(() => cluster.stop());
  const { map } = await router('admin', { getShardMap: 1 }), [cfg, sh1, sh2] = [map.config, map.sh1, map.sh2].map(host => connect(host, {}));
  return { uri: cluster.uri, router, cfg, sh1, sh2 };
}

export async function awaitRangeDeletions({ sh1, sh2 }) {
  for (const shard of [sh1, sh2]) await until(async () => !(await find(shard, 'config', 'rangeDeletions')).length, 'the orphans are deleted');
}

export async function databasesOf(run) {
  return (await run('admin', { listDatabases: 1, nameOnly: true })).databases.map(({ name }) => name).filter(name => !['admin', 'config', 'local'].includes(name));
}

export async function validate(run) {
  for (const db of await databasesOf(run)) {
    for (const { name } of (await run(db, { listCollections: 1, filter: { type: { $ne: 'view' } } })).cursor.firstBatch)
      assert.ok((await run(db, { validate: name })).valid, `${db}.${name} is invalid.`);
  }
}

/** Writes until the log has none of the release's entries. A new member must then copy the files. */
export async function trimLog(primary) {
  const write = () => primary('config', { update: 'filler', updates: [{ q: { _id: 0 }, u: { bytes: randomBytes(500000) }, upsert: true }] });
  const { operationTime } = await primary('admin', { appendOplogNote: 1, data: {} });
  for (let i = 0; i < 3; i++) await write();
  await untilNoError(async () => (await primary('local', { find: 'oplog.rs', limit: 1, projection: { ts: 1 } })).cursor.firstBatch[0].ts.greaterThan(operationTime) || !await write());
}

/** Adds an empty member to a set, and checks that it gets the primary's data. */
export async function checkNewMember(primary) {
  const { config } = await primary('admin', { replSetGetConfig: 1 });
  const member = await new Server(config.configsvr ? 'configsvr' : 'shardd', { argv: ['--replSet', config._id, '--setParameter', 'syncFiles=false'] }).start();
  const members = [...config.members, { _id: 9, host: member.hostPort, priority: 0, votes: 0 }], secondary = connect(member.hostPort, {});
  try {
    await primary('admin', { replSetReconfig: { ...config, version: config.version + 1, members } });
    await until(async () => (await secondary('admin', { hello: 1 })).secondary, 'the new member is a secondary');
    for (const db of config.configsvr ? ['admin', 'config'] : await databasesOf(primary))
      await until(async () => (await secondary(db, { dbHash: 1, $readPreference: { mode: 'secondary' } })).md5 === (await primary(db, { dbHash: 1 })).md5, `the new member has the database ${db}`);
  } finally {
    await member.stop('SIGKILL');
  }
}
