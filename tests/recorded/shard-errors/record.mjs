// Records MongoDB's replies for shard-errors.test.mjs. The arguments may select operations.
import fs from 'node:fs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { OPERATIONS, RECORD, createCollection, faultsOf, runCell } from './cells.mjs';

// After an error, the router waits for the member's next hello, which by default takes up to ten seconds.
const promptHello = 'failpoint.overrideMaxAwaitTimeMS={mode: "alwaysOn", data: {maxAwaitTimeMS: 50}}';
const cluster = await Cluster.start({ mongodb: true, argv: ['--setParameter', 'enableTestCommands=1'], routerArgv: ['--setParameter', promptHello] });
await createCollection(cluster.client);
const record = JSON.parse(fs.readFileSync(RECORD, 'utf8')), chosen = process.argv.slice(2);
for (const operation of chosen.length ? chosen : Object.keys(OPERATIONS)) {
  record[operation] = {};
  for (const fault of faultsOf(operation)) record[operation][fault] = await runCell(cluster.routers[0].port, cluster.sets.sh1.members[0].port, operation, fault);
  fs.writeFileSync(RECORD, `${JSON.stringify(record, null, 1)}\n`);
}
await cluster.stop();
