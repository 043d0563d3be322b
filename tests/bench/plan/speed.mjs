// Measures the speed and the memory of `shardlet plan`, and prints a table. Times are processor times.
//
//   node tests/bench/plan/speed.mjs
//
// STREAM_GB is the size of the generated stream (default: 20). If MONGODB and TOOLS name the directories of mongod and
// mongorestore, the last row compares the command with an analysis in MongoDB.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import zlib from 'node:zlib';
import { MongoClient } from 'mongodb';
import { findLine, generate, metadata, randomNumbers, toBson, writeCollection } from '../../support/datasets.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { command, eventually, resources } from '../mongodb/clusters.mjs';

const MB = 2 ** 20, BLOCK_DOCUMENTS = 32768, FILE_BLOCKS = 16, COLLECTIONS = 10000, LOG_MB = 200, REHEARSED_BLOCKS = 4, MAX_JSON_VALUES = 3e6;
const shardlet = path.resolve(process.env.BIN ?? 'build', 'shardlet');
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-plan.'));
process.once('exit', () => fs.rmSync(folder, { recursive: true }));

// Python reports the processor time and the peak memory of a child, which Node.js cannot.
const TIMER = `import os, subprocess, sys
child = subprocess.Popen(sys.argv[1:], stdout=subprocess.DEVNULL)
_, status, used = os.wait4(child.pid, 0)
print(used.ru_utime + used.ru_stime, used.ru_maxrss / 1024)
sys.exit(status != 0)`;

/** Runs a program, and returns its processor time in seconds and its peak memory in MB. `feed` writes its input. */
async function measure(words, feed) {
  const child = spawn('python3', ['-c', TIMER, ...words], { cwd: folder, stdio: ['pipe', 'pipe', 'inherit'] }), closed = once(child, 'close');
  let text = '';
  child.stdout.on('data', data => { text += data; });
  await feed?.(child.stdin);
  child.stdin.end();
  if ((await closed)[0]) throw new Error(`${words.join(' ')} failed.`);
  const [seconds, megabytes] = text.split(' ').map(Number);
  return { seconds, megabytes };
}

// A document has 1 KB in 15 fields. Its text is made of words, so that it compresses like real data.
const random = randomNumbers(2), below = n => Math.floor(n * random());
const words = Array.from({ length: 5000 }, () => below(2 ** 30).toString(36));
const documents = generate(i => ({
  tenant: `tenant${below(3) ? below(5000) : 0}`, customer: below(1e6), status: ['open', 'paid'][i % 2], createdAt: new Date(1e12 + 1000 * i),
  total: random(), address: { city: words[below(500)], street: words[below(5000)], zip: below(99999) }, tags: [words[below(9)], words[below(99)]],
  text: Array.from({ length: 115 }, () => words[below(5000)]).join(' '),
}), BLOCK_DOCUMENTS);
const block = toBson(documents), indexes = [{ key: { tenant: 1, createdAt: -1 } }, { key: { customer: 1 } }];

/** Returns the block with new values of _id and customer, so that the number of distinct values keeps growing. */
function nextBlock(number) {
  const bytes = Buffer.from(block), customerAt = block.indexOf('customer') - block.indexOf('tenant');
  for (let at = 0, i = number * BLOCK_DOCUMENTS; at < bytes.length; at += bytes.readInt32LE(at), i++) {
    bytes.writeUInt32BE(1700000000 + (i >> 2), at + 9);
    bytes.writeUInt32BE(i, at + 17);
    bytes.writeInt32LE(below(2 ** 30), bytes.indexOf('customer', at + customerAt) + 9);
  }
  return bytes;
}

const file = path.join(folder, 'dump/shop/orders.bson');
fs.mkdirSync(path.dirname(file), { recursive: true });
fs.writeFileSync(file.replace('.bson', '.metadata.json'), metadata('orders', indexes));
for (let i = 0; i < FILE_BLOCKS; i++) fs.appendFileSync(file, nextBlock(i));
fs.writeFileSync(path.join(folder, 'mongod.log'), documents.slice(0, 3000).map(({ tenant, customer }, i) => findLine('shop.orders', i % 3 ? { tenant } : { customer })).join(''));
const size = fs.statSync(file).size / MB, plan = [shardlet, 'plan', '--queries', 'mongod.log'];
const row = (name, figure, goal) => console.log(`| ${name} | ${figure} | ${goal} |`), speed = (megabytes, { seconds }) => `${Math.round(megabytes / seconds)} MB/s`;
console.log('| Row | Measurement | Goal |\n| --- | --- | --- |');

const whole = await measure([...plan, '--dump', 'dump', '--report', 'plan.json']);
row(`A dump of ${Math.round(size)} MB, including the evaluation`, `${speed(size, whole)}; cat: ${speed(size, await measure(['cat', file]))}`, '500 MB/s, or a third of cat');

fs.writeFileSync(path.join(folder, 'orders.bson.gz'), Buffer.concat(Array(FILE_BLOCKS).fill(execFileSync('gzip', { input: block, maxBuffer: block.length }))));
row('The same amount, compressed', `${speed(size, await measure([...plan, '--dump', 'orders.bson.gz']))}; gzip -dc: ${speed(size, await measure(['gzip', '-dc', 'orders.bson.gz']))}`, '80% of gzip -dc');

const recorded = zlib.gunzipSync(fs.readFileSync(new URL('../../tools/plan/fixtures/mongod.log.gz', import.meta.url))).toString();
const lines = `${recorded.split('\n').filter(line => line.includes('Slow query') && !line.includes('truncated')).join('\n')}\n`;
fs.writeFileSync(path.join(folder, 'large.log'), lines.repeat(LOG_MB * MB / lines.length));
row('A log of MongoDB 8.0 in which every line is an operation', speed(LOG_MB, await measure([shardlet, 'plan', '--queries', 'large.log'])), '100 MB/s');

fs.mkdirSync(path.join(folder, 'shop'));
fs.writeFileSync(path.join(folder, 'shop/orders.metadata.json'), metadata('orders', indexes));
for (let i = 0; i < REHEARSED_BLOCKS; i++) fs.appendFileSync(path.join(folder, 'shop/orders.bson'), nextBlock(i));
for (const growth of [100, 1000]) {
  const { seconds } = await measure([...plan, '--dump=shop', '--try', `--growth=${growth}`, '--shardKey=shop.orders={tenant: 1, _id: 1}']);
  row(`A rehearsal of ${Math.round(REHEARSED_BLOCKS * block.length / MB)} MB in about ${growth} chunks, including the cluster`, `${Math.round(seconds)} s`, '60 s');
}

const blocks = Math.ceil(Number(process.env.STREAM_GB ?? 20) * 1024 * MB / block.length);
const streamed = await measure([...plan, '--dump', '-'], async input => {
  for (let i = 0; i < blocks; i++) await new Promise(resolve => { input.write(nextBlock(i), resolve); });
});
row(`A stream of ${Math.round(blocks * block.length / MB / 1024)} GB from a pipe`, speed(blocks * block.length / MB, streamed), '500 MB/s');
row('Memory for the dump and for the stream', `${Math.round(whole.megabytes)} MB and ${Math.round(streamed.megabytes)} MB`, '256 MB');

for (let i = 0; i < COLLECTIONS; i++) writeCollection(path.join(folder, 'many'), `db${i % 100}`, `c${i}`, documents.slice(i, i + 3), indexes);
const many = await measure([shardlet, 'plan', '--dump', 'many', '--growth', '1000000', '--report', 'many.json', '--report', 'many.html']);
row('Memory for 10,000 collections', `${Math.round(many.megabytes)} MB`, '256 MB');

fs.writeFileSync(path.join(folder, 'wide.json'), `{"a": [${'"1234567",'.repeat(MAX_JSON_VALUES - 10)}1]}`);
row('Memory for a JSON document of 3 million strings', `${Math.round((await measure([shardlet, 'plan', '--dump', 'wide.json'])).megabytes)} MB`, '256 MB');

async function analyzeInMongoDB() {
  const port = await reservePorts(), keys = JSON.parse(fs.readFileSync(path.join(folder, 'plan.json'))).collections[0].candidates.map(({ key }) => key);
  const options = ['--port', port, '--bind_ip', '127.0.0.1', '--replSet', 'plan', '--wiredTigerCacheSizeGB', '1', '--dbpath', fs.mkdtempSync(`${folder}/db`)];
  const server = spawn(path.join(process.env.MONGODB, 'mongod'), options, { stdio: 'ignore' }), used = () => resources({ daemons: [server] }).processorMs / 1000;
  try {
    await eventually(() => command(port, { replSetInitiate: { _id: 'plan', members: [{ _id: 0, host: `127.0.0.1:${port}` }] }, $db: 'admin' }));
    await eventually(() => command(port, { create: 'ready', $db: 'shop' }));
    const before = used(), restore = await measure([path.join(process.env.TOOLS, 'mongorestore'), '--quiet', `--port=${port}`, '--noIndexRestore', 'dump']);
    const client = await new MongoClient(`mongodb://127.0.0.1:${port}/?directConnection=true`).connect();
    await client.db('shop').collection('orders').createIndexes(keys.filter(key => JSON.stringify(key) !== '{"_id":1}').map(key => ({ key })));
    for (const key of keys) await client.db('admin').command({ analyzeShardKey: 'shop.orders', key, readWriteDistribution: false });
    await client.close();
    return { seconds: used() - before + restore.seconds, keys: keys.length };
  } finally {
    server.kill('SIGKILL');
    await once(server, 'exit');
  }
}

if (process.env.MONGODB) {
  const { seconds, keys } = await analyzeInMongoDB();
  row(`Restoring the dump, indexing ${keys} keys and analyzeShardKey`, `${Math.round(seconds)} s, against ${whole.seconds.toFixed(2)} s: ${Math.round(seconds / whole.seconds)} times`, '20 times');
}
