// Compares the predictions of `shardlet plan` with its rehearsal, for collections that are as large as 1,000 chunks.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { work, write } from '../../support/program.mjs';
import { datasets, findLine, generate, randomNumbers, toBson, writeCollection } from '../../support/datasets.mjs';
import { assertNear, plan } from './plan.mjs';

const CHUNKS = 1000, QUERIES = 1000;
const cases = {
  'equal tenants that are slightly larger than a chunk': {
    make: (i, random) => ({ tenant: Math.floor(700 * random()), pad: 'x'.repeat(440) }),
    key: { tenant: 1, _id: 1 },
    filter: ({ tenant }) => ({ tenant }),
  },
  'one dominant tenant': {
    make: datasets.orders.make,
    key: { tenant: 1, _id: 1 },
    filter: ({ tenant, _id }, i) => [{ tenant }, { tenant }, { tenant, _id }, { _id }][i % 4],
  },
  'a Zipf distribution with uneven document sizes': {
    make: datasets.events.make,
    // With a rising suffix, the largest share of the inserts would depend on the timing of the migrations.
    key: { device: 1, _id: 'hashed' },
    filter: ({ device }, i) => (i % 2 ? { device } : { device: { $gte: device, $lt: device + 10 } }),
  },
};

for (const [name, { make, key, filter }] of Object.entries(cases)) {
  test(name, async t => {
    const documents = generate(make), random = randomNumbers(5);
    const queries = Array.from({ length: QUERIES }, (_, i) => findLine('db.c', filter(documents[Math.floor(documents.length * random())], i)));
    writeCollection(path.join(work, 'dump'), 'db', 'c', documents);
    const report = await plan('--dump=dump', '--queries', write('queries.log', queries.join('')), `--shardKey=db.c=${JSON.stringify(key)}`,
      '--chunkSize=1', `--growth=${CHUNKS * 2 ** 20 / toBson(documents).length}`, '--try');

    const [{ predicted, measured, chunks, error }] = report.rehearsal.collections;
    assert.ok(chunks > CHUNKS / 2, error ?? `${chunks} chunks`); // the primary shard's part remains one chunk
    for (const figure of ['largestDataShare', 'largestInsertShare', 'largestQueryShare', 'targetedShare']) {
      t.diagnostic(`${figure}: predicted ${predicted[figure]}, measured ${measured[figure]}`);
      assertNear(predicted[figure], measured[figure], 0.1, figure);
    }
  });
}
