// Copies the programs of this folder into the scratch directory, and compares a report with their comments.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { read, shardlet, work, write } from '../../../support/program.mjs';

for (const name of ['app.cjs', 'app.py', 'test_app.py']) write(name, fs.readFileSync(new URL(name, import.meta.url)));
fs.mkdirSync(path.join(work, 'test'));
write('test/cases.cjs', fs.readFileSync(new URL('cases.cjs', import.meta.url)));

// A dependency that ignores the promise of its callback, as Express 4 does.
fs.mkdirSync(path.join(work, 'lib/node_modules/careless'), { recursive: true });
write('lib/node_modules/careless/package.json', '{"name": "careless"}');
write('lib/node_modules/careless/index.js', 'exports.call = function (handler) {\n  handler();\n};\n');
write('app.cjs', read('app.cjs').replace("'careless'", "'./lib/node_modules/careless'"));

// This runner continues after an unhandled error, as most runners do.
write('test/plain.cjs', `const { names, run } = require('./cases.cjs')(require('../app.cjs'), require('mongodb').MongoClient);
  process.on('uncaughtException', () => { process.exitCode = 1; });
  Promise.allSettled((process.argv[2]?.split(',') ?? names).map(run));`);

/** Returns "FILE:LINE CAUSE" for each line whose comment is one of the causes. */
export const marked = (file, causes = 'rejection|exception|event|thread|task') => read(file).split('\n').flatMap((line, i) => {
  const cause = new RegExp(`(?://|#) (${causes})$`).exec(line)?.[1];
  return cause ? `${file}:${i + 1} ${cause}` : [];
}).sort();

/** Runs a command under --errors, and checks the exit code. `findings` has the form of marked(). */
export async function search(expected, options, command, env) {
  const { code, stdout, stderr } = await shardlet(['test', '--errors', '--report', 'r.json', ...options, '--', ...command], env);
  assert.equal(code, expected, stdout + stderr);
  const report = JSON.parse(read('r.json'));
  return { stdout, stderr, report, findings: report.findings.map(f => `${f.sites[0]?.file}:${f.sites[0]?.line} ${f.cause}`).sort() };
}
