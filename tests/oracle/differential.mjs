// Runs random statements on shardlet and on a real MongoDB, and prints the smallest cases that differ, as case files have them.
//
//   SEED=1 SECONDS=60 node tests/oracle/differential.mjs      BIN: the folder with the daemons (build); ROUND: that one only
//   ALL=1: also the differences that have a known reason (explained.mjs)
import path from 'node:path';
import { answersAs, forms, parse } from './cases.mjs';
import { reasonOf } from './explained.mjs';
import { Generator } from './generate.mjs';
import { Lane } from './lane.mjs';
import { prepare, realMongoDB, startShardlet } from './servers.mjs';
import { shrink } from './shrink.mjs';
import { text } from './text.mjs';

/** @typedef {{ documents: object[], indexes: object[], name: string, args: any[] }} Trial a statement with what it runs on */
/** @typedef {import('./explained.mjs').Outcome} Outcome */

const seed = Number(process.env.SEED ?? 1), seconds = Number(process.env.SECONDS ?? 60);
const lanes = 2, roundsOfASeed = 1e6;

/** @param {Pick<Trial, 'documents' | 'indexes'>} on @param {{ name: string, args: any[] }[]} statements */
function source({ documents, indexes }, statements) {
  return [`documents(${documents.map(text).join(', ')})`, ...indexes.map(key => `index(${text(key)})`),
    ...statements.map(({ name, args }) => `${name}(${args.filter((a, i) => i === 0 || Object.keys(a).length || args[i + 1]).map(text).join(', ')})`)].join('\n');
}

/** Both servers' answers to a block, in the cases' order. @param {Lane[]} pair @param {string} written @returns {Promise<Outcome[]>} */
async function ask(pair, written) {
  const [real, ours] = await Promise.all(pair.map(async lane => {
    /** @type {import('./lane.mjs').Answer[]} */ const answers = [];
    const block = parse('random', written)[0];
    try {
      await lane.run(block, (_, answer) => Boolean(answers.push(answer)));
    } catch (error) {
      if (lane.connection.error) throw Object.assign(error, { written });
      return block.cases.map(() => ({ answer: `no documents or indexes: ${error.code}`, message: error.message }));
    }
    return answers;
  }));
  return real.map((answer, i) => ({ real: answer.answer, ours: ours[i].answer, message: [answer.message, ours[i].message].filter(Boolean).join('  |  ') }));
}

/** The kind of an answer: an error's code, or a result. @param {string} answer */
const kind = answer => /error \d+/.exec(answer)?.[0] ?? 'result';
/** @param {Trial} trial @param {Outcome} outcome */
const explanation = (trial, outcome) => (process.env.ALL ? undefined : reasonOf({ ...outcome, statement: source(trial, [trial]) }));

const real = await realMongoDB(), ours = await startShardlet(path.resolve(process.env.BIN ?? 'build'));
/** @type {Lane[]} */ const open = [];
/** Differences that were printed, by kind and operator. */ const seen = new Set();
/** @type {Map<string, number>} */ const explained = new Map();
const end = Date.now() + seconds * 1000;
let round = Number(process.env.ROUND ?? 0), statements = 0, different = 0;

/** @param {string} form @param {Lane[]} pair */
async function work(form, pair) {
  while (Date.now() < end) {
    const number = round++, made = new Generator(seed * roundsOfASeed + number).round();
    const outcomes = await ask(pair, source(made, made.statements));
    statements += outcomes.length;
    for (const [i, outcome] of outcomes.entries()) {
      if (outcome.real === outcome.ours) continue;
      const trial = { documents: made.documents, indexes: made.indexes, ...made.statements[i] }, reason = explanation(trial, outcome);
      if (reason) {
        explained.set(reason, (explained.get(reason) ?? 0) + 1);
        continue;
      }
      different++;
      const { name, args } = trial, operator = /\$\w+/.exec(text(args))?.[0] ?? '';
      const sort = [name, operator, kind(outcome.real), kind(outcome.ours)].join(' ');
      if (seen.has(sort) || Date.now() > end) continue;
      seen.add(sort);
      await report(form, pair, trial, outcome, number);
    }
    if (process.env.ROUND) return;
  }
}

/** @param {string} form @param {Lane[]} pair @param {Trial} trial @param {Outcome} outcome @param {number} number */
async function report(form, pair, trial, outcome, number) {
  const still = async (/** @type {Partial<Trial>} */ less) => {
    const [now] = await ask(pair, source({ ...trial, ...less }, [{ ...trial, ...less }]));
    if (now.real === now.ours || explanation({ ...trial, ...less }, now) || kind(now.real) !== kind(outcome.real) || kind(now.ours) !== kind(outcome.ours)) return false;
    outcome = now;
    return true;
  };
  for (const part of /** @type {('indexes' | 'documents' | 'args')[]} */ (['indexes', 'documents', 'args', 'documents'])) {
    const least = part === 'args' ? trial.args.length : 0;
    trial = { ...trial, [part]: await shrink(trial[part], async less => less.length >= least && still({ [part]: less })) };
  }
  const lines = source(trial, [trial]).split('\n');
  if (form !== 'unsharded') lines.push(`${form}: ${lines.pop()}`);
  console.log(`\n${lines.join('\n')}\n//= ${outcome.real}\n// shardlet: ${outcome.ours}${outcome.message ? `\n//: ${outcome.message}` : ''}\n// SEED=${seed} ROUND=${number}`);
}

try {
  const shards = [await prepare(real.host), await prepare(ours.host)];
  const workers = forms.filter(form => form === answersAs(form)).flatMap(form => Array.from({ length: lanes }, async (_, i) => {
    const pair = await Promise.all([real, ours].map((server, at) => Lane.open(server.host, form, `oracle_random_${seed}_${form}_${i}`, shards[at])));
    open.push(...pair);
    await work(form, pair);
    await pair[0].connection.run(pair[0].db, { dropDatabase: 1 });
  }));
  await Promise.all(workers);
} catch (error) {
  if (!error.written) throw error;
  console.log(`\n${error.written}\n// ${error.message}`);
  process.exitCode = 1;
} finally {
  for (const lane of open) lane.close();
  ours.stop();
  real.stop();
}
console.log(`\nseed ${seed}: ${statements} statements in ${round} rounds, ${different} differ, ${seen.size} kinds`);
for (const [reason, times] of explained) console.log(`and ${times} with a reason: ${reason}`);
if (different) process.exitCode = 1;
