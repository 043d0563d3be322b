// Runs the README's commands with the installed program. docker.mjs runs those that need Docker, and this file their native forms.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { before, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { findLine, generate, writeCollection } from '../../support/datasets.mjs';
import { bin, root } from '../../support/environment.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { read, start, work, write } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';

const readme = fs.readFileSync(new URL('../../../README.md', import.meta.url), 'utf8');
const goals = [...readme.matchAll(/^\| \[(.+?)\].*`(shardlet .+)` \|$/gm)].map(([, goal, command]) => [goal, command]);
const commands = [...goals.map(([, command]) => command), ...readme.match(/(?<=^ {4})shardlet .*/gm)].map(line => line.slice('shardlet '.length));
const commandsOf = verb => commands.map(line => line.split(' ')).filter(([first]) => first === verb);
const installed = (...words) => start(path.join(work, 'prefix/bin/shardlet'), words, { env: { npm_config_update_notifier: 'false', SHARDLET_OUTAGE_SPEED: '6' } });

// The runner has installed the packages and built the programs, so make skips both steps.
const make = (...words) => start('make', ['-C', root, '--assume-old=deps', 'build=@:', `BUILD=${bin}`, ...words], { env: { PWD: work } });

async function outputOf({ done }) {
  const { code, stdout, stderr } = await done;
  assert.equal(code, 0, stdout + stderr);
  return stdout + stderr;
}

async function printed({ child, output }, pattern) {
  await until(() => pattern.test(output.stdout) || child.exitCode !== null, pattern);
  assert.match(output.stdout + output.stderr, pattern);
}

before(() => outputOf(make('install', `PREFIX=${work}/prefix`)));

test('every command of the README has a case in this file', () => {
  assert.deepEqual(commands.map(line => line.split(' ')[0]).sort(), ['demo', 'down', 'kill', 'plan', 'test', 'test', 'test', 'up']);
});

test('the README and the help begin with the same five goals', async () => {
  const [, first] = (await outputOf(installed('--help'))).split('\n\n');
  assert.equal(goals.length, 5);
  assert.deepEqual(first.split('\n').slice(1).map(line => line.trim().split(/ {2,}/)), goals);
});

test('make run serves a driver and the live view', async t => {
  const port = await reservePorts(4), cluster = make('run', `PORT=${port}`, 'DATA=made'), client = new MongoClient(`mongodb://127.0.0.1:${port}/`);
  t.after(async () => {
    await client.close();
    await outputOf(make('stop', 'DATA=made'));
    await outputOf(cluster);
  });
  await printed(cluster, /mongodb:\/\//);
  assert.equal((await client.db('admin').command({ listShards: 1 })).shards.length, 2);
  assert.match(await (await fetch(`http://127.0.0.1:${port}/`)).text(), /<title>.*shardlet/);
});

test('the demo loses no write and shows a stale router', async t => {
  const demo = installed('demo');
  t.after(() => demo.child.kill('SIGINT') && outputOf(demo));
  await printed(demo, /sh1 has version 2\|1 and replied StaleConfig/);
  assert.match(demo.output.stdout, /^(\d+) inserts were acknowledged, \1 are there/m);
});

test('watch verifies its writes after the outage of a plain set', async t => {
  await outputOf(installed(...commandsOf('up')[0], '--port', await reservePorts(3), '--with', process.pid));
  const watch = installed('watch', '--write');
  t.after(() => {
    watch.child.kill();
    return outputOf(installed(...commandsOf('down')[0]));
  });
  await printed(watch, / writes +[1-9]/);
  await outputOf(installed(...commandsOf('kill')[0]));
  await printed(watch, /election .* is the primary of rs0/);
  watch.child.kill('SIGINT');
  assert.match(await outputOf(watch), /acknowledged, and none is lost/);
});

const testCommand = option => commandsOf('test').find(words => words.includes(option));

test('chaos repeats the transaction of a suite', async () => {
  write('package.json', JSON.stringify({ scripts: { test: 'node application.mjs' } }));
  write('application.mjs', `
    import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), orders = await client.db('shop').createCollection('orders');
    let attempts = 0;
    await client.withSession(session => session.withTransaction(() => orders.insertOne({ attempt: ++attempts }, { session })));
    console.log('repeated:', attempts > 1, 'stored:', await orders.countDocuments());
    await client.close();`);
  assert.match(await outputOf(installed(...testCommand('--chaos'))), /^repeated: true stored: 1$/m);
});

test('a poller without a handler fails both --errors and --outage', async () => {
  write('package.json', JSON.stringify({ scripts: { test: 'node poller.mjs 3', start: 'node poller.mjs Infinity' } }));
  write('poller.mjs', `
    import { setTimeout } from 'node:timers/promises';
    import { MongoClient } from 'mongodb';
    const client = await MongoClient.connect(process.env.MONGODB_URI);
    for (let round = 0; round < Number(process.argv[2]); round++, await setTimeout(50)) await client.db('shop').collection('jobs').findOne();
    await client.close();`);
  const [errors, outage] = await Promise.all(['--errors', '--outage'].map(option => installed(...testCommand(option)).done));
  assert.deepEqual([errors.code, outage.code], [1, 1], errors.stdout + errors.stderr + outage.stdout + outage.stderr);
  assert.match(errors.stdout, /poller\.mjs:5/);
  assert.match(outage.stdout, /exited with code 1 after an outage had begun at the find on shop\.jobs/);
});

test('plan proposes the field that the queries use', async () => {
  writeCollection(path.join(work, 'dump'), 'shop', 'orders', generate(i => ({ customer: i * 7919 % 1000 }), 5000));
  write('mongod.log', Array.from({ length: 500 }, (_, customer) => findLine('shop.orders', { customer })).join(''));
  assert.match(await outputOf(installed(...commandsOf('plan')[0], '--growth=100000', '--report=plan.html')), /shop\.orders[^]*customer/);
  assert.match(read('plan.html'), /shop\.orders[^]*customer/);
});
