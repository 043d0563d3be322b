// Follows deploy/docs/tutorial-testing.md: runs the commands of its console blocks on a copy of the example, and applies its diffs.
// It does the same for the examples in deploy/docs/failover-bugs.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { longOnly, root } from '../../support/environment.mjs';
import { program, read, start, work, write } from '../../support/program.mjs';

const sectionsOf = page => fs.readFileSync(path.join(root, 'deploy/docs', page), 'utf8').split(/^## /m);
const env = { PATH: [path.dirname(program), path.dirname(process.execPath), process.env.PATH].join(':'), npm_config_update_notifier: 'false', SHARDLET_OUTAGE_SPEED: '3' };
fs.cpSync(path.join(root, 'deploy/examples/shop'), work, { recursive: true, filter: file => path.basename(file) !== 'node_modules' });

function applyDiff(block, file) {
  const side = mark => block.split('\n').filter(line => line.startsWith(mark)).map(line => `${line.slice(1)}\n`).join('');
  const parts = read(file).split(side('-'));
  assert.equal(parts.length, 2, `${file} must contain these lines once:\n${side('-')}`);
  write(file, parts.join(side('+')));
}

let exitCode = 0;
async function runCommand(step) {
  const [command, ...shown] = step.trimEnd().split('\n');
  const { code, stdout, stderr } = await start('sh', ['-c', `(exit ${exitCode}); ${command}`], { env }).done;
  const printed = stdout.split('\n');
  let position = 0;
  for (const line of shown.filter(text => text !== '...')) {
    const matches = text => (line.endsWith(' ...') ? text.startsWith(line.slice(0, -4)) : text === line);
    position = printed.findIndex((text, i) => i >= position && matches(text)) + 1;
    assert.ok(position, `'${command}' did not print:\n${line}\n\n${stdout}${stderr}${command.startsWith('echo') ? read('last.out') : ''}`);
  }
  exitCode = code;
  write('last.out', stdout + stderr);
}

async function follow(section, file) {
  for (const [, kind, block] of section.matchAll(/^```(console|diff)\n(.*?)^```/gms)) {
    if (kind === 'diff') applyDiff(block, file);
    else for (const step of block.split(/^\$ /m).slice(1)) await runCommand(step);
  }
}

for (const section of sectionsOf('tutorial-testing.md').filter(text => text.includes('```')))
  test(section.split('\n')[0], longOnly(section.startsWith('4. Add faults')), () => follow(section, 'shop.js'));

for (const [heading, file] of [['Errors that reach no handler', 'counter.js'], ['Work that does not return', 'mailer.mjs'], ['Code that a retry breaks', 'checkout.mjs']]) {
  test(`${heading}: the guide's program fails, and its fix passes`, () => {
    // The tutorial's `npm test` would also run this file, so it is copied only now.
    fs.copyFileSync(path.join(root, 'deploy/examples/unhandled-error/counter.test.js'), path.join(work, 'counter.test.js'));
    const section = sectionsOf('failover-bugs.md').find(text => text.startsWith(heading));
    return follow(section, write(file, /^```js\n(.*?)^```/ms.exec(section)[1]));
  });
}
