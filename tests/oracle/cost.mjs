// What a statement reads, by explain: an answer that is right when it is no more than MongoDB's.
import { BSON } from 'mongodb';

/** Whether a command is that of `cost()`. @param {Record<string, any>} command */
export const asksCost = command => Object.keys(command)[0] === 'explain' && command.verbosity === 'executionStats';

/** Returns whether a command is that of `shards()`. @param {Record<string, any>} command */
export const asksShards = command => Object.keys(command)[0] === 'explain' && command.comment === 'shards';

/** Describes how many shards a router's explain lists. @param {Buffer} reply */
export function shardsOf(reply) {
  const plan = BSON.deserialize(reply, { allowObjectSmallerThanBufferSize: true });
  const n = Object.keys(plan.shards ?? plan.queryPlanner?.winningPlan.shards ?? {}).length;
  return n === 1 ? 'reaches 1 shard' : `reaches ${n} shards`;
}

/** The outermost statistics: a router's sums, or those of each shard's part of a pipeline. @returns {Record<string, number>[]} */
function statistics(/** @type {any} */ part) {
  if (!part || typeof part !== 'object') return [];
  return part.executionStats ? [part.executionStats] : Object.values(part).flatMap(statistics);
}

/** @param {Record<string, any>} command @param {Buffer} reply */
export function costOf(command, reply) {
  const all = statistics(BSON.deserialize(reply, { allowObjectSmallerThanBufferSize: true }));
  if (!all.length) return 'no executionStats';
  const sum = (/** @type {string} */ name) => all.reduce((n, one) => n + one[name], 0);
  // How many rows these take from their plan is the server's own affair.
  const returns = command.explain.aggregate || command.explain.distinct ? '' : `, returns ${sum('nReturned')}`;
  return `reads ${sum('totalKeysExamined')} keys and ${sum('totalDocsExamined')} documents${returns}`;
}

/** Whether an answer is as good as the recorded one. @param {string} answer @param {string | undefined} recorded */
export function agrees(answer, recorded) {
  const [ours, theirs] = [answer, recorded ?? ''].map(text => /^reads (\d+) keys and (\d+) documents(.*)$/.exec(text));
  if (!ours || !theirs) return answer === recorded;
  return Number(ours[1]) <= Number(theirs[1]) && Number(ours[2]) <= Number(theirs[2]) && ours[3] === theirs[3];
}
