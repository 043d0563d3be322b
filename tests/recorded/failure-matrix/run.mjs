// Compares what a client sees during failures with the recorded outcomes of MongoDB. See README.md.
//
//   node run.mjs [--record] [--without-realistic | --rollbacks] [--tries=N] [--jobs=N] [--cells=PATTERN] [--log=FILE] [FAILURE...]
import fs from 'node:fs';
import { parseArgs } from 'node:util';
import { Deployment } from './deployment.mjs';
import { EQUAL, accepted, breaksGuarantee, compare, expectRollbacks, outcomesOfMongoDB, record } from './expectations.mjs';
import { failures } from './failures.mjs';
import { Trial } from './trial.mjs';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    'record': { type: 'boolean', default: false },
    'without-realistic': { type: 'boolean', default: false },
    'rollbacks': { type: 'boolean', default: false },
    'tries': { type: 'string', default: '3' },
    'jobs': { type: 'string' },
    'cells': { type: 'string', default: '' },
    'log': { type: 'string' },
  },
});
const names = positionals.length ? positionals : Object.keys(failures);
const tries = Number(options.tries), jobs = Number(options.jobs ?? (options.record ? 1 : 4)), selected = new RegExp(options.cells);

function reject(message) {
  console.error(message);
  process.exit(2);
}
for (const name of names) if (!Object.hasOwn(failures, name)) reject(`There is no failure "${name}". The failures are ${Object.keys(failures).join(', ')}.`);
if (![tries, jobs].every(number => Number.isInteger(number) && number > 0)) reject('--tries and --jobs must be positive whole numbers.');
if (options.rollbacks && options['without-realistic']) reject('--rollbacks cannot be combined with --without-realistic.');

const parameters = options['without-realistic'] ? [] : [options.rollbacks ? 'rollbacks' : 'realisticFailures'];
if (options.rollbacks) expectRollbacks();

/** Runs a failure on a new deployment, and returns its selected cells. */
async function measure(failure) {
  const { topology, run } = failures[failure];
  const deployment = new Deployment(topology, parameters, options.record), trial = new Trial(deployment);
  try {
    await deployment.start();
    await run(trial, deployment);
    const cells = await trial.finish();
    if (options.log) fs.appendFileSync(options.log, cells.map(cell => `${JSON.stringify({ failure, ...cell, equal: compare(failure, cell) === EQUAL })}\n`).join(''));
    return cells.filter(({ cell }) => selected.test(`${failure} | ${cell}`));
  } finally {
    await trial.close();
    await deployment.destroy();
  }
}

function describeSurprise(failure, cell) {
  const expected = accepted(failure, cell.cell);
  if (compare(failure, cell) === EQUAL) return `${cell.cell} no longer differs. ${options.rollbacks ? 'Add it to equal-with-rollbacks.txt' : 'Remove it from known-differences.txt'}.`;
  return [
    `${cell.cell} has an unlisted difference.`,
    `shardlet: ${cell.outcome}${cell.message ? ` (${cell.message})` : ''}`,
    `MongoDB:  ${outcomesOfMongoDB(failure, cell.cell).join(' | ') || 'not recorded'}`,
    ...expected.some(outcome => outcome !== EQUAL) ? [`listed:   ${expected.join(' | ')}`] : [],
  ].join('\n          ');
}

const total = { cells: 0, equal: 0 };

/** Runs a failure until each cell has had an accepted outcome or no try is left. Returns the problems. */
async function check(failure) {
  const isSurprise = cell => !accepted(failure, cell.cell).includes(compare(failure, cell));
  const runs = [await measure(failure)];
  let surprises = runs[0].filter(isSurprise);
  while (surprises.length && runs.length < tries) {
    console.log(`repeat  ${failure}, because of these cells:${surprises.map(cell => `\n          ${cell.cell} | ${cell.outcome}`).join('')}`);
    runs.push(await measure(failure));
    surprises = runs.at(-1).filter(cell => isSurprise(cell) && surprises.some(earlier => earlier.cell === cell.cell));
  }
  total.cells += runs[0].length;
  total.equal += runs[0].filter(cell => compare(failure, cell) === EQUAL).length;
  return [
    ...runs.flat().filter(breaksGuarantee).map(cell => `A guarantee is broken: ${JSON.stringify(cell)}`),
    ...surprises.map(cell => describeSurprise(failure, cell)),
  ];
}

async function recordRun(failure) {
  record(failure, await measure(failure));
  return [];
}

const queue = names.values();
await Promise.all(Array.from({ length: jobs }, async () => {
  for (const failure of queue) {
    const problems = await (options.record ? recordRun : check)(failure).catch(error => [`The run did not finish: ${error.stack}`]);
    for (const problem of problems) console.log(`NOT OK  ${failure}: ${problem}`);
    if (problems.length) process.exitCode = 1;
    else console.log(`ok      ${failure}`);
  }
}));
if (total.cells) console.log(`${total.equal} of ${total.cells} cells (${(100 * total.equal / total.cells).toFixed(1)}%) were equal in the first try.`);
// An operation that never ended can still have timers.
process.exit();
