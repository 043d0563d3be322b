// Records MongoDB's outcomes for recorded.test.mjs. BIN must be a directory with MongoDB's mongod and mongos.
//   BIN=/opt/mongodb-8.0.23/bin node tests/acceptance/interruptions/record.mjs
import fs from 'node:fs';
import { RECORD, commitTimeLimits, departedClients, failedStatements } from './cells.mjs';
import { Deployment, TOPOLOGIES } from './deployment.mjs';

const record = {};
for (const topology of TOPOLOGIES) {
  const d = await Deployment.start(topology, { members: 3 });
  record[topology] = {
    failedStatements: await failedStatements(d), departedClients: await departedClients(d, 2000), commitTimeLimits: await commitTimeLimits(d),
  };
  await Promise.all(d.cluster.clients.map(client => client.close()));
  await Promise.all(d.cluster.daemons.map(daemon => daemon.stop('SIGKILL')));
}
fs.writeFileSync(RECORD, `${JSON.stringify(record, null, 1)}\n`);
