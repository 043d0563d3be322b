// Helpers for the workloads: their sizes, repeatable random numbers, and loading.
export const SIZE = Number(process.env.SIZE || 1);
export const BATCH = 1000;

/** Returns a count of documents or operations for the chosen SIZE. */
export const scaled = count => Math.ceil(count * SIZE);
export const figure = count => count.toLocaleString('en');
export const range = (n, make) => Array.from({ length: n }, (_, i) => make(i));

/** Calls `operation(i)` for each i below `count`, with at most `clients` calls at a time. Returns the sum of the results. */
export async function concurrently(count, clients, operation) {
  let next = 0, sum = 0;
  await Promise.all(range(clients, async () => {
    while (next < count) {
      const result = await operation(next++);
      sum += result;
    }
  }));
  return sum;
}

/** Shards the collection by a hash of `field`, and creates indexes with the given key patterns. A plain set gets an index on `field` instead. */
export async function createSharded(collection, field, keys = []) {
  const admin = collection.db.admin();
  if ((await admin.command({ hello: 1 })).setName) await collection.createIndex({ [field]: 1 });
  else await admin.command({ shardCollection: collection.namespace, key: { [field]: 'hashed' } });
  if (keys.length) await collection.createIndexes(keys.map(key => ({ key })));
}

/** Inserts `make(i)` for each i below `count` in unordered batches. Returns the number of inserted documents. */
export const load = (collection, count, make, clients = 1) => concurrently(Math.ceil(count / BATCH), clients, async batch => {
  const documents = range(Math.min(BATCH, count - batch * BATCH), i => make(batch * BATCH + i));
  return (await collection.insertMany(documents, { ordered: false })).insertedCount;
});
