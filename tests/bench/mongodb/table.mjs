// Collects the samples of all runs, and prints their medians as the two tables of deploy/docs/performance.md.
export const SYSTEMS = ['shardlet', 'MongoDB'];

// For each row, the samples of each system. A workload's sample is {elapsed, daemons, client, written}. Other rows have {figure}.
const samples = new Map();

const format = value => value.toLocaleString('en', { maximumSignificantDigits: value < 100 ? 2 : 3 });
const printRow = cells => console.log(`| ${cells.join(' | ')} |`);

function median(values) {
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
  printRow(headings);
  printRow(headings.map(() => '---'));
  for (const [name, both] of rows) printRow([name, ...cells(both)]);
  console.log();
}

export function printTables() {
  const rowsWith = column => [...samples].filter(([, [ours]]) => column in ours[0]), workloads = rowsWith('elapsed');
  printTable(workloads, ['Workload', 'Speed ratio', 'Processor ratio', 'Elapsed (ms)', 'Daemons\' processor time (ms)', 'Client\'s processor time (ms)', 'Written (MB)'],
    both => [format(ratio(both, 'elapsed')), format(ratio(both, 'daemons')), ...['elapsed', 'daemons', 'client', 'written'].map(column => pair(both, column))]);
  printTable(rowsWith('figure'), ['Measurement', 'Ratio', 'Figure'], both => [format(ratio(both, 'figure')), pair(both, 'figure')]);
  if (!workloads.length) return;
  const [speed, processor] = ['elapsed', 'daemons'].map(column => format(median(workloads.map(([, both]) => ratio(both, column)))));
  console.log(`In the median of these ${workloads.length} workloads, the speed ratio is ${speed} and the processor ratio is ${processor}.`);
}
