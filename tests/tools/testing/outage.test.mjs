// The example deploy/examples/outage, with a small service that follows a change stream.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { bin, root } from '../../support/environment.mjs';
import { program, start, work, write } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';

const script = path.join(root, 'deploy/examples/outage/outage.sh');
const manual = fs.readFileSync(path.join(root, 'deploy/docs/failover-bugs.md'), 'utf8');
const reopeningLoop = manual.match(/^\+for \(let resumeAfter[^`]*/m)[0].replace(/^\+/gm, '');

// The service copies each order's _id into a file. The check inserts an order and waits for that file.
const service = (name, follow, options = {}) => write(`${name}.mjs`, `
  import fs from 'node:fs';
  import { setTimeout } from 'node:timers/promises';
  import { MongoClient } from 'mongodb';
  fs.writeFileSync('pid', String(process.pid));
  const orders = new MongoClient(process.env.MONGODB_URI, ${JSON.stringify(options)}).db('shop').collection('orders');
  const handle = event => fs.writeFileSync('seen-' + event.documentKey._id, '');
  setInterval(() => {}, 1000); // stands for the service's port
  ${follow}`);
write('check.mjs', `
  import fs from 'node:fs';
  import { setTimeout } from 'node:timers/promises';
  import { MongoClient } from 'mongodb';
  const client = new MongoClient(process.env.MONGODB_URI), { insertedId } = await client.db('shop').collection('orders').insertOne({});
  for (let i = 0; i < 50 && !fs.existsSync('seen-' + insertedId); i++) await setTimeout(100);
  process.exit(fs.existsSync('seen-' + insertedId) ? 0 : 1);`);
// Only one check runs at a time, because a process for each second would overload a small machine.
const check = `flock -n lock ${process.execPath} ../check.mjs`;

async function drill(name, words, env = {}) {
  const cwd = path.join(work, name);
  fs.mkdirSync(cwd);
  const result = await start(program, ['test', '--shards=1', '--sites=false', '--', 'bash', script, ...words],
    { cwd, env: { PATH: `${bin}:${process.env.PATH}`, ...env } }).done;
  const pid = path.join(cwd, 'pid');
  if (fs.existsSync(pid)) await until(() => !fs.existsSync(`/proc/${fs.readFileSync(pid, 'utf8')}`));
  return { ...result, verdict: result.stdout.match(/^(recovered|still broken|exited)$/m)?.[0] };
}

const plain = "orders.watch().on('change', handle)";
const cases = [
  ['running', 'recovered', 0, service('reopens', reopeningLoop)],
  ['running', 'still broken', 1, service('logs', `${plain}.on('error', console.error);`)],
  ['running', 'exited', 1, service('crashes', `${plain};`)],
  ['starting', 'recovered', 0, 'reopens.mjs', { OUTAGE_SECONDS: '3' }],
  ['starting', 'exited', 1, service('impatient', `await orders.findOne(); ${plain};`, { serverSelectionTimeoutMS: 500 })],
];

test('the script tells the outcomes of an outage apart', { concurrency: 3 }, t => Promise.all(cases.map(([when, verdict, code, file, env]) =>
  t.test(`${when}: ${verdict}`, async () => {
    const result = await drill(`${when} ${verdict}`, [when, check, process.execPath, `../${file}`], env);
    assert.deepEqual([result.verdict, result.code], [verdict, code], result.stdout + result.stderr);
  }))));

test('the script gives no verdict if the test cannot run', async () => {
  const never = await drill('never', ['running', 'false', 'sleep', '600'], { RECOVERY_SECONDS: '1' });
  assert.deepEqual([never.verdict, never.code], [undefined, 2]);
  assert.match(never.stderr, /did not work before the outage/);
  for (const words of [[], ['later', 'true', 'true'], ['starting', 'true', 'no-such-program']])
    assert.equal((await start('bash', [script, ...words]).done).code, 2);
});
