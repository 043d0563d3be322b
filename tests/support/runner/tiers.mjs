// Reads tests/tiers.txt, and selects the jobs of a tier.
import fs from 'node:fs';
import path from 'node:path';

/** @typedef {import('./jobs.mjs').Job} Job */
/** @typedef {Record<string, string[]>} Sections */

// A file that has one of these marks has cases or rounds in another tier than its own. See support/environment.mjs.
const MARKS = {
  quick: /\bquickToo\(/,
  slow: /\b(slowOnly|SLOW_ONLY|quickOr|quick_or)\(|\bquickRounds:/,
  long: /\b(longOnly|LONG_ONLY)\(|\benv\.LONG\b|\$\{LONG:/,
  timed: /\b(timedOnly|TIMED_ONLY|test_time_limit)\(/,
  soak: /\b(soakOnly|SOAK_ONLY|test_rounds|test_seed|test_random)\(|\bseed\(\)/,
  release: /\breleaseOnly\(/,
};
/** The long and the timed tests take this many runs of `make test-slow`, so that one run fits into CI. */
export const TURNS = 8;

/** Returns whether the job's source has the mark. The long rows of a table may be in a module beside it. @param {Job} job @param {keyof typeof MARKS} mark */
function mentions(job, mark) {
  const source = fs.readFileSync(job.file, 'utf8');
  const modules = mark === 'long' ? [...source.matchAll(/ from '(\.\/[\w-]+\.mjs)'/g)].map(([, name]) => path.join(path.dirname(job.file), name)) : [];
  return [source, ...modules.map(file => fs.readFileSync(file, 'utf8'))].some(text => MARKS[mark].test(text));
}

/** An entry names a file, or a directory if it ends with a slash. @param {string} entry @param {Job} job */
const covers = (entry, job) => job.file === entry || (entry.endsWith('/') && job.file.startsWith(entry));

/**
 * Parses the text of tiers.txt. Throws if an entry matches none of the jobs.
 * @param {string} text @param {Job[]} jobs @returns {Sections}
 */
export function parseTiers(text, jobs) {
  /** @type {Sections} */
  const sections = { slow: [], quick: [], long: [], timed: [], soak: [], release: [], sanitized: [], nightly: [], first: [] };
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

/** @param {Job} job @param {Record<string, string>} env @returns {Job} */
const withVariables = (job, env) => ({ ...job, env: { ...job.env, ...env } });

/** The command that runs the files of each section that `make test` does not run. */
const COMMANDS = { long: 'make test-slow', timed: 'make test-slow', soak: 'make soak', release: 'make test-release' };

/**
 * Returns the jobs of a tier in the order in which they should start. `names` narrows the selection, and throws if a name
 * matches no job of the tier. A name can select a quick or a slow file in every tier. In the quick tier, it selects the
 * file's slow cases too unless `quickOnly` is true. In the slow tier, it selects the file's long and timed cases too.
 * @param {Job[]} jobs @param {Sections} sections @param {string} tier quick, slow, sanitized, nightly, soak or release @param {string[]} names
 * @param {{quickOnly?: boolean, turn?: number | 'all'}} options Without `turn`, the slow tier omits the long and the timed tests.
 * @returns {Job[]}
 */
export function selectJobs(jobs, sections, tier, names, { quickOnly = !names.length, turn = names.length ? 'all' : undefined } = {}) {
  /** @param {string} section @param {Job} job */
  const position = (section, job) => sections[section].findIndex(entry => covers(entry, job));
  /** @param {Job} job */
  const sectionOf = job => /** @type {const} */ (['release', 'soak', 'timed', 'long']).find(section => position(section, job) >= 0);
  /** @param {'long' | 'timed' | 'soak' | 'release'} section @param {Job} job */
  const hasCases = (section, job) => sectionOf(job) === section || mentions(job, section);
  /** @param {Job} job */
  const isQuick = job => position('slow', job) < 0 || position('quick', job) >= 0;
  /** @param {Job} job @returns {Job[]} */
  const quickPart = job => isQuick(job) || mentions(job, 'quick') ? [{ ...withVariables(job, { QUICK: '1' }), only: !isQuick(job) }] : [];
  const named = names.length > 0, ordinary = jobs.filter(job => !sectionOf(job));

  // A timed file blocks all workers, so the timed files are dealt out first, and each turn gets as many of them.
  function slowJobs() {
    const candidates = jobs.filter(job => !['soak', 'release'].includes(sectionOf(job) ?? ''));
    const timed = candidates.filter(job => hasCases('timed', job)), long = candidates.filter(job => !timed.includes(job) && hasCases('long', job));
    const due = [...timed, ...long].filter((_, i) => turn === 'all' || i % TURNS === turn);
    return [
      ...due.map(job => timed.includes(job) ? { ...withVariables(job, { LONG: '1', TIMED: '1' }), alone: true } : withVariables(job, { LONG: '1' })),
      ...ordinary.filter(job => !due.includes(job) && (named || !isQuick(job) || mentions(job, 'slow'))),
    ];
  }
  /** @type {Record<string, () => Job[]>} */
  const tiers = {
    quick: () => ordinary,
    slow: slowJobs,
    sanitized: () => ordinary.filter(job => named || position('sanitized', job) >= 0),
    nightly: () => ordinary.filter(job => position('nightly', job) >= 0),
    soak: () => jobs.filter(job => sectionOf(job) !== 'release' && (named || hasCases('soak', job))).map(job => withVariables(job, { LONG: '1', SOAK: '1' })),
    release: () => jobs.filter(job => hasCases('release', job))
      .map(job => withVariables(job, { BEFORE_RELEASE: '1', ...sectionOf(job) === 'release' ? { LONG: '1' } : {} })),
  };
  let selected = tiers[tier]();
  for (const name of names.filter(n => !selected.some(job => hasName(job, n)))) {
    const other = jobs.find(job => hasName(job, name));
    if (!other) throw new Error(`No test file or directory is named '${name}'. See tests/README.md.`);
    throw new Error(`'${name}' belongs to another tier. Run it with: ${COMMANDS[sectionOf(other) ?? 'long']} T=${name}`);
  }
  if (tier === 'quick' && quickOnly) selected = selected.flatMap(quickPart);
  for (const name of names.filter(n => !selected.some(job => hasName(job, n)))) {
    throw new Error(`'${name}' has no quick cases, because tests/tiers.txt lists it or its directory under [slow]. Run it without QUICK=1.\n`
      + 'To add a case to `make test`, give it the option quickToo(), or list its file under [quick].');
  }
  /** The long tests start before the ordinary ones. @param {Job} job */
  const rank = job => position('first', job) >= 0 ? position('first', job) : sections.first.length + (job.env?.LONG ? 0 : 1);
  return selected.filter(job => !named || names.some(name => hasName(job, name))).sort((a, b) => rank(a) - rank(b));
}
