// Reports of a wholesaler, from joined and from nested collections, as in TPC-H.
import { LARGE, aggregate, byId, day, group, hash, innerJoin, join, money, part, pick, range, text, top, word } from './parts.mjs';

const CUSTOMERS = part(40),
  PARTS = part(30),
  SUPPLIERS = part(600),
  supplierOf = (item, n) => (item + n * 7) % SUPPLIERS,
  placed = order => hash(order, 1) % 2400;
const line = i => {
  const item = hash(i, 2) % PARTS,
    shipped = placed(i >> 2) + 1 + (hash(i, 3) % 120);
  return {
    _id: i,
    order: i >> 2,
    part: item,
    supplier: supplierOf(item, i % 4),
    quantity: 1 + (hash(i, 4) % 50),
    price: money(90000 + (hash(i, 5) % 9e6)),
    discount: money(hash(i, 6) % 11),
    tax: money(hash(i, 7) % 9),
    flag: shipped > 1260 ? 'N' : pick(i, 8, 'RA'),
    status: shipped > 1280 ? 'O' : 'F',
    shipped: day(shipped),
    promised: day(placed(i >> 2) + 30 + (hash(i, 9) % 60)),
    received: day(shipped + 1 + (hash(i, 10) % 30)),
    handling: pick(i, 11, ['in person', 'collect', 'none', 'take back']),
    mode: pick(i, 12, ['air', 'mail', 'ship', 'rail', 'truck', 'courier', 'pickup']),
    note: text(i, 4),
  };
};
const order = i => ({
  _id: i,
  customer: i % CUSTOMERS,
  status: pick(i, 13, 'FO'),
  total: money(hash(i, 14) % 4e7),
  placed: day(placed(i)),
  priority: 'priority ' + (hash(i, 15) % 5),
  clerk: 'clerk ' + (hash(i, 16) % 1000),
  note: text(i, 7),
});
const firm = i => ({
  _id: i,
  name: 'firm ' + i,
  street: text(i, 3),
  nation: hash(i, 17) % 25,
  balance: money(hash(i, 18) % 1e6),
  segment: 'segment ' + (hash(i, 19) % 5),
  note: text(i + 1, 10),
});
const net = (of = '$') => ({ $multiply: [of + 'price', { $subtract: [1, of + 'discount'] }] }),
  revenue = of => ({ revenue: { $sum: net(of) } }),
  within = (from, days) => ({ $gte: day(from), $lt: day(from + days) });
const late = { $gt: ['$received', '$promised'] },
  summary = of => [
    group(
      { flag: of + 'flag', status: of + 'status' },
      {
        quantity: { $sum: of + 'quantity' },
        price: { $sum: of + 'price' },
        ...revenue(of),
        charged: { $sum: { $multiply: [net(of), { $add: [1, of + 'tax'] }] } },
        meanQuantity: { $avg: of + 'quantity' },
        meanPrice: { $avg: of + 'price' },
        meanDiscount: { $avg: of + 'discount' },
      },
    ),
    byId,
  ];

export const trade = {
  collections: {
    lines: { n: LARGE, make: line, indexes: [{ order: 1 }, { part: 1 }, { supplier: 1 }, { shipped: 1 }], key: 'order' },
    orders: { n: part(4), make: order, indexes: [{ customer: 1 }, { placed: 1 }], key: '_id' },
    customers: { n: CUSTOMERS, make: firm, indexes: [{ nation: 1 }] },
    suppliers: { n: SUPPLIERS, make: firm },
    nations: { n: 25, make: i => ({ _id: i, name: 'nation ' + i, region: i % 5 }) },
    parts: {
      n: PARTS,
      make: i => ({
        _id: i,
        name: range(5, j => 'hue' + (hash(i, 20 + j) % 90)).join(' '),
        brand: hash(i, 25) % 25,
        type: pick(i, 26, ['offer', 'plain', 'small', 'large', 'cheap']) + ' ' + word(i % 30),
        size: 1 + (hash(i, 27) % 50),
        box: hash(i, 28) % 8,
      }),
    },
    stocks: {
      n: PARTS * 4,
      make: i => ({
        _id: i,
        part: i >> 2,
        supplier: supplierOf(i >> 2, i % 4),
        count: hash(i, 29) % 9999,
        cost: money(hash(i, 30) % 1e5),
        note: text(i, 16),
      }),
      indexes: [{ part: 1, supplier: 1 }],
    },
    nested: {
      n: CUSTOMERS,
      make: i => ({ ...firm(i), orders: range(10, j => ({ ...order(i + j * CUSTOMERS), lines: range(4, k => line((i + j * CUSTOMERS) * 4 + k)) })) }),
      key: '_id',
    },
  },
  requests: {
    'price summary': aggregate('lines', { $match: { shipped: { $lte: day(2430) } } }, ...summary('$')),
    'unshipped orders': aggregate(
      'customers',
      { $match: { segment: 'segment 1' } },
      ...innerJoin('orders', '_id', 'customer', 'order', { $match: { placed: { $lt: day(1170) } } }),
      ...innerJoin('lines', 'order._id', 'order', 'line', { $match: { shipped: { $gt: day(1170) } } }),
      group('$order._id', revenue('$line.')),
      ...top('revenue'),
    ),
    'late orders by priority': aggregate(
      'orders',
      { $match: { placed: within(550, 92) } },
      join('lines', '_id', 'order', 'late', { $match: { $expr: late } }, { $limit: 1 }),
      { $match: { late: { $ne: [] } } },
      group('$priority'),
      byId,
    ),
    'local revenue': aggregate(
      'orders',
      { $match: { placed: within(730, 365) } },
      ...innerJoin('customers', 'customer', '_id', 'buyer'),
      ...innerJoin('nations', 'buyer.nation', '_id', 'nation'),
      { $match: { 'nation.region': 2 } },
      ...innerJoin('lines', '_id', 'order', 'line'),
      ...innerJoin('suppliers', 'line.supplier', '_id', 'seller'),
      { $match: { $expr: { $eq: ['$seller.nation', '$buyer.nation'] } } },
      group('$nation.name', revenue('$line.')),
      byId,
    ),
    'lost discounts': aggregate(
      'lines',
      { $match: { shipped: within(730, 365), discount: { $gte: 0.05, $lte: 0.07 }, quantity: { $lt: 24 } } },
      group(null, { lost: { $sum: { $multiply: ['$price', '$discount'] } } }),
    ),
    'profit by nation and year': aggregate(
      'parts',
      { $match: { name: /hue17/ } },
      ...innerJoin('lines', '_id', 'part', 'line'),
      {
        $lookup: {
          from: 'stocks',
          let: { p: '$_id', s: '$line.supplier' },
          as: 'stock',
          pipeline: [{ $match: { $expr: { $and: [{ $eq: ['$part', '$$p'] }, { $eq: ['$supplier', '$$s'] }] } } }],
        },
      },
      { $unwind: '$stock' },
      ...innerJoin('suppliers', 'line.supplier', '_id', 'seller'),
      ...innerJoin('orders', 'line.order', '_id', 'order'),
      group(
        { nation: '$seller.nation', year: { $year: '$order.placed' } },
        { profit: { $sum: { $subtract: [net('$line.'), { $multiply: ['$stock.cost', '$line.quantity'] }] } } },
      ),
      byId,
    ),
    'orders of each customer': aggregate(
      'customers',
      join('orders', '_id', 'customer', 'orders', { $match: { note: { $not: /ab.*c/ } } }, { $project: { _id: 1 } }),
      group({ $size: '$orders' }),
      byId,
    ),
    'small quantities': aggregate(
      'parts',
      { $match: { brand: 3, box: { $lt: 4 } } },
      join('lines', '_id', 'part', 'lines'),
      { $set: { mean: { $avg: '$lines.quantity' } } },
      { $unwind: '$lines' },
      { $match: { $expr: { $lt: ['$lines.quantity', { $multiply: [0.2, '$mean'] }] } } },
      group(null, { price: { $sum: '$lines.price' } }),
    ),
    'large orders': aggregate(
      'lines',
      group('$order', { quantity: { $sum: '$quantity' } }),
      { $match: { quantity: { $gt: 180 } } },
      ...innerJoin('orders', '_id', '_id', 'order'),
      ...innerJoin('customers', 'order.customer', '_id', 'buyer'),
      ...top('order.total', 100),
    ),
    'suppliers who alone are late': aggregate(
      'suppliers',
      { $match: { nation: 7 } },
      ...innerJoin('lines', '_id', 'supplier', 'line', { $match: { $expr: late } }),
      ...innerJoin('orders', 'line.order', '_id', 'order'),
      { $match: { 'order.status': 'F' } },
      {
        $lookup: {
          from: 'lines',
          localField: 'line.order',
          foreignField: 'order',
          let: { s: '$_id' },
          pipeline: [{ $match: { $expr: { $and: [{ $ne: ['$supplier', '$$s'] }, late] } } }],
          as: 'others',
        },
      },
      { $match: { others: [] } },
      group('$name'),
      ...top('n'),
    ),
    'nested price summary': aggregate(
      'nested',
      { $unwind: '$orders' },
      { $unwind: '$orders.lines' },
      { $match: { 'orders.lines.shipped': { $lte: day(2430) } } },
      ...summary('$orders.lines.'),
    ),
  },
};
