// Runs the recorders of MongoDB's behaviour. This is the program behind `make record`, and tests/README.md describes it.
//
//   node tests/support/record.mjs 'NAME...' [ARGUMENT...]
import { spawnSync } from 'node:child_process';
import { mongodbProgram, root } from './environment.mjs';

/** @type {Record<string, string[]>} */
const RECORDERS = {
  'oracle': ['oracle/run.mjs', 'record'],
  'oracle-plain': ['oracle/run.mjs', 'record-plain'],
  'types': ['oracle/types/record.mjs'],
  'auth': ['acceptance/auth/answers.mjs'],
  'streams': ['acceptance/streams/record.mjs'],
  'interruptions': ['acceptance/interruptions/record.mjs'],
  'router-writes': ['tools/testing/router-writes.mjs'],
  'plan-evidence': ['tools/plan/record-evidence.mjs'],
  'catalog-conflicts': ['recorded/catalog-conflicts/record.mjs'],
  'contention': ['recorded/contention/record.mjs'],
  'shard-errors': ['recorded/shard-errors/record.mjs'],
  'stale-transactions': ['recorded/stale-transactions/record.mjs'],
  'set-client': ['recorded/set-client/record.mjs'],
  'failure-matrix': ['recorded/failure-matrix/run.mjs', '--record'],
};

const [selection = '', ...words] = process.argv.slice(2), names = selection.match(/\S+/g) ?? Object.keys(RECORDERS);
try {
  for (const name of names) if (!Object.hasOwn(RECORDERS, name)) throw new Error(`There is no recorder "${name}". The recorders are ${Object.keys(RECORDERS).join(', ')}.`);
  if (words.length && names.length > 1) throw new Error('ARGS needs a single recorder in T.');
  for (const program of ['mongod', 'mongos']) mongodbProgram(program);
} catch (/** @type {any} */ error) {
  console.error(error.message);
  process.exit(2);
}

const failed = names.filter(name => {
  const [script, ...own] = RECORDERS[name];
  console.log(`Recording ${name}`);
  return spawnSync(process.execPath, [`${root}/tests/${script}`, ...own, ...words], { stdio: 'inherit' }).status !== 0;
});
if (failed.length) console.error(`These recorders have failed: ${failed.join(', ')}`);
process.exitCode = failed.length ? 1 : 0;
