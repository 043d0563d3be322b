// The same collection on a real MongoDB and on shardlet, which are asked the same.
import { parse } from './cases.mjs';
import { Lane, writeConcern } from './lane.mjs';
import { shardNames } from './servers.mjs';
import { text } from './text.mjs';

/**
 * @typedef {import('./generate.mjs').Statement} Statement
 * @typedef {{ documents: object[], indexes: object[] }} Collection
 * @typedef {Collection & Statement} Trial a statement with what it runs on
 * @typedef {{ real: string, ours: string, realText: string, ourText: string }} Outcome the answers, and the texts of their errors
 */

/** As a case file has it. @param {Statement} statement */
export const written = ({ name, args }) => `${name}(${args.filter((a, i) => i === 0 || Object.keys(a ?? {}).length || args[i + 1]).map(text).join(', ')})`;

/** The lines of a case file before the statements. @param {Collection} collection */
export const settings = ({ documents, indexes }) => [`documents(${documents.map(text).join(', ')})`, ...indexes.map(key => `index(${text(key)})`)];

/** The code of the error that an answer is; undefined: it is a result. @param {string} answer */
export const codeOf = answer => /error (\d+)/.exec(answer)?.[1];

/** @param {Lane} lane @param {string} source */
async function answersOf(lane, source) {
  /** @type {import('./lane.mjs').Answer[]} */ const answers = [];
  const [block] = parse('random', source);
  for (const command of block.cases.flatMap(its => its.commands)) if ('update' in command || 'delete' in command) Object.assign(command, { writeConcern });
  try {
    await lane.run(block, (_, answer) => Boolean(answers.push(answer)));
  } catch (error) {
    if (lane.connection.error) throw Object.assign(error, { source });
    return block.cases.map(() => ({ answer: `no documents or indexes: error ${error.code}`, message: error.message }));
  }
  return answers;
}

export class Pair {
  /** @param {string[]} hosts MongoDB's, then shardlet's @param {string} form @param {string} db */
  static async open(hosts, form, db) {
    return new Pair(form, await Promise.all(hosts.map(async host => Lane.open(host, form, db, await shardNames(host)))));
  }

  /** @param {string} form @param {Lane[]} lanes */
  constructor(form, lanes) {
    this.form = form;
    this.lanes = lanes;
  }

  /** Throws an error with the cases as its `source` when the server is gone. @param {'real' | 'ours'} side @param {Collection} collection @param {Statement[]} statements */
  async askOne(side, collection, statements) {
    return statements.length ? answersOf(this.lanes[side === 'real' ? 0 : 1], [...settings(collection), ...statements.map(written)].join('\n')) : [];
  }

  /** @param {Collection} collection @param {Statement[]} statements @returns {Promise<Outcome[]>} */
  async askAll(collection, statements) {
    const [real, ours] = await Promise.all([this.askOne('real', collection, statements), this.askOne('ours', collection, statements)]);
    return real.map(({ answer, message }, i) => ({ real: answer, ours: ours[i].answer, realText: message ?? '', ourText: ours[i].message ?? '' }));
  }

  /** @param {Trial} trial */
  async ask(trial) {
    return (await this.askAll(trial, [trial]))[0];
  }

  /** Leaves nothing behind on MongoDB. */
  async close() {
    const { connection, db } = this.lanes[0];
    if (!connection.error) await connection.run(db, { dropDatabase: 1 });
    for (const lane of this.lanes) lane.close();
  }
}
