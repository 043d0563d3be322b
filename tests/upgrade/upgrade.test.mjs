// A build opens the data of every released version. Each stored-COMMIT.tar.xz is the data directory of a cluster that the scripts
// fill*.mjs filled and that was then killed. stored-COMMIT.json, which contents.mjs printed, describes the expected contents.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { launchCluster } from '../support/cluster.mjs';
import { root } from '../support/environment.mjs';
import { newFolder } from '../support/outcome.mjs';

const file = name => path.join(import.meta.dirname, name);

for (const archive of fs.readdirSync(import.meta.dirname).filter(name => name.endsWith('.tar.xz'))) {
  const name = path.basename(archive, '.tar.xz');
  test(`${name} opens with its contents`, async t => {
    const folder = newFolder('upgrade');
    execFileSync('tar', ['-xJf', file(archive), '-C', folder, '--no-same-owner']);
    // The launcher moves the cluster from its stored ports to the reserved ones.
    const cluster = await launchCluster({ data: path.join(folder, 'data') });
    t.after(() => cluster.stop());
    const found = execFileSync(process.execPath, [file('contents.mjs'), cluster.uri], { cwd: root });
    assert.deepEqual(JSON.parse(found), JSON.parse(fs.readFileSync(file(`${name}.json`))));
  });
}
