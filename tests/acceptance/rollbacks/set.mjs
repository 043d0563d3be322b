// Replica sets with the parameter rollbacks, whose first member stays primary without a majority for as long as a test needs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { BSON } from 'mongodb';
import { whilePaused } from '../../support/replica-set.mjs';
import { asOptions as parameters } from '../../support/tunables.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

export { parameters, whilePaused };
export const W1 = { writeConcern: { w: 1 } }, ANY_MEMBER = { readPreference: 'secondaryPreferred' };
/** A command with this limit must wait for a commit that cannot happen, so the test does not depend on the limit's length. */
export const LIMIT = { maxTimeMS: 100 };
export const kill = (...members) => Promise.all(members.map(member => member.stop('SIGKILL')));
export const start = (...members) => Promise.all(members.map(member => member.start()));
export const clientOf = member => member.connected ??= member.client({ heartbeatFrequencyMS: 500, minHeartbeatFrequencyMS: 20, retryWrites: false });
export const ask = async (member, command) => (await clientOf(member)).db('admin').command(command);
export const statusOf = async member => (await ask(member, { replSetGetStatus: 1 })).rollbacks;
export const contents = (collection, options) => collection.find({}, options).sort({ _id: 1 }).toArray();
export const ids = async (collection, options) => (await contents(collection, options)).map(document => document._id);
/** Returns the code of the error or of the write concern error, and 0 after a success. */
export const codeOf = promise => promise.then(reply => reply?.writeConcernError?.code ?? 0, error => error.code ?? error);

export const primaryAmong = members => untilNoError(async () => {
  for (const member of members) if ((await ask(member, { hello: 1 })).isWritablePrimary) return member;
}, 'a primary');

/**
 * Starts a set with a member for each object in `members`. Only a member that has heard no primary since its start stands for
 * election. With a key file, the caller must create a user and then call allowElections(). Returns {primary, others, members, hosts, client}.
 */
export async function startSet(cluster, { members: options = [{}, {}, {}], name = 'rs', settings = {}, argv = [] } = {}) {
  const { members, hosts } = await cluster.replicaSet('shardd', name, options.map((fields, i) => ({ ...i && { priority: 0 }, ...fields })),
    { argv: [...parameters({ rollbacks: 1, failoverTimeMillis: 600000, ...settings }), ...argv], settings: { electionTimeoutMillis: 1000 } });
  const [primary, ...others] = members, set = { primary, others, members, hosts, client: await clientOf(primary) };
  if (!argv.includes('--keyFile')) await allowElections(set);
  return set;
}

/** Gives all members a priority. The first member has won the first election, whatever the load of the machine was. */
export async function allowElections({ primary, members: { length } }) {
  await until(async () => (await ask(primary, { replSetGetStatus: 1 })).votingMembersCount === length);
  const { config } = await ask(primary, { replSetGetConfig: 1 });
  const members = config.members.map(member => member.arbiterOnly ? member : { ...member, priority: 1 });
  await ask(primary, { replSetReconfig: { ...config, version: config.version + 1, members } });
}

/** Waits until all members except the arbiters have applied the primary's log. */
export async function replicate(primary, members) {
  const db = (await clientOf(primary)).db('marks');
  await untilNoError(() => db.collection('c').insertOne({}, { writeConcern: { w: members } }));
}

/** Lets the killed `others` elect a primary without `former`, which is paused meanwhile if it runs. Returns the new primary. */
export function replacePrimary(former, others) {
  const elect = () => start(...others).then(() => primaryAmong(others));
  return former.exit ? elect() : whilePaused([former], elect);
}

/** Returns the documents of a rollback file. */
export function readFile(file) {
  const bytes = fs.readFileSync(file), documents = [];
  assert.match(path.basename(file), /^removed\.\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d+\.bson$/);
  for (let at = 0; at < bytes.length; at += bytes.readInt32LE(at)) documents.push(BSON.deserialize(bytes.subarray(at, at + bytes.readInt32LE(at))));
  return documents;
}

/** Waits for the member's rollback number `count`. Returns its record, with the documents of each namespace in `saved`. */
export async function awaitRollback(member, count = 1) {
  const record = await untilNoError(async () => (await statusOf(member)).history[count - 1], 'a rollback');
  const sorted = file => readFile(file).sort((a, b) => a._id - b._id);
  return { ...record, saved: Object.fromEntries(record.files.map(file => [file.ns, sorted(file.path)])) };
}
