// The Node.js hook of `shardlet test --errors` classifies each way in which an error escapes. A mock replaces the driver and the cluster.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { root } from '../../../support/environment.mjs';
import { read, start, work, write } from '../../../support/program.mjs';

const PACKAGES = {
  mongodb: `exports.find = async () => { await null; throw globalThis.injected; };
    exports.call = callback => setImmediate(() => { try { callback(globalThis.injected); } catch (error) { process.nextTick(() => { throw error; }); } });`,
  queue: `const db = require('mongodb');
    class Queue extends require('node:events') { run() { setImmediate(() => this.emit('error', globalThis.injected)); } }
    module.exports = { Queue, shared: new Queue(), open: () => new Queue(), drop() { db.find(); }, route(f) { f(); }, crash() { db.call(error => { throw error; }); } };`,
  scans: `const { open } = require('queue');
    module.exports = { keep: () => open().on('job', () => {}).run(), start: () => open().run(), open: () => open() };`,
  chai: 'exports.check = error => { throw error; };',
  'jest-mock': 'exports.check = error => { throw error; };',
  checks: "exports.check = actual => { throw Object.assign(new Error('Unequal'), { actual, expected: null }); };",
};

// Each row has the body of a function of the application, the summary of the hook's entry, and the argument that the test passes.
const ROWS = [
  ['db.find();', 'rejection site'],
  ['return db.find();', 'of the test'],
  ['return [1].forEach(async () => { await db.find(); });', 'rejection site'],
  ['setImmediate(() => db.find());', 'rejection site returned'],
  ['given(db.find);', 'of the test', 'find => { find(); }'],
  ['given(() => db.find());', 'of the test', 'f => setImmediate(f)'],
  ["db.find().catch(error => { throw Object.assign(new Error('Failed'), { details: [{ error }] }); });", 'rejection site'],
  ['db.find().catch(error => { throw error.message; });', 'rejection site'],
  ['db.call(error => { throw error; });', 'exception site'],
  // Errors without a marker
  ['db.find().catch(error => Object.keys(error.keyValue));', 'TypeError site'],
  ['db.call(error => error.keyValue.name);', 'TypeError site'],
  ['db.call(() => given());', 'of the test', 'n => n.toFixed()'],
  // Packages
  ['queue.drop();', 'rejection queue 1.2.3'],
  ['queue.route(async () => { await db.find(); });', 'rejection site queue 1.2.3'],
  ['queue.crash();', 'exception queue 1.2.3'],
  // Emitters
  ['queue.open().run();', 'event Queue creator queue 1.2.3'],
  ['queue.shared.run();', 'event Queue queue 1.2.3'],
  ['new Jobs().run();', 'event Jobs creator queue 1.2.3'],
  ["db.call(error => queue.open().emit('error', error));", 'event Queue site'],
  ['given.run();', 'of the test', "require('queue').open()"],
  ['given(queue.open()).run();', 'of the test', "queue => queue.on('job', () => {})"],
  ["queue.open().on('job', given).run();", 'event Queue creator queue 1.2.3', '() => {}'],
  ["given(queue.open().once('job', () => {})).run();", 'event Queue creator queue 1.2.3', "queue => queue.on('job', () => {})"],
  ['', 'event Queue creator in the test scans 1.2.3', "require('scans').keep()"],
  ['', 'event Queue creator in the test scans 1.2.3', "require('scans').start()"],
  ['given.run();', 'of the test', "require('scans').open().on('job', () => {})"],
  // Assertions
  ['db.call(error => given(error));', '', "require('chai').check"],
  ['db.call(given);', '', "require('chai').check"],
  ["db.call(error => require('chai').check(error));", 'exception site'],
  ['db.call(error => given(error));', 'exception site', "require('jest-mock').check"],
  ['db.find().catch(error => given(error));', '', "require('checks').check"],
  ["db.find().catch(error => require('checks').check(error));", 'rejection site'],
  ["db.call(error => require('node:assert').ifError(error));", 'exception site'],
  ["db.call(error => given(error));\nrequire('node:assert');", '', "require('node:assert').ifError"],
];
const ORDER = [...ROWS.keys(), ...[...ROWS.keys()].reverse()];

function add(file, text) {
  fs.mkdirSync(path.dirname(`${work}/${file}`), { recursive: true });
  write(file, text);
}

fs.cpSync(`${root}/deploy/cli/test/hooks`, `${work}/hooks`, { recursive: true });
for (const [name, code] of Object.entries(PACKAGES)) {
  add(`project/node_modules/${name}/package.json`, JSON.stringify({ name, version: '1.2.3' }));
  add(`project/node_modules/${name}/index.js`, code);
}
ROWS.forEach(([body], row) => add(`project/app${row}.cjs`, `const db = require('mongodb'), queue = require('queue');
  class Jobs extends queue.Queue { constructor() { super(); } }
  module.exports = given => { ${body} };`));

// The clock stands still, so that the hook's period of observation does not end on a busy machine.
add('project/test.cjs', `process.hrtime.bigint = () => 0n;
  require('../hooks/escapes.cjs');
  const given = [${ROWS.map(row => `() => ${row[2]}`)}], steps = [${ORDER}].entries();
  function next() {
    const [number, row] = steps.next().value ?? process.exit(), text = '(shardlet error 1-' + number + ')', reply = Buffer.from(text.padStart(60));
    reply.writeInt32LE(reply.length, 0);
    reply.writeInt32LE(2013, 12);
    new (require('node:net').Socket)().push(reply);
    globalThis.injected = Object.assign(new Error(text), { stack: 'Error: ' + text });
    require('./app' + row + '.cjs')(given[row]());
  }
  process.on('uncaughtException', () => setImmediate(next));
  setImmediate(next);`);

function summary(entry, row) {
  if (entry.through.includes('test.cjs') || entry.owners?.every(file => file === 'test.cjs')) return 'of the test';
  const place = name => entry[name] && (entry[name].file === `app${row}.cjs` && entry[name].line === 3 ? name : entry[name].file === 'test.cjs' ? `${name} in the test` : JSON.stringify(entry[name]));
  return [entry.kind ?? entry.error, entry.emitter, place('site'), place('creator'), entry.returned && 'returned', entry.package ?? entry.dependency?.package].filter(Boolean).join(' ');
}

test('each escape has one entry with its kind and its place, also at its second occurrence', async () => {
  const cwd = `${work}/project`, { code, stderr } = await start(process.execPath, ['test.cjs'], { cwd, env: { SHARDLET_SOURCES: cwd } }).done, steps = [];
  assert.equal(code, 0, stderr);
  for (const entry of read('hooks/errors.journal').trim().split('\n').map(line => JSON.parse(line))) {
    if (entry.received) steps.push([]);
    else steps.at(-1).push(entry);
  }
  assert.deepEqual(ORDER.map((row, i) => `${ROWS[row][0]} ${steps[i]?.map(entry => summary(entry, row))}`), ORDER.map(row => ROWS[row].slice(0, 2).join(' ')));
});
