// A collection of one form in a database of its own, on which cases run one after the other. Several lanes work at once.
import { BSON } from 'mongodb';
import { asksCost, asksShards, costOf, shardsOf } from './cost.mjs';
import { underTest } from './servers.mjs';
import { Connection } from './wire.mjs';
import { document, fields, value } from './text.mjs';

/**
 * @typedef {import('./cases.mjs').Block} Block
 * @typedef {import('./cases.mjs').Case} Case
 * @typedef {{ answer: string, message?: string }} Answer `message`: the texts of its errors
 */

const reads = new Set(['find', 'count', 'distinct', 'explain']);
/** What replies carry besides the answer. */
const about = new Set(['ok', '$clusterTime', 'operationTime', 'electionId', 'opTime', 'lastCommittedOpTime', 'errmsg', 'code', 'codeName', 'errorLabels', 'shards', 'raw']);
/** A shard takes part in one move at a time (ConflictingOperationInProgress), and may be busy (LockTimeout). */
const passing = [117, 24];
const batchSize = 10000;
/** How often a write to many documents is tried on a moving collection: a move may stop it halfway, or it skips what moves. */
const tries = 20;
/** The oracle compares only answers, so its writes need not wait for the disk. */
export const writeConcern = { w: 1 };
/** How the names of the databases begin. */
export const databases = 'oracle';

export class Lane {
  /** @param {string} host @param {string} form @param {string} db @param {string[]} shards the database's own first */
  static async open(host, form, db, shards) {
    const lane = new Lane();
    const hosts = underTest ? host.split(',') : [host], routers = await Promise.all(hosts.map(Connection.open));
    Object.assign(lane, { form, db, shards, hosts, routers, connection: routers[0] });
    await lane.connection.run(db, { dropDatabase: 1 });
    if (form !== 'plain') await lane.connection.run('admin', { enableSharding: db, primaryShard: shards[0] });
    const admin = (/** @type {object} */ command) => lane.connection.run('admin', command);
    if (form === 'unsharded' || form === 'plain') await lane.connection.run(db, { create: 'c' });
    else await admin({ shardCollection: `${db}.c`, key: { _id: form === 'hashed' ? 'hashed' : 1 } });
    if (form === 'range' || form === 'moving') {
      for (const at of [2, 4]) await admin({ split: `${db}.c`, middle: { _id: at } });
      await lane.move(lane.connection, 1);
    }
    return lane;
  }

  constructor() {
    /** @type {string} */ this.form = '';
    /** @type {string} */ this.db = '';
    /** @type {string[]} */ this.shards = [];
    /** @type {Connection} */ this.connection = /** @type {any} */ (null);
    /** @type {string[]} */ this.hosts = [];
    /** A connection to each host. They take turns as `connection`. @type {Connection[]} */ this.routers = [];
    this.repetitions = 0;
    /** What the collection has before each case, by the bytes of _id. @type {Map<string, { id: string, text: string }>} */ this.initial = new Map();
  }

  /** Moves the middle chunk. @param {Connection} connection @param {number} to an index of `shards` */
  async move(connection, to) {
    const command = { moveRange: `${this.db}.c`, min: { _id: 2 }, max: { _id: 4 }, toShard: this.shards[to] };
    for (let left = 200; ; left--) {
      try {
        await connection.run('admin', command);
        return;
      } catch (error) {
        if (!passing.includes(error.code) || !left) throw error;
      }
      await new Promise(r => setTimeout(r, 20));
    }
  }

  /**
   * Runs an action on the next router. If chaos closes the connection, restores the documents and runs the action again.
   * @template T @param {Block} block @param {() => Promise<T>} action @returns {Promise<T>}
   */
  async onNextRouter(block, action) {
    const at = (this.routers.indexOf(this.connection) + 1) % this.routers.length;
    this.connection = this.routers[at];
    for (let attempt = 1; ; attempt++) {
      try {
        if (attempt > 1) await this.reset(block);
        return await action();
      } catch (error) {
        if (!underTest || !this.connection.error?.message.includes('closed the connection') || attempt === tries) throw error;
      }
      this.repetitions++;
      this.connection = this.routers[at] = await Connection.open(this.hosts[at]);
    }
  }

  /**
   * Runs a block's cases.
   * @param {Block} block @param {(its: Case, answer: Answer, last: boolean) => boolean} answered
   *   whether the answer counts; it has to where it is the last
   */
  async run(block, answered) {
    // A unique index of an earlier block may have taken the rule's key away.
    // After an earlier block has stored numbers of several types, the keys of _id no longer cover a query.
    const needsNewIndex = ['unsharded', 'plain'].includes(this.form) && block.cases.some(its => its.commands.some(asksCost));
    if (needsNewIndex || (underTest && this.form === 'unsharded')) for (const name of ['drop', 'create']) await this.connection.run(this.db, { [name]: 'c' });
    await this.onNextRouter(block, () => this.reset(block));
    // An earlier block may have dropped it: a hashed key does without.
    if (this.form === 'hashed') await this.connection.run(this.db, { createIndexes: 'c', indexes: [{ key: { _id: 'hashed' }, name: '_id_hashed' }], writeConcern });
    this.initial = await this.contents();
    const made = [];
    try {
      for (const index of block.indexes) {
        await this.connection.run(this.db, { createIndexes: 'c', indexes: [index], writeConcern });
        made.push(index.name);
      }
      if (block.validator) await this.connection.run(this.db, { collMod: 'c', validationLevel: 'strict', validationAction: 'error', ...block.validator });
      for (const its of block.cases) {
        let left = this.form === 'moving' && its.commands.some(writesMany) ? tries : 1;
        while (left--) if (answered(its, await this.onNextRouter(block, () => this.answerAndReset(its, block)), !left)) break;
      }
    } finally {
      if (block.validator) await this.connection.run(this.db, { collMod: 'c', validator: {}, validationLevel: 'strict', validationAction: 'error' });
      for (const index of made) await this.connection.run(this.db, { dropIndexes: 'c', index, writeConcern });
    }
  }

  /** What the server answers, and what the collection has then. @param {Case} its @param {Block} block */
  async answerAndReset(its, block) {
    const answer = await this.answer(its);
    if (its.commands.every(isRead)) return answer;
    const left = await this.contents(), changes = [...left].filter(([id, { text }]) => this.initial.get(id)?.text !== text).map(([, { text }]) => text);
    const gone = [...this.initial].filter(([id]) => !left.has(id)).map(([, { id }]) => id);
    if (changes.length) answer.answer += ` leaves ${changes.sort().join(', ')}`;
    if (gone.length) answer.answer += ` without ${gone.sort().join(', ')}`;
    if (changes.length || gone.length || its.commands.some(isWritingPipeline)) await this.reset(block);
    return answer;
  }

  /** Puts the documents back, in their order. @param {Block} block */
  async reset(block) {
    for (const { name, documents } of [{ name: 'c', documents: block.documents }, ...block.others]) {
      const deletes = this.form === 'moving' ? await this.deletesOfEach(name) : [{ q: {}, limit: 0 }];
      if (deletes.length) await this.connection.run(this.db, { delete: name, deletes, ordered: false, writeConcern });
      if (documents.length) await this.connection.run(this.db, { insert: name, documents, bypassDocumentValidation: true, writeConcern });
    }
  }

  /** What deletes many may skip a chunk that moves. @param {string} name */
  async deletesOfEach(name) {
    const present = await this.documents(await this.connection.send(this.db, { find: name, projection: { _id: 1 }, batchSize }), name);
    return present.map(([bytes, at]) => ({ q: BSON.deserialize(bytes.subarray(at), { promoteValues: false, allowObjectSmallerThanBufferSize: true }), limit: 1 }));
  }

  async contents() {
    const documents = await this.documents(await this.connection.send(this.db, { find: 'c', batchSize }), 'c');
    return new Map(documents.map(([bytes, at]) => {
      const id = fields(bytes, at)[0];
      return [`${id.type} ${bytes.toString('latin1', id.at, id.end)}`, { id: value(bytes, id), text: document(bytes, at) }];
    }));
  }

  /** A cursor's documents, to its end. @param {Buffer} reply @param {string} collection @returns {Promise<[Buffer, number][]>} */
  async documents(reply, collection) {
    const cursor = fields(reply).find(f => f.name === 'cursor');
    if (!cursor) throw new Error(document(reply));
    const within = fields(reply, cursor.at), batch = within.find(f => f.name.endsWith('Batch')), id = within.find(f => f.name === 'id');
    /** @type {[Buffer, number][]} */ const found = batch ? fields(reply, batch.at).map(f => [reply, f.at]) : [];
    if (!id || reply.readBigInt64LE(id.at) === 0n) return found;
    const next = await this.connection.send(this.db, { getMore: BSON.Long.fromBigInt(reply.readBigInt64LE(id.at)), collection });
    if (get(next, fields(next), 'ok') !== 'Double(1)') throw Object.assign(new Error('getMore'), { reply: next });
    return [...found, ...await this.documents(next, collection)];
  }

  /** What the server answers to a case's commands. @param {Case} its @returns {Promise<Answer>} */
  async answer(its) {
    const answers = [];
    for (const command of its.commands) answers.push(await this.answerTo(command));
    if (this.form === 'plain') for (const each of answers) each.answer = asThroughRouter(each.answer);
    return { answer: answers.map(a => a.answer).join('; '), message: answers.map(a => a.message).filter(Boolean).join('; ').replaceAll(this.db, 'DB').replaceAll('\n', ' ') };
  }

  /** @param {Record<string, any>} command @returns {Promise<Answer>} */
  async answerTo(command) {
    const reply = await this.connection.send(this.db, command), has = fields(reply);
    if (!['Double(1)', '1'].includes(get(reply, has, 'ok'))) return failure(reply, has); // MongoDB's routers say 1 of count on a view
    if (asksShards(command)) return { answer: shardsOf(reply) };
    if (asksCost(command)) return { answer: costOf(command, reply) };
    const cursor = has.find(f => f.name === 'cursor');
    if (!cursor) return plainAnswer(reply, has);
    const ns = fields(reply, cursor.at).find(f => f.name === 'ns');
    const collection = ns ? reply.toString('utf8', ns.at + 4, ns.end - 1).slice(this.db.length + 1) : 'c';
    try {
      const texts = (await this.documents(reply, collection)).map(([bytes, at]) => document(bytes, at));
      return { answer: `[${(isOrdered(command) ? texts : texts.sort()).join(', ')}]` };
    } catch (error) {
      if (!error.reply) throw error;
      return failure(error.reply, fields(error.reply));
    }
  }

  close() {
    for (const connection of this.routers) connection.close();
  }
}

/** Removes two constant differences of a member's answers: the order of an update's counts, and the fields of `drop`. @param {string} answer */
function asThroughRouter(answer) {
  return answer.replace(/^\{(n: \d+(?:, upserted: .*)?), (nModified: \d+)\}/, '{$2, $1}').replace(/^\{(nIndexesWas: \d+, )?ns: '[^']*'\}$/, '{}');
}

/** The names of a pipeline's stages. @param {Record<string, any>} command @returns {string[]} */
const stages = ({ pipeline }) => (Array.isArray(pipeline) ? pipeline.map(stage => Object.keys(Object(stage))[0]) : []);

/** @param {Record<string, any>} command */
function isRead(command) {
  const name = Object.keys(command)[0];
  return reads.has(name) || (name === 'aggregate' && !isWritingPipeline(command));
}

/** Whether it may have changed another collection. @param {Record<string, any>} command */
const isWritingPipeline = command => stages(command).some(stage => stage === '$out' || stage === '$merge');

/** @param {Record<string, any>} command */
const writesMany = ({ updates = [], deletes = [] }) => updates.some?.((/** @type {any} */ u) => u.multi) || deletes.some?.((/** @type {any} */ d) => d.limit === 0);

const keepOrder = new Set(['$match', '$limit', '$skip', '$project', '$set', '$addFields', '$unset', '$unwind', '$replaceRoot', '$replaceWith', '$lookup', '$redact',
  '$_internalInhibitOptimization']);
const makeOrder = new Set(['$sort', '$sortByCount', '$bucket', '$bucketAuto', '$documents', '$setWindowFields', '$fill', '$densify']);

/** Whether the command tells the order of what it gives. @param {Record<string, any>} command */
function isOrdered(command) {
  if (!command.pipeline) return Boolean(command.sort && Object.keys(command.sort).length);
  return makeOrder.has(stages(command).filter(stage => !keepOrder.has(stage)).at(-1) ?? '');
}

/** @param {Buffer} reply @param {import('./text.mjs').Field[]} has @param {string} name */
function get(reply, has, name) {
  const field = has.find(f => f.name === name);
  return field ? value(reply, field) : '';
}
const unquoted = (/** @type {string} */ text) => text.slice(1, -1).replaceAll("\\'", "'");

/** @param {Buffer} reply @param {import('./text.mjs').Field[]} has @returns {Answer} */
function failure(reply, has) {
  return { answer: `error ${get(reply, has, 'code')} ${unquoted(get(reply, has, 'codeName'))}${details(reply, has)}`, message: unquoted(get(reply, has, 'errmsg')) };
}

/** Why a validator refuses a document, or the codes that shards gave, which come in any order. @param {Buffer} reply @param {import('./text.mjs').Field[]} has */
function details(reply, has) {
  const info = get(reply, has, 'errInfo');
  if (info.startsWith('{causedBy: ')) return ` because of ${[...info.matchAll(/\{index: \d+, code: (\d+)/g)].map(found => found[1]).sort().join(', ')}`;
  return info && ` because ${info}`;
}

/** A reply without a cursor. Its write errors follow it, without their texts. @param {Buffer} reply @param {import('./text.mjs').Field[]} has @returns {Answer} */
function plainAnswer(reply, has) {
  const errors = has.find(f => f.name === 'writeErrors'), messages = [];
  let answer = document(reply, 0, f => !about.has(f.name) && f.name !== 'writeErrors' && f.name !== 'values');
  for (const each of errors ? fields(reply, errors.at) : []) {
    const error = fields(reply, each.at);
    answer += ` error ${get(reply, error, 'code')} at ${get(reply, error, 'index')}${details(reply, error)}`;
    messages.push(unquoted(get(reply, error, 'errmsg')));
  }
  const distinct = has.find(f => f.name === 'values' || f.name === 'results'); // in any order
  if (distinct) answer = `[${fields(reply, distinct.at).map(f => value(reply, f)).sort().join(', ')}]`;
  return { answer, message: messages.join('; ') };
}
