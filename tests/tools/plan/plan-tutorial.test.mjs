// Runs the console blocks of deploy/docs/tutorial-planning.md on a copy of the example.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { program, start, work } from '../../support/program.mjs';

const LAST_NUMBER = /\d+(?=\D*$)/, TOLERANCE = 8;

/** The balancer can choose other recipients in each run, so a measurement at the end of a line may differ a little. */
function isSimilar(printed, shown) {
  return printed.replace(LAST_NUMBER, '') === shown.replace(LAST_NUMBER, '') &&
    Math.abs(LAST_NUMBER.exec(printed)?.[0] - LAST_NUMBER.exec(shown)?.[0]) <= TOLERANCE;
}

test('the tutorial on planning prints what it shows', async () => {
  const page = fs.readFileSync(path.join(root, 'deploy/docs/tutorial-planning.md'), 'utf8');
  const env = { PATH: [path.dirname(program), path.dirname(process.execPath), process.env.PATH].join(':'), npm_config_update_notifier: 'false' };
  fs.cpSync(path.join(root, 'deploy/examples/shop'), work, { recursive: true, filter: file => path.basename(file) !== 'node_modules' });
  let tested;
  for (const step of [...page.matchAll(/^```console\n(.*?)^```/gms)].flatMap(([, block]) => block.split(/^\$ /m).slice(1))) {
    const [command, ...shown] = step.trimEnd().split('\n');
    const last = await start('sh', ['-c', command], { env }).done;
    if (command.startsWith('shardlet test')) tested = last.stdout;
    const printed = last.stdout.split('\n');
    const wasPrinted = line => printed.includes(line) || (command.includes('--try') && printed.some(other => isSimilar(other, line)));
    for (const line of shown) assert.ok(line === '...' || wasPrinted(line), `'${command}' did not print:\n${line}\n\n${last.stdout}${last.stderr}`);
  }
  assert.match(tested, /A router rejects an operation: shop.js:\d+, shop.orders updateMany \{customerId: \?\}/);
  assert.doesNotMatch(tested, /An update changes the shard key/);
  assert.match(tested, /fail 1\b/);
  assert.doesNotMatch(tested, /Check the spelling/);
});
