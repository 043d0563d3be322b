// Sends the commands of the cases to one daemon, and passes the replies on under the names of the cases.
import { BSON } from 'mongodb';
import { fields } from '../text.mjs';
import { Connection } from '../wire.mjs';

/** @typedef {(name: string, document: Buffer) => void} Observer */
/** @typedef {Record<string, any>} Document */

/** @param {Buffer} bytes @returns {Document} */
const parse = bytes => BSON.deserialize(bytes, { promoteLongs: false });

export class Probe {
  /** @param {string} host @param {string} form is also the name of the database @param {Observer} observe */
  static async open(host, form, observe) {
    return new Probe(await Connection.open(host), form, observe);
  }

  /** @param {Connection} connection @param {string} form @param {Observer} observe */
  constructor(connection, form, observe) {
    this.connection = connection;
    this.form = form;
    this.observe = observe;
    this.ns = `${form}.c`;
  }

  /** Runs a command that is not a case, and throws if it fails. @param {Document} command */
  prepare(command, db = this.form) {
    return this.connection.run(db, command);
  }

  /** Runs a case, and returns its reply even if it is an error. Cases with the same command and variant are merged. @param {Document} command */
  async run(command, variant = '', db = this.form) {
    const bytes = await this.connection.send(db, command);
    this.observe(`${this.form}: ${Object.keys(command)[0]} ${variant}`.trim(), bytes);
    return parse(bytes);
  }

  /** @param {Document} command */
  admin(command, variant = '') {
    return this.run(command, variant, 'admin');
  }

  /**
   * Runs a command that returns a cursor, and treats each document of the batch as a case. Returns the cursor.
   * @param {Document} command @param {(document: Document) => string} nameOf
   */
  async documents(command, nameOf, db = this.form) {
    const bytes = await this.connection.send(db, command), cursor = fields(bytes).find(field => field.name === 'cursor');
    const batch = cursor && fields(bytes, cursor.at).find(field => field.name.endsWith('Batch'));
    const documents = batch ? fields(bytes, batch.at).map(({ at, end }) => bytes.subarray(at, end)) : [bytes];
    for (const document of documents) this.observe(`${this.form}: ${nameOf(parse(document))}`.trim(), document);
    return parse(bytes).cursor;
  }

  /** Runs a pipeline of one stage. @param {Document} stage @param {string | 1} collection is 1 for a stage of the database admin */
  stage(stage, collection, variant = '') {
    const command = { aggregate: collection, pipeline: [stage], cursor: { batchSize: 1000 } };
    return this.documents(command, () => `${Object.keys(stage)[0]} ${variant}`, collection === 1 ? 'admin' : this.form);
  }

  /** Reads a collection. @param {string} db @param {string} name @param {string} [kind] a field that distinguishes kinds of documents */
  collection(db, name, kind, filter = {}) {
    return this.documents({ find: name, filter, batchSize: 1000 }, document => `${db}.${name} ${kind ? document[kind] : ''}`, db);
  }
}
