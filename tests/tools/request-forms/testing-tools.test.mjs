// Each form of request passes through each testing tool, on a router and on a plain set. The tools share their daemons, to save time.
import { describe, test } from 'node:test';
import v8 from 'node:v8';
import { slowOnly } from '../../support/environment.mjs';
import { testChaos } from './chaos.mjs';
import { testErrors } from './errors.mjs';
import { checkSecondaries, testFindings } from './findings.mjs';
import { testOutage } from './outage.mjs';
import { startTarget } from './target.mjs';

v8.setFlagsFromString('--no-opt'); // In such a short run, the optimizing compiler costs more than it saves.

// The outage comes first, because a daemon reports only the first requests of each kind without a pause.
// --errors comes last, because a daemon cannot stop injecting them.
for (const target of [await startTarget({ shards: 2, routers: 2 }), await startTarget({ shards: 0 })]) {
  describe(`--outage on ${target.name}`, slowOnly(target.name === 'a plain set'), () => testOutage(target));
  describe(`findings on ${target.name}`, () => testFindings(target));
  describe(`chaos on ${target.name}`, slowOnly(target.name === 'a plain set'), () => testChaos(target));
  describe(`--errors on ${target.name}`, slowOnly(target.name === 'a plain set'), () => testErrors(target));
}

test('a read from a secondary is stale unless the write of its client is on all members', slowOnly(), async t => {
  await checkSecondaries(await startTarget({ shards: 0, members: 3 }, t));
});
