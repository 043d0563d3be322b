// With realisticFailures, an ordered bulk write takes MongoDB's round trips, unless orderedWritesTogether is set.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../../support/manual-cluster.mjs';
import { run } from '../../support/replica-set.mjs';
import { range } from '../../support/suite-cluster.mjs';

test('realisticFailures changes the default of orderedWritesTogether', async t => {
  const cluster = await Cluster.start({ argv: ['--setParameter', 'realisticFailures=1'] });
  t.after(() => cluster.stop());
  const explicit = await cluster.daemon('mongos', 'explicit', ['--configdb', cluster.sets.cfg.hosts, '--setParameter', 'orderedWritesTogether=true']);
  const inserts = async () => (await run(cluster.sets.sh1.members[0], { serverStatus: 1 })).metrics.commands.insert?.total ?? 0;
  for (const [router, together] of [[cluster.routers[0], false], [explicit, true]]) {
    await run(router, { shardCollection: `app.${router.name}`, key: { _id: 'hashed' } });
    const before = await inserts();
    await run(router, { insert: router.name, documents: range(80).map(_id => ({ _id })) }, 'app');
    assert.equal(await inserts() - before < 10, together);
  }
});
