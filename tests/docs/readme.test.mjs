// Runs the README's commands with the installed program. docker.mjs runs those that need Docker, and this file their native forms.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { before, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { findLine, generate, writeCollection } from '../support/datasets.mjs';
import { bin, root } from '../support/environment.mjs';
import { reservePorts } from '../support/ports.mjs';
import { read, start, work, write } from '../support/program.mjs';
import { until } from '../support/wait.mjs';

const commands = fs.readFileSync(new URL('../../README.md', import.meta.url), 'utf8').match(/(?<=^ {4}shardlet ).*/gm);
const commandsOf = verb => commands.map(line => line.split(' ')).filter(([first]) => first === verb);
const installed = (...words) => start(path.join(work, 'prefix/bin/shardlet'), words, { env: { npm_config_update_notifier: 'false' } });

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
  assert.deepEqual(commands.map(line => line.split(' ')[0]).sort(), ['down', 'kill', 'plan', 'test', 'test', 'up']);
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

test('chaos repeats the transaction of a suite in both topologies', async () => {
  write('package.json', JSON.stringify({ scripts: { test: 'node application.mjs' } }));
  write('application.mjs', `
    import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), orders = await client.db('shop').createCollection('orders');
    let attempts = 0;
    await client.withSession(session => session.withTransaction(() => orders.insertOne({ attempt: ++attempts }, { session })));
    console.log('repeated:', attempts > 1, 'stored:', await orders.countDocuments());
    await client.close();`);
  for (const words of commandsOf('test')) assert.match(await outputOf(installed(...words)), /^repeated: true stored: 1$/m);
});

test('plan proposes the field that the queries use', async () => {
  writeCollection(path.join(work, 'dump'), 'shop', 'orders', generate(i => ({ customer: i * 7919 % 1000 }), 5000));
  write('mongod.log', Array.from({ length: 500 }, (_, customer) => findLine('shop.orders', { customer })).join(''));
  assert.match(await outputOf(installed(...commandsOf('plan')[0], '--growth=100000')), /shop\.orders[^]*customer/);
  assert.match(read('plan.html'), /shop\.orders[^]*customer/);
});
