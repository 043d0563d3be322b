// A cluster or a plain set whose daemons have the environment of `shardlet test`. The tests take the place of that program.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { MaxKey } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { errorOf } from '../../support/requests.mjs';
import { RANGE_STARTS, checkCases, insertDocuments } from '../../acceptance/protocols/write-forms.mjs';
import { Connection } from './connection.mjs';
import { execute } from './driver.mjs';
import { DB, DDL, WRITE, caseOf, shelf } from './forms.mjs';

const DEFAULTS = { record: true, strict: false, shardKeys: [], reject: [], chaos: [], spares: [], survey: 0 };
const WORKERS = 12, SHOWN_CASES = 8;

/** Fails unless both functions return equal values for each case. */
export function compare(cases, actual, expected) {
  assert.ok(cases.length);
  const wrong = cases.filter(x => !isDeepStrictEqual(actual(x), expected(x))).map(x => [
    `${x.form.name}, ${x.envelope}, ${x.label}`, `actual:   ${JSON.stringify(actual(x))}`, `expected: ${JSON.stringify(expected(x))}`,
    ...x.failures.slice(-1).map(reply => `error:    ${errorOf(reply).errmsg}`),
  ].join('\n  '));
  if (wrong.length) assert.fail(`${wrong.length} of ${cases.length} cases differ:\n${wrong.slice(0, SHOWN_CASES).join('\n')}`);
}

export const compareTraces = (cases, expected) => compare(cases, x => x.trace, expected);
export const sum = (cases, count) => cases.reduce((total, x) => total + Number(count(x)), 0);

/** Returns the findings, suspects or faults at the line of a case, once for each occurrence. */
export function at(x, items) {
  const isOwn = site => site.line === x.line && site.file === x.file;
  return items.filter(item => item.sites?.some(isOwn)).flatMap(item => Array(item.sites.find(isOwn).count).fill(item));
}

class Target {
  #connections = [];
  #idleControls = [];
  #idleClients = [];
  #collections = new Set();
  #seeds = 0;

  /** `daemons` lists the routers, or the members with the primary first. `folder` is the run's directory. */
  constructor(daemons, folder, shards) {
    Object.assign(this, { daemons, folder, routed: shards > 0, name: shards ? 'a router' : 'a plain set' });
  }

  #connect(daemon, appName) {
    this.#connections.push(new Connection(daemon, appName));
    return this.#connections.at(-1);
  }

  /** Returns the connections of a new client of the application. */
  newClient() {
    return this.daemons.map(daemon => this.#connect(daemon, 'shop'));
  }

  close() {
    for (const connection of this.#connections) connection.close();
  }

  /** Sends a command under the launcher's name, which the tools ignore. */
  async send(command) {
    const connection = this.#idleControls.pop() ?? this.#connect(this.daemons[0], 'shardlet'), reply = await connection.send(command);
    this.#idleControls.push(connection);
    return reply;
  }

  async run(command) {
    const reply = await this.send(command);
    assert.equal(errorOf(reply), undefined);
    return reply;
  }

  /** Returns the report, and clears the records. */
  report() {
    return this.run({ shardletReport: 1, clear: true });
  }

  /** Replaces all settings, and clears the records. A new seed makes chaos forget its earlier faults. */
  async configure(settings) {
    await this.run({ shardletConfigure: 1, ...DEFAULTS, seed: ++this.#seeds, ...settings });
    await this.report();
  }

  /** Creates a collection unless it exists. With the default key, each shard gets two of the four ranges. */
  async create(name, key = { k: 1 }) {
    if (this.#collections.has(name)) return;
    this.#collections.add(name);
    await this.run(this.routed ? { shardCollection: `${DB}.${name}`, key } : { create: name, $db: DB });
    if (this.routed && key.k) await this.run({ moveRange: `${DB}.${name}`, min: { k: RANGE_STARTS[2] }, max: { k: new MaxKey() }, toShard: 'sh2' });
  }

  /** Returns a case for each row, and replaces the documents of their collection. */
  async prepare(rows, vary) {
    const cases = rows.map(row => caseOf(row, vary)), writes = cases.filter(x => x.type === WRITE);
    if (!writes.length) return cases;
    await this.create(writes[0].collection);
    await this.run({ delete: writes[0].collection, deletes: [{ q: {}, limit: 0 }], $db: DB });
    await insertDocuments(this, writes);
    return cases;
  }

  /** Executes the cases. DDL runs after the others, because it could abort their transactions. A case may have its own `client`. */
  async execute(cases, workers = WORKERS) {
    for (const queue of [cases.filter(x => x.type !== DDL), cases.filter(x => x.type === DDL)]) {
      await Promise.all(queue.slice(0, workers).map(async () => {
        const client = this.#idleClients.pop() ?? this.newClient();
        for (let x; (x = queue.shift());) await execute(x, x.client ?? client, this);
        this.#idleClients.push(client);
      }));
    }
    return cases;
  }

  async pass(rows, vary, workers) {
    return this.execute(await this.prepare(rows, vary), workers);
  }

  /** Checks the results of the reads. Checks that each write has taken effect once if `isApplied` holds, and otherwise not at all. */
  async checkResults(cases, isApplied = x => !x.hasFailed) {
    compare(cases, x => x.returned, x => x.hasFailed ? x.returned : x.form.returns ?? x.returned);
    await checkCases(this, cases.filter(x => x.type === WRITE).map(x => isApplied(x) ? x : { ...x, statements: [], replies: [], form: { name: x.form.name } }));
  }
}

/** Starts a target with the options of the npm package, and stops it after the test `t` or after the file. */
export async function startTarget(options, t = { after }) {
  const folder = newFolder('run');
  Object.assign(process.env, { SHARDLET_RUN: folder, SHARDLET_ERRORS: '1', SHARDLET_OUTAGE_RUN: '1' });
  const cluster = await launchCluster({ members: 1, ...options }), status = await cluster.status();
  const daemons = options.shards ? status.filter(row => row.state === 'router') : status.sort((a, b) => (b.state === 'primary') - (a.state === 'primary'));
  const target = new Target(daemons.map(({ host }) => {
    const port = Number(host.split(':').at(-1));
    return { port, sites: fs.openSync(`${folder}/${port}.sites`, 'a') };
  }), folder, options.shards);
  t.after(() => {
    target.close();
    return cluster.stop();
  });
  if (target.routed) await target.run({ balancerStop: 1 });
  if (target.routed) await target.run({ enableSharding: DB, primaryShard: 'sh1' });
  await target.create('shelf');
  for (const command of [{ create: 'events' }, { create: 'settings' }, { create: 'capped', capped: true, size: 4096 }]) await target.run({ ...command, $db: DB });
  for (const insert of ['shelf', 'capped']) await target.run({ insert, documents: shelf, $db: DB });
  await target.configure();
  return target;
}
