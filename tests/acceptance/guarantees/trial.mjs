// One failure in one mode: the clients, the state that each member must show, and the assertions that the guarantees share.
import assert from 'node:assert/strict';
import { MaxKey, MinKey, Timestamp } from 'mongodb';
import { errorOf } from '../../support/requests.mjs';
import { untilNoError } from '../../support/wait.mjs';
import { INDEXES, INITIAL, KEYS, READS } from './forms.mjs';

export const MAX_TIME_EXPIRED = 50, WRITE_CONCERN_FAILED = 64;
/** A command with this limit waits for an event that cannot happen, so no test depends on the limit's length. */
export const LIMIT = { maxTimeMS: 60 };
export const each = (list, action) => Promise.all(list.map(action));
export const codeOf = reply => errorOf(reply)?.code ?? 0;
export const assertCode = (reply, code, what = 'the reply') => assert.ok([code].flat().includes(codeOf(reply)), `${what} lacks the code ${code}: ${JSON.stringify(reply)}`);

const canonical = values => values.map(value => JSON.stringify(value, Object.keys(value).sort())).sort();
/** Compares two lists of flat documents, and ignores the order of documents and fields. */
export const assertSame = (actual, expected, what = 'results') => assert.deepEqual({ [what]: canonical(actual) }, { [what]: canonical(expected) });

/** Returns a client of the database app that adds `fields` to each command except getMore. */
function clientWith(daemon, name, fields) {
  const complete = command => ({ ...command, ...!command.getMore && fields, $db: command.$db ?? 'app' });
  const send = command => daemon.send(complete(command)), run = command => daemon.run(complete(command));
  const getMore = ({ id, ns }) => ({ getMore: id, collection: ns.slice(ns.indexOf('.') + 1), $db: ns.split('.')[0] });
  /** Returns all results of a read from its first reply. */
  async function drain({ cursor, values, n }, session) {
    const results = cursor?.firstBatch ?? values ?? [Number(n)];
    while (cursor && !cursor.id.isZero()) {
      ({ cursor } = await run({ ...getMore(cursor), ...session }));
      results.push(...cursor.nextBatch);
    }
    return results;
  }
  return { name, send, run, getMore, drain, read: async (command, session) => drain(await run({ ...command, ...session }), session) };
}

const SHARD_KEYS = { c: '_id', accounts: '_id', moving: 'key', forms: '_id', movingForms: 'key' }, EMPTIED = [...Object.keys(SHARD_KEYS), 'clustered', 'concerns', 'counters', 'final'];
const OPTIONS = { view: { viewOn: 'c' }, capped: { capped: true, size: 4096 }, series: { timeseries: { timeField: 'time' } }, clustered: { clusteredIndex: { key: { _id: 1 }, unique: true } } };
const ROTATION = 11; // A check uses one in this many forms of read.

export class Trial {
  /** Is true while the primary reaches a majority of the votes. */
  hasQuorum = true;
  /** Is true while the primary withholds the writes of clients from the arbiter. */
  withholds = false;
  /** Has the members that do not apply the primary's log. */
  behind = [];
  /** Is the state that includes the uncommitted writes of the first primary, if it has any. */
  uncommitted;
  /** Has the writes of each phase. */
  writes = {};
  #states = new Map();
  #readable = new Map();
  #turn = 0;

  /** `set` is the result of deploy(). */
  constructor(set, failure) {
    Object.assign(this, { set, failure, mode: set.mode, first: set.primary });
  }

  get members() { return this.set.members.filter(member => !member.server.exit); }
  get secondaries() { return this.members.filter(member => member !== this.set.primary); }
  get current() { return this.members.filter(member => !this.behind.includes(member)); }
  /** Is true if the set commits the primary's writes. */
  get commits() { return this.hasQuorum && !this.withholds; }
  /** Is true if a primary has a majority commit point. */
  get hasPoint() { return Boolean(this.mode.realistic || this.mode.delayed); }
  /** Is true if the primary's commits stay beyond its majority commit point, because too few members apply them. */
  get trails() { return this.hasPoint && this.commits && this.current.length <= this.mode.size / 2; }
  /** Is the write concern that waits for all members that can apply a write. */
  get everywhere() { return { writeConcern: { w: this.current.length } }; }
  /** Is the client of an application that uses the primary. */
  get client() { return this.reader(this.set.primary); }

  direct(member) { return clientWith(member, member.name, !this.leads(member) && { $readPreference: { mode: 'nearest' } }); }
  /** Returns a client that reads from the member, through the router if the mode has one. */
  reader(member) {
    if (!this.mode.router) return this.direct(member);
    return clientWith(this.set.router, member.name, member !== this.set.primary && { $readPreference: { mode: 'nearest', tags: [member.tag] } });
  }

  /** Returns true if the member considers itself primary. */
  leads(member) { return member === this.first ? !this.hasSteppedDown : member === this.set.primary; }
  /** Returns true if the member considers itself primary, but no majority would confirm that. */
  isUnconfirmed(member) { return this.leads(member) && (member !== this.set.primary || !this.hasQuorum); }
  showsPending(member) { return Boolean(this.mode.rollbacks && member === this.first && this.uncommitted); }
  /** Returns true once for each mode and purpose while the member shows pending writes. The caller then uses all forms of read. */
  needsAllForms(member, purpose) {
    const done = this.set.purposes ??= new Set();
    return this.showsPending(member) && !done.has(purpose) && Boolean(done.add(purpose));
  }
  committed(member = this.set.primary) { return this.#states.get(member); }
  local(member) { return this.showsPending(member) ? this.uncommitted : this.committed(member); }
  /** Records that the current members have applied the state. */
  commit(state, isInherited = false) {
    for (const member of this.current) this.#states.set(member, state);
    if (isInherited || !this.trails) this.#readable.set(this.set.primary, state);
  }
  /** Returns the state that majority reads and change streams show. A former primary keeps its point until it follows its successor. */
  readable(member) { return (this.leads(member) || (member === this.first && this.behind.includes(member)) ? this.#readable : this.#states).get(member); }
  /** Returns true if the member's reads wait for a majority commit point that cannot advance. */
  waitsForPoint(member) { return this.trails && member === this.set.primary; }

  /** Waits until the current members have applied the primary's log. Returns the reply to the write that proves this. */
  replicate(fields) { return untilNoError(() => this.client.run({ insert: 'marks', documents: [{}], ...this.everywhere, ...fields })); }

  /** Creates the collections, which all trials of a mode share. */
  async createCollections() {
    const { run } = this.client, { router } = this.set;
    for (const [name, key] of router ? Object.entries(SHARD_KEYS) : []) {
      const ns = `app.${name}`;
      for (const [zone, min, max] of [['other', new MinKey(), 0], ['rs', 0, new MaxKey()]]) await router.run({ updateZoneKeyRange: ns, min: { [key]: min }, max: { [key]: max }, zone });
      await router.run({ shardCollection: ns, key: { [key]: 1 } });
    }
    await each([...new Set([...EMPTIED, ...Object.keys(OPTIONS), 'system.js'])], create => run({ create, ...OPTIONS[create] }));
    await run({ createIndexes: 'c', indexes: INDEXES });
    await run({ createIndexes: 'expiring', indexes: [{ key: { time: 1 }, name: 'time', expireAfterSeconds: 0 }] });
    await each(['keys', 'indexed'], insert => run({ insert, documents: KEYS }));
  }

  /** Restores the initial documents. */
  async reset() {
    await each(EMPTIED, name => this.client.run({ delete: name, deletes: [{ q: {}, limit: 0 }] }));
    await this.client.run({ insert: 'c', documents: INITIAL.documents });
    const { operationTime: { t, i } } = await this.replicate();
    this.startTime = new Timestamp({ t, i: i + 1 });
    this.commit(INITIAL);
    // A shard's member needs a primary with a majority to load the metadata of a collection.
    if (this.mode.router) await each(this.members, member => each(['c', 'keys', 'view'], find => this.reader(member).run({ find })));
  }

  /** Returns the rows of READS that are due. The checks take them in turns unless `all` is true. */
  #forms(all, { readConcern, session }) {
    const turn = this.#turn++, allowsCount = !session && readConcern?.level !== 'snapshot';
    const fitsTransaction = (name, command) => name !== '$unionWith' && !(this.mode.router && (command.distinct || name === '$graphLookup'));
    // As on MongoDB, a count without a filter uses the statistics, which do not stop at the majority commit point.
    const isExact = command => command.query || readConcern?.level !== 'majority' || !this.hasPoint || this.phase === 'before';
    const isAllowed = (name, command) => command.count ? allowsCount && isExact(command) : !session || fitsTransaction(name, command);
    return Object.entries(READS).filter(([name, [command]], i) => (all || (i + turn) % ROTATION === 0) && isAllowed(name, command));
  }

  /** Asserts that the forms of read return the state. `options` has further fields, or the `session` of an open transaction. */
  async assertReads(member, options, state, all = false) {
    const reader = this.reader(member), { session, ...fields } = options;
    const check = async ([name, [command, resultsOf]]) =>
      assertSame(await reader.read({ ...command, ...fields }, session), resultsOf(state.documents), `${name} on ${member.name}`);
    if (session) for (const form of this.#forms(all, options)) await check(form);
    else await each(this.#forms(all, options), check);
  }

  /** Asserts that the forms of read wait. */
  assertReadsWait(member, fields) {
    return each(this.#forms(false, fields), async ([name, [command]]) =>
      assertCode(await this.reader(member).send({ ...command, ...fields, ...LIMIT }), MAX_TIME_EXPIRED, `${name} on ${member.name}`));
  }
}
