// One run of one failure. A wave is a group of operations that start together. Each operation has its own client and its own
// documents, so that its outcome does not depend on the others.
import { setTimeout as sleep } from 'node:timers/promises';
import { PATIENCE_MS, untilNoError, within } from '../../support/wait.mjs';
import { MongoClient as MongoClient6 } from './driver-6/index.mjs';
import { operations } from './operations.mjs';

const LIMIT_MS = 27000;     // The client's limit. It covers an election timeout and one search of a router for a primary, but not two searches.
const SELECTION_MS = 15000; // The driver searches as long as MongoDB's router does.
const NOTICE_MS = 300;      // Routers and drivers get this time to see closed connections.
const LABELS = ['NoWritesPerformed', 'RetryableWriteError', 'TransientTransactionError', 'UnknownTransactionCommitResult'];

function classify(error) {
  if (!error.name.startsWith('Mongo') && !error.name.startsWith('PoolCleared')) throw error;
  const concern = error.name === 'MongoWriteConcernError' ? error : error.result?.getWriteConcernError?.();
  const kind = concern ? `writeConcernError ${concern.code}`
    : typeof error.code === 'number' ? `error ${error.code}`
    : /Selection|Server selection/.test(error) ? 'no server' : /Network|PoolCleared/.test(error.name) ? 'network error' : error.name;
  return [kind, ...LABELS.filter(label => error.hasErrorLabel(label))].join(' ');
}

const resultOf = promise => promise.then(
  value => ({ outcome: typeof value === 'string' ? `ok (${value})` : 'ok' }),
  error => ({ outcome: classify(error), message: error.message }));

async function perform({ operation, own, opened }) {
  const first = await resultOf(operation.run(own, opened));
  if (!operation.afterError || first.outcome.startsWith('ok')) return first;
  const second = await resultOf(operation.afterError(own, opened));
  return { ...first, ...second, outcome: `${first.outcome}, then ${second.outcome}` };
}

/** Returns the context of an operation. `a` and `z` are its own ids on sh1 and sh2, and `db` is its own database. */
function contextOf(client, name) {
  const collections = ['items', 'writes', 'accounts', 'events'].map(each => [each, client.db('app').collection(each)]);
  return { ...Object.fromEntries(collections), client, name, a: `a-${name}`, z: `z-${name}`, db: client.db(name), admin: client.db('admin') };
}

let serial = 0;

export class Trial {
  #cells = [];
  #observers = [];
  #resolveRecovered;
  #recovered = new Promise(resolve => { this.#resolveRecovered = resolve; });

  constructor(deployment) { this.deployment = deployment; }

  /**
   * Prepares a wave while everything is healthy, and returns the function that starts it.
   * `only` and `skip` match the names of the operations in `from`. `coldRouter` is a router that gets no request before the wave.
   * `routers` replace the deployment's router, also for the preparation.
   */
  async wave(moment, { from = operations, only = /./, skip, coldRouter, routers } = {}) {
    const { deployment } = this;
    const fits = ({ name, sharded, open }) => (deployment.sharded || !sharded) && only.test(name) && !skip?.test(name) && !(coldRouter && open);
    const observerClient = routers ? deployment.connect({ socketTimeoutMS: PATIENCE_MS }, routers) : deployment.client;
    if (routers) this.#observers.push(observerClient);
    const cells = from.filter(fits).map(operation => {
      const name = `op${++serial}`;
      const settings = { serverSelectionTimeoutMS: SELECTION_MS, ...operation.client };
      const client = deployment.connect(settings, coldRouter ? [coldRouter] : routers, settings.timeoutMS ? MongoClient6 : undefined);
      const observer = contextOf(observerClient, name);
      return { moment, operation, observer, own: { ...contextOf(client, name), observer, recovered: this.#recovered } };
    });
    this.#cells.push(...cells);
    await Promise.all(cells.map(({ operation, observer }) => operation.setUp?.(observer, deployment)));
    await this.#warmCaches(observerClient);
    await Promise.all(cells.map(async cell => {
      // On a busy machine, the first request can exceed a client's short limit.
      await untilNoError(() => cell.own.admin.command({ ping: 1 }));
      cell.opened = await cell.operation.open?.(cell.own);
    }));
    return async () => {
      await sleep(NOTICE_MS);
      for (const cell of cells) this.#start(cell);
    };
  }

  async #warmCaches(client) {
    const { items, writes, accounts, events, a, z } = contextOf(client, `warm${++serial}`);
    await Promise.all([writes, accounts, events].map(each => each.insertMany([{ _id: a }, { _id: z }])));
    await writes.deleteOne({ _id: a }, { writeConcern: { w: this.deployment.dataMembers('sh1') } });
    await Promise.all([...Array(20).fill('primary'), ...Array(12).fill('secondaryPreferred')].map(readPreference => items.find({}, { readPreference }).toArray()));
  }

  #start(cell) {
    const began = Date.now();
    cell.ended = perform(cell).then(result => cell.end = { ...result, ms: Date.now() - began });
    cell.seen = within(cell.operation.limitMs ?? LIMIT_MS, cell.ended, { outcome: 'waits' });
  }

  /** Lets the clients that have given up continue. */
  announceRecovery() { this.#resolveRecovered(); }

  /** Waits until each operation has ended or has reached the client's limit. */
  outcomes() { return Promise.all(this.#cells.map(cell => cell.seen)); }

  /** Repairs the deployment and looks for the writes. Returns {cell, outcome} for each operation, with details for the log. */
  async finish() {
    const seen = await this.outcomes();
    await this.deployment.repair();
    await within(20000, Promise.all(this.#cells.map(cell => cell.ended)));
    await sleep(2000); // Coordinators finish the work whose clients have left.
    return Promise.all(this.#cells.map(async ({ moment, operation, observer, end }, i) => {
      const effect = operation.effect && await untilNoError(() => operation.effect(observer), `the effect of ${operation.name}`);
      const cell = `${moment}: ${operation.name}`;
      if (seen[i].outcome === 'waits' && operation.outlastsRepair && end) return { cell, ...end, outcome: `waits, then ${end.outcome}` };
      // Any other operation that still waits at the repair races with it, so its effect is only logged.
      if (seen[i].outcome === 'waits') return { cell, outcome: 'waits', later: { ...end, effect } };
      return { cell, ...seen[i], outcome: effect ? `${seen[i].outcome}; ${effect}` : seen[i].outcome };
    }));
  }

  close() {
    const clients = [...this.#cells.map(cell => cell.own.client), ...this.#observers];
    return within(3000, Promise.allSettled(clients.map(client => client.close())));
  }
}
