// The build must not use a cached copy of QuickJS that lacks a correction, and must stop if a correction no longer applies.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { FakeSystem } from './fake-system.mjs';

test('the corrections of QuickJS are applied exactly, and again after a change', () => {
  const system = new FakeSystem();
  system.write('cache/quickjs-ng/packages.txt', '');
  system.write('cache/quickjs-ng/quickjs.c', 'first\nfaulty\nlast\n');
  system.write('show.mk', 'include deploy/libraries/alone.mk\nshow: $(QUICKJS_COPY)/quickjs.c\n\t@cat $<\n');
  system.write('cache/objects/system-checked', '');
  function correct(context, replacement) {
    system.write('deploy/libraries/quickjs-ng.patch', `--- a/quickjs.c\n+++ b/quickjs.c\n@@ -1,3 +1,3 @@\n ${context}\n-faulty\n+${replacement}\n last\n`);
    const words = ['-s', '-f', 'show.mk', '-o', 'cache/objects/system-checked', 'LIBRARY_SOURCES=cache', 'CACHE=cache/objects', 'show'];
    return spawnSync('make', words, { cwd: system.folder, env: { PATH: process.env.PATH }, encoding: 'utf8' });
  }
  for (const replacement of ['better', 'best']) assert.equal(correct('first', replacement).stdout, `first\n${replacement}\nlast\n`);
  for (let attempt = 0; attempt < 2; attempt++) {
    const { status, stderr } = correct('other', 'best');
    assert.equal(status, 2);
    assert.match(stderr, /quickjs-ng.patch does not apply/);
  }
});
