// The verdicts of `shardlet plan` on the cases of textbook-cases.mjs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { read, work, write } from '../../support/program.mjs';
import { findLine, generate, logLine, toBson, writeCollection } from '../../support/datasets.mjs';
import { collection, plan } from './plan.mjs';
import { below, cases, DOCUMENTS, resetRandom } from './textbook-cases.mjs';

function lineOf(operation) {
  if (operation.filter) return findLine('db.c', operation.filter);
  return logLine('db.c', operation, operation.insert ? { ninserted: 1 } : { type: 'update' });
}

const keyText = key => Object.entries(key).map(([field, kind]) => (kind === 'hashed' ? `${field}#` : field)).join();

function verdictText(c) {
  const keys = c.recommendedKey ? [c.recommendedKey] : c.choices;
  return [c.verdict, ...keys.map(keyText), ...c.blocked ? ['blocked', keyText(c.blocked.key)] : []].join(' ');
}

for (const [name, { make, indexes, options, mix, gigabytes = 20, acceptable }] of Object.entries(cases)) {
  test(name, async () => {
    resetRandom();
    const documents = generate(i => ({ ...make(i), pad: 'x'.repeat(400) }), DOCUMENTS);
    const dump = path.join(work, name);
    writeCollection(dump, 'db', 'c', documents, indexes, options);
    if (options?.timeseries) fs.renameSync(path.join(dump, 'db/c.bson'), path.join(dump, 'db/system.buckets.c.bson'));
    const operations = mix.flatMap(([percent, operation]) => Array.from({ length: 10 * percent }, () => operation(documents[below(DOCUMENTS)])));
    const log = write(`${name}.log`, operations.map(lineOf).join(''));
    const growth = gigabytes * 2 ** 30 / toBson(documents).length;

    const c = collection(await plan('--dump', dump, '--queries', log, `--growth=${growth}`, `--saveKeys=${name}.yaml`), 'db.c');
    assert.match(verdictText(c), acceptable, `${verdictText(c)}: ${c.reason}`);
    const saved = /^ {2}".*": (\{.*\})$/m.exec(read(`${name}.yaml`));
    assert.deepEqual(saved && JSON.parse(saved[1]), c.recommendedKey);
  });
}
