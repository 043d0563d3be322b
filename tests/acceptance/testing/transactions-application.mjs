// Transactions with mistakes, and correct ones that resemble them. sites.test.mjs finds the mistakes by their comments.
import { MongoClient } from 'mongodb';

const client = new MongoClient(process.env.MONGODB_URI), other = new MongoClient(process.env.MONGODB_URI);
const accounts = client.db('bank').collection('accounts'), log = client.db('bank').collection('log');
const increment = { $inc: { n: 1 } };
await accounts.insertOne({ same: 1, alone: 1, first: 1, second: 1, open: true });
await log.insertOne({});

/** Runs a transaction. The callback also gets the number of its attempt. */
function transaction(body) {
  let attempt = 0;
  return client.withSession(session => session.withTransaction(() => body({ session }, ++attempt)));
}

await transaction(async (options, attempt) => {
  if (attempt === 1) await accounts.updateOne({ same: 1 }, increment, options); // lost
  await accounts.updateOne({ same: 1 }, increment, options);
});
await transaction(async (options, attempt) => {
  if (attempt === 1) await accounts.updateOne({ alone: 1 }, increment, options); // lost alone
});
await transaction(async (options, attempt) => {
  if (attempt === 1) await accounts.updateOne({ first: 1 }, increment, options); // lost next
});
await transaction(async options => {
  await accounts.findOne({ first: 1 }, options);
  await log.insertOne({}); // forgotten
});
await transaction(async options => {
  await accounts.findOne({}, options);
  await Promise.all([
    accounts.findOne({ first: 1 }, options),
    accounts.findOne({ second: 1 }, options), // parallel
  ]);
});

// The retry sees the change of another client, and rightly writes nothing.
await transaction(async (options, attempt) => {
  if (attempt === 2) await other.db('bank').collection('accounts').updateOne({}, { $set: { open: false } });
  if (await accounts.findOne({ open: true }, options)) await log.insertOne({ opened: true }, options);
});

// Unrelated writes run during a transaction, whose values differ in each attempt and whose cursor is read in batches.
await Promise.all([
  transaction(async options => {
    const cursor = log.find({}, { ...options, batchSize: 1 });
    await accounts.updateOne({ first: 1 }, { $set: { at: Math.random() } }, options);
    for await (const entry of cursor) await accounts.findOne({ _id: entry._id }, options);
  }),
  (async () => {
    for (let n = 0; n < 10; n++) await client.db('bank').collection('visits').insertOne({ n });
  })(),
]);
await Promise.all([client.close(), other.close()]);
