// Records MongoDB's answers in the scenes that the arguments name, or in all.
import fs from 'node:fs';
import { Cluster } from '../../support/manual-cluster.mjs';
import * as scenes from './scenes.mjs';
import { play } from './stage.mjs';

const cluster = await Cluster.start({ mongodb: true, argv: ['--setParameter', 'enableTestCommands=1'] }), clients = { router: cluster.client };
for (const { name, members } of Object.values(cluster.sets)) clients[name] = await members[0].client({ directConnection: false });
// MongoDB would otherwise end a batch of deletes after 5 ms.
await clients.sh1.db('admin').command({ setParameter: 1, batchedDeletesTargetBatchTimeMS: 0 });
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(scenes))
  fs.writeFileSync(`${import.meta.dirname}/answers/${name}.txt`, `${(await play(clients, name, scenes[name])).join('\n')}\n`);
await cluster.stop();
