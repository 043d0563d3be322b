// Change streams and local.oplog.rs say what MongoDB's say. record.mjs asks that.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { start } from '../../support/suite-cluster.mjs';
import * as scenes from './scenes.mjs';
import { play } from './stage.mjs';

// A write that yields ends its log entry, and with it a batch of the oplog.
const { router, member } = await start({ setParameter: { enableTestCommands: 1, internalSliceMicros: 100000 } });
const clients = { router, cfg: await member('cfg'), sh1: await member('sh1'), sh2: await member('sh2') };

for (const [name, scene] of Object.entries(scenes))
  test(name, quickToo(['descriptions', 'documents', 'equalVersions', 'evictions', 'images', 'lookups', 'stages', 'transactions'].includes(name)), async () => {
    const recorded = fs.readFileSync(`${import.meta.dirname}/answers/${name}.txt`, 'utf8').trimEnd().split('\n');
    assert.deepEqual(await play(clients, name, scene), recorded);
  });
