// A member refuses a data directory whose files do not belong together, and keeps its files private.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { range } from '../../support/suite-cluster.mjs';
import { newMember } from '../../support/member.mjs';

process.umask(0o022);
const [m, other] = await Promise.all([newMember('--setParameter', 'logSizeKB=128'), newMember()]);
const copy = (from, to) => {
  fs.rmSync(to, { recursive: true, force: true });
  fs.cpSync(from, to, { recursive: true });
};
async function write(member, from) {
  for (const name of ['a', 'b']) await member.db.collection(name).insertMany(range(50).map(i => ({ _id: from + i })));
  await member.client.db('admin').collection('notes').insertOne({ _id: from });
}

await Promise.all([write(m, 0), write(other, 0)]);
await Promise.all([m.stop(), other.stop()]);
const older = `${m.folder}/older`, newer = `${m.folder}/newer`;
copy(m.data, older);
await m.start();
await write(m, 50);
await m.stop();
copy(m.data, newer);
const [rangeA, rangeB] = m.files().filter(name => /\/\d+\.sqlite$/.test(name));

/** Replaces a database and its WAL with those of another directory, or removes them. */
function replace(name, directory, theirs = name) {
  for (const suffix of ['', '-wal', '-shm']) {
    fs.rmSync(`${m.data}/${name}${suffix}`, { force: true });
    if (directory && fs.existsSync(`${directory}/${theirs}${suffix}`)) fs.copyFileSync(`${directory}/${theirs}${suffix}`, `${m.data}/${name}${suffix}`);
  }
}

async function isRefused(change, problem) {
  await m.stop();
  copy(newer, m.data);
  await change();
  const message = await m.start() ?? 'it started';
  assert.match(message, problem);
  assert.match(message, /restore the (whole )?data directory/);
}

for (const name of ['raft.sqlite', 'catalog.sqlite', 'internal.sqlite', rangeA]) {
  const shown = name === rangeA ? 'a range file' : name;
  test(`${shown} is missing`, () => isRefused(() => replace(name), /missing/));
  test(`${shown} is older`, () => isRefused(() => replace(name, older), /older/));
  test(`${shown} is foreign`, () => isRefused(() => name === rangeA ? replace(name, newer, rangeB) : replace(name, other.data), /member/));
}
test('raft.sqlite is empty', () => isRefused(() => { replace('raft.sqlite'); fs.writeFileSync(`${m.data}/raft.sqlite`, ''); }, /empty/));
test('only raft.sqlite is left', () => isRefused(() => m.files().forEach(name => name.startsWith('raft') || replace(name)), /missing/));
test('all data files are older than the log', () => isRefused(() => { copy(older, m.data); replace('raft.sqlite', newer); }, /older/));

test('the data of an initial sync survives the loss of the log', async () => {
  await isRefused(() => {
    copy(newer, `${m.data}/generation-1`);
    for (const name of m.files()) if (!name.startsWith('generation-1')) replace(name);
  }, /raft\.sqlite is missing/);
  assert.ok(fs.existsSync(`${m.data}/generation-1/catalog.sqlite`));
});

test('a whole older copy starts, and so does a directory after a crash', async () => {
  await m.stop();
  copy(older, m.data);
  assert.equal(await m.start(), undefined);
  await m.db.collection('a').insertMany(range(20).map(i => ({ _id: 1000 + i, text: 'x'.repeat(20000) })));
  await m.stop('SIGKILL');
  assert.equal(await m.start(), undefined);
  assert.equal(await m.db.collection('a').countDocuments(), 70);
});

test('files are private, also those that an earlier version created', async () => {
  await m.stop();
  for (const name of m.files()) if (/^[^/]*sqlite/.test(name)) fs.chmodSync(`${m.data}/${name}`, 0o644);
  fs.chmodSync(m.log, 0o644);
  await m.start();
  await m.db.collection('fresh').insertOne({});
  assert.deepEqual([m.log, ...m.files().map(name => `${m.data}/${name}`)].filter(file => fs.statSync(file).mode & 0o077), []);
});
