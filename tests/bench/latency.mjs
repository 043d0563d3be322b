// Prints the rows with pauses of `make bench`. run.sh starts the clusters, and each further cluster is compared with the first.
//
//   latency.mjs ROUTER_PORT,ROUTER_PORT... ROWS...
import { measureWithPauses, operations } from './mongodb/pauses.mjs';
import { format, median, printHeadings, printRow } from './mongodb/table.mjs';

const ports = process.argv[2].split(',').map(Number), rows = process.argv.slice(3);
const names = ['pauses', ...operations.map(({ id }) => id)];
if (!rows.every(row => names.includes(row))) {
  console.error(`The rows with pauses are: ${names.join(' ')}.`);
  process.exit(2);
}

/**
 * Formats the median and the interquartile range of the turns' ratios.
 * @param {number[]} times
 * @param {number[]} baseline
 */
function formatRatio(times, baseline) {
  const ratios = times.map((time, turn) => time / baseline[turn]).sort((a, b) => a - b), quarter = ratios.length >> 2;
  return `${median(ratios).toFixed(2)} (${ratios[quarter].toFixed(2)} to ${ratios.at(-1 - quarter).toFixed(2)})`;
}

printHeadings(['Three members, with pauses', ...ports.flatMap((_, i) => ['Median (ms)', 'Slowest (ms)', ...i ? ['Ratio to the first'] : []])]);
for await (const { name, times } of measureWithPauses(ports, operations.filter(({ id }) => rows.includes('pauses') || rows.includes(id))))
  printRow([name, ...times.flatMap((own, i) => [format(median(own)), format(Math.max(...own)), ...i ? [formatRatio(own, times[0])] : []])]);
