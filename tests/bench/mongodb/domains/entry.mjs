// Order entry in transactions, as in TPC-C.
import { aggregate, day, each, fields, group, hash, money, part, range, text, together, word, writes } from './parts.mjs';

const SITES = 4,
  ITEMS = part(8),
  BUYERS = part(400),
  place = (i, n) => ({ w: Math.floor(i / n / 10), d: Math.floor(i / n) % 10, id: i % n }),
  keys = [{ w: 1, d: 1, id: 1 }, { unique: true }];
const lines = i =>
  range(5 + (hash(i, 1) % 11), j => ({ item: hash(i, 2 + j) % ITEMS, count: 5, amount: hash(i, 20 + j) % 9999, note: text(i + j, 3) }));
const transaction = work => (db, i) =>
  db.client.withSession(s =>
    s.withTransaction(session => work(name => db.collection(name), { session }, i, hash(i, 40) % SITES, hash(i, 41) % 10), {
      readConcern: { level: 'snapshot' },
    }),
  );
const enter = transaction(async (c, o, i, w, d) => {
  const wanted = lines(i),
    items = await c('items')
      .find({ _id: { $in: wanted.map(l => l.item) } }, o)
      .toArray(),
    { next: id } = await c('districts').findOneAndUpdate({ w, d, id: 0 }, { $inc: { next: 1 } }, o);
  await c('sites').findOne({ w }, o);
  await c('buyers').findOne({ w, d, id: i % BUYERS }, { ...o, projection: { name: 1, discount: 1 } });
  await c('open').insertOne({ w, d, id }, o);
  const stock = await c('stock')
    .find({ $or: wanted.map(l => ({ w, item: l.item })) }, o)
    .toArray();
  await c('stock').bulkWrite(
    stock.map(s => ({
      updateOne: { filter: { w, item: s.item }, update: { $set: { count: s.count > 15 ? s.count - 5 : s.count + 86 }, $inc: { sold: 5 } } },
    })),
    o,
  );
  await c('orders').insertOne({ w, d, id, buyer: i % BUYERS, lines: wanted }, o);
  return items.length + stock.length;
});
const pay = transaction(async (c, o, i, w, d) => {
  await c('districts').findOneAndUpdate({ w, d, id: 0 }, { $inc: { paid: i } }, o);
  await c('sites').findOneAndUpdate({ w }, { $inc: { paid: i } }, o);
  const home = i % 7 ? w : (w + 1) % SITES,
    namesakes = await c('buyers')
      .find({ w: home, d, name: word(i % Math.ceil(BUYERS / 3)) }, o)
      .sort({ id: 1 })
      .toArray(),
    { id } = namesakes[namesakes.length >> 1];
  await c('buyers').updateOne({ w: home, d, id }, { $inc: { balance: -i } }, o);
  await c('history').insertOne({ w, d, id, paid: i }, o);
  return id;
});
const deliver = transaction((c, o, i, w) =>
  each(10, async d => {
    const open = await c('open').findOneAndDelete({ w, d }, { ...o, sort: { id: 1 } }),
      order = open && (await c('orders').findOneAndUpdate({ w, d, id: open.id }, { $set: { carrier: i, 'lines.$[].delivered': day(1) } }, o));
    return order && (await c('buyers').updateOne({ w, d, id: order.buyer }, { $inc: { balance: order.lines[0].amount } }, o)).matchedCount;
  }),
);
const status = transaction(
  async (c, o, i, w, d) =>
    (await c('buyers').findOne({ w, d, id: i % BUYERS }, o)).name +
    (await c('orders').findOne({ w, d, buyer: i % BUYERS }, { ...o, sort: { id: -1 } })).id,
);
const level = async (db, i) => {
  const where = { w: i % SITES, d: i % 10 },
    { next } = await db.collection('districts').findOne(where),
    recent = await db
      .collection('orders')
      .find({ ...where, id: { $gte: next - 20, $lt: next } })
      .project({ 'lines.item': 1 })
      .toArray();
  return db
    .collection('stock')
    .countDocuments({ w: where.w, item: { $in: recent.flatMap(order => order.lines.map(l => l.item)) }, count: { $lt: 20 } });
};

export const entry = {
  collections: {
    items: { n: ITEMS, make: i => ({ _id: i, name: text(i, 3), price: money(hash(i) % 9999), note: text(i + 1, 6) }) },
    sites: { n: SITES, make: w => ({ w, paid: 0, name: text(w, 9) }), indexes: [{ w: 1 }], key: 'w' },
    stock: {
      n: ITEMS * SITES,
      make: i => ({
        w: Math.floor(i / ITEMS),
        item: i % ITEMS,
        count: 10 + (hash(i) % 90),
        sold: 0,
        ...fields(10, 'district', j => word(i + j).repeat(4)),
      }),
      indexes: [[{ w: 1, item: 1 }, { unique: true }], { item: 1 }],
      key: 'w',
    },
    districts: { n: SITES * 10, make: i => ({ ...place(i, 1), next: BUYERS, paid: 0 }), indexes: [keys], key: 'w' },
    history: { n: 1, make: () => ({ w: 0 }), key: 'w' },
    buyers: {
      n: SITES * 10 * BUYERS,
      make: i => ({ ...place(i, BUYERS), name: word((i % BUYERS) % Math.ceil(BUYERS / 3)), discount: money(i % 50), balance: 0, note: text(i, 60) }),
      indexes: [keys, { w: 1, d: 1, name: 1 }],
      key: 'w',
    },
    orders: {
      n: SITES * 10 * BUYERS,
      make: i => ({ ...place(i, BUYERS), buyer: i % BUYERS, lines: lines(i) }),
      indexes: [keys, { buyer: 1, d: 1, w: 1, id: -1 }],
      key: 'w',
    },
    open: { n: SITES * 10 * BUYERS, make: i => place(i, BUYERS), indexes: [keys], key: 'w' },
  },
  requests: {
    '50 new orders': writes(db => each(50, i => enter(db, i))),
    '10 deliveries': writes(db => each(10, i => deliver(db, i))),
    '50 stock levels': db => each(50, i => level(db, i)),
    '100 of the mix, 4 clients': writes(db =>
      together(4, 100, i => (i % 25 < 11 ? enter : i % 25 < 22 ? pay : [deliver, status, level][(i % 25) - 22])(db, i)).then(() =>
        aggregate('districts', group(null, { next: { $sum: '$next' }, paid: { $sum: '$paid' } }))(db),
      ),
    ),
  },
};
