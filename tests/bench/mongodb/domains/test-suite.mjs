// A test suite. Each test gets its collections, indexes and fixtures, and sends 20 requests.
import { aggregate, byId, day, each, group, innerJoin, range, text, word, writes } from './parts.mjs';

const NAMES = ['users', 'teams', 'posts', 'comments', 'tokens', 'audit'],
  validator = { $jsonSchema: { required: ['name'], properties: { name: { bsonType: 'string' }, score: { bsonType: 'number' } } } };
const indexes = name => [
  { key: { name: 1 }, unique: true },
  { key: { owner: 1, created: -1 } },
  ...({ posts: [{ key: { body: 'text' } }], tokens: [{ key: { expires: 1 }, expireAfterSeconds: 0 }] }[name] ?? []),
];
const schema = db => Promise.all(NAMES.map(async name => (await db.createCollection(name, { validator })).createIndexes(indexes(name))));
const fixtures = db =>
  each(4, n =>
    db
      .collection(NAMES[n])
      .insertMany(
        range(25, i => ({
          _id: i,
          name: NAMES[n] + i,
          owner: i % 5,
          created: day(i),
          score: (i * 7) % 11,
          labels: [word(i % 3)],
          body: text(i, 12),
        })),
      ),
  );
const requests = async db => {
  const [users, teams, posts, comments, tokens, audit] = NAMES.map(name => db.collection(name));
  return [
    await users.findOne({ name: 'users3' }),
    await users.countDocuments({ owner: 2 }),
    await posts.find({ owner: 1 }).sort({ created: -1 }).limit(3).toArray(),
    await posts.distinct('owner').then(all => all.sort()),
    await users.insertOne({ _id: 99, name: 'users3' }).catch(error => error.code),
    await users.insertOne({ _id: 98, name: 7 }).catch(error => error.code),
    await tokens.insertOne({ _id: 1, name: 'token', expires: day(9999) }),
    await users.updateOne({ _id: 1 }, { $set: { score: 50 } }),
    await posts.findOneAndUpdate({ _id: 2 }, { $push: { labels: 'new' } }, { returnDocument: 'after' }),
    await comments.updateMany({ owner: 3 }, { $inc: { score: 1 } }),
    await teams.updateOne({ _id: 70 }, { $setOnInsert: { name: 'new' } }, { upsert: true }),
    await posts.countDocuments({ $text: { $search: word(0) } }),
    await users
      .find({ name: /^users1/ })
      .sort({ name: 1 })
      .toArray(),
    await aggregate('posts', ...innerJoin('users', 'owner', '_id', 'by'), group('$by.name'), byId)(db),
    await comments.deleteOne({ _id: 4 }),
    await comments.find({ _id: { $in: [3, 4, 5] } }).toArray(),
    await db.client.withSession(s =>
      s.withTransaction(async session => [
        await users.updateOne({ _id: 2 }, { $inc: { score: -1 } }, { session }),
        await audit.insertOne({ _id: 1, name: 'change' }, { session }),
      ]),
    ),
    await audit.find().toArray(),
  ];
};
const test = async db => {
    await schema(db);
    await fixtures(db);
    const results = await requests(db);
    await db.dropDatabase();
    return results;
  },
  own = (db, i) => db.client.db(`${db.databaseName}_${i}`);

export const testSuite = {
  collections: {},
  requests: {
    '5 tests, each with a database': writes(db => each(5, i => test(own(db, i)))),
    '10 tests that empty the collections': writes(async db => {
      await schema(db);
      const results = await each(10, async () => {
        await Promise.all(NAMES.map(name => db.collection(name).deleteMany({})));
        await fixtures(db);
        return requests(db);
      });
      await db.dropDatabase();
      return results;
    }),
  },
};
