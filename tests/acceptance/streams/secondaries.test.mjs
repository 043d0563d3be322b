// Streams that read from secondaries.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range, start } from '../../support/suite-cluster.mjs';

const { sharded, member, everyMember } = await start({ members: 3 });
const c = await sharded('shop', [{ _id: 1 }]);

async function questions() {
  const counts = (await everyMember()).map(async m => (await m.db('admin').command({ serverStatus: 1 })).metrics.commands.appendOplogNote.total);
  return (await Promise.all(counts)).reduce((a, b) => a + b);
}

for (const [name, watched] of [['a secondary', (await member('sh1', 'secondary')).db('shop').collection('c')], ['the router', c]])
  test(`on ${name} no event waits for a heartbeat`, async t => {
    const stream = watched.watch([{ $match: { 'updateDescription.updatedFields.n.name': name } }], { readPreference: 'secondary', fullDocument: 'updateLookup' });
    const before = await questions(), times = [];
    await stream.tryNext();
    for (const n of range(21)) {
      const event = stream.next();
      await c.updateOne({ _id: 1 }, { $set: { n: { name, n } } });
      const written = performance.now();
      assert.equal((await event).fullDocument.n.n, n);
      times.push(performance.now() - written);
    }
    await stream.close();
    t.diagnostic(`half of them within ${times.sort((a, b) => a - b)[10].toFixed(0)} ms`);
    assert(await questions() > before, 'nobody asked a primary what is committed');
  });
