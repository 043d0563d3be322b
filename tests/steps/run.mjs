// Runs every operator, stage, accumulator and schema keyword on its largest and most awkward operands, and checks that no
// step of a daemon's event loop is too long and that each command can be stopped. See README.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopDaemons } from '../support/daemon.mjs';
import { until } from '../support/wait.mjs';
import { cases, indexed, otherCases } from './cases.mjs';
import { Daemon, run, send } from './daemons.mjs';
import { collections } from './operands.mjs';

const { values: options, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { limit: { type: 'string', default: '2000' }, time: { type: 'string', default: '300' }, stop: { type: 'string' }, jobs: { type: 'string', default: '2' } },
});
const LIMIT = Number(options.limit), TIME = Number(options.time), BRIEF_TIME = TIME / 10, GOAL = 100, DATABASE = 'steps';
const STOPPED = { maxTimeMS: [50], killOp: [11601], SIGTERM: [91, 11600, 11602] };

// --- every name has a case ---

const read = file => fs.readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');

function supportedNames(heading) {
  if (heading === 'Schema keywords') return [...read('common/query/schema/schema_parse.c').matchAll(/^ {4}\{"(\w+)", parse_/gm)].map(match => match[1]);
  const section = read('deploy/docs/reference/features.md').split(`\n## ${heading}\n\n`)[1].split('\n\n')[0];
  return [...section.matchAll(/`(.+?)`/g)].map(match => match[1]);
}

for (const [heading, byName] of Object.entries(cases)) {
  const covered = Object.keys(byName).filter(name => byName[name].length);
  assert.deepEqual(covered.sort(), supportedNames(heading).sort(), `${heading}: each name needs a case in tests/steps/cases.mjs`);
}

const queue = Object.entries({ ...cases, ...otherCases }).flatMap(([heading, byName]) => Object.entries(byName).flatMap(([name, list]) => list.map((one, i) => ({ ...one, title: `${heading}: ${name} (${i + 1})` }))))
  .map((one, number) => ({ ...one, number })).filter(one => !wanted.length || wanted.some(word => one.title.includes(word)));

// --- the daemons ---

const measured = ['--setParameter', `slowStepThresholdMS=${Math.min(GOAL, LIMIT)}`];

async function newMember() {
  const member = await Daemon.create('shardd', measured, 'member');
  return { entry: member, daemons: [member], loaded: new Set() };
}

async function newCluster() {
  const [config, ...shards] = await Promise.all([Daemon.create('configsvr', [], 'config'), ...['a', 'b'].map(set => Daemon.create('shardd', ['--shardsvr', ...measured], set))]);
  const withoutQuiesce = ['--setParameter', 'mongosShutdownTimeoutMillisForSignaledShutdown=0'];
  const router = await Daemon.create('mongos', ['--configdb', `config/${config.hostPort}`, ...withoutQuiesce, ...measured]);
  for (const [i, shard] of shards.entries()) await run(router.port, { addShard: `${'ab'[i]}/${shard.hostPort}` });
  await run(router.port, { shardCollection: `${DATABASE}.spread`, key: { k: 'hashed' } });
  await run(router.port, { insert: 'spread', documents: Array.from({ length: 20 }, (_, k) => ({ k, a: [k] })) }, DATABASE);
  return { entry: router, daemons: [router, ...shards] };
}

/** Creates the collections that a case names. */
async function prepare({ entry: { port }, loaded }, { command, validator, index }) {
  const names = [...new Set([Object.values(command)[0], 'integers', 'wide'])]; // joins read the last two
  for (const name of names.filter(each => (collections[each] || indexed[each]) && !loaded.has(each))) {
    loaded.add(name);
    await run(port, { insert: name, documents: [collections[name] ?? indexed[name].document] }, DATABASE);
    if (indexed[name]) await run(port, { createIndexes: name, indexes: [indexed[name].key].flat().map((key, i) => ({ name: `${name}${i}`, key })) }, DATABASE);
    await run(port, { collMod: name, validator: { _id: null } }, DATABASE);
  }
  if (!validator && !index) return;
  await send(port, { drop: 'fresh' }, DATABASE);
  await run(port, validator ? { create: 'fresh', validator } : { createIndexes: 'fresh', indexes: [{ name: 'index', ...index }] }, DATABASE);
}

// --- one case ---

async function killOperation({ port }, name) {
  const { inprog = [] } = await send(port, { currentOp: 1, active: true, ns: { $regex: `^(${DATABASE}|config|admin)\\.` } });
  const own = inprog.filter(op => op.client && JSON.stringify(op.command).includes(name));
  for (const op of own) await send(port, { killOp: 1, op: op.opid });
  return own.length > 0;
}

/** Runs a case and stops it in one way. Returns the longest step in milliseconds. Throws if the case fails. */
async function measure({ entry, daemons }, one, stop) {
  const time = one.brief ? BRIEF_TIME : TIME, name = Object.keys(one.command)[0];
  for (const daemon of daemons) daemon.takeSlowSteps();
  let reply;
  const pending = send(entry.port, { ...one.command, ...(stop === 'maxTimeMS' && { maxTimeMS: time }) }, one.database ?? DATABASE).then(answer => (reply = answer));
  // Processor time does not depend on the load of the machine. After the request to stop, the command may use one step
  // before it notices the request, and another to free its memory. A large command is received before maxTimeMS starts.
  const before = daemons.map(daemon => daemon.used), used = () => Math.max(...daemons.map((daemon, i) => daemon.used - before[i]));
  let requested = stop === 'maxTimeMS', requesting = false, allowed = time + (requested ? 3 : 30) * LIMIT;
  const note = sent => {
    [requested, requesting] = [sent, false];
    if (sent) allowed = used() + 2 * LIMIT;
  };
  while (!reply || (stop === 'SIGTERM' && requested && entry.running)) {
    await Promise.race([sleep(10), ...(reply ? [] : [pending])]);
    assert.ok(used() <= allowed, `${stop} did not stop it within ${used()} ms of processor time`);
    if (reply || requested || requesting || used() < time) continue;
    if (stop === 'SIGTERM') {
      entry.stop();
      note(true);
    } else {
      requesting = killOperation(entry, name).then(note);
    }
  }
  await requesting;
  const failure = reply.writeErrors?.[0] ?? reply, terminated = stop === 'SIGTERM' && requested;
  const expected = reply.closed ? terminated : !failure.code || [...STOPPED[stop], ...(one.fails ?? [])].includes(failure.code);
  assert.ok(expected, reply.closed ? 'the connection was closed' : `error ${failure.code}: ${failure.errmsg?.slice(0, 200)}`);
  if (terminated) assert.equal(entry.process.exitCode, 0);
  // A router can reply at the time limit while its shards are still in a step.
  let pinged = false;
  Promise.all(daemons.filter(daemon => daemon.running).map(daemon => send(daemon.port, { ping: 1 }))).then(() => (pinged = true));
  while (!pinged) assert.ok(await sleep(1, used() <= allowed + LIMIT), `a daemon was still busy after ${used()} ms of processor time`);
  const uninterrupted = daemons.flatMap(daemon => daemon.takeSlowSteps()).filter(step => !step.answeredPing);
  return Math.max(0, ...uninterrupted.map(step => step.durationMillis));
}

// Restarting after SIGTERM takes longer than most cases, so by default the ways to stop a command share the cases.
const stopsOf = i => options.stop?.split(',') ?? [i % 24 === 23 ? 'SIGTERM' : i % 4 === 3 ? 'killOp' : 'maxTimeMS'];
const failures = [], slow = [];
const restart = target => Promise.all(target.daemons.filter(daemon => !daemon.running).map(daemon => daemon.serve()));

async function work(target, list) {
  for (let one; (one = list.shift());) {
    if (target.loaded) await prepare(target, one);
    if (one.settings) await run(target.entry.port, { shardletConfigure: 1, ...one.settings });
    for (const stop of stopsOf(one.number)) {
      try {
        let longest = await measure(target, one, stop);
        // A virtual machine's stolen time can count as processor time, but it does not hit the same case twice.
        if (longest >= LIMIT) longest = await restart(target).then(() => measure(target, one, stop));
        assert.ok(longest < LIMIT, `a step took ${longest} ms`);
        if (longest) slow.push({ title: one.title, longest });
      } catch (error) {
        failures.push(one.title);
        console.log(`FAILED ${one.title}, with ${stop}: ${error.message}`);
        await Promise.all(target.daemons.map(daemon => daemon.stop('SIGKILL')));
      }
      await restart(target);
    }
  }
}

// --- the log ---

/** Checks that the measurement works: a step above the threshold is logged with its command. */
async function checkLog(target) {
  const { port } = target.entry, command = { find: 'integers', projection: { _id: 1, a: { $slice: -1 } }, filter: { $expr: { $toHashedIndexKey: '$a' } }, comment: 'slow' };
  await prepare(target, { command });
  const { was } = await run(port, { setParameter: 1, slowStepThresholdMS: 10 });
  target.entry.takeSlowSteps();
  await run(port, command, DATABASE);
  await until(() => target.entry.takeSlowSteps().some(step => step.command.comment === 'slow' && step.db === DATABASE && step.durationMillis >= 10));
  // Computing these keys pauses for ping about every millisecond.
  await run(port, { createIndexes: 'paused', indexes: [{ key: { a: 1 }, name: 'a', unique: true }] }, DATABASE);
  await run(port, { insert: 'paused', documents: [{ a: Array.from({ length: 300000 }, (_, i) => i) }] }, DATABASE);
  await until(() => target.entry.takeSlowSteps().some(step => step.answeredPing && step.command.insert === 'paused' && step.durationMillis >= 10));
  await run(port, { drop: 'paused' }, DATABASE);
  await run(port, { setParameter: 1, slowStepThresholdMS: was });
}

const forMembers = queue.filter(one => !one.router), forRouter = queue.filter(one => one.router), total = queue.length;
await Promise.all(Array.from({ length: Number(options.jobs) }, async (_, i) => {
  if (i === 0 && forRouter.length) await work(await newCluster(), forRouter);
  const member = await newMember();
  if (i === 0) await checkLog(member);
  await work(member, forMembers);
}));
await stopDaemons();

for (const { title, longest } of slow.sort((a, b) => a.longest - b.longest)) console.log(`${String(longest).padStart(6)} ms  ${title}`);
console.log(`steps: ${total - new Set(failures).size} cases passed, ${new Set(failures).size} failed; ${new Set(slow.map(one => one.title)).size} had a step of ${GOAL} ms or more`);
process.exit(failures.length ? 1 : 0);
