// Collects the samples of all runs, and prints their medians as tables for deploy/docs/reference/benchmarks.md.
import { Rejection } from './rejections.mjs';

/** @typedef {{version: string, debug: boolean}} Build The fields of MongoDB's reply to `buildInfo`. */

export const SYSTEMS = ['shardlet', 'MongoDB'], MONGODB = SYSTEMS.indexOf('MongoDB');

// For each row, the samples of each system. A workload's sample is {elapsed, daemons, client, written}.
// An operation with pauses has {latency, slowest}, and an operator has {small, large, growth}. Other rows have {figure}.
const samples = new Map();

/** @type {Map<string, string>} The reason for each skipped row. */
const skipped = new Map();

/** @param {Build} build */
export const describeBuild = ({ version, debug }) => `MongoDB ${version} (a ${debug ? 'debug' : 'release'} build)`;

export const format = value => value.toLocaleString('en', { maximumSignificantDigits: value < 100 ? 2 : 3 });
export const printRow = cells => console.log(`| ${cells.join(' | ')} |`);

/** @param {string[]} headings */
export function printHeadings(headings) {
  printRow(headings);
  printRow(headings.map(() => '---'));
}

export function median(values) {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[sorted.length - 1 >> 1] + sorted[sorted.length >> 1]) / 2;
}

/** Stores a sample of the system with this index in SYSTEMS, and logs it. */
export function record(row, system, sample) {
  if (!samples.has(row)) samples.set(row, SYSTEMS.map(() => []));
  samples.get(row)[system].push(sample);
  console.error(`${SYSTEMS[system]}: ${row}: ${Object.entries(sample).map(([name, value]) => `${name} ${format(value)}`).join(', ')}`);
}

/**
 * Excludes a row from the tables and their medians, even if another run has measured it.
 * @param {string} row
 * @param {string} reason
 */
export function skip(row, reason) {
  skipped.set(row, reason);
  console.error(`Skipped: ${row}: ${reason}`);
}

/**
 * Returns the result of `action`. If it throws a Rejection, skips the rows and returns undefined.
 * @template T
 * @param {{name: string}[]} rows
 * @param {() => Promise<T>} action
 * @returns {Promise<T | undefined>}
 */
export async function skipIfRejected(rows, action) {
  try {
    return await action();
  } catch (error) {
    if (!(error instanceof Rejection)) throw error;
    for (const { name } of rows) skip(name, error.message);
    return undefined;
  }
}

const ratio = ([ours, theirs], column) => median(ours.map((sample, run) => theirs[run][column] / sample[column]));
const pair = (both, column) => both.map(list => format(median(list.map(sample => sample[column])))).join(' / ');

// The kernel counts processor time in ticks, so a short workload can have none.
const hasProcessorTime = both => both.flat().every(({ daemons }) => daemons > 0);

function printTable(build, rows, [subject, ...headings], cells) {
  if (!rows.length) return;
  // The mark is inside the table, so that a copy of the table keeps it.
  printHeadings([build.debug ? `${subject} (**debug build of MongoDB**)` : subject, ...headings]);
  for (const [name, both] of rows) printRow([name, ...cells(both)]);
  console.log();
}

/**
 * Prints the rows of the shape `operators`, and marks those that need attention.
 * @param {Build} build
 * @param {[string, {small: number, large: number, growth: number}[][]][]} rows
 */
function printOperators(build, rows) {
  const MAX_GROWTH = 20, MIN_RATIO = 0.5;
  const grows = ([ours]) => median(ours.map(({ growth }) => growth)) > MAX_GROWTH;
  const isSlow = both => Math.min(ratio(both, 'small'), ratio(both, 'large')) < MIN_RATIO;
  const finding = both => [grows(both) && 'grows', isSlow(both) && 'slow'].filter(Boolean).join(', ');
  const count = test => rows.filter(([, both]) => test(both)).length;
  if (!rows.length) return;
  printTable(build, rows, ['Row', 'Processor ratio', 'Growth', 'Small (ms)', 'Large (ms)', 'Finding'],
    both => [format(ratio(both, 'large')), pair(both, 'growth'), pair(both, 'small'), pair(both, 'large'), finding(both)]);
  console.log(`In the median of these ${rows.length} rows, the processor ratio is ${format(median(rows.map(([, both]) => ratio(both, 'large'))))}.`);
  console.log(`Rows with a growth above ${MAX_GROWTH}: ${count(grows)}. Rows with a ratio below ${MIN_RATIO} at either size: ${count(isSlow)}.`);
}

/**
 * Prints the tables of the samples that were recorded since the last call, and names the skipped rows.
 * @param {Build} build
 */
export function printTables(build) {
  for (const row of skipped.keys()) samples.delete(row);
  const rowsWith = column => [...samples].filter(([, [ours]]) => column in ours[0]), workloads = rowsWith('elapsed'), operations = rowsWith('latency');
  printTable(build, workloads, ['Workload', 'Speed ratio', 'Processor ratio', 'Elapsed (ms)'],
    both => [format(ratio(both, 'elapsed')), hasProcessorTime(both) ? format(ratio(both, 'daemons')) : 'Too short to measure', pair(both, 'elapsed')]);
  printTable(build, rowsWith('figure'), ['Measurement', 'Ratio', 'Figure'], both => [format(ratio(both, 'figure')), pair(both, 'figure')]);
  printTable(build, operations, ['Operation', 'Speed ratio', 'Median (ms)', 'Slowest (ms)'],
    both => [format(ratio(both, 'latency')), pair(both, 'latency'), pair(both, 'slowest')]);
  printOperators(build, rowsWith('growth'));
  const overall = (rows, column) => format(median(rows.map(([, both]) => ratio(both, column))));
  const timed = workloads.filter(([, both]) => hasProcessorTime(both));
  if (workloads.length) {
    console.log(`In the median of these ${workloads.length} workloads, the speed ratio is ${overall(workloads, 'elapsed')}`
      + `${timed.length ? ` and the processor ratio is ${overall(timed, 'daemons')}` : ''}.`);
  }
  if (timed.length < workloads.length) console.log(`Only ${timed.length} of them ran long enough for a processor ratio.`);
  if (operations.length) console.log(`In the median of these ${operations.length} operations, the speed ratio is ${overall(operations, 'latency')}.`);
  for (const [row, reason] of skipped) console.log(`The row "${row}" was skipped. ${reason}`);
  samples.clear();
  skipped.clear();
}
