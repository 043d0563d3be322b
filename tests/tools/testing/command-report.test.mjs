// The report's formats, and the commands for a running cluster.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { until } from '../../support/wait.mjs';
import { expectExit, read, shardlet, work, write } from '../../support/program.mjs';

const hostile = '<img src=x>&amp;|*a*[b](c)`d`"e": #f\x1b[2J\u009b\x7f\u202e\n';
const collection = `o${hostile}`, field = `f${hostile}Id`;
const config = write('options.yaml', `# the size
shards: 1
shardKeys:
  shop.orders: {ignored: 1}
  shop.users: {email: hashed}
# the end
strict: yes
`);
process.env.MONGO_INITDB_ROOT_USERNAME = 'ro,ot';
process.env.MONGO_INITDB_ROOT_PASSWORD = 'pass word';
process.env.SHARDLET_SHARD_ALL = '1';
const cluster = await launchCluster({
  config: `${work}/${write('auth.yaml', `${read(config)}auth: true\n`)}`, shards: 2, routers: 2, shardKeys: { 'shop.orders': { customerId: 1 } },
  setParameter: { ttlMonitorSleepSecs: 3600, cursorTimeoutMillis: 700000 }, failOn: 'broadcast-write', report: `${work}/at-stop.json`,
});
const uri = cluster.uri.replace('//', '//ro%2Cot:pass%20word@'), selected = ['--data', cluster.data];
const client = new MongoClient(uri, { appName: 'tests' }), db = client.db('shop');
after(() => client.close());

await cluster.label(hostile);
await db.collection(collection).insertOne({ [field]: 'private' });
for (let i = 0; i < 10; i++) await db.collection(collection).updateOne({ [field]: 'private' }, { $set: { i } });
await expectExit(0, ['label', ...selected]);
await db.collection('orders').insertOne({ customerId: 1 });
await db.collection('orders').findOne({ note: { $regex: 'private', $options: 'i' }, at: { $type: 'date' } });
await db.collection('users').insertOne({ email: 'private' });

function assertPlain(text) {
  assert.doesNotMatch(text.replaceAll('\n', ''), /[\p{Cc}\u202e]|private/u);
}

test('the options of all sources are combined', async () => {
  assert.deepEqual((await cluster.status()).map(member => member.name), ['cfg', 'sh1', 'sh2', 'mongos-1', 'mongos-2']);
  const keys = Object.fromEntries((await cluster.report()).collections.map(({ ns, key }) => [ns, key]));
  assert.deepEqual(keys, { 'shop.orders': { customerId: 1 }, 'shop.users': { email: 'hashed' }, [`shop.${collection}`]: { _id: 'hashed' } });
  assert.equal((await client.db('admin').command({ getParameter: 1, cursorTimeoutMillis: 1 })).cursorTimeoutMillis, 700000);
  assert.match(read(`${cluster.data.slice(work.length)}/sh1.command`), /ttlMonitorSleepSecs=3600/);
});

test('names and labels remain plain text in every format', async () => {
  const files = ['r.json', 'r.xml', 'r.md', 'r.html', 'r.sarif'];
  assertPlain(await expectExit(1, ['report', ...selected, '--failOn', 'broadcast-write', ...files.flatMap(file => ['--report', file])]));
  for (const file of files) assertPlain(read(file));

  const finding = JSON.parse(read('r.json')).findings.find(f => f.kind === 'broadcast-write');
  assert.deepEqual([finding.ns, finding.shape, finding.labels, finding.count], [`shop.${collection}`, { [field]: '?' }, [hostile], 10]);
  for (const file of files.slice(1, -1)) {
    assert.doesNotMatch(read(file), /<img/);
    assert.match(read(file), /&lt;img src=x&gt;&amp;amp;/);
  }
  for (const { message, locations } of JSON.parse(read('r.sarif')).runs[0].results) {
    assert.match(message.text, /\{\{/);
    assert.doesNotMatch(message.text.replaceAll(/\{\{|\}\}/g, ''), /[{}]/);
    assert.deepEqual(locations[0].physicalLocation, { artifactLocation: { uri: '.' } });
  }
  assert.match(read('r.xml'), /failures="1"/);
  assert.equal(read('r.xml').match(/<testcase classname="[^"]*" name="[^"]*">/g).length, read('r.xml').match(/<testcase/g).length);
  assert.doesNotMatch(read('r.html'), /<script|<link|https?:/);
  assert.doesNotMatch(read('r.md'), /\[b\]|\*a\*|`d`|amp;\|/);
});

test('a baseline may contain shapes that look like Extended JSON', async () => {
  assert.match(read('r.json'), /"\$type"/);
  await expectExit(0, ['report', ...selected, '--failOn', 'all', '--baseline', 'r.json']);
  await db.collection('orders').deleteMany({ status: 'new' });
  const { findings } = await cluster.report({ failOn: 'all', baseline: `${work}/r.json` });
  assert.deepEqual(findings.filter(f => f.fails).map(f => f.method), ['deleteMany']);
});

test('--saveKeys updates a configuration file, which --config reads back', async () => {
  await expectExit(0, ['report', ...selected, '--saveKeys', config]);
  const saved = read(config);
  assertPlain(saved);
  assert.match(saved, /^# the size\nshards: 1\nshardKeys:\n( {2}".*\n){3}# the end\nstrict: yes\n$/);
  write('settings.mjs', `import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI);
    console.log(JSON.stringify((await client.db('admin').command({ shardletConfigure: 1 })).shardKeys));
    await client.close();`);
  const { stdout } = await shardlet(['test', '--config', config, '--auth=false', '--', process.execPath, 'settings.mjs']);
  assert.deepEqual(JSON.parse(stdout).find(rule => rule.pattern === `shop.${collection}`).key, { [field]: 1 });
});

test('--uri reaches a router without the launcher', async () => {
  const direct = JSON.parse(await expectExit(0, ['report', '--json', '--uri', uri]));
  assert.deepEqual(direct.findings.map(f => f.id), (await cluster.report()).findings.map(f => f.id));
  assert.equal((await shardlet(['report', '--uri', uri.replace('word', 'port')])).code, 1);
  assert.equal((await shardlet(['reset', '--uri', cluster.uri])).code, 1);
});

test('expire and reset', async () => {
  const sessions = db.collection('sessions');
  await sessions.createIndex({ at: 1 }, { expireAfterSeconds: 60 });
  await sessions.insertMany([{ at: new Date(0) }, { at: new Date() }]);
  await cluster.expire();
  assert.equal(await sessions.countDocuments(), 1);
  assert.equal(JSON.parse(await expectExit(0, ['reset', '--json', '--uri', uri])).ok, true);
  assert.equal(await sessions.countDocuments(), 0);
});

test('shardlet logs escapes control characters', async () => {
  const text = await until(async () => (await expectExit(0, ['logs', ...selected])).match(/.*img src.*/)?.[0]);
  assert.match(text, /\\u009b\\u007f\\u202e/);
});

test('stopping the cluster writes the report and applies failOn', async () => {
  await client.close();
  await assert.rejects(cluster.stop());
  assert.equal(JSON.parse(read('at-stop.json')).findings.filter(f => f.fails).length, 2);
});
