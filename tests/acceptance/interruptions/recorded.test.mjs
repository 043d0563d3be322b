// Failed statements, departed clients and expired commits have MongoDB's recorded outcomes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { slowOnly } from '../../support/environment.mjs';
import { RECORD, commitTimeLimits, departedClients, failedStatements } from './cells.mjs';
import { Deployment, TOPOLOGIES } from './deployment.mjs';

const recorded = JSON.parse(fs.readFileSync(RECORD, 'utf8'));

/** Returns the replies before the repair. shardlet may abort a transaction whose commit is interrupted before its decision. */
const earlyReplies = text => text.split(', after')[0].replaceAll('50 writeConcernError 50', '50');

function assertRecorded(outcomes, known, part = text => text) {
  assert.deepEqual(Object.entries(outcomes).filter(([name, outcome]) => !known[name].map(part).includes(part(outcome))), []);
}

for (const topology of TOPOLOGIES) {
  for (const realistic of [false, true]) {
    test(`a ${topology} ${realistic ? 'with' : 'without'} realisticFailures`, slowOnly(!realistic || topology !== 'router'), async t => {
      const d = await Deployment.start(topology, { realistic, members: 3 }), expected = recorded[topology];
      t.after(() => d.cluster.stop());
      assertRecorded(await failedStatements(d), expected.failedStatements);
      if (realistic) assertRecorded(await departedClients(d), expected.departedClients);
      const commits = await commitTimeLimits(d);
      assertRecorded(commits, expected.commitTimeLimits, earlyReplies);
      assertRecorded({ 'one write': commits['one write'] }, expected.commitTimeLimits);
    });
  }
}
