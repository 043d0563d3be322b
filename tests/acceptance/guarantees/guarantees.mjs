// The guarantees of deploy/docs/consistency.md. Each row checks one of them.
//
// A row has a function for each phase that concerns it, and `always` runs in every phase. A function gets the trial, and an object in which
// the row keeps values for its later phases. `applies` limits the row to some modes or failures.
//
// The rows of a phase run in order. The last rows leave commits and DDL commands in the log, for which most later writes would wait.
import assert from 'node:assert/strict';
import { newSession } from '../../support/requests.mjs';
import { until } from '../../support/wait.mjs';
import { readFile } from '../rollbacks/set.mjs';
import { prepareForms, shows, writeAndRead } from './acknowledged.mjs';
import { BASES, INCREMENT, READS, countOf, dependentWrites, independentWrites, stateAfter } from './forms.mjs';
import { LIMIT, MAX_TIME_EXPIRED, WRITE_CONCERN_FAILED, assertCode, assertSame, codeOf, each } from './trial.mjs';

const WRITE_CONFLICT = 112, QUERY_PLAN_KILLED = 175, NO_SUCH_TRANSACTION = 251, NOT_PRIMARY = 10107, DUPLICATE_KEY = 11000, NOT_READABLE = 13436;
const W1 = { writeConcern: { w: 1 } }, MAJORITY = { writeConcern: { w: 'majority' } }, BRIEF_MAJORITY = { writeConcern: { w: 'majority', wtimeout: 1 } };
const EMPTY_DELETE = { delete: 'concerns', deletes: [{ q: { _id: 0 }, limit: 1 }] };
const level = name => ({ readConcern: { level: name } });
const statusOf = member => member.run({ replSetGetStatus: 1 });
let lastId = 0;

/** Sends the phase's writes to the primary, and records their effect in the trial. */
async function write(t) {
  const writes = t.writes[t.phase] = independentWrites(BASES[t.phase]), timesOut = !t.commits && !t.mode.rollbacks;
  const concern = t.commits ? t.everywhere : { writeConcern: { w: 1, ...timesOut && { wtimeout: 1 } } };
  const send = async one => {
    one.reply = await t.client.send({ ...one.command, ...concern });
    assertCode(one.reply, timesOut ? WRITE_CONCERN_FAILED : 0);
    assert.equal(countOf(one.reply), one.changes.length, JSON.stringify(one));
  };
  await send(writes[0]); // Its statements would wait for each other after another write has timed out.
  await each(writes.slice(1), send);
  const state = stateAfter(t.committed(), writes);
  if (!t.commits) return void (t.uncommitted = state);
  // If an arbiter supplies the successor's majority, the writes are pending until this read commits them.
  if (t.mode.rollbacks && t.current.length === 1) {
    await until(async () => {
      await t.client.send({ find: 'keys', ...level('linearizable'), ...LIMIT });
      return !Number((await statusOf(t.set.primary)).rollbacks.pendingWrites);
    });
  }
  t.commit(state);
}

/** Repeats the writes, and expects the results of their first attempts. */
const retry = (t, writes, concern, code = 0) => each(writes, async ({ command, reply: first }) => {
  const reply = await t.client.send({ ...command, ...concern });
  assertCode(reply, code);
  assert.deepEqual([countOf(reply), reply.value, reply.upserted], [countOf(first), first.value, first.upserted]);
  if (t.phase === 'during') assert.ok(reply.operationTime.greaterThanOrEqual(first.operationTime), 'The time of a retry covers its write.');
});

/** Without --rollbacks, a primary confirms its role before it returns committed data. */
const readCommitted = (t, member, options) => t.isUnconfirmed(member) && !t.mode.rollbacks
  ? t.assertReadsWait(member, options) : t.assertReads(member, options, t.readable(member), t.needsAllForms(member, 'committed') || t.waitsForPoint(member));

/** Returns true if the member can now satisfy the write concern. */
function satisfies(t, member, { w = t.mode.arbiter ? 1 : 'majority' } = {}) {
  if (w === 1 && t.mode.rollbacks) return true;
  if (t.isUnconfirmed(member)) return false;
  if (w !== 'majority') return t.current.length >= (w === 'twoZones' ? 2 : w);
  return t.current.length > t.mode.size / 2 || (t.failure.lags && !t.hasPoint && !t.mode.arbiter);
}

async function begin(t, command, options) {
  const session = { ...newSession(), autocommit: false };
  await t.client.run({ ...command, ...session, startTransaction: true, ...options });
  return session;
}
const commit = (session, concern) => ({ commitTransaction: 1, ...session, ...concern, $db: 'admin' });
const abort = session => ({ abortTransaction: 1, ...session, ...W1, $db: 'admin' });

export const GUARANTEES = {
  // This row comes first, because an uncommitted entry would delay these requests even if the primary did not confirm its role.
  'an idle primary': {
    async before(t, kept) { kept.session = await begin(t, { find: 'keys' }); },
    async during(t, { session }) {
      if (t.hasQuorum) return;
      const assertWaits = async command => assertCode(await t.client.send({ ...command, ...LIMIT }), MAX_TIME_EXPIRED, JSON.stringify(command));
      const reads = (t.mode.router ? ['majority'] : ['majority', 'snapshot']).map(name => ({ find: 'keys', ...level(name) }));
      const emptyWrites = [{ findAndModify: 'keys', query: { _id: 0 }, remove: true }, { update: 'keys', updates: [{ q: { n: 1 }, u: INCREMENT }] }];
      if (t.mode.rollbacks) await each([...reads, ...emptyWrites.map(command => ({ ...command, ...W1 }))], t.client.run);
      await each([...t.mode.rollbacks ? [] : reads, ...emptyWrites.map(command => ({ ...command, ...MAJORITY })), commit(session, MAJORITY)], assertWaits);
      await assertWaits({ find: 'keys', ...level('linearizable') });
    },
    after: (t, { session }) => t.client.send(abort(session)),
  },

  acknowledgement: { before: write, during: write, replaced: write },

  // A busy machine can make a healthy set stall, so the write is repeated.
  'a healthy set': {
    applies: t => t.mode.rollbacks,
    before: t => until(async () => {
      await t.replicate();
      const { overlays } = (await statusOf(t.first)).rollbacks;
      await t.client.run({ insert: 'marks', documents: [{}], ...W1 });
      return (await statusOf(t.first)).rollbacks.overlays.equals(overlays);
    }, 'a write that commits before its reply'),
  },

  'local reads': {
    always: t => each(t.members, async member => {
      await t.assertReads(member, {}, t.local(member), t.needsAllForms(member, 'local'));
      await t.assertReads(member, level('local'), t.local(member));
    }),
  },

  'pending writes': {
    async during(t) {
      if (!t.showsPending(t.first)) return;
      const writes = dependentWrites(BASES.during);
      for (const { command, changes } of writes) assert.equal(countOf(await t.client.run({ ...command, ...W1 })), changes.length, JSON.stringify(command));
      t.uncommitted = stateAfter(t.uncommitted, writes);
      assertCode(await t.client.send({ ...writes.at(-1).command, ...W1 }), DUPLICATE_KEY);
      assert.equal(Number((await statusOf(t.first)).rollbacks.pendingWrites), t.uncommitted.events.length - t.committed().events.length);
      await t.client.run({ insert: 'clustered', documents: [{ _id: 1 }], ...W1 });
      assert.deepEqual(await each(['local', 'majority'], name => t.client.read({ count: 'clustered', ...level(name) })), [[1], [0]]);
    },
  },

  'retries of pending writes': {
    async during(t) {
      if (!t.showsPending(t.first)) return;
      await retry(t, [...t.writes.before, ...t.writes.during], W1);
      await retry(t, t.writes.during, BRIEF_MAJORITY, WRITE_CONCERN_FAILED);
    },
  },

  'available reads': { always: t => each(t.members, member => t.assertReads(member, level('available'), t.local(member))) },

  'majority reads': { always: t => each(t.members, member => readCommitted(t, member, level('majority'))) },

  'snapshot reads': {
    always: t => each(t.members, member => {
      if (!t.mode.router) return readCommitted(t, member, level('snapshot'));
      // The router chooses a time that includes all writes that it has seen acknowledged.
      if (t.waitsForPoint(member)) return t.assertReadsWait(member, level('snapshot'));
      if (t.commits && t.current.includes(member)) return t.assertReads(member, level('snapshot'), t.committed());
      return (t.commits || (t.mode.rollbacks && !t.withholds)) && t.assertReadsWait(member, level('snapshot'));
    }),
  },

  'linearizable reads': {
    always: t => each(t.mode.router ? [t.set.primary] : t.members, async member => {
      const options = level('linearizable');
      if (!t.leads(member)) assertCode(await t.reader(member).send({ find: 'c', ...options }), NOT_PRIMARY);
      else if (t.isUnconfirmed(member) || t.waitsForPoint(member)) await t.assertReadsWait(member, options);
      else if (!t.withholds) await t.assertReads(member, options, t.committed());
    }),
  },

  'causal reads': {
    async always(t) {
      const { before, during = before, replaced = during } = t.writes;
      // A former primary covers the times up to its last pending write, so the successor writes after that time.
      const { operationTime, $clusterTime, writeConcernError } = t.phase === 'demoted' && t.commits
        ? await t.replicate({ $clusterTime: (await statusOf(t.first)).$clusterTime })
        : replaced.map(one => one.reply).sort((a, b) => a.operationTime.compare(b.operationTime)).at(-1);
      if (writeConcernError) return;
      await each(t.members, member => each(['local', 'majority'], name => {
        const options = { readConcern: { level: name, afterClusterTime: operationTime }, $clusterTime };
        if (name === 'local' && t.showsPending(member) && (member === t.set.primary || t.leads(member))) return t.assertReads(member, options, t.uncommitted);
        if (name === 'majority' && t.waitsForPoint(member)) return t.assertReadsWait(member, options);
        if (t.commits && t.current.includes(member)) return t.assertReads(member, options, t.committed());
        return !t.withholds && t.assertReadsWait(member, options);
      }));
    },
  },

  'change streams': {
    always: t => each(t.mode.router ? [t.set.primary] : t.members, async member => {
      const reader = t.withholds ? t.direct(member) : t.reader(member), { events, documents } = t.readable(member);
      // The lookup is a majority read.
      const looksUp = t.mode.rollbacks || !t.isUnconfirmed(member);
      const $changeStream = { startAtOperationTime: t.startTime, ...looksUp && { fullDocument: 'updateLookup' } };
      const $project = { type: '$operationType', id: '$documentKey._id', n: '$fullDocument.n' };
      const { cursor } = await reader.run({ aggregate: 'c', pipeline: [{ $changeStream }, { $project }], cursor: {} }), found = cursor.firstBatch;
      await until(async () => found.push(...(await reader.run({ ...reader.getMore(cursor), maxTimeMS: 5 })).cursor.nextBatch) >= events.length);
      await reader.run({ killCursors: 'c', cursors: [cursor.id] });
      assertSame(found.map(({ type, id }) => ({ type, _id: id })), events, member.name);
      for (const { type, id, n } of found) if (looksUp && type === 'update') assert.equal(n, documents.find(one => one._id === id).n);
    }),
  },

  'oplog and statistics': {
    always: t => each(t.members, async member => {
      const { read } = t.direct(member), { events, documents } = t.committed(member);
      const entries = await read({ find: 'oplog.rs', filter: { ns: 'app.c', ts: { $gte: t.startTime } }, projection: { op: 1, _id: { $ifNull: ['$o2._id', '$o._id'] } }, $db: 'local' });
      assertSame(entries, events.map(({ type, _id }) => ({ op: type === 'replace' ? 'u' : type[0], _id })), member.name);
      const [{ count }] = await read({ aggregate: 'c', pipeline: [{ $collStats: { count: {} } }], cursor: {} });
      assert.equal(Number(count), documents.filter(one => !t.mode.router || one._id > 0).length);
      if (t.showsPending(member)) assert.ok((await statusOf(member)).optimes.appliedOpTime.ts.lessThan(t.writes.during[0].reply.operationTime));
    }),
  },

  'arbiters': {
    applies: t => t.mode.arbiter,
    always: t => each(['local', 'majority'], async name => assertCode(await t.direct(t.set.arbiter).send({ find: 'c', ...level(name) }), NOT_READABLE)),
  },

  'a delayed voter': {
    applies: t => t.mode.delayed,
    always: async t => assert.deepEqual(await t.direct(t.set.delayed).read({ find: 'keys' }), []),
  },

  'cursors': {
    applies: t => t.mode.rollbacks && !t.failure.kills,
    async before(t, kept) {
      kept.open = (command, options) => t.direct(t.first).run({ ...command, ...options, $readPreference: { mode: 'nearest' } });
      kept.scan = { find: 'c', filter: { _id: { $gt: 0, $lt: BASES.replaced } }, hint: '_id_', batchSize: 1 };
      kept.assertRest = async (reply, { documents }) =>
        assertSame(await t.direct(t.first).drain(reply), documents.filter(({ _id }) => _id > 0 && _id < BASES.replaced));
      kept.early = await kept.open(kept.scan);
      const $unionWith = { coll: 'c', pipeline: [{ $match: { _id: { $gte: BASES.during } } }, { $sort: { _id: 1 } }] };
      if (!t.mode.router) kept.nested = await kept.open({ aggregate: 'capped', pipeline: [{ $match: { _id: 0 } }, { $unionWith }], cursor: { batchSize: 0 } });
    },
    async during(t, kept) {
      if (!t.uncommitted) return;
      await kept.assertRest(kept.early, t.committed());
      kept.committed = await kept.open(kept.scan, level('majority'));
      kept.pending = await each([kept.scan, ...t.mode.router ? [] : [READS['$lookup by _id'][0]]], command => kept.open(command));
      if (!kept.nested) return;
      // This cursor first meets pending writes in a later batch.
      const { cursor } = await t.client.run({ ...t.client.getMore(kept.nested.cursor), batchSize: 1 });
      assertSame(cursor.nextBatch, t.uncommitted.documents.filter(({ _id }) => _id === BASES.during));
      kept.pending.push(kept.nested);
    },
    async after(t, kept) {
      if (!kept.pending) return;
      const { send, getMore } = t.direct(t.first);
      await kept.assertRest(t.lost ? kept.committed : kept.pending[0], t.committed());
      if (t.lost) await each(kept.pending, async ({ cursor }) => assertCode(await send(getMore(cursor)), QUERY_PLAN_KILLED));
    },
  },

  'expiry': {
    applies: t => t.mode.rollbacks && t.failure.replaces && !t.failure.kills && !t.mode.router,
    async during(t, kept) {
      await t.client.run({ insert: 'expiring', documents: [{ time: new Date(0) }], ...W1 });
      kept.passes = async () => Number((await t.first.run({ serverStatus: 1 })).metrics.ttl.passes);
      kept.earlier = await kept.passes();
    },
    async replaced(t, kept) {
      await until(async () => await kept.passes() > kept.earlier);
      assert.deepEqual(await t.direct(t.first).read({ count: 'expiring' }), [1]);
    },
  },

  'rollback files': {
    applies: t => t.mode.rollbacks,
    async before(t, kept) { kept.id = Number((await statusOf(t.first)).rollbacks.id); },
    async after(t, kept) {
      const id = kept.id + (t.lost ? 1 : 0) + (t.failure.kills ? 1 : 0);
      await until(async () => (await t.first.run({ replSetGetRBID: 1 })).rbid >= id);
      const { rollbacks } = await statusOf(t.first);
      assert.deepEqual([rollbacks.id, rollbacks.pendingWrites, rollbacks.pendingEntries, rollbacks.pendingBytes].map(Number), [id, 0, 0, 0]);
      if (!t.lost) return;
      const file = rollbacks.history.at(-1).files.find(({ ns }) => ns === 'app.c');
      const expected = t.lost.documents.filter(({ _id }) => _id >= BASES.during && _id < BASES.replaced);
      assertSame(readFile(file.path), expected);
      assert.equal(Number(file.documents), expected.length);
    },
  },

  'retries': {
    replaced: t => retry(t, t.writes.before, t.everywhere),
    async after(t) {
      await retry(t, Object.values(t.writes).flat(), t.everywhere);
      if (t.lost) t.commit(stateAfter(t.committed(), t.writes.during));
      await each(t.members, async member => assertSame(await t.reader(member).read({ find: 'c' }), t.committed().documents));
    },
  },

  'write concerns': {
    before(t, kept) { kept.durable = []; },
    always: (t, kept) => each(t.members.filter(member => t.leads(member)), member => {
      const concerns = [undefined, { j: true }, { w: 1 }, { w: 1, j: true }, { w: 'majority', j: false }, { w: 2 }, { w: t.set.members.length },
        ...t.mode.router ? [] : [{ w: 'twoZones' }]];
      return each(concerns, concern => {
        const _id = ++lastId, succeeds = satisfies(t, member, concern);
        const fields = succeeds ? concern && { writeConcern: concern } : concern ? { writeConcern: { ...concern, wtimeout: 1 } } : LIMIT;
        if (succeeds && t.commits && member === t.set.primary && !(t.mode.rollbacks && (concern?.w ?? 1) === 1)) kept.durable.push(_id);
        // The second command changes nothing, but its result must be as durable as a change. On a replaced primary, it would
        // wait for the transactions' commits.
        return each([{ insert: 'concerns', documents: [{ _id }] }, ...member === t.set.primary ? [EMPTY_DELETE] : []], async command =>
          assertCode(await t.reader(member).send({ ...command, ...fields }), succeeds ? 0 : concern ? WRITE_CONCERN_FAILED : MAX_TIME_EXPIRED,
            `${JSON.stringify([command, concern])} on ${member.name}`));
      });
    }),
    after: (t, { durable }) => each(t.members, async member =>
      assertSame(await t.direct(member).read({ distinct: 'concerns', key: '_id', query: { _id: { $in: durable } } }), durable, member.name)),
  },

  // If the point trails, these writes are still waiting when the failure ends.
  'majority reads after majority writes': {
    applies: t => !t.failure.replaces,
    async before(t, kept) {
      for (const run of await prepareForms(t)) await writeAndRead(t.client, run);
      kept.runs = await prepareForms(t);
    },
    async during(t, kept) {
      if (!t.trails) return;
      kept.results = Promise.allSettled(kept.runs.map(run => writeAndRead(t.client, run)));
      // A form with several writes can wait for the point before its last one.
      await each(kept.runs.filter(run => !run.hasSteps), run => until(() => shows(t.client, run, 'local')));
    },
    async after(t, kept) {
      for (const { reason } of await kept.results ?? []) assert.ifError(reason);
    },
  },

  // These batches are still running when the failure ends.
  'concurrent updates': {
    before: t => t.client.run({ insert: 'counters', documents: [{ _id: 1, n: 0 }], ...MAJORITY }),
    during(t, kept) {
      kept.batches = [10, 10, 1].map(size => ({ update: 'counters', updates: Array(size).fill({ q: { _id: 1 }, u: INCREMENT }), ...newSession(), ...MAJORITY }));
      kept.replies = each(kept.batches, t.client.send);
    },
    async after(t, kept) {
      await each(await kept.replies, (reply, i) => codeOf(reply) && t.client.run(kept.batches[i]));
      assert.deepEqual(await t.client.read({ find: 'counters' }), [{ _id: 1, n: 21 }]);
    },
  },

  'final replies': {
    applies: t => !t.failure.replaces && !t.failure.stepsDown,
    async during(t, kept) {
      if (t.commits) return;
      const reply = await t.client.send({ insert: 'final', documents: [{ key: 'deleted' }, { key: 'upserted', n: 1 }], ...BRIEF_MAJORITY });
      assert.deepEqual([reply.n, codeOf(reply)], [2, WRITE_CONCERN_FAILED]);
      if (!t.hasPoint) kept.read = t.client.send({ count: 'final', query: { key: 'upserted' }, ...level('majority') });
      kept.later = each([{ delete: 'final', deletes: [{ q: { key: 'deleted' }, limit: 0 }] },
        { update: 'final', updates: [{ q: { key: 'upserted' }, u: INCREMENT, upsert: true }] }], command => t.client.send({ ...command, ...MAJORITY }));
    },
    async after(t, kept) {
      if (!kept.later) return;
      if (kept.read) assert.equal((await kept.read).n, 1, 'A majority read follows the earlier writes.');
      for (const reply of await kept.later) assertCode(reply, 0);
      assert.deepEqual(await t.client.read({ find: 'final', projection: { _id: 0 } }), [{ key: 'upserted', n: 2 }]);
    },
  },

  'isolation': {
    async before(t, kept) {
      kept.state = t.committed();
      kept.sessions = await each(['local', 'majority', 'snapshot'], name => begin(t, { find: 'c' }, level(name)));
    },
    async during(t, { sessions, state }) {
      await each(sessions, session => t.assertReads(t.first, { session }, state));
      if (t.withholds) return;
      assertCode(await t.client.send({ update: 'c', updates: [{ q: { _id: BASES.during }, u: INCREMENT }], ...sessions[0] }), WRITE_CONFLICT);
      // Even a transaction without writes needs a majority for its commit.
      if (!t.hasQuorum) assertCode(await t.client.send(commit(sessions[1], { ...MAJORITY, ...LIMIT })), MAX_TIME_EXPIRED);
    },
    async after(t, { sessions }) {
      await each(sessions, session => t.client.send(abort(session)));
      const session = await begin(t, { find: 'c' }, level('snapshot'));
      await t.assertReads(t.set.primary, { session }, t.committed());
      assertCode(await t.client.send({ insert: 'c', documents: [{ _id: BASES.before }], ...session }), DUPLICATE_KEY);
      assertCode(await t.client.send(commit(session)), NO_SUCH_TRANSACTION);
    },
  },

  'operations that wait': {
    async during(t) {
      if (t.hasQuorum) return;
      const inserts = ['system.js', 'capped', 'series', `new${++lastId}`].map(insert => ({ insert, documents: [{ _id: `id${lastId}`, time: new Date(), value: 1 }], ...W1 }));
      await each([...inserts, { create: `created${lastId}`, ...W1 }, { find: 'c', ...newSession(), autocommit: false, startTransaction: true },
        ...t.mode.router ? [{ update: 'accounts', updates: [{ q: { n: 1 }, u: INCREMENT }], ...W1 }] : []],
      async command => assertCode(await t.client.send({ ...command, ...LIMIT }), MAX_TIME_EXPIRED, JSON.stringify(command)));
    },
  },

  // In a cluster, each shard coordinates one of the two transactions.
  'atomicity': {
    async before(t, kept) {
      kept.sessions = await each([1, -2], async (_id, transaction) => {
        const session = await begin(t, { insert: 'accounts', documents: [{ _id, transaction }] });
        await t.client.run({ insert: 'accounts', documents: [{ _id: -_id, transaction }], ...session });
        return session;
      });
    },
    async during(t, kept) {
      if (t.withholds) return;
      kept.replies = await each(kept.sessions, session => t.client.send(commit(session, t.commits ? W1 : { writeConcern: { w: 1, wtimeout: 1 } })));
      for (const reply of kept.replies) assertCode(reply, t.commits ? 0 : [WRITE_CONCERN_FAILED, ...t.mode.router ? [NO_SUCH_TRANSACTION] : []]);
      if (!t.commits) await each(t.members, async member => assert.deepEqual(await t.direct(member).read({ find: 'accounts' }), []));
    },
    after: (t, kept) => each(kept.sessions, async (session, transaction) => {
      const reply = await t.client.send(commit(session, MAJORITY)), first = kept.replies ? codeOf(kept.replies[transaction]) : WRITE_CONCERN_FAILED;
      assertCode(reply, first === WRITE_CONCERN_FAILED ? [0, NO_SUCH_TRANSACTION] : first);
      assert.equal((await t.client.read({ find: 'accounts', filter: { transaction }, ...level('majority') })).length, reply.ok ? 2 : 0);
    }),
  },

  // If the set cannot commit, the update is still running when the failure ends.
  'shard key updates': {
    applies: t => t.mode.router,
    before: t => t.client.run({ insert: 'moving', documents: [{ _id: 1, key: 1, n: 0 }], ...MAJORITY }),
    during(t, kept) {
      kept.update = { update: 'moving', updates: [{ q: { key: 1 }, u: { ...INCREMENT, $set: { key: -1 } } }], ...MAJORITY };
      if (!t.withholds) kept.reply = t.client.send({ ...kept.update, ...newSession() });
    },
    async after(t, { update, reply }) {
      const read = () => t.client.read({ find: 'moving', ...level('snapshot') });
      assert.equal((await read()).length, 1);
      if (!reply || codeOf(await reply)) await t.client.run({ ...update, ...newSession() });
      assert.deepEqual(await read(), [{ _id: 1, key: -1, n: 1 }]);
    },
  },

  'changes of the catalog': {
    applies: t => t.mode.realistic,
    async after(t) {
      const session = await begin(t, { find: 'keys' }), name = `field${++lastId}`;
      await t.client.run({ createIndexes: 'indexed', indexes: [{ key: { [name]: 1 }, name }] });
      const reply = await t.client.send({ insert: 'indexed', documents: [{}], ...session });
      assertCode(reply.ok ? await t.client.send(commit(session)) : reply, WRITE_CONFLICT);
    },
  },

  'commit quorum': {
    async during(t) {
      if (!t.commits) return;
      for (const [quorum, waits] of [[{}, t.mode.realistic], [{ commitQuorum: 1 }, false], [{ commitQuorum: 'votingMembers' }, true]]) {
        const name = `field${++lastId}`, command = { createIndexes: 'indexed', indexes: [{ key: { [name]: 1 }, name }], ...quorum, ...W1 };
        assertCode(await t.client.send({ ...command, ...waits && LIMIT }), waits ? MAX_TIME_EXPIRED : 0, JSON.stringify(command));
      }
    },
  },
};
