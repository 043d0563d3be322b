// The shortcuts of stages and scans return the same results as the plain evaluation.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Double, Long } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { connect, inTransaction } from './connection.mjs';
import { drawDocuments, drawPipeline } from './pipeline-cases.mjs';
import { generatedTest, times } from './rounds.mjs';

const ANY_CASE = { locale: 'en', strength: 2 }, BARRIER = { $_internalInhibitOptimization: {} };
const member = connect((await newMember()).host, {});
const cluster = await launchCluster({ shards: 2 }), router = connect(`127.0.0.1:${cluster.port}`, {});
after(() => cluster.stop());
await router('admin', { balancerStop: 1 });
await router('admin', { enableSharding: 'db', primaryShard: 'sh1' });
await router('admin', { shardCollection: 'db.c', key: { _id: 1 } });
await router('admin', { moveRange: 'db.c', min: { _id: 8 }, max: { _id: 500 }, toShard: 'sh2' });

async function fill(name, documents, runs = [member, router]) {
  await Promise.all(runs.flatMap(run => [run('db', { delete: name, deletes: [{ q: {}, limit: 0 }] }), run('db', { insert: name, documents })]));
}

const aggregate = async (run, name, pipeline, options) =>
  (await run('db', { aggregate: name, pipeline, let: { one: 1 }, cursor: { batchSize: 100000 }, ...options })).cursor.firstBatch;
const texts = (documents, ordered) => ordered ? documents.map(doc => JSON.stringify(doc)) : texts(documents, true).sort();
const examined = async () => (await member('admin', { serverStatus: 1 })).metrics.queryExecutor.scannedObjects;

/** A barrier needs whole documents, so no stage before it drops or hides a field. */
const plain = stages => stages.flatMap(stage => [BARRIER, stage]);

/** Shuffles the fields, and adds unused ones. Some documents stay too small for the shortcuts. */
const widen = (r, doc) => Object.fromEntries(r.shuffle([...Object.entries(doc),
  ...['', 'aa', 'p', 'q'].filter(() => r.chance(0.7)).map(name => [name, 'x'.repeat(r.below(700))])]));

async function compare(r, name, pipeline, expected, { ordered, options, runs = [member, router] }) {
  for (const run of runs) {
    const actual = await aggregate(run, name, pipeline, options).then(found => texts(found, ordered), error => [error.message]);
    if (actual.join() !== texts(expected, ordered).join()) r.note({ sharded: run === router, options, pipeline });
    assert.deepEqual(actual, texts(expected, ordered));
  }
}

// --- unused fields ---

const EDITS = [{ $set: { a: '$$REMOVE' } }, { $set: { a: '$k', n: '$b' } }, { $unset: ['b', 'o.a'] }, { $set: { 'o.n': '$n', p: 1 } },
  { $set: { n: { $bsonSize: '$$ROOT' } } }, { $set: { n: { $getField: 'q' } } }, { $match: { n: { $ne: 1 } } }, { $match: { '': { $ne: null } } },
  { $unwind: { path: '$b', includeArrayIndex: 'q', preserveNullAndEmptyArrays: true } }];
const ENDINGS = [[], [], [{ $project: { a: 1, n: 1, q: 1 } }], [{ $replaceWith: { x: '$o', y: '$p' } }], [{ $count: 'n' }],
  [{ $unionWith: 'other' }, { $project: { 'o.a': 1, p: 1 } }]];
const ORDERED_ENDINGS = [[{ $sort: { k: 1, u: -1 } }, { $limit: 5 }], [{ $densify: { field: 'u', range: { step: 0.5, bounds: 'full' } } }, { $project: { k: 1 } }]];

generatedTest('unused fields do not change the results of stages', { seed: seed(), rounds: 3, quickRounds: 1 }, async r => {
  for (const [name, firstId, n] of [['c', 0, 16], ['other', 100, 4], ['joined', 0, 3]])
    await fill(name, drawDocuments(r, firstId, n).map(doc => widen(r, doc)));
  await Promise.all(times(80, async () => {
    const edits = times(r.below(5), () => r.pick(EDITS));
    const pipeline = r.chance(0.6) ? [...drawPipeline(r).pipeline, ...edits, ...r.pick(ENDINGS)] : [...edits, ...r.pick([...ENDINGS, ...ORDERED_ENDINGS, ...ORDERED_ENDINGS])];
    // The type of a group's key depends on the order of the documents, and the size reveals it.
    if (pipeline.some(stage => stage.$group) && pipeline.includes(EDITS[4])) return;
    const expected = await aggregate(member, 'c', plain(pipeline)).catch(error => assert([2, 16746].includes(error.code), error));
    if (expected) await compare(r, 'c', pipeline, expected, {});
  }));
});

generatedTest('a window over whole documents passes on the fields that later stages need', { seed: seed(), rounds: 2 }, async r => {
  await fill('c', drawDocuments(r, 0, 16).map(doc => widen(r, doc)));
  await Promise.all(times(15, async () => {
    const output = { [r.pick(['a', 'n', 'o.a', 'unused'])]: { $shift: { output: '$$ROOT', by: 1 } }, [r.pick(['p', 'q'])]: { $documentNumber: {} } };
    const pipeline = [{ $setWindowFields: { sortBy: { _id: 1 }, output } }, ...times(r.below(2), () => r.pick(EDITS)), ...r.pick(ENDINGS)];
    await compare(r, 'c', pipeline, await aggregate(member, 'c', plain(pipeline)), {});
  }));
});

const ACCUMULATORS = [{ $sum: '$k' }, { $push: '$o.a' }, { $last: { x: '$b', y: '$$ROOT.q' } }, { $max: { $getField: 'p' } }, { $count: {} },
  { $push: { $bsonSize: '$$CURRENT' } }, { $top: { output: '$a', sortBy: { u: -1 } } }, { $lastN: { input: '$aa', n: 2 } }];

generatedTest('a group that keeps whole documents finds the fields of its other expressions', { seed: seed(), rounds: 2 }, async r => {
  await fill('grouped', drawDocuments(r, 0, 16).map(doc => widen(r, doc)), [member]);
  await Promise.all(times(20, async () => {
    const _id = r.pick([null, '$k', '$o.a', '$o.0', { $type: '$q' }]);
    const fields = Object.fromEntries(r.shuffle([{ $last: '$$ROOT' }, ...times(3, () => r.pick(ACCUMULATORS))]).map((call, i) => [`f${i}`, call]));
    // An _id that reads the whole document prevents the shortcut.
    const expected = await aggregate(member, 'grouped', [{ $group: { _id: { $cond: [{ $bsonSize: '$$ROOT' }, _id, 0] }, ...fields } }]);
    await compare(r, 'grouped', [{ $group: { _id, ...fields } }], expected, { runs: [member] });
  }));
});

test('a projection rejects a result that is too deep, whichever stage has nested it', async () => {
  const nest = (levels, value) => levels ? { x: nest(levels - 1, value) } : value, edit = { $set: { z: 1 } };
  await fill('deep', [{ _id: 1, a: nest(150, 1) }], [member]);
  for (const deepen of [n => [{ $set: { a: nest(n, '$a') } }], n => [edit, { $set: { b: nest(n, '$a') } }],
    n => [{ $group: { _id: 0, a: { $first: nest(n, '$a') } } }, edit, edit]]) {
    await aggregate(member, 'deep', deepen(47));
    await assert.rejects(aggregate(member, 'deep', deepen(48)), { code: 15 });
  }
});

// --- $unwind ---

function withPath(doc, path, value) {
  const [name, ...rest] = path.split('.'), parent = doc[name]?.constructor === Object ? doc[name] : {};
  return { ...doc, [name]: rest.length ? withPath(parent, rest.join('.'), value) : value };
}

generatedTest('unwound documents equal those of a model', { seed: seed(), rounds: 30, quickRounds: 10 }, async r => {
  const numbers = () => times(r.pick([2, 40, 40, 90]), () => r.below(3));
  const elements = () => times(1 + r.below(8), () => r.pick([1, 2, null, 'x'.repeat(r.below(400)), { i: 'a' }, numbers(), numbers()]));
  const documents = times(4, _id => ({ _id, ...widen(r, { a: elements(), list: numbers(), o: widen(r, { a: elements() }) }) }));
  const path = r.pick(['a', 'o.a']), index = r.pick([undefined, 'i', 'p', 'o.q', 'o', 'a', 'a.i', 'q.i']), options = { ordered: true, runs: [member] };
  const unwind = { $unwind: { path: `$${path}`, includeArrayIndex: index } };
  const model = values => documents.flatMap(doc => values(doc).map(value => withPath(doc, path, value))
    .map((result, i) => index ? withPath(result, index, i) : result));
  await fill('arrays', documents, [member]);
  const expected = model(doc => (path === 'a' ? doc : doc.o).a);
  await compare(r, 'arrays', [unwind], expected, options);
  await compare(r, 'arrays', [{ $lookup: { from: 'arrays', pipeline: [], as: path } }, unwind], model(() => documents), options);
  const read = array => ({ $cond: [{ $isArray: array }, [{ $size: array }, { $indexOfArray: [array, 2] }], 0] });
  await compare(r, 'arrays', [unwind, { $replaceWith: { x: [read('$list'), read('$a')] } }],
    expected.map(doc => ({ x: [doc.list, doc.a].map(array => Array.isArray(array) ? [array.length, array.indexOf(2)] : 0) })), options);
});

// --- the constant stages of a $lookup ---

function drawJoin(r) {
  const field = () => r.pick(['$a', '$a', '$k', '$o.a', '$o.0', { $ifNull: ['$a', '$$one'] }]), variable = () => r.pick(['$$v', '$$v', '$$w.a', '$$one']);
  const comparison = () => r.pick([{ $eq: r.shuffle([field(), variable()]) }, { $eq: [field(), variable()] }, { $gt: [field(), variable()] },
    { $in: [field(), [variable(), variable(), 'A']] }, { $eq: [field(), { $ifNull: [variable(), '$b'] }] }, { $ne: ['$b', 1] }]);
  const match = () => ({ $match: { ...r.chance(0.3) && { u: { $gt: 2 } },
    $expr: r.chance(0.6) ? comparison() : { [r.pick(['$and', '$and', '$or'])]: times(2, comparison) } } });
  const page = n => [{ $sort: { u: -1 } }, { $limit: n }];
  const constant = () => r.pick([{ $set: { a: { $ifNull: ['$b', '$k'] } } }, page(12), { $match: { b: { $ne: 2 } } }, { $set: { b: { $literal: '$$v' } } },
    { $set: { a: { $let: { vars: { v: '$k' }, in: '$$v' } } } }, { $set: { k: '$$one' } },
    [{ $sort: { u: 1 } }, { $group: { _id: '$k', u: { $min: '$u' } } }, { $project: { u: 1, a: '$_id' } }],
    { $setWindowFields: { sortBy: { u: 1 }, output: { a: { $shift: { output: '$k', by: 1 } } } } }]);
  const varying = () => r.chance(0.6) ? match() : r.pick([{ $set: { b: variable() } }, { $redact: { $cond: [comparison(), '$$KEEP', '$$PRUNE'] } },
    { $lookup: { from: 'joined', let: { w: '$o' }, pipeline: [...page(2), match()], as: 'j' } },
    { $graphLookup: { from: 'joined', startWith: 1, connectFromField: 'z', connectToField: '_id', as: 'j', restrictSearchWithMatch: match().$match } }]);
  const ending = r.pick([[], page(2), { $count: 'n' }, { $project: { u: 1, b: 1 } }, [{ $limit: 2 }, { $count: 'n' }]]);
  return [...times(1 + r.below(2), constant), ...times(r.pick([0, 1, 1, 1, 2]), varying), ending].flat();
}

const join = (from, variables, pipeline) => [{ $lookup: { from, let: variables, pipeline, as: 'found' } }, { $unwind: '$found' }];

/** A first stage that reads a variable leaves no constant stages. */
const uncached = stages => [{ $match: { $expr: { $type: '$$w' } } },
  ...stages.map(stage => stage.$lookup ? { $lookup: { ...stage.$lookup, pipeline: uncached(stage.$lookup.pipeline) } } : stage)];

generatedTest('the cache of a $lookup keeps its results', { seed: seed(), rounds: 2, quickRounds: 1, mustReach: ['cached', 'not cached'] }, async r => {
  const options = r.number % 2 ? { collation: ANY_CASE } : {};
  for (const [name, n] of [['c', 16], ['other', 6], ['joined', 3]]) await fill(name, drawDocuments(r, 0, n));
  for (let i = 0; i < 30; i++) {
    const stages = drawJoin(r), variables = { v: r.pick(['$k', '$a']), w: '$o', ...r.chance(0.3) && { one: '$b' } };
    const expected = await aggregate(member, 'other', join('c', variables, uncached(stages)), options), before = await examined();
    await compare(r, 'other', join('c', variables, stages), expected, { options });
    r.reach(await examined() - before <= 6 + 2 * 16 ? 'cached' : 'not cached');
  }
});

const EQUALS_V = { $match: { $expr: { $eq: ['$n', '$$v'] } } };

test('the index of a $lookup finds all equal values', async () => {
  const values = [1, new Double(1), Long.ONE, 'a', 'A', null, undefined, [1], ['a'], { x: 'a' }, { x: 'A' }];
  await fill('c', values.map((n, _id) => ({ _id, n })));
  for (const options of [{}, { collation: ANY_CASE }]) for (const match of [EQUALS_V, { $match: { $expr: { $in: ['$n', ['$$v', 'a']] } } }]) {
    const stages = [{ $limit: 99 }, match], variables = { v: '$n', w: 1 };
    const expected = texts(await aggregate(member, 'c', join('c', variables, uncached(stages)), options));
    for (const run of [member, router]) assert.deepEqual(texts(await aggregate(run, 'c', join('c', variables, stages), options)), expected);
  }
});

// --- a $lookup by fields with a $match and a $limit ---

/** A variable makes the stage read for each document. */
const byFields = (pipeline, more) => ({ $lookup: { from: 'joined', localField: 'k', foreignField: 'k', pipeline, as: 'found', ...more } });
const SINGLY = { let: { unused: 1 } };

generatedTest('a $lookup filters and limits a batch as it does single documents', { seed: seed(), rounds: 12, quickRounds: 3 }, async r => {
  const keys = r.pick([3, 40]), key = () => r.chance(0.8) ? r.below(keys) : r.pick([null, undefined, 'a', 'A', [r.below(keys), r.below(keys)]]);
  await fill('c', times(r.pick([3, 20, 130]), _id => ({ _id, k: key() })));
  await fill('joined', times(r.pick([30, 400]), _id => ({ _id, k: key(), a: r.below(4), b: r.pick([r.below(4), 'a', undefined]) })));
  const filters = [{ a: { $gt: 0 } }, { b: 'A' }, { $expr: { $gt: ['$a', '$b'] } }, { $expr: { $eq: ['$a', '$$one'] } }, { $expr: { $lt: ['$a', '$$NOW'] } }];
  const endings = [[], [{ $unwind: '$found' }], [{ $unwind: '$found' }, { $match: { 'found.a': 2 } }]];
  for (const ending of endings) for (const limit of [[], [{ $limit: r.pick([1, 2, 30]) }]]) {
    const stages = [...r.chance(0.7) ? [{ $match: r.pick(filters) }] : [], ...limit], options = r.chance(0.3) ? { collation: ANY_CASE } : {};
    await compare(r, 'c', [byFields(stages), ...ending], await aggregate(member, 'c', [byFields(stages, SINGLY), ...ending], options), { options });
  }
});

test('such a $lookup scans once, unless a limit ends its scans early or its filter can fail', async () => {
  const cost = async (...pipeline) => {
    const before = await examined();
    await aggregate(member, 'c', pipeline);
    return await examined() - before;
  };
  await fill('c', times(50, _id => ({ _id, k: _id })));
  await fill('joined', times(100, _id => ({ _id, k: _id % 50, text: _id < 50 ? '1' : 'none' })));
  assert.equal(await cost(byFields([{ $match: { text: '1' } }, { $limit: 1 }])), 50 + 100);
  assert.equal(await cost({ $limit: 1 }, byFields([{ $limit: 1 }])), 1 + 1);
  await aggregate(member, 'c', [byFields([{ $match: { $expr: { $toInt: '$text' } } }, { $limit: 1 }])]);
  await fill('c', times(300, _id => ({ _id, k: 1 })));
  await fill('joined', times(5000, _id => ({ _id, k: 1 })));
  assert.ok(await cost(byFields([{ $limit: 1 }])) < 2000);
});

test('a $lookup draws again for each document, also through a view', async () => {
  await fill('c', times(30, _id => ({ _id })));
  const draw = { $set: { n: { $rand: {} } } }, first = { $limit: 1 }, nested = { $lookup: { from: 'random', pipeline: [first], as: 'drawn' } };
  for (const run of [member, router]) {
    await run('db', { create: 'random', viewOn: 'c', pipeline: [draw] });
    await run('db', { create: 'joinsRandom', viewOn: 'c', pipeline: [nested] });
    for (const [from, stages] of [['c', [first, draw]], ['c', [{ $sort: { _id: 1 } }, { $sample: { size: 1 } }]], ['random', [first]],
      ['c', [{ $sort: { _id: 1 } }, first, nested]], ['joinsRandom', [{ $sort: { _id: 1 } }, first]]]) {
      const results = await aggregate(run, 'c', join(from, { v: '$_id' }, stages));
      assert(new Set(texts(results.map(doc => doc.found))).size > 2, JSON.stringify(stages));
    }
    const search = { $graphLookup: { from: 'joinsRandom', startWith: 1, connectFromField: 'none', connectToField: '_id', as: 'found' } };
    assert.equal((await aggregate(run, 'c', [{ $limit: 5 }, search, { $group: { _id: '$found' } }])).length, 5);
  }
});

test('the cache of a $lookup neither causes nor hides errors', async () => {
  await fill('texts', times(1000, _id => ({ _id, text: _id === 999 ? 'none' : `${_id}` })));
  const convert = { $set: { n: { $toInt: '$text' } } }, copy = { $set: { n: { $abs: '$_id' } } }, transaction = inTransaction(member);
  const count = async (run, ...stages) => (await aggregate(run, 'texts', [{ $limit: 40 }, ...join('texts', { v: { $multiply: ['$_id', 20] } }, stages)])).length;
  for (const run of [member, transaction]) for (const first of [convert, copy]) assert.equal(await count(run, first, EQUALS_V, { $limit: 1 }), 40);
  assert.equal(await count(transaction, copy, EQUALS_V), 40);
  await assert.rejects(count(member, { $sort: { text: 1 } }, convert, EQUALS_V), { code: 241 });
  await assert.rejects(count(member, { $sort: { text: 1 } }, copy, { $match: { $expr: { $and: [convert.$set.n, EQUALS_V.$match.$expr] } } }), { code: 241 });
  const tooLarge = [{ $group: { _id: 0, all: { $push: 'x'.repeat(17000) } } }, { $project: { n: [{ $size: '$all' }, '$$v'] } }];
  const transactions = [transaction, inTransaction(router)];
  for (const run of [member, ...transactions]) assert.equal((await aggregate(run, 'texts', [{ $limit: 1 }, ...join('texts', { v: 1 }, tooLarge)])).length, 1);
  for (const run of transactions) await run('admin', { commitTransaction: 1 });
});

generatedTest('the cache of a $graphLookup keeps its results', { seed: seed(), rounds: 12, quickRounds: 6 }, async r => {
  const node = () => r.chance(0.7) ? r.below(10) : r.pick([null, 'a', 'A', new Double(1), { x: 1 }, /a/]);
  const nodes = () => r.pick([node(), node(), times(2, node), [times(1, node), node()], undefined]);
  const documents = times(14, _id => ({ _id, next: nodes(), name: nodes(), o: r.pick([{ name: nodes() }, [{ name: nodes() }, [{ name: node() }], {}]]) }));
  const connectToField = ['_id', 'name', 'o.name', 'name.0'][r.number % 4], options = r.chance(0.3) ? { collation: ANY_CASE } : {};
  const search = [{ $graphLookup: { from: 'c', startWith: '$next', connectFromField: 'next', connectToField, as: 'found', depthField: 'depth',
    maxDepth: r.pick([1, 9]), ...r.chance(0.3) && { restrictSearchWithMatch: { _id: { $gt: 2 } } } } }, { $unwind: '$found' }];
  await fill('c', documents);
  const singly = await Promise.all(documents.map(({ _id }) => aggregate(member, 'c', [{ $match: { _id } }, ...search], options)));
  await compare(r, 'c', search, singly.flat(), { options });
});

test('a $graphLookup reads a common ancestor only for its first inputs, and a full cache loses no document', async () => {
  const cacheBytes = 200000, limited = connect((await newMember('--setParameter', `internalJoinCacheBytes=${cacheBytes}`)).host, {});
  // The leaves have the parents 1 to 3, whose parent is 0. Two documents have each name.
  const tree = bytes => times(8, _id => ({ _id, name: _id % 4, parent: _id % 4 ? 0 : 'none', text: 'x'.repeat(bytes) })), leaves = 18;
  const search = [{ $graphLookup: { from: 'tree', startWith: '$parent', connectFromField: 'parent', connectToField: 'name', as: 'found', depthField: 'depth' } },
    { $unwind: '$found' }, { $project: { id: '$found._id', depth: '$found.depth' } }];
  const expected = texts(times(leaves, _id => [_id % 3 + 1, _id % 3 + 5, 0, 4].map(id => ({ _id, id, depth: id % 4 ? 0 : 1 }))).flat());
  await fill('leaves', times(leaves, _id => ({ _id, parent: _id % 3 + 1 })), [member, limited]);
  await fill('tree', tree(1), [member]);
  const before = await examined();
  assert.deepEqual(texts(await aggregate(member, 'leaves', search)), expected);
  assert(await examined() - before <= leaves + 8 * 8, 'The first input needs three scans of the tree, and each of the five names needs one more.');
  // With these sizes, the cache becomes full before, between and after the documents of a name.
  for (const fitting of times(8, i => i + 0.5)) {
    await fill('tree', tree(cacheBytes / fitting), [limited]);
    assert.deepEqual(texts(await aggregate(limited, 'leaves', search)), expected, `${fitting} documents fit`);
  }
});

test('a $lookup with a constant result returns it whole for each document, also if it is too large to keep', async () => {
  await fill('few', times(3, _id => ({ _id })), [member]);
  for (const bytes of [10, 1 << 19, 6 << 20]) {
    const pipeline = [{ $set: { text: { $reduce: { input: { $range: [0, Math.floor(Math.log2(bytes / 3))] }, initialValue: 'xxx', in: { $concat: ['$$value', '$$value'] } } } } }];
    const results = await aggregate(member, 'few', [...join('few', {}, pipeline), { $project: { id: '$found._id' } }]);
    assert.deepEqual(results, times(9, i => ({ _id: Math.floor(i / 3), id: i % 3 })));
  }
});

test('the caches of joins do not count as memory of idle cursors', async () => {
  await fill('wide', times(30, _id => ({ _id, n: _id, text: 'x'.repeat(200000) })));
  await fill('few', times(30, _id => ({ _id })));
  const stages = [{ $lookup: { from: 'wide', let: { v: '$_id' }, pipeline: [{ $limit: 99 }, EQUALS_V], as: 'found' } },
    { $graphLookup: { from: 'wide', startWith: '$_id', connectFromField: 'none', connectToField: 'n', as: 'found' } }];
  for (const run of [member, router]) {
    const { was } = await run('admin', { setParameter: 1, idleCursorMemoryLimitMB: 2 });
    try {
      for (const stage of stages)
        assert.equal((await aggregate(run, 'few', [stage, { $project: { n: { $size: '$found' } } }], { cursor: { batchSize: 20 } })).length, 20);
    } finally {
      await run('admin', { setParameter: 1, idleCursorMemoryLimitMB: was });
    }
  }
});

test('a $graphLookup draws its restriction again for each document', async () => {
  await fill('c', times(30, _id => ({ _id, n: 1 })));
  const $graphLookup = { from: 'c', startWith: 1, connectFromField: 'none', connectToField: 'n', as: 'found', restrictSearchWithMatch: { $sampleRate: 0.5 } };
  assert((await aggregate(member, 'c', [{ $limit: 6 }, { $graphLookup }, { $group: { _id: '$found' } }])).length > 2);
});

// --- scans and groups ---

const KEYS = [0, 1, new Double(1), Long.ONE, new Date(1), 2, 'a', 'A', 'ab', '', null, undefined, { x: 1 }, { x: new Double(1) }, [1]];

generatedTest('long scans, groups and merged ranges equal a model', { seed: seed(), rounds: 3, quickRounds: 2 }, async r => {
  const documents = times(900 + r.below(300), _id => ({ _id, n: r.below(150), k: r.chance(0.5) ? r.pick(KEYS) : r.below(500) }));
  await fill('c', documents.map(doc => r.chance(0.1) ? widen(r, doc) : doc));
  for (const least of [0, r.below(150), 148]) {
    const matching = documents.filter(doc => doc.n >= least), $match = least ? { n: { $gte: least } } : {}, sums = new Map();
    for (const { _id, k = null } of matching) {
      const key = JSON.stringify(k === Long.ONE ? 1 : k);
      sums.set(key, (sums.get(key) ?? 0) + _id);
    }
    await compare(r, 'c', [{ $match }, { $group: { _id: '$k', sum: { $sum: '$_id' } } }], [...sums].map(([key, sum]) => ({ _id: JSON.parse(key), sum })), {});
    await compare(r, 'c', [{ $match }, { $count: 'n' }], matching.length ? [{ n: matching.length }] : [], {});
  }
  const boundaries = [...new Set(times(4 + r.below(30), () => r.below(150)))].sort((x, y) => x - y);
  const buckets = documents.map(({ n }) => n < boundaries.at(-1) ? boundaries.findLast(bound => bound <= n) ?? 'other' : 'other');
  await compare(r, 'c', [{ $bucket: { groupBy: '$n', boundaries, default: 'other' } }],
    [...new Set(buckets)].map(_id => ({ _id, count: buckets.filter(bucket => bucket === _id).length })), {});
  // Together, these merges leave more idle statements than the member keeps.
  await member('db', { createIndexes: 'c', indexes: [1, -1].map(_id => ({ key: { n: 1, _id }, name: `${_id}` })) });
  for (const hint of ['1', '-1', '1']) for (const _id of [1, -1]) {
    await compare(r, 'c', [{ $match: { n: { $in: times(150, i => i) } } }, { $sort: { _id } }, { $limit: 9 }, { $project: { _id: 1 } }],
      times(9, i => ({ _id: _id > 0 ? i : documents.length - 1 - i })), { ordered: true, options: { hint }, runs: [member] });
  }
  await member('db', { dropIndexes: 'c', index: '*' });
});

const PATHS = ['$a', '$k', '$b', '$o', '$o.a', '$o.b.c', '$a.a', '$o.0', '$o.1.a', '$a.0', '$$ROOT.o.a', '$absent', '$u'];

generatedTest('a group finds the fields of its expressions in one walk', { seed: seed(), rounds: 2 }, async r => {
  await fill('grouped', drawDocuments(r, 0, 150).map(doc => r.chance(0.3) ? widen(r, doc) : doc), [member]);
  const path = () => r.pick(PATHS), operand = () => r.pick([path(), path(), { $ifNull: [path(), path()] }, [path(), path()],
    { $let: { vars: { CURRENT: { a: path() } }, in: '$a' } }, { $map: { input: [1, 2], in: path() } }]);
  await Promise.all(times(20, async () => {
    const _id = r.pick([null, path(), { x: { $type: path() }, y: '$k' }]);
    const calls = times(2 + r.below(4), () => [r.pick(['$push', '$push', '$sum', '$avg', '$min', '$max', '$first', '$last']), { $ifNull: [operand(), null] }])
      .map(([name, input]) => [name, r.chance(0.5) ? path() : input]);
    const group = (id, inputs) => ({ $group: { _id: id, ...Object.fromEntries(calls.map(([name], i) => [`f${i}`, { [name]: inputs[i] }])) } });
    // A projection evaluates each reference by itself, and $getField is no field path.
    const evaluated = { $replaceWith: { id: _id, ...Object.fromEntries(calls.map(([, input], i) => [`v${i}`, input])) } };
    const expected = await aggregate(member, 'grouped', [evaluated, group({ $getField: 'id' }, calls.map((_, i) => ({ $getField: `v${i}` })))]);
    await compare(r, 'grouped', [group(_id, calls.map(([, input]) => input))], expected, { runs: [member] });
  }));
});

test('sums and products of two numbers equal those of three', async () => {
  const numbers = [0, -1, 2 ** 31 - 1, -(2 ** 31), Long.ONE, Long.MAX_VALUE, Long.MIN_VALUE, Long.fromNumber(2 ** 53), new Double(-0), 0.1, NaN, null];
  await fill('pairs', numbers.flatMap(a => numbers.map(b => ({ a, b, zero: 0, one: 1 }))), [member]);
  const results = (zero, one) => aggregate(member, 'pairs', [{ $project: { _id: 0, r: [{ $add: [...zero, '$a', '$b'] }, { $multiply: [...one, '$a', '$b'] }] } },
    { $project: { r: { $map: { input: '$r', in: [{ $type: '$$this' }, { $toString: '$$this' }] } } } }]);
  assert.deepEqual(await results([], []), await results(['$zero'], ['$one']));
});

test('$min, $max and $sum of a long group keep the rules for NaN, null, strings and large integers', async () => {
  const large = Long.fromString('9007199254740993'), x = i => [0.5, NaN, -1.5, null, 2.5][i % 5];
  await fill('extremes', times(100, _id => ({ _id, x: x(_id), y: _id % 7 + 0.5, text: `${_id * 37 % 100}`, n: _id === 70 ? large : Long.fromNumber(_id) })), [member]);
  const [result] = await aggregate(member, 'extremes', [{ $group: { _id: null, minX: { $min: '$x' }, maxX: { $max: '$x' }, minY: { $min: '$y' },
    maxY: { $max: '$y' }, minText: { $min: '$text' }, maxText: { $max: '$text' }, sum: { $sum: '$n' } } }, { $set: { sum: { $toString: '$sum' } } }]);
  assert.deepEqual(result, { _id: null, minX: NaN, maxX: 2.5, minY: 0.5, maxY: 6.5, minText: '0', maxText: '99', sum: `${large.toBigInt() + 4950n - 70n}` });
});

test('an expression converts each double to its own decimal', async () => {
  const values = [0.5, 0.5, 0, 0.5, 0.25, -0.25, 0.25];
  await fill('doubles', values.map((x, _id) => ({ _id, x: new Double(x) })), [member]);
  const results = await aggregate(member, 'doubles', [{ $project: { x: { $toDouble: { $add: ['$x', { $toDecimal: 1 }] } } } }]);
  assert.deepEqual(results.map(doc => doc.x - 1), values);
});

function drawEnds(r) {
  const sign = r.pick([1, -1]), order = r.pick([{ at: sign }, { at: sign }, { 'm.id': r.pick([1, -1]), at: sign }, { n: sign }, { at: sign, 'm.id': 1 }]);
  const _id = r.pick(['$m.id', '$m.id', { id: '$m.id' }, '$m', { id: '$m.id', zone: '$m.zone' }]), ranked = name => ({ [name]: { sortBy: order, output: ['$n', '$at'] } });
  const sorted = (...calls) => [{ $sort: order }, { $group: { _id, ...Object.fromEntries(calls.map((call, i) => [`f${i}`, call])) } }];
  return r.pick([sorted({ $first: '$n' }, { $first: '$at' }), sorted({ $last: '$n' }), sorted({ $lastN: { n: r.pick([1, 2]), input: '$n' } }),
    sorted({ $first: '$n' }, { $last: '$n' }), sorted({ $last: '$n' }, { $max: '$at' }), sorted({ $first: '$n' }, { $sum: 1 }),
    [{ $group: { _id, f: ranked('$top') } }], [{ $group: { _id, f: ranked('$bottom') } }], [{ $group: { _id, f: ranked('$top'), g: ranked('$bottom') } }],
    [{ $group: { _id, f: { $topN: { ...ranked('$top').$top, n: r.pick([1, 2]) } } } }], [{ $group: { _id, f: { [r.pick(['$min', '$max'])]: '$at' } } }]]);
}

generatedTest('an index finds the ends of groups', { seed: seed(), rounds: 4, quickRounds: 2, mustReach: ['$first', '$last', '$top', '$bottom', '$max', 'scanned'] }, async r => {
  const isSeries = r.number % 2 === 1, name = isSeries ? `ends${r.number}` : 'c', runs = isSeries ? [member] : [member, router], total = 300;
  const series = [...[0, 1, 'a', 'A', null].flatMap(id => [{ id, zone: 1 }, { id, zone: null }, { id }]), { zone: 1 }];
  const documents = r.shuffle(times(total, n => n)).map((n, _id) => ({ _id, at: new Date(n), m: r.pick(series), n }));
  const keys = [{ 'm.id': 1, at: -1 }, { 'm.id': -1, 'm.zone': 1, at: 1 }, ...isSeries ? [] : [{ 'm.zone': 1, 'm.id': 1, n: 1 }, { m: 1, at: 1 }]];
  if (isSeries) await member('db', { create: name, timeseries: { timeField: 'at', metaField: 'm' } });
  await (isSeries ? member('db', { insert: name, documents }) : fill(name, documents));
  for (const run of runs) await run('db', { createIndexes: name, indexes: keys.map((key, i) => ({ key, name: `ends${i}` })) });
  for (let i = 0; i < 50; i++) {
    const $match = r.pick([{}, {}, {}, { 'm.zone': 1 }, { 'm.id': { $in: [0, 'a'] } }, { at: { $lt: new Date(150) } }, { n: { $mod: [2, 0] } }]);
    const pipeline = [{ $match }, ...drawEnds(r), { $unset: '_id' }], options = r.chance(0.1) ? { collation: ANY_CASE } : {};
    const expected = await aggregate(member, name, plain(pipeline), options), before = await examined();
    await compare(r, name, pipeline, expected, { options, runs });
    const [accumulator] = Object.keys(Object.values(pipeline.at(-2).$group)[1]), isWhole = !Object.keys($match).length;
    if (isWhole) r.reach(await examined() - before < total / 4 ? accumulator : 'scanned');
  }
  for (const run of runs) await run('db', { dropIndexes: name, index: keys.map((_, i) => `ends${i}`) });
});

// The field `b` is unique, and its order differs from that of `a`. Each group has documents on both shards.
const RANKED = times(120, i => ({ _id: i % 7 < 3 ? i : 500 + i, g: i % 3, h: i % 2, a: i % 5, b: i * 37 % 120 }));
const byOrder = order => (x, y) => Object.entries(order).map(([field, sign]) => sign * (x[field] - y[field])).find(Boolean) ?? 0;

async function withIndex(index, check, runs = [member, router]) {
  for (const run of runs) await run('db', { createIndexes: 'c', indexes: [{ name: 'ends', ...index }] });
  try {
    await check();
  } finally {
    for (const run of runs) await run('db', { dropIndexes: 'c', index: 'ends' });
  }
}

/** Returns rows of a pipeline, a function that selects its result from the sorted values of a group, and whether one document suffices. */
function endForms(_id, sortBy) {
  const group = f => ({ $group: { _id, f } }), sorted = f => [{ $sort: sortBy }, group(f)], output = '$b', input = '$b';
  return [[[group({ $top: { sortBy, output } })], all => all[0], true], [[group({ $bottom: { sortBy, output } })], all => all.at(-1), true],
    [sorted({ $first: input }), all => all[0], true], [sorted({ $last: input }), all => all.at(-1), true],
    ...[1, 2].flatMap(n => [[[group({ $topN: { sortBy, output, n } })], all => all.slice(0, n), n === 1],
      [[group({ $bottomN: { sortBy, output, n } })], all => all.slice(-n), n === 1],
      [sorted({ $firstN: { input, n } }), all => all.slice(0, n), n === 1], [sorted({ $lastN: { input, n } }), all => all.slice(-n), n === 1]])];
}

test('an index finds the ends of groups only if all fields of the order have its direction or the reverse', async () => {
  await fill('c', RANKED);
  for (const key of [{ g: 1, a: 1, b: 1 }, { g: 1, a: -1, b: 1 }]) await withIndex({ key }, async () => {
    for (const order of [{ a: 1, b: 1 }, { a: 1, b: -1 }, { a: -1, b: 1 }, { a: -1, b: -1 }, { b: 1, a: 1 }, { g: -1, a: -1, b: -1 }]) {
      const sorted = [...RANKED].sort(byOrder(order)), fits = Object.keys(order)[0] !== 'b' && order.a * key.a === order.b * key.b;
      for (const [pipeline, select, needsOne] of endForms('$g', order)) {
        const expected = texts(times(3, _id => ({ _id, f: select(sorted.filter(doc => doc.g === _id).map(doc => doc.b)) })));
        const before = await examined(), what = JSON.stringify({ key, pipeline });
        for (const run of [member, router]) assert.deepEqual(texts(await aggregate(run, 'c', pipeline)), expected, what);
        if (fits && needsOne) assert(await examined() - before <= 3, `The scan must skip documents: ${what}`);
      }
    }
  });
});

test('the ends of groups are the same with every kind of index, and if other stages or accumulators need more documents', async () => {
  const output = '$b', sortBy = { b: 1 }, $sort = sortBy, top = { $top: { sortBy, output } }, bottom = { $bottom: { sortBy, output } };
  const group = (_id, f, second) => ({ $group: { _id, f, ...second && { second } } }), first = { $first: output }, last = { $last: output };
  const pipelines = [...['$g', { g: '$g' }, { g: '$g', h: '$h' }, { h: '$h', g: '$g' }, { g: '$g', n: { $mod: ['$h', 2] } }, ['$g', '$h'], '$h', null]
    .flatMap(_id => [[group(_id, top)], [{ $sort }, group(_id, last)], [{ $sort: { g: 1, b: 1 } }, group(_id, first)]]),
  ...[{ $limit: 50 }, { $skip: 50 }, { $match: { a: 2 } }, { $match: { h: 1 } }, { $match: { h: { $gte: 0 } } }, { $set: { g: '$h' } }]
    .flatMap(stage => [[{ $sort }, stage, group('$g', last)], [{ $sort }, stage, group('$g', first)]]),
  ...[bottom, { $top: { sortBy: { a: 1, b: 1 }, output } }, { $sum: 1 }, { $max: output }].map(second => [group('$g', top, second)]),
  ...[first, { $min: output }, top].map(second => [{ $sort }, group('$g', last, second)]),
  [{ $sort: { b: -1 } }, group('$g', { $top: { sortBy: { h: 1 }, output: '$h' } })], [group('$g', { $min: output })], [group('$g', { $max: output })]];
  const check = async (indexes, runs) => {
    const expected = await Promise.all(pipelines.map(pipeline => aggregate(member, 'c', plain(pipeline))));
    for (const index of indexes) await withIndex(index, () => Promise.all(runs.flatMap(run => pipelines.map(async (pipeline, i) =>
      assert.deepEqual(texts(await aggregate(run, 'c', pipeline)), texts(expected[i]), JSON.stringify({ index, pipeline }))))), runs);
  };
  // A key does not distinguish null from a missing field. $min ignores the null value of `b`, which a sort puts first.
  const documents = [...RANKED, { _id: 200, g: null, h: 0, b: 300 }, { _id: 201, g: null, h: 0, b: 301 }, { _id: 202, h: 0, b: 302 },
    { _id: 203, g: 0, h: 0, b: null }], key = { g: 1, b: 1 };
  await fill('c', documents);
  await check([{ key }, { key: { g: 1, h: 1, b: 1 } }], [member, router]);
  await check([{ key: { h: 1, g: 1, b: -1 } }, { key: { g: 'hashed', b: 1 } }, { key, sparse: true }, { key, hidden: true },
    { key, partialFilterExpression: { a: 2 } }, { key, collation: ANY_CASE }], [member]);
  await fill('c', [...documents, { _id: 204, g: [0, 1], h: 0, b: -1 }, { _id: 205, g: [0, 1], h: 1, b: -2 }], [member]);
  await check([{ key }], [member]);
});

test('the ends of groups are complete if another index has the leading fields in another order', async () => {
  await fill('swapped', times(30, _id => ({ _id, zone: _id % 3, id: _id % 2, at: _id * 7 % 30 })), [member]);
  await member('db', { createIndexes: 'swapped', indexes: [{ key: { zone: 1, id: 1, at: 1 }, name: 'byZone' }, { key: { id: 1, zone: 1, at: 1 }, name: 'byId' }] });
  for (const id of [0, 1]) for (const end of ['$top', '$bottom']) {
    const pipeline = [{ $match: { id, zone: { $gte: 0 } } }, { $group: { _id: '$id', at: { [end]: { sortBy: { at: 1 }, output: '$at' } } } }];
    const expected = await aggregate(member, 'swapped', plain(pipeline)), before = await examined();
    assert.deepEqual(await aggregate(member, 'swapped', pipeline), expected);
    assert(await examined() - before <= 3, 'the scan reads one document for each zone');
  }
});

generatedTest('skipping series keeps the results', { seed: seed(), rounds: 2, quickRounds: 1, mustReach: ['skipped', 'scanned'] }, async r => {
  const name = `series${r.number}`, total = 1500, series = [...KEYS.map(id => ({ id, zone: 1 })), ...times(9, zone => ({ id: 3, zone })), null, undefined, 1];
  const condition = () => r.pick([...times(4, () => ({ 'm.id': r.pick(KEYS) ?? null })), { 'm.id': { [r.pick(['$gt', '$ne', '$lte'])]: 1 } },
    { 'm.id': { $type: 'double' } }, { 'm.id': /^a/ }, { 'm.id': { $exists: false } }, { 'm.zone': { $in: [2, 3] } }, { n: { $mod: [3, 1] } },
    { at: { $gt: new Date(r.below(total)) } }]);
  await member('db', { create: name, timeseries: { timeField: 'at', metaField: 'm' } });
  await member('db', { insert: name, documents: times(total, n => ({ at: new Date(n), m: r.pick(series), n })) });
  for (let i = 0; i < 40; i++) {
    const $match = { [r.pick(['$and', '$and', '$or'])]: times(1 + r.below(2), condition) }, options = r.chance(0.3) ? { collation: ANY_CASE } : {};
    const pipeline = [{ $match }, ...r.pick([[{ $group: { _id: 0, n: { $sum: '$n' } } }], [{ $sort: { at: -1 } }, { $skip: 1 }, { $limit: 3 }]])];
    const expected = await aggregate(member, name, plain(pipeline), options), before = await examined();
    await compare(r, name, pipeline, expected, { ordered: true, options, runs: [member] });
    r.reach(await examined() - before < total / 2 ? 'skipped' : 'scanned');
  }
  const timed = [{ $match: { 'm.zone': 2, at: { $gte: new Date(100), $lt: new Date(1400) }, n: { $gt: 5 } } }, { $sort: { n: 1 } }];
  const expected = await aggregate(member, name, plain(timed)), before = await examined();
  await compare(r, name, timed, expected, { ordered: true, runs: [member] });
  assert.ok(await examined() - before < total / 2, 'A time range does not prevent the skipping.');
});

test('the parts of a pipeline of 1,000 stages may be longer after the router has rewritten them', async () => {
  await fill('c', [{ _id: 1, n: 0 }, { _id: 100, n: 0 }], [router]);
  const increments = n => times(n, () => ({ $set: { n: { $add: ['$n', 1] } } }));
  const $fill = { partitionBy: { $add: ['$_id', 1] }, sortBy: { n: 1 }, output: { n: { method: 'locf' }, other: { value: 1 } } };
  const counts = async pipeline => (await aggregate(router, 'c', pipeline)).map(doc => doc.n);
  assert.deepEqual(await counts([{ $fill }, ...increments(999)]), [999, 999]);
  assert.deepEqual(await counts([...increments(999), { $sort: { n: 1 } }]), [999, 999]);
  await assert.rejects(counts(increments(1001)), { code: 7749501 });
});

test('a router returns nothing for a missing database, except that $collStats fails', async () => {
  const onAbsent = stage => router('absent', { aggregate: 'c', pipeline: [stage], cursor: {} });
  await assert.rejects(onAbsent({ $collStats: { count: {} } }), { code: 26 });
  assert.deepEqual((await onAbsent({ $match: {} })).cursor.firstBatch, []);
});

test('a range of time reads only its measurements, even after a wrong date', async () => {
  await member('db', { create: 'ranges', timeseries: { timeField: 'at', metaField: 'm' } });
  await member('db', { insert: 'ranges', documents: [...times(2000, n => ({ at: new Date(n), m: n % 7, n })), { at: new Date(1e9), m: 0 }] });
  const before = await examined(), results = await aggregate(member, 'ranges', [{ $match: { at: { $gte: new Date(1970) } } }]);
  assert.deepEqual([results.length, await examined() - before], [31, 31]);
});
