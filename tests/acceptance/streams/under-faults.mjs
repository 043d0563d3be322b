// A change stream of the Node.js driver is followed while documents are written, their ranges move, primaries are killed and
// the router as well. Told once and in order, and replayed, it gives the documents that are there in the end.
//
//   node tests/acceptance/streams/under-faults.mjs        BIN: the folder with the programs (build); SECONDS of writing (25); SEED
import { spawnSync } from 'node:child_process';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { bin, seed } from '../../support/environment.mjs';
import { newFolder } from '../../support/outcome.mjs';

const seconds = Number(process.env.SECONDS ?? 25), ids = 60, middle = ids / 2, lateMs = 120000;
let state = seed();
const random = n => { state = (state * 48271) % 2147483647; return state % n; };
const sleep = ms => new Promise(r => setTimeout(r, ms));
const work = newFolder('watch');

const cluster = await launchCluster({ data: work, shards: 2, members: 3, waitsForElections: true });
const shardlet = (...args) => {
  const r = spawnSync(`${bin}/shardlet`, [...args, '--data', work], { encoding: 'utf8' });
  if (r.status !== 0) throw new Error(`shardlet ${args.join(' ')}: ${r.stdout}${r.stderr}`);
};

/** Each version of a document follows the one before; a delete ends it. */
class Replay {
  documents = new Map();
  events = 0;
  take(e) {
    const id = e.documentKey?._id, before = this.documents.get(id), wrong = why => { throw new Error(`${why}: ${JSON.stringify(e)} after ${JSON.stringify(before)}`); };
    this.events++;
    if (e.operationType === 'insert') {
      if (before) wrong('inserted twice');
      this.documents.set(id, e.fullDocument);
    } else if (e.operationType === 'update') {
      const { updatedFields, removedFields } = e.updateDescription;
      if (!before || updatedFields.v !== before.v + 1) wrong('an event is missing, or came twice');
      const after = { ...before, ...updatedFields };
      for (const field of removedFields) delete after[field];
      this.documents.set(id, after);
    } else if (e.operationType === 'delete') {
      if (!before) wrong('deleted twice');
      this.documents.delete(id);
    } else wrong('not expected');
  }
}

async function follow(client, replay) {
  const stream = client.db('test').collection('items').watch();
  for await (const e of stream) {
    if (e.documentKey?._id === -1) break; // the last one
    replay.take(e);
  }
  await stream.close();
}

async function write(items, until) {
  let n = 0;
  while (Date.now() < until) {
    const _id = random(ids), what = random(10);
    try {
      if (what < 2) await items.deleteOne({ _id, k: _id });
      else if (what < 5) await items.updateOne({ _id, k: _id }, { $inc: { v: 1 }, $set: { [`f${random(3)}`]: n } });
      else if (what < 6) await items.updateOne({ _id, k: _id }, { $inc: { v: 1 }, $unset: { f0: 1 } });
      else await items.updateOne({ _id, k: _id }, { $inc: { v: 1 }, $set: { n } }, { upsert: true });
      n++;
    } catch { await sleep(100); } // whatever became of it, the stream tells
  }
  return n;
}

async function disturb(admin, until) {
  const faults = [() => shardlet('kill', 'sh1-primary'), () => shardlet('kill', 'mongos'), () => shardlet('kill', 'sh2-primary')];
  for (let i = 0; Date.now() < until; i++) {
    for (const toShard of ['sh2', 'sh1'])
      await admin.command({ moveRange: 'test.items', min: { k: middle }, toShard, _waitForDelete: true }).catch(() => sleep(500));
    if (i % 2 === 0) {
      faults[(i / 2) % faults.length]();
      await sleep(500);
      shardlet('revive');
    }
  }
}

async function main() {
  const client = new MongoClient(`mongodb://127.0.0.1:${cluster.port}/`, { serverSelectionTimeoutMS: 60000 });
  const admin = client.db('admin'), items = client.db('test').collection('items');
  await admin.command({ enableSharding: 'test', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'test.items', key: { k: 1 } });
  await admin.command({ split: 'test.items', middle: { k: middle } });
  const replay = new Replay(), until = Date.now() + seconds * 1000;
  const following = follow(client, replay);
  await sleep(1000);
  const [writes] = await Promise.all([write(items, until), disturb(admin, until)]);
  for (let told = false; !told;) told = await items.insertOne({ _id: -1, k: -1 }).then(() => true, e => e.code === 11000 || sleep(200).then(() => false));
  await Promise.race([following, sleep(lateMs).then(() => { throw new Error('the stream does not get to the last document'); })]);
  const there = await items.find({ _id: { $gte: 0 } }).sort({ _id: 1 }).toArray();
  const told = [...replay.documents.values()].sort((a, b) => a._id - b._id);
  const sorted = list => JSON.stringify(list.map(d => Object.fromEntries(Object.entries(d).sort())));
  if (sorted(there) !== sorted(told)) throw new Error(`what the stream told is not what is there:\n${sorted(told)}\n${sorted(there)}`);
  console.log(`${writes} writes, ${replay.events} events, ${there.length} documents: told once, in order`);
  await client.close();
}

let failed = false;
await main().catch(e => { failed = true; console.error(e.stack); });
await cluster.stop();
process.exit(failed ? 1 : 0);
