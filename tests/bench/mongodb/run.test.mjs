// `make bench-mongodb` names MongoDB's build, and skips only the rows that MongoDB rejects.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { bin } from '../../support/environment.mjs';
import { start, work } from '../../support/program.mjs';

const beside = name => path.join(import.meta.dirname, name);
const fail = (command, errorCode) => ({ failCommand: { failCommands: [command], errorCode } });

for (const name of ['mongod', 'mongos'])
  fs.writeFileSync(path.join(work, name), `#!/bin/sh\nexec "$BIN/${name}" --setParameter enableTestCommands=1 "$@"\n`, { mode: 0o755 });

async function benchmark(variables, standIn, expectedCode = 0) {
  const env = { BIN: bin, MONGODB: work, SIZE: '0.01', RUNS: '1', SHARDLET_SET_PARAMETER: 'enableTestCommands=1', STAND_IN: JSON.stringify(standIn), ...variables };
  const { code, stdout, stderr } = await start(process.execPath, ['--import', beside('stand-in.mjs'), beside('run.mjs')], { env }).done;
  assert.equal(code, expectedCode, stdout + stderr);
  const all = pattern => [...stdout.matchAll(pattern)].map(match => match[1]);
  return { stdout, stderr, headings: all(/^\| (.*?) \|.*\n\| ---/gm), measured: all(/^\| ([^|]*) \| \d/gm), skipped: all(/^The row "(.*?)" was skipped/gm) };
}

test('every table of a debug build is marked', async () => {
  const { stdout, headings } = await benchmark({ SHAPES: 'set operators', ROWS: 'scan footprint count-of-null array-in-constant' }, { debug: true });
  assert.match(stdout, /MongoDB 7\.1\.2 \(a debug build\)/);
  assert.deepEqual(headings.map(heading => heading.includes('debug build')), [true, true, true, true]);
});

test('the domains are measured with and without a router', async () => {
  const { measured } = await benchmark({ SHAPES: 'domains sharded-domains', ROWS: 'events restore' }, {});
  assert.equal(measured.length, 2 * 8);
  assert.deepEqual(measured.slice(4, 8), ['restore: load', 'restore: build the indexes', 'restore: dump', 'restore: migration of one tenant']);
});

const rejections = {
  'a read under load': {
    variables: { SHAPES: 'one', ROWS: 'group top' }, command: 'aggregate', code: 40324,
    skipped: ['`$group` over all documents, 5 times'], measured: ['Sort without an index, limit 100, 5 times'],
  },
  'a write under load': {
    variables: { SHAPES: 'one', ROWS: 'update insert large-insert footprint' }, command: 'update', code: 72,
    skipped: ['`updateOne` by the shard key, 30 times on 32 connections', '`insertOne`, 5 times',
      'Resident memory after the workloads (MB)', 'Disk space after the workloads (MB)'],
    measured: ['Insert a 255 KB document, 2 times', 'Start of the cluster (ms)', 'Resident memory of the new cluster (MB)'],
  },
  'an operation with pauses, whichever system begins': {
    variables: { SHAPES: 'pauses', ROWS: 'pause-no-key pause-create', RUNS: '2' }, command: 'update', code: 72,
    skipped: ['Update without the shard key'], measured: ['First insert into a collection'],
  },
  'an everyday request': {
    variables: { SHAPES: 'set', ROWS: 'count-of-null prefix-search' }, command: 'aggregate', code: 168, skipped: ['Count of null'], measured: ['Prefix search'],
  },
  'a row of the operators': {
    variables: { SHAPES: 'operators', ROWS: 'array-in-constant' }, command: 'aggregate', code: 168, skipped: ['array-in-constant'], measured: [],
  },
  'the preparation of a shape': {
    variables: { SHAPES: 'pauses set', ROWS: 'pause-insert prefix-search' }, command: 'moveRange', code: 59, skipped: ['Insert'], measured: ['Prefix search'],
  },
};

for (const [name, { variables, command, code, ...expected }] of Object.entries(rejections)) {
  test(`a release build rejects ${name}`, async () => {
    const { stdout, skipped, measured } = await benchmark(variables, fail(command, code));
    assert.deepEqual({ skipped, measured }, expected);
    assert.match(stdout, new RegExp(`error ${code}:`));
    assert.match(stdout, /MongoDB 7\.1\.2 \(a release build\)/);
    assert.doesNotMatch(stdout, /debug|NaN|∞/);
  });
}

const failures = { 'a rejection by shardlet': { ...fail('aggregate', 168), failShardlet: true }, 'a full disk of MongoDB': fail('aggregate', 14031) };

for (const [name, standIn] of Object.entries(failures)) {
  test(`${name} ends the benchmark`, async () => {
    const { stderr } = await benchmark({ SHAPES: 'set', ROWS: 'count-of-null' }, standIn, 1);
    assert.match(stderr, new RegExp(`code: ${standIn.failCommand.errorCode}`));
  });
}
