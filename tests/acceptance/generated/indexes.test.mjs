// A query returns the same result with any index as with a collection scan.
import assert from 'node:assert/strict';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { connect, inTransaction } from './connection.mjs';
import { COLLATIONS, IndexCase, KINDS } from './index-cases.mjs';
import { generatedTest, show, times } from './rounds.mjs';

const DOCUMENTS = 30, QUERIES = 30, EXPLAINED = 4, SCAN = { hint: { $natural: 1 } };
const member = connect((await newMember()).host, { promoteValues: false });

/** Describes a value with its types. It sorts the fields, because a covered query returns them in the order of the index. */
function typed(value) {
  if (Array.isArray(value)) return `[${value.map(typed)}]`;
  if (value?.constructor === Object) return `{${Object.keys(value).sort().map(name => `${name}: ${typed(value[name])}`)}}`;
  return value?._bsontype ? `${value._bsontype}(${value})` : JSON.stringify(value);
}

async function rows(run, command) {
  let { cursor } = await run(command);
  const found = cursor.firstBatch;
  while (!cursor.id.isZero()) {
    ({ cursor } = await run({ getMore: cursor.id, collection: 'c', batchSize: 7 }));
    found.push(...cursor.nextBatch);
  }
  return found;
}

async function checkFind(run, command) {
  const [actual, expected] = await Promise.all([rows(run, command), rows(run, { ...command, ...SCAN, batchSize: undefined })]);
  assert.deepEqual(actual.map(typed).sort(), expected.map(typed).sort());
  return expected.length;
}

/** Accepts any order of ties. Two scans that break the ties in opposite directions show where each group of ties ends. */
async function checkSorted(run, command) {
  const { skip = 0, limit = Infinity, sort, projection, batchSize: _, ...query } = command;
  const scan = _id => rows(run, { ...query, ...SCAN, sort: { ...sort, _id }, projection: { ...projection, _id: 1 } });
  const [actual, up, down] = await Promise.all([rows(run, command), scan(1), scan(-1)]), tiesAt = [];
  while (tiesAt.length < up.length) {
    const start = tiesAt.length, end = up.findIndex(row => row._id.value === down[start]._id.value);
    assert.ok(end >= start, 'The scans disagree.');
    const ties = up.slice(start, end + 1).map(({ _id, ...fields }) => typed(projection._id ? { _id } : fields));
    tiesAt.push(...ties.map(() => ties));
  }
  assert.equal(actual.length, up.slice(skip, skip + limit).length);
  for (const [i, row] of actual.map(typed).entries()) {
    const ties = tiesAt[skip + i];
    assert.ok(ties.includes(row), `Row ${i} is ${row} instead of one of ${ties}.`);
    ties.splice(ties.indexOf(row), 1);
  }
  return actual.length;
}

/** Compares counts, distinct values or groups. Any of several equal values may represent them. */
async function checkSummary(run, command) {
  const [actual, expected] = (await Promise.all([run(command), run({ ...command, ...SCAN })])).map(reply =>
    (reply.values ?? reply.cursor?.firstBatch ?? [reply.n]).map(value => typed(value).replace(/Int32|Long|Double|Decimal128/g, ''))
      .map(text => (command.collation?.strength ? text.toLowerCase() : text)).sort());
  assert.deepEqual(actual, expected);
  return expected.length;
}

function drawCheck(r, c, usesTransaction) {
  const { filter, ...options } = c.query(), key = r.pick(c.paths.slice(0, 2));
  if (r.chance(0.25)) {
    const group = { aggregate: 'c', pipeline: [{ $match: filter }, { $group: { _id: `$${key}` } }], cursor: {} };
    const count = usesTransaction ? { ...group, pipeline: [{ $match: filter }, { $count: 'n' }] } : { count: 'c', query: filter };
    return [checkSummary, { ...r.pick([count, { distinct: 'c', key, query: filter }, group]), ...options }];
  }
  const find = { find: 'c', filter, ...options, projection: r.chance(0.35) ? { ...c.projection(), _id: 0 } : { _id: 1 }, ...r.chance(0.1) && { batchSize: 2 } };
  if (r.chance(0.55)) return [checkFind, find];
  return [checkSorted, { ...find, sort: c.sort(), ...r.chance(0.35) && { skip: r.below(3), limit: 1 + r.below(5) } }];
}

async function recordPlan(r, c, command) {
  const plan = JSON.stringify((await member('test', { explain: command, verbosity: 'queryPlanner' })).queryPlanner?.winningPlan ?? {});
  if (!plan.includes('"main"')) return r.reach(`${c.kind} unused`);
  r.reach(c.kind);
  if (c.hasArrays) r.reach(`${c.kind} multikey`);
  if (c.collation) r.reach(`${c.kind} collated`);
  if (command.sort && !plan.includes('"SORT"')) r.reach('sorted by the index');
  if (!plan.includes('"FETCH"')) r.reach('covered');
}

const mustReach = ['sorted by the index', 'covered', 'transaction',
  ...KINDS.flatMap(kind => [kind, `${kind} unused`, `${kind} collated`, ...kind === 'hashed' ? [] : [`${kind} multikey`]])];

generatedTest('indexes agree with a collection scan', { seed: seed(), rounds: 126, mustReach }, async r => {
  const c = new IndexCase(r), half = DOCUMENTS / 2, startsWithArrays = r.chance(0.5), usesTransaction = r.chance(0.2);
  const session = usesTransaction ? inTransaction(member) : member, run = command => session('test', command);
  const setup = r.shuffle([{ createIndexes: 'c', indexes: c.indexes }, { insert: 'c', documents: times(half, i => c.document(i, startsWithArrays)) }]);
  // These writes move documents into and out of the indexes, and they can make an index multikey.
  const writes = [
    { insert: 'c', documents: times(half, i => c.document(half + i, startsWithArrays)) },
    { update: 'c', updates: times(half, i => ({ q: { _id: 2 * i }, u: c.document(2 * i, true) })) },
    { update: 'c', updates: [{ q: { _id: { $mod: [7, 1] } }, u: { $set: { a: c.value() } }, multi: true }] },
  ];
  [...setup, { usesTransaction }, ...writes].forEach(r.note);
  await Promise.all([...setup.map(command => member('test', command)), ...writes.map(run)]);

  const checks = times(QUERIES, () => drawCheck(r, c, usesTransaction));
  // Without a filter, only the sort can make the planner choose the index.
  for (const collation of c.collation ? COLLATIONS : [undefined])
    checks.push([checkSorted, { find: 'c', sort: { [c.paths[0]]: c.direction() }, projection: { _id: 1 }, collation }]);
  checks.push(...times(2, () => [checkSorted, { find: 'c', ...c.mergedQuery(), projection: { _id: 1 } }]));
  const sizes = await Promise.all(checks.map(([check, command]) => check(run, command).catch(error => assert.fail(`${show(command)}\n${error.message}`))));
  if (usesTransaction) {
    await session('admin', { commitTransaction: 1 });
    r.reach('transaction');
  }
  await Promise.all(checks.filter(([, command], i) => command.find && sizes[i]).slice(0, EXPLAINED).map(([, command]) => recordPlan(r, c, command)));
  await member('test', { drop: 'c' });
});
