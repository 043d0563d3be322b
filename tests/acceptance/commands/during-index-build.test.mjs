// Commands that MongoDB 8.0.23 refuses while another client is building an index of the collection.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newCluster } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';

const DOCUMENTS = 100000, BUILD_IN_PROGRESS = 12587;

test('with realisticFailures, collMod and convertToCapped fail during an index build', async t => {
  const cluster = Object.assign(newCluster(t), { argv: ['--setParameter', 'realisticFailures=1'] });
  const { members: [member] } = await cluster.replicaSet('shardd', 'rs0', 1);
  const db = (await member.client()).db('shop'), orders = db.collection('orders');
  await orders.insertMany(Array.from({ length: DOCUMENTS }, (_, number) => ({ number })));
  const codeOf = command => db.command(command).then(() => 0, error => error.code);
  let builds = 0;
  for (const command of [{ collMod: 'orders', validationLevel: 'moderate' }, { convertToCapped: 'orders', size: 1e9 }]) {
    // A command can precede the build or follow it, so the race is repeated.
    await until(async () => {
      const build = orders.createIndex({ number: 1, [`field${builds++}`]: 1 }).catch(() => {});
      await db.command({ ping: 1 });
      const code = await codeOf(command);
      await build;
      await orders.dropIndexes();
      assert.ok([0, BUILD_IN_PROGRESS].includes(code), `The error was ${code}.`);
      return code;
    }, `the refusal of ${Object.keys(command)[0]}`);
    assert.equal(await codeOf(command), 0);
  }
});
