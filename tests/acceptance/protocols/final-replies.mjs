// Runs tables of commands against the rule that a reply is final (F1 in common/node/final_reply.h).
//
// A table has rows of the following form. Each function gets a context (see contextOf()).
//
//   name       appears in the report of a failure
//   sharded    if true, x.c is sharded by k. Negative keys are on sh2, and the others on sh1. Otherwise x.c is on sh1.
//   routed     if true, the row needs a router. `sharded` implies it.
//   setUp(x)   prepares the data (optional). x.c exists and is empty.
//   open(x)    runs on the first route before the fault (optional). Its result becomes x.opened.
//   first(x)   sends the command that the ending interrupts. It must use x.run() or x.runAdmin(), which add the limit.
//   second(x)  sends the later request, as soon as the first has a reply. It has no limit. The default is `first`.
//   check(x, first, second)  asserts the state after the repair. Each outcome is {reply} or {error}.
//
// Each row runs once for each route, in a database of its own. All of them share one period of the fault, which strikes sh1.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { until, within } from '../../support/wait.mjs';

const LIMIT_MS = 500;
// These periods only make a violation likely. A correct cluster passes with any timing.
const FIRST_REPLIES_MS = 3000, SECOND_REQUESTS_MS = 500;

const admin = (client, command) => client.db('admin').command(command);
const settle = promise => promise.then(reply => ({ reply }), error => ({ error }));

function pause(daemons) {
  for (const { pid } of daemons) process.kill(pid, 'SIGSTOP');
  return () => { for (const { pid } of daemons) process.kill(pid, 'SIGCONT'); };
}

/** Each function starts a fault on sh1, and returns the function that repairs it. */
export const faults = {
  'the secondaries pause': stage => pause(stage.secondaries),
  'the primary pauses': stage => pause([stage.primary]),
  async 'the primary is locked'({ direct }) {
    await admin(direct, { fsync: 1, lock: true });
    return () => admin(direct, { fsyncUnlock: 1 });
  },
  async 'the primary is stalled'({ direct }) {
    await admin(direct, { _shardletStallWrites: true });
    return () => admin(direct, { _shardletStallWrites: false });
  },
};

async function killOperations(client, filter) {
  const operations = await client.db('admin').aggregate([{ $currentOp: { localOps: true } }, { $match: filter }]).toArray();
  await Promise.all(operations.map(({ opid }) => admin(client, { killOp: 1, op: opid })));
}

// A router does not forward the comment of a commit.
const COMMENT = 'first', FIRST_COMMANDS = {
  $or: [{ 'command.comment': COMMENT }, { 'command.commitTransaction': 1 }, { 'command.coordinateCommitTransaction': 1 }],
};

/** The ways in which the first command gets an early reply. `fields` are added to it, and interrupt() runs while it waits. */
export const endings = {
  'wtimeout': { fields: { writeConcern: { w: 'majority', wtimeout: LIMIT_MS } } },
  'maxTimeMS': { fields: { maxTimeMS: LIMIT_MS } },
  'killOp on the router': { fields: { comment: COMMENT }, routed: true, interrupt: stage => killOperations(stage.router, FIRST_COMMANDS) },
  'killOp on the member': { fields: { comment: COMMENT }, interrupt: stage => killOperations(stage.direct, FIRST_COMMANDS) },
};

/** The clients of the first and of the second request. */
export const routes = {
  'the same router': ['router', 'router'],
  'another router': ['router', 'otherRouter'],
  'a direct connection': ['direct', 'direct'],
};

/** Starts two shards of three members and two routers, which stop after the calling test or file. It takes the launcher's options. */
export async function startStage(options = {}) {
  const { cluster, connect, stop } = await startForFaults({ shards: 2, members: 3, routers: 2, setParameter: { syncFiles: false }, ...options });
  after(stop);
  const daemons = await cluster.status(), members = daemons.filter(daemon => daemon.set === 'sh1');
  const clientOf = ({ host }) => connect(`mongodb://${host}/`, { directConnection: true, retryWrites: false, maxPoolSize: 0, maxConnecting: 100 });
  const [router, otherRouter] = daemons.filter(daemon => daemon.state === 'router').map(clientOf);
  const primary = members.find(member => member.state === 'primary'), direct = clientOf(primary);
  await admin(router, { balancerStop: 1 });
  await until(async () => (await admin(direct, { replSetGetStatus: 1 })).votingMembersCount === 3);
  return { cluster, router, otherRouter, direct, primary, secondaries: members.filter(member => member !== primary) };
}

function contextOf(client, name, fields = {}) {
  const db = client.db(name), runIn = target => (command, options) => target.command({ ...command, ...fields }, options);
  return { client, db, c: db.collection('c'), ns: `${name}.c`, run: runIn(db), runAdmin: runIn(client.db('admin')) };
}

let databases = 0;

async function prepare(stage, row, route, ending) {
  const name = `final${databases++}`, [firstClient, secondClient] = routes[route].map(client => stage[client]);
  const observer = contextOf(firstClient, name), first = contextOf(firstClient, name, ending.fields), second = contextOf(secondClient, name);
  await admin(stage.router, { enableSharding: name, primaryShard: 'sh1' });
  if (row.sharded) {
    await admin(stage.router, { shardCollection: observer.ns, key: { k: 1 } });
    await admin(stage.router, { split: observer.ns, middle: { k: 0 } });
    await admin(stage.router, { moveChunk: observer.ns, find: { k: -1 }, to: 'sh2' });
  } else {
    await observer.db.createCollection('c');
  }
  await row.setUp?.(observer);
  for (const { c } of [first, second]) await c.countDocuments(); // loads the routing tables
  return { row, route, observer, first, second };
}

/** Sends both requests of each case, and stores the promise of their outcomes in it. */
async function sendDuringFault(stage, cases, fault, ending, mustReply) {
  const unanswered = new Set(cases), repair = await fault(stage);
  try {
    const replied = Promise.all(cases.map(async each => {
      const { row } = each, first = settle(row.first(each.first));
      each.outcomes = Promise.all([first, first.then(() => settle((row.second ?? row.first)(each.second)))]);
      await first;
      unanswered.delete(each);
    }));
    await within(LIMIT_MS, replied);
    await ending.interrupt?.(stage);
    await (mustReply ? until(() => !unanswered.size, 'the replies to the first commands') : within(FIRST_REPLIES_MS, replied));
    await within(SECOND_REQUESTS_MS, Promise.all(cases.map(each => each.outcomes)));
  } finally {
    await repair();
  }
}

const describe = ({ reply, error }) => error ? `error ${error.code} (${error.message})`
  : JSON.stringify(reply, (key, value) => ['$clusterTime', 'operationTime', 'electionId', 'opTime'].includes(key) ? undefined : value);

/**
 * Runs the rows under one fault and one ending, and fails with a list of all violations. The options are:
 *   fault      a key of `faults`, or such a function
 *   ending     a key of `endings`
 *   through    keys of `routes`; the default is all
 *   rotates    if true, each row takes only one of these routes
 *   mustReply  if true, the fault lasts until every first command has a reply. Otherwise a command may reply after the repair.
 *   settled()  waits for background work before the checks
 */
export async function runTable(stage, rows, { fault, ending: endingName, through = Object.keys(routes), rotates = false, mustReply = false, settled }) {
  const ending = endings[endingName], cases = [], violations = [];
  for (const [i, row] of rows.entries()) {
    const fitting = through.filter(route => !routes[route].includes('direct') || !(row.sharded || row.routed || ending.routed));
    for (const route of rotates ? fitting.filter((_, j) => j === i % fitting.length) : fitting) cases.push(await prepare(stage, row, route, ending));
  }
  for (const { row, observer, first, second } of cases) observer.opened = first.opened = second.opened = await row.open?.(observer);
  await sendDuringFault(stage, cases, faults[fault] ?? fault, ending, mustReply);
  await Promise.all(cases.map(each => each.outcomes));
  await settled?.();
  for (const { row, route, observer, outcomes } of cases) {
    const [first, second] = await outcomes;
    try {
      await row.check(observer, first, second);
    } catch (error) {
      violations.push(`${row.name}, through ${route}: ${error.message}\n  first: ${describe(first)}\n  second: ${describe(second)}`);
    }
  }
  assert.ok(!violations.length, `${violations.length} of ${cases.length} cases have failed:\n${violations.join('\n')}`);
}
