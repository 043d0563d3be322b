// Runs commands for a test, which has no route to its hosts. The argument is the path of a Unix socket. Each connection carries one
// request, which gets a new client. The reply has `ok`, or the error's `code` and `message`.
import { once } from 'node:events';
import net from 'node:net';
import { createInterface } from 'node:readline';
import { MongoClient } from 'mongodb';
import { within } from '../../support/wait.mjs';

async function run({ uri, database, limitMs, command }) {
  const client = new MongoClient(uri, { serverSelectionTimeoutMS: limitMs, socketTimeoutMS: limitMs });
  const reply = await within(limitMs, client.db(database).command(command).catch(error => error), new Error('no reply'));
  const failure = reply instanceof Error ? reply : reply.writeErrors?.[0];
  client.close().catch(() => {}); // During a failure, this can take long.
  return failure ? { code: failure.code, message: failure.errmsg ?? failure.message } : { ok: true };
}

net.createServer(async socket => {
  const [line] = await once(createInterface(socket), 'line');
  socket.end(JSON.stringify(await run(JSON.parse(line))));
}).listen(process.argv[2], () => console.log('ready'));
