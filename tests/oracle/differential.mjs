// Runs random statements on shardlet and on a real MongoDB, and prints the smallest cases that differ, as case files have them.
// README.md tells its settings.
import fs from 'node:fs';
import { answersAs, forms } from './cases.mjs';
import { reasonOf } from './explained.mjs';
import { Generator } from './generate.mjs';
import { databases } from './lane.mjs';
import { codeOf, Pair, settings, written } from './pair.mjs';
import { realMongoDB, startShardlet } from './servers.mjs';
import { shrink } from './shrink.mjs';

/**
 * @typedef {import('./pair.mjs').Trial} Trial @typedef {import('./pair.mjs').Outcome} Outcome
 * @typedef {{ seed: number, round: number, statement?: number }} Place of a round, or of one of its statements
 */

const { SEED = '1', SECONDS = '60', SAVE, REPLAY, ALL, WHOLE } = process.env;
const seeds = SEED.trim().split(/\s+/).map(Number), roundsOfASeed = 1e6, lanesOfAForm = 2;
const still = forms.filter(form => form === answersAs(form));
const tally = { statements: 0, different: 0, explained: /** @type {Map<string, number>} */ (new Map()) };
let end = Infinity;

/** The rounds of all seeds in turn. A round's number tells its form. @param {string} form @returns {Iterable<Place>} */
function* freshPlaces(form) {
  for (let round = still.indexOf(form); ; round += still.length) for (const seed of seeds) yield { seed, round };
}

/** The statements that a file names. @param {string} file @param {string} form @returns {Iterable<Place>} */
function* savedPlaces(file, form) {
  for (const found of fs.readFileSync(file, 'utf8').matchAll(/seed (\d+) round (\d+) statement (\d+)/g)) {
    const [seed, round, statement] = found.slice(1).map(Number);
    if (still[round % still.length] === form) yield { seed, round, statement };
  }
}

/** @param {Pair} pair @param {Trial} trial @param {Outcome} outcome @param {Place} place */
function described({ form }, trial, { real, ours, realText, ourText }, { seed, round, statement }) {
  const texts = [realText, ourText].filter(Boolean).map(text => `//: ${text}`);
  return ['', ...settings(trial), `${form}: ${written(trial)}`, `//= ${real}`, `// shardlet: ${ours}`, ...texts, `// seed ${seed} round ${round} statement ${statement}`].join('\n');
}

/** The least of a trial that differs in the same way. @param {Pair} pair @param {Trial} trial @param {Outcome} outcome */
async function smallest(pair, trial, outcome) {
  const differs = async (/** @type {Trial} */ less) => {
    if (Date.now() > end) return false;
    const now = await pair.ask(less);
    if (now.real === now.ours || codeOf(now.real) !== codeOf(outcome.real) || codeOf(now.ours) !== codeOf(outcome.ours)) return false;
    if (!ALL && await reasonOf(pair, less, now)) return false;
    outcome = now;
    return true;
  };
  for (const part of /** @type {const} */ (['indexes', 'documents', 'args', 'documents'])) {
    const least = part === 'args' ? trial.args.length : 0;
    trial = { ...trial, [part]: await shrink(trial[part], async less => less.length >= least && differs({ ...trial, [part]: less })) };
  }
  return { trial, outcome };
}

/** Counts a difference, and prints it unless it has a reason. @param {Pair} pair @param {Trial} trial @param {Outcome} outcome @param {Place} place */
async function judge(pair, trial, outcome, place) {
  const reason = ALL ? undefined : await reasonOf(pair, trial, outcome);
  if (SAVE) fs.appendFileSync(SAVE, `${described(pair, trial, outcome, place)}: ${reason ?? 'no reason'}\n`);
  if (reason) {
    tally.explained.set(reason, (tally.explained.get(reason) ?? 0) + 1);
    return;
  }
  tally.different++;
  const least = WHOLE ? { trial, outcome } : await smallest(pair, trial, outcome);
  console.log(described(pair, least.trial, least.outcome, place));
}

/** @param {Pair} pair @param {Iterable<Place>} places shared with the other pairs of its form */
async function work(pair, places) {
  for (const place of places) {
    if (Date.now() > end) return;
    const { statements, ...collection } = new Generator(place.seed * roundsOfASeed + place.round).round();
    const numbers = place.statement === undefined ? [...statements.keys()] : [place.statement];
    const outcomes = await pair.askAll(collection, numbers.map(n => statements[n]));
    tally.statements += outcomes.length;
    for (const [i, statement] of numbers.entries()) {
      if (outcomes[i].real !== outcomes[i].ours) await judge(pair, { ...collection, ...statements[statement] }, outcomes[i], { ...place, statement });
    }
  }
}

/** @param {string[]} hosts @param {string} form @param {number} lane @param {Iterable<Place>} places */
async function workOnPair(hosts, form, lane, places) {
  let pair;
  try {
    pair = await Pair.open(hosts, form, `${databases}_random_${process.pid}_${form}_${lane}`);
    await work(pair, places);
  } catch (error) {
    console.log(error.source ? `\n${error.source}\n// ${error.message}` : error);
    process.exitCode = 1;
    end = 0;
  }
  await pair?.close();
}

const real = await realMongoDB(), ours = await startShardlet(), begun = Date.now();
if (!REPLAY) end = begun + Number(SECONDS) * 1000;
process.once('SIGTERM', () => (end = 0));
try {
  await Promise.all(still.flatMap(form => {
    const places = REPLAY ? savedPlaces(REPLAY, form) : freshPlaces(form);
    return Array.from({ length: lanesOfAForm }, (_, lane) => workOnPair([real.host, ours.host], form, lane, places));
  }));
} finally {
  await real.stop();
  await ours.stop();
}
console.log(`\n${REPLAY ?? `seed ${seeds.join(', ')}`}: ${tally.statements} statements in ${Math.round((Date.now() - begun) / 1000)} s, ${tally.different} differ without a reason`);
for (const [reason, times] of [...tally.explained].sort((a, b) => b[1] - a[1])) console.log(`${String(times).padStart(7)} explained: ${reason}`);
if (tally.different) process.exitCode = 1;
