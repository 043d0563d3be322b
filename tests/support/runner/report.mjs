// Formats the results of the jobs.
import path from 'node:path';

/** @typedef {import('./execute.mjs').Result} Result */

const EXCERPT_LINES = 30, LINE_CHARACTERS = 300;
const FAILURE = /^(NOT OK|not ok|ERROR: |VIOLATION|FAILED|\[ {2}(ERROR|FAILED) +\]|✖ failing tests|\w*Error\b|==\d+==ERROR)/;
const ROUTINE = /^\{"t":.{0,50}"s":"[ID]/; // an informational line of a daemon's log

export const HEADING = 'result   elapsed  processor  file';

/** @param {Result} result */
export function resultLine({ job, status, elapsed, processor }) {
  return `${status.padEnd(7)} ${elapsed.toFixed(1).padStart(6)} s ${processor.toFixed(1).padStart(8)} s  ${job.label ?? job.file}${job.only ? ' (quick cases)' : ''}`;
}

/** Returns the lines around the first failed check, or the last lines if the output names none. @param {string} output */
function excerpt(output) {
  const lines = output.trimEnd().split('\n').filter(line => !ROUTINE.test(line)), first = lines.findIndex(line => FAILURE.test(line));
  return lines.slice(first < 0 ? -EXCERPT_LINES : Math.max(0, first - 3)).slice(0, EXCERPT_LINES).map(line => line.slice(0, LINE_CHARACTERS));
}

/**
 * Returns the lines that say which files `make test` has not run.
 * @param {import('./jobs.mjs').Job[]} slow the jobs of the slow tier @param {number} longFiles
 */
export function leftOutLines(slow, longFiles) {
  const folders = slow.map(job => path.basename(path.dirname(job.file))).sort();
  const counted = [...new Set(folders)].map(folder => `${folder} (${folders.filter(other => other === folder).length})`);
  return [
    `Left out: slower cases in ${slow.length} files, which \`make test-slow\` and .ci/run run. They are in ${counted.join(', ')}.`,
    `Left out: ${longFiles} long files, which \`make test-long\` runs. tests/tiers.txt lists both groups.`,
  ];
}

/** Returns the line that counts the long cases of the files that have run, if there are any. @param {Result[]} results */
function longCasesLine(results) {
  const counted = results.filter(result => result.longCases).map(({ job, longCases }) => `${path.basename(job.file).replace(/\..*/, '')} (${longCases})`);
  return counted.length ? [`Left out: long cases, which \`make test-long\` runs. They are in ${counted.sort().join(', ')}.`] : [];
}

/**
 * Returns the failures, everything that was skipped, and the totals.
 * @param {Result[]} results @param {string} command runs the tier @param {number} seconds @param {string[]} leftOut
 */
export function summary(results, command, seconds, leftOut = []) {
  /** @param {Result['status']} status */
  const having = status => results.filter(result => result.status === status);
  return [
    ...having('FAILED').flatMap(({ job, output, folder }) => [
      '', `== Failure of ${job.label ?? job.file}`, ...excerpt(output),
      `The whole output and the logs are in ${folder}.`, `Repeat it with: ${job.repeat ?? `${command} T=${job.file}${job.env?.QUICK ? ' QUICK=1' : ''}`}`,
    ]),
    '',
    ...results.flatMap(({ job, skipped }) => skipped.map(name => `Skipped in ${job.file}: ${name}`)),
    ...leftOut,
    ...longCasesLine(results),
    `The tests took ${seconds.toFixed(0)} s, and ${results.reduce((sum, result) => sum + result.processor, 0).toFixed(0)} processor seconds.`,
    `files: ${having('ok').length} passed, ${having('FAILED').length} failed, ${having('skipped').length} skipped`,
  ].join('\n');
}
