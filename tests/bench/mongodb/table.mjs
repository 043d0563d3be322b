// Collects the samples of all runs, and prints their medians as the tables of deploy/docs/performance.md.
export const SYSTEMS = ['shardlet', 'MongoDB'];

// For each row, the samples of each system. A workload's sample is {elapsed, daemons, client, written}.
// An operation with pauses has {latency, slowest}. Other rows have {figure}.
const samples = new Map();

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

const ratio = ([ours, theirs], column) => median(ours.map((sample, run) => theirs[run][column] / sample[column]));
const pair = (both, column) => both.map(list => format(median(list.map(sample => sample[column])))).join(' / ');

function printTable(rows, headings, cells) {
  if (!rows.length) return;
  printHeadings(headings);
  for (const [name, both] of rows) printRow([name, ...cells(both)]);
  console.log();
}

/** Prints the tables of the samples that were recorded since the last call. */
export function printTables() {
  const rowsWith = column => [...samples].filter(([, [ours]]) => column in ours[0]), workloads = rowsWith('elapsed'), operations = rowsWith('latency');
  printTable(workloads, ['Workload', 'Speed ratio', 'Processor ratio', 'Elapsed (ms)'],
    both => [format(ratio(both, 'elapsed')), format(ratio(both, 'daemons')), pair(both, 'elapsed')]);
  printTable(rowsWith('figure'), ['Measurement', 'Ratio', 'Figure'], both => [format(ratio(both, 'figure')), pair(both, 'figure')]);
  printTable(operations, ['Operation', 'Speed ratio', 'Median (ms)', 'Slowest (ms)'], both => [format(ratio(both, 'latency')), pair(both, 'latency'), pair(both, 'slowest')]);
  const overall = (rows, column) => format(median(rows.map(([, both]) => ratio(both, column))));
  if (workloads.length)
    console.log(`In the median of these ${workloads.length} workloads, the speed ratio is ${overall(workloads, 'elapsed')} and the processor ratio is ${overall(workloads, 'daemons')}.`);
  if (operations.length) console.log(`In the median of these ${operations.length} operations, the speed ratio is ${overall(operations, 'latency')}.`);
  samples.clear();
}
