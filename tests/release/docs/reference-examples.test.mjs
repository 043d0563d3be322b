// Runs the example configuration files of the command-line reference.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { expectExit, read, write } from '../../support/program.mjs';

const page = fs.readFileSync(`${root}/deploy/docs/reference/cli.md`, 'utf8');
const examples = [...page.matchAll(/^```yaml\n([^]*?)^```/gm)].map(([, text]) => text);
const general = write('general.yaml', examples[0]), complete = write('complete.yaml', examples.join(''));

test('every form of test accepts the first file, and two forms reject the additional lines', async () => {
  // The command is looked up after the options are checked, and before a cluster starts.
  const NOT_FOUND = 127, INVALID = 2;
  for (const [form, withAdditions] of [['--chaos', NOT_FOUND], ['--errors', INVALID], ['--outage', INVALID]]) {
    await expectExit(NOT_FOUND, ['test', form, '--config', general, '--', './absent']);
    await expectExit(withAdditions, ['test', form, '--config', complete, '--', './absent']);
  }
});

test('the complete file gives each collection its key, and writes the reports', async () => {
  const keys = {
    'shop.orders': { customerId: 1 }, 'shop.users': { email: 'hashed' }, 'shop.settings': null,
    'shop.events': { tenant: 1, _id: 1 }, 'shop.other': { _id: 'hashed' },
  };
  const suite = write('suite.mjs', `
    import { MongoClient } from '${import.meta.resolve('mongodb')}';
    const client = new MongoClient(process.env.MONGODB_URI);
    for (const ns of process.argv.slice(2)) await client.db('shop').collection(ns.split('.')[1]).insertOne({});
    await client.close();`);
  const command = [process.execPath, suite, ...Object.keys(keys)];
  const report = JSON.parse(await expectExit(0, ['test', '--config', complete, '--seed=1', '--json', '--', ...command]));
  assert.deepEqual(Object.fromEntries(report.collections.map(({ ns, key }) => [ns, key])), keys);
  assert.equal(report.chaos.seed, 1);
  for (const file of ['sharding.html', 'sharding.xml']) assert.match(read(file), /orders/);
});
