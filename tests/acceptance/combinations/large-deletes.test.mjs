// Reads wait while a member applies a log entry, so a write must not remove many large documents in one entry.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range, start } from '../../support/suite-cluster.mjs';

const DOCUMENTS = 200, BYTES = 50000, MOST_PER_ENTRY = 8;
const { router } = await start({ shards: 1 });

const writes = {
  delete: c => c.deleteMany({}),
  patch: c => c.updateMany({}, { $unset: { large: 1 } }),
  replace: c => c.bulkWrite(range(DOCUMENTS).map(_id => ({ replaceOne: { filter: { _id }, replacement: {} } }))),
};
for (const [name, write] of Object.entries(writes)) {
  test(`${name}: an entry removes few large documents`, async () => {
    const c = router.db(name).collection('c');
    await c.insertMany(range(DOCUMENTS).map(_id => ({ _id, kept: 'k'.repeat(BYTES / 10), large: 'x'.repeat(BYTES) })));
    const stream = c.watch(), entries = new Map();
    await stream.tryNext();
    await write(c);
    for (let i = 0; i < DOCUMENTS; i++) {
      const time = `${(await stream.next()).clusterTime}`;
      entries.set(time, (entries.get(time) ?? 0) + 1);
    }
    await stream.close();
    assert.ok(Math.max(...entries.values()) <= MOST_PER_ENTRY, `${[...entries.values()]}`);
  });
}
