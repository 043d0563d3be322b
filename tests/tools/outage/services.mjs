// Small services for `shardlet test --outage`, and shortened runs of them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { program, start, work } from '../../support/program.mjs';

const prelude = `
  import fs from 'node:fs';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { MongoClient } from 'mongodb';
  fs.writeFileSync('pid', String(process.pid));
  const client = await new MongoClient(process.env.MONGODB_URI, { minHeartbeatFrequencyMS: 20 }).connect(), db = client.db('shop');
  const log = e => fs.appendFileSync('errors', [e.name, e.code, ...e.errorLabels ?? []].join(' ').trim() + '\\n');
  const repeat = async work => { for (;; await sleep(50)) await work().catch(log); };
  const follow = async () => { for await (const event of db.collection('orders').watch([], { maxAwaitTimeMS: 50 })) fs.writeFileSync('seen-' + event.documentKey._id, ''); };
  setInterval(() => {}, 1000); // stands for the service's port`;

export const heartbeat = "repeat(() => db.collection('workers').updateOne({ _id: 1 }, { $inc: { n: 1 } }, { upsert: true }));";
export const lostStream = 'follow().catch(log);';
export const reopenedStream = 'repeat(follow);';
export const patient = ['--recoveryTime=3m'], impatient = ['--recoveryTime=4s'];

let runs = 0;
/**
 * Starts a run in a new directory. The service's own lines begin at line 11 of service.mjs. The code in `first` runs before the service connects.
 */
export function begin(lines, words, { env, command = [process.execPath, 'service.mjs'], detached, first = '' } = {}) {
  const cwd = path.join(work, `run-${++runs}`);
  fs.mkdirSync(cwd);
  fs.writeFileSync(path.join(cwd, 'service.mjs'), [first + prelude, ...lines].join('\n'));
  const run = start(program, ['test', '--outage', ...words, '--', ...command], { cwd, detached, env: { SHARDLET_OUTAGE_SPEED: '6', ...env } });
  const file = name => fs.readFileSync(path.join(cwd, name), 'utf8');
  /** Checks the exit code and that the service has ended. Returns the output, and the distinct errors that the service has seen. */
  async function expect(code) {
    const result = await run.done, output = result.stderr + result.stdout;
    assert.equal(result.code, code, output);
    assert.ok(!fs.existsSync(`/proc/${file('pid')}`), 'the service still runs');
    const errors = fs.existsSync(path.join(cwd, 'errors')) ? [...new Set(file('errors').trim().split('\n'))].sort() : [];
    return { output, errors, file };
  }
  return { ...run, cwd, expect };
}
