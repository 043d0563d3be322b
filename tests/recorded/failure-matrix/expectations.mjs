// Reads MongoDB's recorded outcomes and the list of known differences, and judges a cell by them.
import fs from 'node:fs';
import path from 'node:path';

/** Stands for any outcome that was recorded on MongoDB. */
export const EQUAL = 'equal';

// The format is {failure: {cell: {outcome: the number of runs that had it}}}.
const recordFile = path.join(import.meta.dirname, 'mongodb-8.0.23.json');
const recorded = JSON.parse(fs.readFileSync(recordFile, 'utf8'));

const readLines = name => fs.readFileSync(path.join(import.meta.dirname, name), 'utf8').split('\n').filter(line => line && !line.startsWith('#'));

/** Returns a map from "FAILURE | CELL" to the accepted outcomes. */
function readKnownDifferences() {
  const differences = new Map();
  for (const line of readLines('known-differences.txt')) {
    const [failure, cell, ...outcomes] = line.split(' | '), key = `${failure} | ${cell}`;
    if (!recorded[failure]?.[cell]) throw new Error(`known-differences.txt names a cell that is not recorded: ${line}`);
    if (differences.has(key)) throw new Error(`known-differences.txt names a cell twice: ${line}`);
    if (outcomes.every(outcome => outcome === EQUAL)) throw new Error(`known-differences.txt has a line without a difference: ${line}`);
    differences.set(key, outcomes);
  }
  return differences;
}
const known = readKnownDifferences();
let hasRollbacks = false;

/** Makes the following judgements apply to daemons with the parameter `rollbacks`. */
export function expectRollbacks() {
  hasRollbacks = true;
  for (const key of readLines('equal-with-rollbacks.txt')) {
    if (!known.delete(key)) throw new Error(`equal-with-rollbacks.txt names a cell that is no known difference: ${key}`);
  }
}

export const outcomesOfMongoDB = (failure, cell) => Object.keys(recorded[failure]?.[cell] ?? {});

/** Returns EQUAL if MongoDB had the cell's outcome, and otherwise that outcome. */
export const compare = (failure, { cell, outcome }) => (outcomesOfMongoDB(failure, cell).includes(outcome) ? EQUAL : outcome);

/** Returns the results of compare() that the test accepts for a cell. */
export const accepted = (failure, cell) => known.get(`${failure} | ${cell}`) ?? [EQUAL];

/**
 * Returns true if an acknowledged write is missing, a write was applied more often than the application sent it,
 * only a part of a transaction has committed, or a change stream has skipped or repeated an event. With rollbacks, a write with w: 1 may be missing.
 */
export function breaksGuarantee({ cell, outcome, later }) {
  const result = later ? `${later.outcome}; ${later.effect}` : outcome;
  const missing = /(^|then )ok; (absent|not done|only on|counters 0|copies 0)/;
  const mayBeRepeated = cell.includes('repeated') && !result.startsWith('ok');
  const tooOften = mayBeRepeated ? /(counters|copies) .*[3-9]/ : /(counters|copies) .*[2-9]/;
  const partial = /commit|withTransaction/.test(cell) && /only on|half/.test(result);
  const mayBeLost = hasRollbacks && /: insert w:1\b/.test(cell);
  return (missing.test(result) && !mayBeLost) || tooOften.test(result) || partial || /wrong (events|counters)/.test(result);
}

/** Adds the outcomes of one run on MongoDB to the file. */
export function record(failure, cells) {
  for (const { cell, outcome } of cells) {
    const counts = (recorded[failure] ??= {})[cell] ??= {};
    counts[outcome] = (counts[outcome] ?? 0) + 1;
  }
  const block = (object, indent, show) =>
    `{\n${Object.entries(object).map(([key, value]) => `${indent} ${JSON.stringify(key)}: ${show(value)}`).join(',\n')}\n${indent}}`;
  fs.writeFileSync(recordFile, `${block(recorded, '', rows => block(rows, ' ', JSON.stringify))}\n`);
}
