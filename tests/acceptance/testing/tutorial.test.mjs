// Follows deploy/docs/tutorial-testing.md: runs the commands of its console blocks on a copy of the example, and applies its diffs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { program, read, start, work, write } from '../../support/program.mjs';

const page = fs.readFileSync(path.join(root, 'deploy/docs/tutorial-testing.md'), 'utf8');
const env = { PATH: [path.dirname(program), path.dirname(process.execPath), process.env.PATH].join(':'), npm_config_update_notifier: 'false' };
fs.cpSync(path.join(root, 'deploy/examples/shop'), work, { recursive: true, filter: file => path.basename(file) !== 'node_modules' });

function applyDiff(block) {
  const side = mark => block.split('\n').filter(line => line.startsWith(mark)).map(line => `${line.slice(1)}\n`).join('');
  const parts = read('shop.js').split(side('-'));
  assert.equal(parts.length, 2, `shop.js must contain these lines once:\n${side('-')}`);
  write('shop.js', parts.join(side('+')));
}

let exitCode = 0;
async function runCommand(step) {
  const [command, ...shown] = step.trimEnd().split('\n');
  const { code, stdout, stderr } = await start('sh', ['-c', `(exit ${exitCode}); ${command}`], { env }).done;
  const printed = stdout.split('\n');
  let position = 0;
  for (const line of shown.filter(text => text !== '...')) {
    position = printed.indexOf(line, position) + 1;
    assert.ok(position, `'${command}' did not print:\n${line}\n\n${stdout}${stderr}${command.startsWith('echo') ? read('last.out') : ''}`);
  }
  exitCode = code;
  write('last.out', stdout + stderr);
}

for (const section of page.split(/^## /m).filter(text => text.includes('```'))) {
  test(section.split('\n')[0], async () => {
    for (const [, kind, block] of section.matchAll(/^```(console|diff)\n(.*?)^```/gms)) {
      if (kind === 'diff') applyDiff(block);
      else for (const step of block.split(/^\$ /m).slice(1)) await runCommand(step);
    }
  });
}
