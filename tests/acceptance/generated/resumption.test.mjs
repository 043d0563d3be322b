// A change stream that is resumed from any token of any reply continues exactly like an uninterrupted stream.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { Long, MaxKey, Timestamp, UUID } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, seed, slowOnly } from '../../support/environment.mjs';
import { PATIENCE_MS } from '../../support/wait.mjs';
import { connect, inTransaction } from './connection.mjs';
import { generatedTest, show, times } from './rounds.mjs';

const SEED = seed(), INVALID_RESUME_TOKEN = 260, IMAGES = { changeStreamPreAndPostImages: { enabled: true } };
const SCOPES = ['collection', 'database', 'cluster'], BATCH_SIZES = [1, 1, 2, 3, undefined];

/** Replaces long strings, so that large events are cheap to keep and to print. */
function abridge(value) {
  if (typeof value === 'string' && value.length > 999) return `${value.length} times ${value[0]}`;
  if (Array.isArray(value)) return value.map(abridge);
  return value?.constructor === Object ? Object.fromEntries(Object.entries(value).map(([name, field]) => [name, abridge(field)])) : value;
}

/** Reads a stream, and continues after each invalidation. `tokens` pairs each token with the number of events up to it. */
class Reader {
  events = [];
  tokens = [];

  constructor(stream, start) {
    Object.assign(this, stream, { start, db: stream.scope === 'cluster' ? 'admin' : stream.db });
  }

  async readBatch(batchSize) {
    const aggregate = this.scope === 'collection' ? 'c' : 1;
    const $changeStream = { ...this.options, ...this.start, ...this.scope === 'cluster' && { allChangesForCluster: true } };
    const { cursor } = await this.run(this.db, this.id ? { getMore: this.id, collection: this.collection, batchSize, maxTimeMS: 2 }
      : { aggregate, pipeline: [{ $changeStream }, ...this.stages], cursor: { batchSize } });
    const batch = (cursor.firstBatch ?? cursor.nextBatch).map(abridge), token = cursor.postBatchResumeToken;
    assert.ok(batch.length <= (batchSize ?? Infinity));
    // If the pipeline hides the invalidate event, the last reply must still have its token.
    if (!cursor.id && this.hidesInvalidate) batch.push({ _id: token, operationType: 'invalidate' });
    for (const event of batch) {
      assert.ok(event._id._data > (this.tokens.at(-1)?.[0] ?? ''), `The token ${event._id._data} does not follow the previous one.`);
      this.tokens.push([event._id._data, this.events.push(event)]);
    }
    this.tokens.push([token._data, this.events.length]);
    Object.assign(this, { id: cursor.id, collection: cursor.ns.slice(this.db.length + 1), start: { startAfter: token } });
    return batch.length;
  }

  /** Reads until it has `count` events or the end of the history, and closes the cursor. */
  async finish(batchSize, count = Infinity) {
    const deadline = Date.now() + PATIENCE_MS;
    while (this.events.length < count && this.events.at(-1)?.documentKey?._id !== 'end') {
      assert.ok(Date.now() < deadline, 'The last event did not arrive.');
      await this.readBatch(batchSize());
    }
    if (this.id) await this.run(this.db, { killCursors: this.collection, cursors: [this.id] });
    const tokens = this.tokens.map(([token]) => token);
    assert.deepEqual(tokens, tokens.toSorted(), `The tokens do not ascend: ${show(this.tokens)}`);
  }
}

/** Writes to the collections c and d, and records the events that the writes must cause. Keys from 0 are on sh2. */
class History {
  inserted = [];
  invalidations = { collection: 0, database: 0, cluster: 0 };

  constructor(r, run, db, isSharded) { Object.assign(this, { r, run, db, isSharded }); }

  send(command, db = this.db, run = this.run) {
    this.r.note(abridge(command));
    return run(db, command);
  }

  async create() {
    if (this.isSharded) await this.send({ enableSharding: this.db, primaryShard: 'sh1' }, 'admin');
    for (const create of ['c', 'd']) await this.send({ create, ...IMAGES });
    if (!this.isSharded) return;
    await this.send({ shardCollection: `${this.db}.c`, key: { k: 1 } }, 'admin');
    await this.move(0, 'sh2');
  }

  move(k, toShard) { return this.send({ moveRange: `${this.db}.c`, min: { k }, max: { k: new MaxKey() }, toShard, waitForDelete: true }, 'admin'); }

  insertion(insert, keys) {
    const documents = keys.map(k => ({ _id: this.inserted.push(insert) - 1, k, text: 'x'.repeat(this.r.pick([0, 1000])) }));
    return { insert, documents, ordered: this.r.chance(0.7) };
  }

  async transaction(commands) {
    const run = inTransaction(this.run);
    for (const command of commands) await this.send(command, this.db, run);
    await this.send({ commitTransaction: 1 }, 'admin', run);
  }

  steps() {
    const { r } = this, keys = () => r.shuffle([-1, 1, r.pick([-2, 2])]), key = () => r.pick([-1, 1]);
    const update = () => ({ update: 'c', updates: [{ q: { k: { $in: [-1, 1] } }, u: { $inc: { n: 1 } }, multi: true }] });
    const replace = k => ({ update: 'c', updates: [{ q: { k }, u: { k, replaced: true } }] });
    const remove = () => ({ delete: 'c', deletes: [{ q: { k: key() }, limit: r.below(2) }] });
    const writes = r.shuffle([
      () => this.send(update()),
      () => this.send(remove()),
      () => this.transaction([this.insertion('c', Array(2).fill(key()))]),
      () => this.transaction([this.insertion('c', keys()), ...r.shuffle([this.insertion('d', [0]), replace(key()), remove()])]),
      () => this.send({ createIndexes: 'c', indexes: [{ key: { n: 1 }, name: 'n' }] }),
      () => this.send({ ...this.insertion('c', keys()), lsid: { id: new UUID() }, txnNumber: Long.ONE }),
      () => this.dropNamesakes(),
      ...this.isSharded ? [() => this.move(2, 'sh1')] : [],
    ]);
    // A resharding gives the collection another UUID, but it does not invalidate the stream.
    const reshard = { reshardCollection: `${this.db}.c`, key: { k: 'hashed' }, numInitialChunks: 2 };
    if (this.isSharded && r.number % 2) writes.push(() => this.send(reshard, 'admin'), () => this.send(update()));
    const invalidations = r.shuffle(['drop', 'rename', 'dropDatabase']).flatMap(kind =>
      [() => this.invalidate(kind), () => this.send(this.insertion('c', [1])), () => this.send(this.insertion('d', [0]))]);
    return [() => this.send(this.insertion('c', keys())), ...writes, ...invalidations];
  }

  /** Drops a collection and a database whose names begin with the watched names. */
  async dropNamesakes() {
    for (const command of [{ create: 'cc' }, { drop: 'cc' }]) await this.send(command);
    for (const command of [{ create: 'c' }, { dropDatabase: 1 }]) await this.send(command, `${this.db}x`);
  }

  async invalidate(kind) {
    const [c, d] = [`${this.db}.c`, `${this.db}.d`];
    if (kind === 'drop') await this.send({ drop: 'c' });
    else if (kind === 'dropDatabase') await this.send({ dropDatabase: 1 });
    else await this.send({ ...this.r.number % 2 ? { renameCollection: c, to: d } : { renameCollection: d, to: c }, dropTarget: true }, 'admin');
    this.invalidations.collection++;
    if (kind === 'dropDatabase') this.invalidations.database++;
  }

  end() { return this.send({ insert: 'c', documents: [{ _id: 'end', k: -1 }] }); }

  check({ scope }, events) {
    const ofType = type => events.filter(event => event.operationType === type);
    assert.deepEqual(ofType('insert').slice(0, -1).map(event => event.documentKey._id).sort((x, y) => x - y),
      this.inserted.flatMap((name, id) => (name === 'c' || scope !== 'collection' ? [id] : [])));
    assert.equal(ofType('invalidate').length, this.invalidations[scope]);
  }
}

/** Resumes from each token of `whole` and from each new token of the resumed streams, and compares the next `count` events. */
async function checkTokens(r, stream, whole, count, batchSize) {
  const { events } = whole, positions = new Map();
  function collect(reader, offset) {
    for (const [token, n] of reader.tokens) {
      assert.equal(positions.get(token) ?? offset + n, offset + n, `The token ${token} stands for two positions.`);
      positions.set(token, offset + n);
    }
  }
  collect(whole, 0);
  for (const [_data, position] of positions) {
    if (position === events.length) continue;
    const event = events[position - 1]?._id._data === _data ? events[position - 1] : undefined, type = event?.operationType;
    const start = { [type === 'invalidate' ? 'startAfter' : r.pick(['resumeAfter', 'startAfter'])]: { _data } };
    if (type === 'invalidate') await assert.rejects(new Reader(stream, { resumeAfter: { _data } }).readBatch(), { code: INVALID_RESUME_TOKEN });
    // The reply with an empty first batch has a token too, although the stream has read nothing yet.
    const reader = new Reader(stream, start);
    if (event?.splitEvent || r.chance(0.5)) await reader.readBatch(0);
    await reader.finish(batchSize, count);
    try {
      assert.deepEqual(reader.events, events.slice(position, position + reader.events.length));
      collect(reader, position);
    } catch (error) {
      assert.fail(`${show({ stream, start, position, event })}\n${error.message}`);
    }
    r.reach(event?.splitEvent ? 'fragment' : type ?? 'post-batch token');
    if (event?.lsid) r.reach('transaction');
  }
}

/** Starts a stream at the times of some events, and at the next possible time. */
async function checkStartTimes(r, stream, events) {
  const eventTimes = events.map(event => event.clusterTime?.toBigInt());
  for (const time of new Set(r.shuffle(eventTimes.slice(0, -1).filter(Boolean)).slice(0, 6).flatMap(at => [at, at + 1n]))) {
    const reader = new Reader(stream, { startAtOperationTime: new Timestamp(time) }), position = eventTimes.findIndex(at => at >= time);
    await reader.finish(() => 1, 1);
    // A hidden invalidate event has no time that the test could compare.
    if (reader.events[0].clusterTime) assert.deepEqual(reader.events[0], events[position]);
  }
}

function drawStream(r, run, db, scope, hidesInvalidate) {
  const options = { showExpandedEvents: r.chance(0.6), showSystemEvents: r.chance(0.5), ...r.chance(0.5) && { fullDocument: 'whenAvailable', fullDocumentBeforeChange: 'whenAvailable' } };
  const hidden = ['invalidate', ...['update', 'delete', 'drop', 'rename', 'dropDatabase'].filter(() => r.chance(0.4))];
  return { run, db, scope, options, hidesInvalidate, stages: hidesInvalidate ? [{ $match: { operationType: { $nin: hidden } } }] : [] };
}

async function playHistory(r, run, isSharded) {
  const db = `history${r.number}`, history = new History(r, run, db, isSharded), reading = r.fork(), batchSize = () => reading.pick(BATCH_SIZES);
  const streams = SCOPES.map((scope, i) => drawStream(r, run, db, scope, (r.number + i) % 2 === 1));
  await history.create();
  // These readers follow the writes, so they also receive the tokens of an idle stream.
  const readers = streams.map(stream => new Reader(stream, {}));
  for (const reader of readers) await reader.readBatch(0);
  for (const step of history.steps()) {
    await step();
    for (const reader of readers) await reader.readBatch(reading.pick([1, undefined, undefined]));
  }
  await history.end();
  for (const [i, stream] of streams.entries()) {
    await readers[i].finish(batchSize);
    history.check(stream, readers[i].events);
    await checkTokens(reading, stream, readers[i], 3, batchSize);
    await checkStartTimes(reading, stream, readers[i].events);
  }
}

/** An update has the text three times. Its event has two fragments with 5.7 MB of text, and three with 8.5 MB. */
async function playLargeEvents(r, run, isSharded) {
  const db = `large${r.number}`, history = new History(r, run, db, isSharded), text = letter => letter.repeat(r.number % 2 ? 8.5e6 : 5.7e6);
  const options = { fullDocument: 'required', fullDocumentBeforeChange: 'required' };
  const stream = { run, db, scope: r.pick(SCOPES), options, stages: [{ $changeStreamSplitLargeEvent: {} }] };
  await history.create();
  const { operationTime } = await history.send({ insert: 'c', documents: [{ k: 1, text: text('a') }] });
  const updates = ['b', 'c'].map(letter => ({ update: 'c', updates: [{ q: { k: 1 }, u: { $set: { text: text(letter) } } }] }));
  await history.transaction([...updates, history.insertion('c', [r.pick([-1, 2])])]);
  await history.end();
  const whole = new Reader(stream, { startAtOperationTime: new Timestamp(operationTime.toBigInt() + 1n) });
  await whole.finish(() => undefined);
  history.check(stream, whole.events);
  assert.deepEqual(whole.events.flatMap(event => event.splitEvent?.fragment ?? []), times(2, () => times(2 + r.number % 2, i => i + 1)).flat());
  await checkTokens(r, stream, whole, 1, () => 1);
}

// With these limits, small transactions span several log entries, and a stream reads the log in several steps.
const setParameter = { transactionPartSizeBytes: 1024, internalStreamEvents: 4, internalStreamWindowEntries: 3,
  internalLateBlockEntries: 2, internalStreamTokenBytes: 200 };
const topologies = await Promise.all([['a replica set', 0], ['a sharded cluster', 2]].map(async ([name, shards]) => {
  const cluster = await launchCluster({ shards, members: 1, setParameter }), run = connect(`127.0.0.1:${cluster.port}`);
  after(() => cluster.stop());
  if (shards) await run('admin', { balancerStop: 1 });
  return { name, run, isSharded: shards > 0 };
}));

for (const { name, run, isSharded } of topologies) {
  const mustReach = ['post-batch token', 'transaction', 'insert', 'update', 'replace', 'delete', 'createIndexes', 'drop', 'rename', 'dropDatabase', 'invalidate'];
  generatedTest(`streams of ${name} resume from every token`, { seed: SEED, rounds: 2, quickRounds: 1, mustReach }, r => playHistory(r, run, isSharded));
  generatedTest(`streams of ${name} resume from every fragment`, { seed: SEED, rounds: 1, mustReach: ['fragment'], ...isSharded ? slowOnly() : longOnly() }, r => playLargeEvents(r, run, isSharded));
}
