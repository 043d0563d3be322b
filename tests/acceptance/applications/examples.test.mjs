// Runs the examples in Go and PHP with the drivers from Debian's packages.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { program, start, work } from '../../support/program.mjs';

const COMMANDS = { go: ['go', 'test', '-vet=all'], php: ['php', 'transfer_test.php'] };
const CLUSTERS = ['--shards 0', '--shards 0 --realistic', '--members 3', '--members 3 --realistic'];
const env = { GO111MODULE: 'off', GOPATH: '/usr/share/gocode', GOCACHE: path.join(work, 'go-cache') };

for (const [language, command] of Object.entries(COMMANDS)) {
  for (const options of CLUSTERS) {
    test(`the ${language} example survives a failover with ${options}`, async () => {
      const cwd = path.join(root, 'deploy/examples', language);
      const { code, stdout, stderr } = await start(program, ['test', ...options.split(' '), '--', ...command], { cwd, env }).done;
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /^PASS/m);
    });
  }
}
