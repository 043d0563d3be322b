// Runs the examples in Go and PHP with the drivers from Debian's packages, and a correct program in four languages under aimed chaos.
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

for (const command of [[process.execPath, 'ledger.mjs'], ['/usr/bin/python3', 'ledger.py'], ['go', 'run', 'ledger.go'], ['php', 'ledger.php']]) {
  for (const options of ['--shards 0', '--shards 0 --members 1', '--members 1']) {
    test(`${command.at(-1)} survives aimed chaos with ${options}`, async () => {
      const cwd = path.join(root, 'tests/acceptance/applications/ledger');
      const words = ['test', ...options.split(' '), '--chaos=aimed', '--json', '--failOn=not-retried,retry-differs', '--', ...command];
      const { code, stdout, stderr } = await start(program, words, { cwd, env }).done;
      assert.equal(code, 0, stdout + stderr);
      const { counts } = JSON.parse(stdout).chaos;
      for (const kind of ['retries', 'conflicts', 'streams', 'lostReplies']) assert.ok(counts[kind], `${kind}: ${stdout}`);
    });
  }
}
