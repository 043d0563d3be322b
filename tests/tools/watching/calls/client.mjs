// Runs several applications against the URI of its argument, and logs each of their calls. calls.test.mjs describes the files.
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import '../../../support/runner/driver-hang.cjs';

const PAUSE_MS = 150, BEAT_MS = 20, log = [], clients = [];
const OWN_ERRORS = [11000, 112]; // DuplicateKey and WriteConflict

// On a busy machine, this process can stand still, which no daemon sees.
let beatAt, standstillMs = 0, lostMs = 0;

/** Returns the time on a clock that stops while the process stands still. */
function beat() {
  const lateMs = Math.max(0, Date.now() - (beatAt ?? Infinity) - 2 * BEAT_MS);
  standstillMs = Math.max(standstillMs, lateMs);
  lostMs += lateMs;
  beatAt = Date.now();
  return beatAt - lostMs;
}

function connect(name, options) {
  const app = `node-${name}`, client = new MongoClient(process.argv[2], { appName: app, monitorCommands: true, ...options });
  const state = { app, client, orders: client.db('shop').collection(app), sent: [] };
  client.on('commandStarted', ({ commandName, command }) => {
    if (state.sent.push(command.startTransaction ? 'start' : commandName) === 1) state.sentAt = beat();
  });
  for (const event of ['commandSucceeded', 'commandFailed']) client.on(event, () => { state.endedAt = beat(); });
  clients.push(client);
  return state;
}

const count = (names, name) => names.filter(one => one === name).length;
const attemptsOf = sent => sent.includes('start') ? count(sent, 'start') + Math.max(count(sent, 'commitTransaction') - 1, 0) : sent.length;

async function repeat(state, calls) {
  for (let i = 0; !fs.existsSync('ending'); i++) {
    const [kind, call, pauseMs = PAUSE_MS] = calls[i % calls.length], start = Date.now();
    state.sent = [];
    const error = await call(state).then(() => undefined, failure => OWN_ERRORS.includes(failure.code) ? 'own' : failure.codeName ?? failure.name);
    log.push({ app: state.app, kind, start, end: Date.now(), clock: beat(), error, attempts: attemptsOf(state.sent), ms: state.sent.length && state.endedAt - state.sentAt });
    await sleep(pauseMs);
  }
}

// Each event is a call, and so is an opening or a resumption that brings none. An empty getMore has only a duration.
async function follow({ app, client }, writersEnd) {
  let start = Date.now(), attempts = 0, isClosing = false, sentAt;
  const note = fields => log.push({ app, kind: 'events', start: attempts ? start : Date.now(), end: Date.now(), clock: beat(), attempts: attempts + 1, ...fields });
  client.on('commandStarted', () => { sentAt = Date.now(); });
  client.on('commandFailed', ({ commandName }) => { if (commandName !== 'killCursors' && !attempts++) start = sentAt; });
  client.on('commandSucceeded', ({ commandName, reply }) => {
    if (commandName !== 'aggregate' && commandName !== 'getMore') return;
    const { firstBatch, nextBatch } = reply.cursor, events = (firstBatch ?? nextBatch).length;
    if (!events) note({ kind: firstBatch ? 'opening' : 'empty', start: attempts ? start : sentAt });
    for (let i = 0; i < events; i++) note({ start: attempts ? start : sentAt, ...i && { attempts: 1 } });
    attempts = 0;
  });
  const closed = writersEnd.then(() => sleep(1000)).then(() => { isClosing = true; });
  while (!isClosing) {
    const stream = client.db('shop').collection('node-default').watch();
    try {
      while (!isClosing) await stream.tryNext();
    } catch (error) {
      note({ error: error.codeName ?? error.name, attempts });
      attempts = 0;
    }
    await stream.close();
  }
  await closed;
}

const insert = ['writes', ({ orders }) => orders.insertOne({})], find = ['reads', ({ orders }) => orders.findOne({ _id: 1 })];
const transaction = options => ['writes', ({ client, orders }) => client.withSession(options, session => session.withTransaction(async () => {
  await orders.findOne({ _id: 1, n: { $ne: -Date.now() } }, { session }); // A retry has other arguments.
  await orders.updateOne({ _id: 1 }, { $inc: { n: 1 } }, { session });
}))];
const singleTry = ['writes', ({ client, orders }) => client.withSession(async session => {
  session.startTransaction();
  await orders.updateOne({ _id: 1 }, { $inc: { n: 1 } }, { session });
  await session.commitTransaction();
})];
// The next call takes the pooled session at once, as another worker of a busy service would.
const hastyTry = [...singleTry, 0];
const applications = [
  ['default', {}, [insert, find]],
  ['socketTimeoutMS', { socketTimeoutMS: 1500 }, [insert, find, find]],
  ['maxTimeMS', {}, [
    ['writes', ({ orders }) => orders.updateOne({ _id: 1 }, { $inc: { n: 1 } }, { maxTimeMS: 1000 })],
    ['reads', ({ orders }) => orders.findOne({ _id: 1 }, { maxTimeMS: 1000 })],
  ]],
  ['maxTimeMS-socketTimeoutMS', { socketTimeoutMS: 1500 }, [['reads', ({ orders }) => orders.findOne({ _id: 1 }, { maxTimeMS: 1500 })]]],
  ['retryWrites', { retryWrites: false }, [insert]],
  ['retryReads', { retryReads: false }, [find]],
  ['withTransaction', {}, [transaction({})]],
  ['causalConsistency', {}, [transaction({ causalConsistency: false })]],
  ['givesUp', {}, [hastyTry, singleTry]],
  ['duplicate', {}, [['writes', ({ orders }) => orders.insertOne({ _id: 1 })]]],
].map(([name, options, calls]) => [connect(name, options), calls]);
const stream = connect('stream');
const prepare = state => state.orders.updateOne({ _id: 1 }, { $set: { n: 0 } }, { upsert: true }).catch(() => prepare(state));
for (const [state] of applications) await prepare(state);
await stream.client.connect();

console.log('ready');
while (!fs.existsSync('begun')) await sleep(50);
setInterval(beat, BEAT_MS).unref();
const writers = Promise.all(applications.map(([state, calls]) => repeat(state, calls)));
await Promise.all([writers, follow(stream, writers)]);
fs.writeFileSync('node.json', JSON.stringify(log.map(call => ({ ...call, standstillMs }))));
await Promise.all(clients.map(client => client.close()));
