// Inserts orders until it is stopped, and then checks that every acknowledged order is stored. It has no code for
// failovers, because the driver finds the new primary and retries the write.
const { setTimeout: sleep } = require('node:timers/promises');
const { MongoClient, ObjectId } = require('mongodb');

/** @param {string} uri @returns {Promise<void>} */
async function main(uri) {
  const client = new MongoClient(uri, { monitorCommands: true });
  const orders = client.db('shop').collection('orders'), run = new ObjectId();
  let running = true, acknowledged = 0, primary = '';
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => { running = false; });
  client.on('commandSucceeded', ({ commandName, address }) => {
    if (commandName !== 'insert' || address === primary) return;
    primary = address;
    console.log(`Writing to ${primary}, from order ${acknowledged + 1} on.`);
  });

  while (running) {
    await orders.insertOne({ run, number: acknowledged + 1 });
    acknowledged++;
    await sleep(50);
  }

  const stored = await orders.countDocuments({ run });
  console.log(`${acknowledged} orders were acknowledged, and ${stored} are stored.`);
  process.exitCode = stored === acknowledged ? 0 : 1;
  await client.close();
}

main(process.env.MONGODB_URI ?? 'mongodb://127.0.0.1:27017/');
