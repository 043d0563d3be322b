// Reads tests/tiers.txt, and selects the jobs of a tier.
import fs from 'node:fs';
import path from 'node:path';

/** @typedef {import('./jobs.mjs').Job} Job */
/** @typedef {Record<string, string[]>} Sections */

// A file that has one of these marks has cases or rounds in another tier than its own. See support/environment.mjs.
const QUICK_MARK = /\bquickToo\(/, SLOW_MARK = /\b(slowOnly|SLOW_ONLY|quickOr|quick_or)\(|\bquickRounds:/;
/** @param {Job} job @param {RegExp} mark */
const mentions = (job, mark) => mark.test(fs.readFileSync(job.file, 'utf8'));

/** An entry names a file, or a directory if it ends with a slash. @param {string} entry @param {Job} job */
const covers = (entry, job) => job.file === entry || (entry.endsWith('/') && job.file.startsWith(entry));

/**
 * Parses the text of tiers.txt. Throws if an entry matches none of the jobs.
 * @param {string} text @param {Job[]} jobs @returns {Sections}
 */
export function parseTiers(text, jobs) {
  /** @type {Sections} */
  const sections = { slow: [], quick: [], long: [], sanitized: [], first: [] };
  let section = '';
  for (const line of text.split('\n').filter(l => l.trim() && !l.startsWith('#'))) {
    if (line.startsWith('[')) {
      section = line.slice(1, -1);
      continue;
    }
    if (!sections[section]) throw new Error(`tests/tiers.txt has the unknown section [${section}].`);
    if (!jobs.some(job => covers(line, job))) throw new Error(`tests/tiers.txt names ${line}, which is not a test. A case has its tier in its own file.`);
    sections[section].push(line);
  }
  return sections;
}

/** A name is a path, a directory, or a file's name without `test_` and its extensions. @param {Job} job @param {string} name */
function hasName(job, name) {
  return `/${job.file}/`.includes(path.join('/', name, '/')) || path.basename(job.file).replace(/^test_|\..*/g, '') === name.replace(/^test_/, '');
}

/**
 * Returns the jobs of a tier in the order in which they should start. `names` narrows the selection, and throws if a name
 * matches no job of the tier. A name can select a quick or a slow file in every tier, and it selects the file's slow cases too
 * unless `quickOnly` is true.
 * @param {Job[]} jobs @param {Sections} sections @param {string} tier quick, slow, sanitized or long @param {string[]} names
 * @returns {Job[]}
 */
export function selectJobs(jobs, sections, tier, names, quickOnly = !names.length) {
  /** @param {string} section @param {Job} job */
  const position = (section, job) => sections[section].findIndex(entry => covers(entry, job));
  /** @param {Job} job */
  const isQuick = job => position('slow', job) < 0 || position('quick', job) >= 0;
  /** @param {Job} job @returns {Job[]} */
  const quickPart = job => isQuick(job) || mentions(job, QUICK_MARK) ? [{ ...job, only: !isQuick(job), env: { ...job.env, QUICK: '1' } }] : [];
  /** @param {Job} job */
  const hasSlowCases = job => !isQuick(job) || mentions(job, SLOW_MARK);
  let selected = tier === 'long' ? jobs : jobs.filter(job => position('long', job) < 0);
  if (['slow', 'sanitized'].includes(tier) && !names.length) selected = selected.filter(job => tier === 'slow' ? hasSlowCases(job) : position(tier, job) >= 0);
  for (const name of names.filter(n => !selected.some(job => hasName(job, n)))) {
    throw new Error(jobs.some(job => hasName(job, name)) ? `'${name}' is a long test. Run it with: make test-long T=${name}`
      : `No test file or directory is named '${name}'. See tests/README.md.`);
  }
  if (tier === 'quick' && quickOnly) selected = selected.flatMap(quickPart);
  for (const name of names.filter(n => !selected.some(job => hasName(job, n)))) {
    throw new Error(`'${name}' has no quick cases, because tests/tiers.txt lists it or its directory under [slow]. Run it without QUICK=1.\n`
      + 'To add a case to `make test`, give it the option quickToo(), or list its file under [quick].');
  }
  /** @param {Job} job */
  const rank = job => position('first', job) < 0 ? sections.first.length : position('first', job);
  return selected.filter(job => !names.length || names.some(name => hasName(job, name))).sort((a, b) => rank(a) - rank(b));
}
