// The peak memory of `shardlet plan` with very many collections.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { program, work, write } from '../../support/program.mjs';
import { findLine, generate, writeCollection } from '../../support/datasets.mjs';

const COLLECTIONS = 10000;
const skip = fs.readFileSync(program).includes('__asan_init') && 'AddressSanitizer needs additional memory.';

test('the reports on 10,000 collections need less than 256 MB', { skip }, async t => {
  const documents = generate(i => ({ a: i, b: i, c: i, pad: 'x'.repeat(200) }), 5), log = [];
  for (let i = 0; i < COLLECTIONS; i++) {
    writeCollection(path.join(work, 'dump'), 'db', `c${i}`, documents);
    for (const field of 'abc') log.push(findLine(`db.c${i}`, { [field]: 1 }));
  }
  const words = ['plan', '--dump=dump', '--queries', write('queries.log', log.join('')), '--growth=1000000', '--shards=4,8,16,64', '--report=r.json', '--json'];
  const child = spawn(program, words, { cwd: work, stdio: ['ignore', 'pipe', 'inherit'] }), closed = once(child, 'close');

  // The command has written the file by now, and it cannot exit until its output has been read.
  await once(child.stdout, 'readable');
  const megabytes = /VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${child.pid}/status`, 'utf8'))[1] / 1024;
  let bytes = 0;
  for await (const data of child.stdout) bytes += data.length;
  assert.deepEqual([await closed, bytes], [[0, null], fs.statSync(path.join(work, 'r.json')).size]);
  t.diagnostic(`${Math.round(megabytes)} MB`);
  assert.ok(megabytes < 256, `${megabytes} MB`);
});
