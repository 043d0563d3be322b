// Every command that clients may send is in the manual. oracle/features.mjs lists MongoDB's commands there, so this test
// checks the remaining ones.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';

// These commands are internal, although their names do not begin with an underscore.
const INTERNAL = [
  'checkShardingIndex', // MongoDB has it as an internal command too.
  'shardletRequests', // It carries a daemon's records to `shardlet requests`.
  'shardletWatch', // It carries the events from a router to `shardlet watch` and `shardlet status`.
];

const read = file => fs.readFileSync(`${root}/${file}`, 'utf8');
const defined = [...read('common/service/requests/commands.def').matchAll(/^COMMAND\("(\w+)"/gm)].map(([, name]) => name);
const ofMongodb = read('tests/oracle/names.txt').split(/^## /m).filter(section => /^.*commands of/i.test(section))
  .flatMap(section => section.slice(section.indexOf('\n')).split(/\s+/));
// The changelog does not count, because it also names commands that the manual does not describe.
const manual = fs.readdirSync(`${root}/deploy/docs`, { recursive: true }).filter(file => file.endsWith('.md') && file !== 'changelog.md')
  .map(file => read(`deploy/docs/${file}`)).join('\n');

/** Returns true if the manual has `name` or { name: ... }. A word in a sentence could have another meaning. */
const isInManual = name => new RegExp(`\`${name}\`|\\{\\s*"?${name}"?:`).test(manual);

test('the manual names every command that is neither in names.txt nor internal', () => {
  assert.ok(defined.includes('shardletFault') && ofMongodb.includes('find'));
  const missing = defined.filter(name => !name.startsWith('_') && !INTERNAL.includes(name) && !ofMongodb.includes(name) && !isInManual(name));
  assert.ok(!missing.length, `The manual does not name these commands: ${missing.join(', ')}.
Describe each command on a page in deploy/docs, and write its name as \`name\` or in an example such as { name: 1 }.
If MongoDB has the command, add it to tests/oracle/names.txt and run \`make references\` instead.
If only daemons and shardlet's own tools send it, begin its name with an underscore, or add it to INTERNAL in this file.`);
});

test('every exempt command exists', () => {
  assert.deepEqual(INTERNAL.filter(name => !defined.includes(name)), [], 'Remove the outdated names from INTERNAL.');
});
