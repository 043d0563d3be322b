// The tasks of the drivers' benchmark, and a restore.
import { UUID } from 'mongodb';
import { LARGE, at, each, fields, hash, pick, range, skewed, text, word, writes } from './parts.mjs';

const small = i => ({ _id: i, ...fields(13, 'field', j => (j % 2 ? word(i + j) : hash(i, j))) }),
  large = { rows: range(9000, i => ({ ...small(i), note: text(i, 6) })) };
const message = i => ({
  _id: i,
  text: text(i, 18),
  ...fields(14, 'flag', j => (j % 2 ? null : false)),
  author: { ...fields(30, 'profile', j => (j % 2 ? word((i % 500) + j).repeat(3) : j)), about: text(i % 500, 20) },
  mentions: [{ name: word(i), at: [3, 12] }],
});
const intoNewCollection = work =>
  writes(async db => {
    await db.collection('scratch').drop();
    await work(db.collection('scratch'));
    return db.collection('scratch').estimatedDocumentCount();
  });
const account = i => ({
  _id: new UUID(Buffer.from(Uint32Array.from(range(4, j => hash(i, j + 1))).buffer)),
  mail: `${word(i)}.${i}@mail.example`,
  tenant: skewed(i, 5, 200),
  created: at(i * 9000),
  state: pick(i, 6, ['new', 'active', 'closed']),
  labels: range(3, j => word(skewed(i, 7 + j, 500))),
  home: { city: word(i % 900), code: hash(i, 10) % 99999 },
  note: text(i, 30),
});

export const driver = {
  collections: { messages: { n: 10000, make: message, key: '_id' } },
  requests: {
    '300 finds by _id': db =>
      each(300, i =>
        db
          .collection('messages')
          .findOne({ _id: i })
          .then(found => found.text),
      ),
    'read 10,000 messages': async db => (await db.collection('messages').find({}, { raw: true }).toArray()).length,
    '5 inserts of 2.7 MB': intoNewCollection(c => each(5, i => c.insertOne({ _id: i, ...large }))),
    'bulk of 10,000 small documents': intoNewCollection(c => c.insertMany(range(10000, small))),
  },
};

export const restore = {
  collections: {
    accounts: {
      n: LARGE,
      make: account,
      key: '_id',
      clients: 4,
      indexesLast: true,
      indexes: [{ mail: 1 }, { tenant: 1, created: -1 }, { state: 1, created: -1 }, { labels: 1 }, { 'home.city': 1, 'home.code': 1 }],
    },
  },
  requests: {
    dump: async db => {
      let bytes = 0;
      for await (const raw of db.collection('accounts').find({}, { raw: true })) bytes += raw.length;
      return bytes;
    },
    'migration of one tenant': writes(db =>
      db
        .collection('accounts')
        .updateMany({ tenant: 0 }, { $inc: { version: 1 } })
        .then(result => result.modifiedCount),
    ),
  },
};
