// Takes orders and ships them until it is stopped. Prints a line for each call that has failed or taken 100 ms.
//
// A customer waits for the checkout, so it must answer within three seconds. This service has a bug: its client has no
// timeout, so a call waits as long as a shard hangs. `node service.js --repaired` runs the version without that bug.
const { setTimeout: sleep } = require('node:timers/promises');
const { MongoClient, ObjectId } = require('mongodb');

const SLOW_MS = 100, DUPLICATE_KEY = 11000;
// The driver retries an insert once, so a call can take twice the timeout.
const checkoutOptions = process.argv.includes('--repaired') ? { socketTimeoutMS: 800 } : {};

/** @param {string} app @param {() => Promise<unknown>} call */
async function logged(app, call) {
  const start = Date.now(), error = await call().then(() => undefined, failure => failure.codeName ?? failure.message);
  const ms = Date.now() - start;
  if (error || ms >= SLOW_MS) console.log(JSON.stringify({ app, start, ms, error }));
}

/** @type {import('mongodb').ObjectId | undefined} */
let unconfirmed;

/**
 * An insert that has timed out may still be applied, so the next attempt keeps its `_id` and cannot double the order.
 * @param {import('mongodb').Collection} orders
 */
async function checkOut(orders) {
  unconfirmed ??= new ObjectId();
  await orders.insertOne({ _id: unconfirmed, status: 'paid' }).catch(error => {
    if (error.code !== DUPLICATE_KEY) throw error;
  });
  unconfirmed = undefined;
}

/** @param {string} uri @returns {Promise<void>} */
async function main(uri) {
  const stopped = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopped.abort());

  /**
   * @param {import('mongodb').MongoClientOptions & { appName: string }} options
   * @param {number} pauseMs
   * @param {(orders: import('mongodb').Collection) => Promise<unknown>} call
   */
  async function repeat(options, pauseMs, call) {
    // The report names each client by its appName.
    await using client = new MongoClient(uri, options);
    while (!stopped.signal.aborted) {
      await logged(options.appName, () => call(client.db('shop').collection('orders')));
      await sleep(pauseMs);
    }
  }

  await using admin = new MongoClient(uri);
  await admin.db('admin').command({ shardCollection: 'shop.orders', key: { _id: 'hashed' } });
  await admin.db('shop').collection('orders').createIndex({ status: 1 });
  console.error('The service is running.');
  await Promise.all([
    // The driver and the router can retry an insert, but not an update of many documents.
    repeat({ appName: 'checkout', ...checkoutOptions }, 25, checkOut),
    repeat({ appName: 'shipping' }, 100, orders => orders.updateMany({ status: 'paid' }, { $set: { status: 'shipped' } })),
  ]);
}

main(process.env.MONGODB_URI ?? 'mongodb://127.0.0.1:27017/');
