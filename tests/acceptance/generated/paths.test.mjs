// Caches, indexes and routing follow a path as the plain evaluation does. The documents have numeric field names, nested
// arrays and missing fields, because filters, expressions, sorts and joins each have their own rules for such paths.
import assert from 'node:assert/strict';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { connect } from './connection.mjs';
import { generatedTest, times } from './rounds.mjs';

const NAMES = ['a', '0', '0', '1'], VALUES = [1, 1, 2, 3, 'a', null];
const member = connect((await newMember()).host, {});

function drawValue(r, depth) {
  if (!depth || r.chance(0.2)) return r.pick(VALUES);
  const inner = () => drawValue(r, depth - 1);
  return r.chance(0.5) ? times(r.below(3), inner) : Object.fromEntries(times(r.below(4), () => [r.pick(NAMES), inner()]));
}
const drawDocuments = (r, n) => times(n, _id => ({ _id, ...r.chance(0.9) && { o: drawValue(r, 4) }, ...r.chance(0.7) && { 0: drawValue(r, 3) } }));
const drawPath = r => [r.pick(['o', 'o', '0']), ...times(r.pick([0, 1, 1, 1, 2, 2, 3]), () => r.pick(NAMES))].join('.');

async function fill(run, name, documents) {
  await run('db', { drop: name });
  await run('db', { insert: name, documents });
}
const aggregate = async (run, name, pipeline) => (await run('db', { aggregate: name, pipeline, cursor: { batchSize: 100000 } })).cursor.firstBatch;
const texts = documents => documents.map(doc => JSON.stringify(doc)).sort();
const pairs = stage => [stage, { $unwind: '$found' }, { $project: { id: '$found._id', depth: '$found.depth' } }];

generatedTest('a join finds the documents that a filter finds', { seed: seed(), rounds: 3, quickRounds: 1 }, async r => {
  // Each value occurs three times, because $graphLookup fills its cache from the second input on.
  const inputs = times(3, () => [1, 2, 'a', null, [[1]], { 0: 1 }]).flat().map((v, _id) => ({ _id, v }));
  await fill(member, 'inputs', inputs);
  await fill(member, 'c', drawDocuments(r, 40));
  await Promise.all(times(25, async () => {
    const path = drawPath(r), join = { from: 'c', as: 'found' }, fields = { ...join, localField: 'v', foreignField: path };
    const search = { ...join, startWith: '$v', connectFromField: 'none', connectToField: path };
    const matching = async condition => texts((await Promise.all(inputs.map(async ({ _id, v }) =>
      (await aggregate(member, 'c', [{ $match: { [path]: condition([v].flat()[0]) } }])).map(doc => ({ _id, id: doc._id }))))).flat());
    const equal = await matching($eq => ({ $eq })), present = await matching($eq => $eq === null ? { $type: 'null' } : { $eq });
    for (const [stage, expected] of [[{ $lookup: fields }, equal], [{ $lookup: { ...fields, pipeline: [] } }, equal], [{ $graphLookup: search }, present]])
      assert.deepEqual({ found: texts(await aggregate(member, 'inputs', pairs(stage))), stage }, { found: expected, stage });
  }));
});

generatedTest('a join has the same results for many inputs as for each one alone', { seed: seed(), rounds: 3, quickRounds: 1 }, async r => {
  const documents = drawDocuments(r, 16), join = { from: 'c', as: 'found' };
  await fill(member, 'c', documents);
  await Promise.all(times(12, () => [{ $lookup: { ...join, localField: drawPath(r), foreignField: drawPath(r) } },
    { $graphLookup: { ...join, startWith: `$${drawPath(r)}`, connectFromField: drawPath(r), connectToField: drawPath(r), depthField: 'depth' } },
    { $lookup: { ...join, let: { v: `$${drawPath(r)}` }, pipeline: [{ $limit: 99 }, { $match: { $expr: { $eq: [`$${drawPath(r)}`, '$$v'] } } }] } },
  ]).flat().map(async stage => {
    const singly = await Promise.all(documents.map(({ _id }) => aggregate(member, 'c', [{ $match: { _id } }, ...pairs(stage)])));
    assert.deepEqual({ found: texts(await aggregate(member, 'c', pairs(stage))), stage }, { found: texts(singly.flat()), stage });
  }));
});
