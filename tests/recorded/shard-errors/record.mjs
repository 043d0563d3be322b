// Records MongoDB's replies for shard-errors.test.mjs. BIN must be a directory with MongoDB's mongod and mongos.
//   BIN=/opt/mongodb-8.0.23/bin node tests/recorded/shard-errors/record.mjs [OPERATION...]
import fs from 'node:fs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { untilNoError } from '../../support/wait.mjs';
import { OPERATIONS, RECORD, createCollection, faultsOf, runCell } from './cells.mjs';

const cluster = new Cluster({ argv: ['--setParameter', 'enableTestCommands=1'] });

async function startSet(name, role) {
  const member = await cluster.daemon('mongod', name, ['--replSet', name, role, '--wiredTigerCacheSizeGB', '0.25']);
  await (await member.client()).db('admin').command({ replSetInitiate: { _id: name, configsvr: name === 'cfg', members: [{ _id: 0, host: member.hostPort }] } });
  return member;
}

try {
  const [config, ...shards] = await Promise.all([startSet('cfg', '--configsvr'), startSet('sh1', '--shardsvr'), startSet('sh2', '--shardsvr')]);
  // After an error, the router waits for the member's next hello, which by default takes up to ten seconds.
  const promptHello = 'failpoint.overrideMaxAwaitTimeMS={mode: "alwaysOn", data: {maxAwaitTimeMS: 50}}';
  const router = await cluster.daemon('mongos', 'mongos', ['--configdb', `cfg/${config.hostPort}`, '--setParameter', promptHello]), client = await router.client();
  for (const shard of shards) await untilNoError(() => client.db('admin').command({ addShard: `${shard.name}/${shard.hostPort}` }));
  await createCollection(client);
  const record = JSON.parse(fs.readFileSync(RECORD, 'utf8')), chosen = process.argv.slice(2);
  for (const operation of chosen.length ? chosen : Object.keys(OPERATIONS)) {
    record[operation] = {};
    for (const fault of faultsOf(operation)) record[operation][fault] = await runCell(router.port, shards[0].port, operation, fault);
    fs.writeFileSync(RECORD, `${JSON.stringify(record, null, 1)}\n`);
  }
} finally {
  await Promise.all(cluster.clients.map(client => client.close()));
  await Promise.all(cluster.daemons.map(daemon => daemon.stop('SIGKILL')));
}
