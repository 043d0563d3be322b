// Stands in for the shop's production server in the tutorial on choosing a shard key. One wholesaler places 30% of the orders.
//
//   node production.js export    writes dump/ and mongod.log, as mongodump and a mongod with slowms: 0 would
//   node production.js load      loads the same orders into the cluster at MONGODB_URI, and sets the chunk size to 1 MB
import fs from 'node:fs';
import { BSON, MongoClient, ObjectId } from 'mongodb';

const ORDERS = 40000, CUSTOMERS = 2000, QUERIES = 2000, START = Date.UTC(2026, 0, 1) / 1000, SECONDS_APART = 200;

let seed = 1;
/** Returns a repeatable whole number below n. @param {number} n */
function random(n) {
  seed = (seed * 48271) % 2147483647;
  return seed % n;
}

const orders = Array.from({ length: ORDERS }, (_, i) => {
  const seconds = START + i * SECONDS_APART;
  return {
    _id: ObjectId.createFromTime(seconds),
    customerId: random(10) < 3 ? 'wholesaler' : `customer${random(CUSTOMERS)}`,
    day: new Date(1000 * seconds).toISOString().slice(0, 10),
    cents: random(20000),
    status: ['open', 'paid', 'canceled'][random(3)],
    items: 'x'.repeat(700),
  };
});

/** Returns a log line for one of the shop's queries. */
function logLine() {
  const { _id, day } = orders[random(ORDERS)], kind = random(100);
  const customerId = random(10) ? `customer${random(CUSTOMERS)}` : 'wholesaler';
  const filter = kind < 55 ? { customerId } : kind < 85 ? { customerId, status: 'open' } : kind < 98 ? { _id } : { day, status: 'paid' };
  const attr = { type: 'command', ns: 'shop.orders', command: { find: 'orders', filter }, durationMillis: 0 };
  return `${BSON.EJSON.stringify({ t: new Date(1000 * START), s: 'I', c: 'COMMAND', id: 51803, ctx: 'conn1', msg: 'Slow query', attr })}\n`;
}

if (process.argv[2] === 'export') {
  const indexes = [{ name: '_id_', key: { _id: 1 } }, { name: 'customerId_1_day_-1', key: { customerId: 1, day: -1 } }];
  fs.mkdirSync('dump/shop', { recursive: true });
  fs.writeFileSync('dump/shop/orders.bson', Buffer.concat(orders.map(order => BSON.serialize(order))));
  fs.writeFileSync('dump/shop/orders.metadata.json', JSON.stringify({ indexes }));
  fs.writeFileSync('mongod.log', Array.from({ length: QUERIES }, logLine).join(''));
} else if (process.argv[2] === 'load') {
  const client = await new MongoClient(process.env.MONGODB_URI ?? 'mongodb://127.0.0.1:27017/').connect();
  /** @type {import('mongodb').Collection<{ _id: string, value: number }>} */
  const settings = client.db('config').collection('settings');
  await settings.updateOne({ _id: 'chunksize' }, { $set: { value: 1 } }, { upsert: true });
  await client.db('shop').collection('orders').insertMany(orders);
  await client.close();
} else {
  console.error('Usage: node production.js export | load');
  process.exitCode = 2;
}
