// Writes down what a real MongoDB, with the shards sh1 and sh2, says in some scenes, or in all.
//
//   REAL_MONGODB_URI=mongodb://127.0.0.1:27017 node tests/acceptance/streams/record.mjs [SCENE...]
import fs from 'node:fs';
import { MongoClient } from 'mongodb';
import * as scenes from './scenes.mjs';
import { play } from './stage.mjs';

const router = new MongoClient(process.env.REAL_MONGODB_URI), { map } = await router.db('admin').command({ getShardMap: 1 });
const set = name => new MongoClient(`mongodb://${map[name].split('/')[1]}/`);
const clients = { router, cfg: set('config'), sh1: set('sh1'), sh2: set('sh2') };
// MongoDB would otherwise end a batch of deletes after 5 ms.
await clients.sh1.db('admin').command({ setParameter: 1, batchedDeletesTargetBatchTimeMS: 0 });
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(scenes))
  fs.writeFileSync(`${import.meta.dirname}/answers/${name}.txt`, `${(await play(clients, name, scenes[name])).join('\n')}\n`);
await Promise.all(Object.values(clients).map(c => c.close()));
