// Options of the npm package that no other test uses.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Cluster } from '../../../deploy/npm/index.mjs';
import { work } from '../../support/program.mjs';
import { send } from '../../support/wire.mjs';

test('a cluster with rollbacks, in a folder whose path is too long for a socket', async t => {
  const data = `${work}/${'long'.repeat(30)}`;
  fs.mkdirSync(data);
  const cluster = await Cluster.start({ shards: 0, members: 1, rollbacks: true, data });
  t.after(() => cluster.stop());
  assert.equal((await cluster.status()).length, 1);
  assert.equal((await send(cluster.port, { getParameter: 1, rollbacks: 1, $db: 'admin' })).rollbacks, true);
  await cluster.stop();
  await assert.rejects(cluster.status(), { message: `connect ENOENT ${data}/control.sock` });
});
