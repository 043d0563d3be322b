import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { Shop } from './shop.js';

const client = new MongoClient(process.env.MONGODB_URI ?? 'mongodb://127.0.0.1:27017/', { appName: 'shop' });
const shop = new Shop(client);
await client.db('shop').dropDatabase();
await shop.createIndexes();
after(() => client.close());

const customers = Array.from({ length: 12 }, (_, i) => `customer-${i}`);

test('an email address can be registered only once', async () => {
  for (const name of customers) await shop.register(`${name}@example.com`, name);
  for (const name of customers) assert.equal((await shop.findUser(`${name}@example.com`)).name, name);
  await assert.rejects(shop.register('customer-0@example.com', 'another'), { code: 11000 });
});

test('a paid order is no longer open, and counts as revenue', async () => {
  for (const customer of customers) {
    const order = await shop.placeOrder(customer, '2026-03-14', 1000);
    assert.equal((await shop.openOrders(customer)).length, 1);
    await shop.payOrder(order);
    assert.equal((await shop.openOrders(customer)).length, 0);
  }
  assert.equal(await shop.revenue('2026-03-14'), 12000);
});

test('a replaced order is no longer open', async () => {
  await shop.replaceOrder(await shop.placeOrder('undecided', '2026-03-15', 1000), 1200);
  assert.deepEqual((await shop.openOrders('undecided')).map(order => order.cents), [1200]);
});

test('the order history has the newest orders first', async () => {
  for (let day = 10; day < 22; day++) await shop.placeOrder('regular', `2026-04-${day}`, 500);
  const days = async page => (await shop.orderHistory('regular', page)).map(order => order.day.slice(-2));
  assert.deepEqual(await days(0), ['21', '20', '19', '18', '17']);
  assert.deepEqual(await days(2), ['11', '10']);
});

test('each discount is granted once', async () => {
  for (const customer of customers) {
    await shop.placeOrder(customer, '2026-05-01', 2000);
    for (const cents of [70, 30]) await shop.grantDiscount(customer, cents);
    assert.deepEqual((await shop.openOrders(customer)).map(order => order.cents), [1900]);
  }
});

test('a guest keeps the orders after registering', async () => {
  await shop.placeOrder('guest-1', '2026-06-01', 700);
  await shop.placeOrder('guest-1', '2026-06-02', 300);
  const customerId = await shop.register('guest@example.com', 'guest');
  await shop.claimGuestOrders('guest-1', customerId);
  assert.equal((await shop.openOrders(customerId)).length, 2);
  assert.equal((await shop.openOrders('guest-1')).length, 0);
});
