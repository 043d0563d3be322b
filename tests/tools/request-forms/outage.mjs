// Each form of request meets the daemons' part of `shardlet test --outage`. common/workload/outage_files.h specifies the two files.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { afterEach, test } from 'node:test';
import { BSON } from 'mongodb';
import { CLOSED } from './connection.mjs';
import { HOST_UNREACHABLE, RESUME, failedTrace, normalTrace } from './driver.mjs';
import { DB, STREAM, UNACKNOWLEDGED, commits, groupBy, oneOfEach, rowNamed, rows, samples, unshardedRows } from './forms.mjs';
import { compare, compareTraces } from './target.mjs';

const CURSOR_NOT_FOUND = 43, NO_PRIMARY = 133, CLIENT_DISCONNECT = 279, DUPLICATE_KEY = 11000;
const FOREVER = 2n ** 60n, FIRST_EVENTS = 4;

function order({ folder }, { work = 0n, expires = FOREVER, duration = FOREVER, began = 0n } = {}) {
  fs.writeFileSync(`${folder}/outage.order`, BigInt64Array.of(work, expires, duration, began), { flag: 'r+' });
}

let outages = 0n;
const beginOutage = target => order(target, { began: ++outages });

/** Returns the events of requests, and empties their file. */
function takeEvents({ folder }) {
  const file = `${folder}/outage.events`, events = [];
  for (let bytes = fs.readFileSync(file); bytes.length; bytes = bytes.subarray(bytes.readInt32LE())) {
    events.push(BSON.deserialize(bytes.subarray(0, bytes.readInt32LE()), { useBigInt64: true }));
  }
  fs.truncateSync(file);
  return events.filter(event => event.work).map(event => ({ ...event, kind: [event.method, event.ns, event.fields, event.cursor].join('|') }));
}

const COMMIT = 'commitTransaction|admin||false';
const isWork = x => !x.form.needsNoData;
const eventsOf = (x, events) => events.filter(event => event.kind === kindOf(x));

function kindOf({ type, form, command, ns, statements }) {
  if (type === STREAM || form.tailable) return `${form.tailable ? 'tailable cursor' : 'change stream'}|${ns}||true`;
  return `${command}|${ns}|${form.fields ?? Object.keys(statements[0]?.q ?? {}).sort().join(', ')}|false`;
}

export function testOutage(target) {
  const code = target.routed ? NO_PRIMARY : CLOSED;
  const traceInOutage = x => !isWork(x) || (target.routed && x.envelope === UNACKNOWLEDGED) ? normalTrace(x) : failedTrace(x, code);
  afterEach(() => {
    order(target);
    takeEvents(target);
  });

  test(`${target.name} fails all work during an outage, and reports each kind of work during and after it`, async () => {
    const cases = await target.prepare(unshardedRows), work = cases.filter(isWork), kinds = groupBy(work, kindOf);
    beginOutage(target);
    compareTraces(await target.execute(cases, 40), traceInOutage);
    await target.checkResults(cases, () => false);
    // A router fails the statements of a batch, and not its command.
    compare(work, x => x.failures[0]?.writeErrors?.map(error => error.index), x => {
      if (!target.routed || x.inTransaction || x.envelope === UNACKNOWLEDGED || !['insert', 'update', 'delete'].includes(x.command)) return undefined;
      return x.form.ordered ? [0] : [...x.statements.keys()];
    });
    const during = takeEvents(target);
    assert.deepEqual(new Set(during.map(event => event.kind)), new Set(kinds.keys()));
    assert.deepEqual(new Set(during.map(event => event.code)), new Set([target.routed ? NO_PRIMARY : CLIENT_DISCONNECT]));
    compare(work, x => Math.min(eventsOf(x, during).length, FIRST_EVENTS), x => Math.min(kinds.get(kindOf(x)).length, FIRST_EVENTS));
    compare(work, x => eventsOf(x, during).filter(event => !kinds.get(event.kind).some(y => y.file === event.file && y.line === event.line)).length, () => 0);

    order(target, { began: outages, duration: 1n });
    const later = await target.pass(oneOfEach(cases.filter(x => !x.form.fails), x => [kindOf(x), x.inTransaction]),
      x => ({ newName: cases.find(earlier => earlier.line === x.line).newName }));
    compareTraces(later, normalTrace);
    await target.checkResults(later);
    const after = takeEvents(target);
    assert.deepEqual(new Set(after.map(event => event.kind)), new Set([...kinds.keys(), COMMIT]));
    assert.deepEqual(after.filter(event => event.code || event.resumes), []);
    assert.equal(new Set([...during, ...after].map(event => event.work)).size, kinds.size + 1);
  });

  test(`${target.name} reports a failed statement as a failure, unless it is a duplicate key`, async () => {
    const failing = oneOfEach(rows.filter(row => row.form.fails), row => row.command);
    const { form, ...insert } = failing.find(row => row.form.fails === DUPLICATE_KEY);
    for (const row of [...failing, { ...insert, command: 'bulkWrite', form: { ...form, command: 'bulkWrite' } }]) {
      // A daemon always reports the first request on a collection.
      const cases = await target.pass([row], x => ({ collection: x.newName })), codes = takeEvents(target).map(event => event.code);
      compare(cases, () => codes, x => [x.form.fails === DUPLICATE_KEY ? 0 : x.form.fails]);
    }
  });

  test(`${target.name} begins an outage only at the selected kind of work`, async () => {
    const [bystander] = target.newClient(), probe = async () => (await bystander.send({ find: 'shelf', filter: { other: 1 }, $db: DB })).code;
    for (const x of await target.prepare(['an update', 'a delete as bulkWrite', 'find without the shard key', 'a change stream of the cluster'].map(name => rowNamed(name)))) {
      // The change of the outcome makes the daemon report the request.
      beginOutage(target);
      await target.execute([x]);
      const [{ work }] = eventsOf(x, takeEvents(target));
      order(target, { work, expires: 1n });
      compareTraces(await target.execute([x]), normalTrace);
      order(target, { work });
      assert.equal(await probe(), undefined);
      compareTraces(await target.execute([x]), traceInOutage);
      assert.equal(await probe(), code);
    }
  });

  test(`${target.name} fails the getMore or the commit of earlier work`, async () => {
    const continued = [...rows.filter(row => row.form.getMore), ...samples.filter(row => commits(row) && !row.form.getMore)];
    const cases = await passWithPause(target, continued, () => beginOutage(target));
    compareTraces(cases, x => {
      if (!x.form.getMore) return [x.command, `commitTransaction ${code}`];
      if (x.inTransaction) return [x.command, `getMore ${code}`, 'abortTransaction'];
      if (!target.routed) return [x.command, `getMore ${code}`];
      return [x.command, ...x.type === STREAM ? [`getMore ${HOST_UNREACHABLE} ${RESUME}`, `aggregate ${code}`] : [`getMore ${HOST_UNREACHABLE}`]];
    });
    await target.checkResults(cases);
    const failed = takeEvents(target).filter(event => event.code);
    compare(cases, x => eventsOf(x, failed).map(event => event.resumes), x => x.type === STREAM && target.routed ? [false, true] : x.type === STREAM || x.form.tailable ? [false] : []);
    assert.equal((await target.run({ serverStatus: 1 })).transactions.currentOpen, 0);
  });

  test(`${target.name} ends the cursors that are idle during an outage`, async () => {
    const cases = await passWithPause(target, rows.filter(row => row.form.getMore && !row.inTransaction), async () => {
      beginOutage(target);
      await target.pass([rowNamed('listIndexes')]);
      order(target);
    });
    compareTraces(cases, x => [x.command, `getMore ${CURSOR_NOT_FOUND}`]);
  });
}

/** Executes the rows, and calls `action` when each case has reached its second request or has ended. */
async function passWithPause(target, list, action) {
  let resume;
  const cases = await target.prepare(list), resumed = new Promise(resolve => { resume = resolve; }), executions = [];
  await Promise.all(cases.map(x => new Promise(arrive => {
    x.beforeRequest = () => {
      if (!x.trace.length) return undefined;
      arrive();
      return resumed;
    };
    executions.push(target.execute([x]).finally(arrive));
  })));
  await action();
  resume();
  await Promise.all(executions);
  return cases;
}
