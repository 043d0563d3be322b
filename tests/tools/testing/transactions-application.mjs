// Transactions with mistakes, and correct ones that resemble them. sites.test.mjs finds the mistakes by their comments.
import { once } from 'node:events';
import { MongoClient } from 'mongodb';

// If there are two routers, the attempts of a transaction alternate between them, and the other client uses the first one.
const routers = process.env.MONGODB_URI.split('/')[2].split(',');
const client = new MongoClient(process.env.MONGODB_URI), other = new MongoClient(`mongodb://${routers[0]}`);
let turn = 0;
await client.connect();
const { topology } = client, { selectServer } = topology;
while ([...topology.description.servers.values()].some(server => server.type !== 'Mongos')) await once(client, 'topologyDescriptionChanged');
topology.selectServer = (_, options) =>
  selectServer.call(topology, (description, servers) => servers.filter(s => s.address === routers[turn % routers.length]), options);

const accounts = client.db('bank').collection('accounts'), log = client.db('bank').collection('log');
const increment = { $inc: { n: 1 } };
await accounts.insertOne({ same: 1, alone: 1, first: 1, second: 1, open: true });
await log.insertOne({});

/** Runs a transaction. The callback also gets the number of its attempt. */
function transaction(body) {
  let attempt = 0;
  return client.withSession(session => session.withTransaction(() => {
    turn = attempt++;
    return body({ session }, attempt);
  }));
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

// The callback wraps the write conflict of its retry, so the driver gives up. An unrelated transaction then uses the session.
await client.withSession(async session => {
  const rival = other.startSession();
  let attempt = 0;
  await session.withTransaction(async () => {
    if (++attempt === 2) {
      rival.startTransaction();
      await other.db('bank').collection('accounts').updateOne({}, increment, { session: rival });
    }
    await accounts.updateOne({ second: 1 }, increment, { session }).catch(cause => { throw new Error('the transfer failed', { cause }); });
  }).catch(error => { if (!error.cause) throw error; });
  await rival.endSession();
  await session.withTransaction(() => log.insertOne({ unrelated: true }, { session }));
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
