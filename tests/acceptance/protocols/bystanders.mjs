// Collections whose names resemble that of a test's target. No lock, wait or fault of the target may affect them.
import assert from 'node:assert/strict';

export const TARGET = 'shop.orders';
/** Each name is a prefix or an extension of the target's database or collection, or it differs only in case. */
export const BYSTANDERS = ['shop.order', 'shop.orders2', 'shop.orders.old', 'shop.Orders', 'sho.orders', 'shop2.orders'];
export const OTHER_DATABASES = BYSTANDERS.filter(ns => !ns.startsWith('shop.'));

/** The limit only turns a blocked bystander into a failure. It is below the 30 seconds after which some waits of the daemons end. */
export const LIMIT = { maxTimeMS: 25000 };

/** Returns a command on the namespace. */
export const commandOn = (ns, name, fields) => ({ [name]: ns.slice(ns.indexOf('.') + 1), ...fields, $db: ns.slice(0, ns.indexOf('.')) });

/** Creates the collections on sh1. Each has the documents {_id: k, k, n: 0} for k from 0 to 2, and is sharded unless its name ends with a digit. */
export async function createCollections(router, names) {
  for (const ns of names) {
    await router.run({ enableSharding: ns.split('.')[0], primaryShard: 'sh1' });
    if (!/\d$/.test(ns)) await router.run({ shardCollection: ns, key: { k: 1 } });
    await router.run(commandOn(ns, 'insert', { documents: [0, 1, 2].map(k => ({ _id: k, k, n: 0 })) }));
  }
}

const increments = new Map();

/** Increments the first document of a bystander, and checks that no earlier increment was lost or repeated. */
export async function increment(client, ns, fields) {
  const { value } = await client.run(commandOn(ns, 'findAndModify', { query: { k: 0 }, update: { $inc: { n: 1 } }, ...LIMIT, ...fields }));
  assert.equal(value?.n, increments.get(ns) ?? 0, `The document of ${ns} has changed.`);
  increments.set(ns, value.n + 1);
}
