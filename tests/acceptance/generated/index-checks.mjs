// Compares the result of a command with that of `scan`, which is an equivalent command that reads a whole collection.
import assert from 'node:assert/strict';
import { show } from './rounds.mjs';

const SCAN = { hint: { $natural: 1 }, min: undefined, max: undefined, batchSize: undefined };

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

async function checkFind(run, command, scan) {
  const [actual, expected] = await Promise.all([rows(run, command), rows(run, scan)]);
  assert.deepEqual(actual.map(typed).sort(), expected.map(typed).sort());
  return expected.length;
}

/** Accepts any order of ties. Two scans that break the ties in opposite directions show where each group of ties ends. */
async function checkSorted(run, command, { skip = 0, limit = Infinity, sort, projection, ...query }) {
  const scan = _id => rows(run, { ...query, sort: { ...sort, _id }, projection: { ...projection, _id: 1 } });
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
async function checkSummary(run, command, scan) {
  const [actual, expected] = (await Promise.all([run(command), run(scan)])).map(reply =>
    (reply.values ?? reply.cursor?.firstBatch ?? [reply.n]).map(value => typed(value).replace(/Int32|Long|Double|Decimal128/g, ''))
      .map(text => (command.collation?.strength ? text.toLowerCase() : text)).sort());
  assert.deepEqual(actual, expected);
  return expected.length;
}

/** The best scores are the same whether the index ranks them or the test does. */
export async function checkRanking(run, { limit, ...command }) {
  const score = { score: { $meta: 'textScore' } };
  const scores = async options => (await rows(run, { ...command, projection: score, ...options })).map(row => row.score.value);
  assert.deepEqual(await scores({ sort: score, limit }), (await scores()).sort((x, y) => y - x).slice(0, limit));
}

/** The documents in a circle are those up to its radius, and they are also the nearest ones. */
export async function checkNearest(run, { others, nearness: [near, distance, circle] }) {
  const find = place => ({ find: 'c', filter: { 'p.at': place, ...others }, projection: { _id: 1 } }), scan = { ...find({ $geoWithin: circle }), ...SCAN };
  const limit = await checkFind(run, find({ ...near, $maxDistance: distance }), scan);
  if (limit) await checkFind(run, { ...find(near), limit }, scan);
  await checkFind(run, find({ ...near, $minDistance: distance }), { ...find({ $exists: true, $not: { $geoWithin: circle } }), ...SCAN });
}

// --- drawing checks; each is [function, command, scan] ---

/** `make(collection, filter)` returns a command. The scan reads the collection `c.copy` if the case has one. */
function pair(check, c, { filter, scanned = filter, ...options }, make) {
  return [check, { ...make('c', filter), ...options }, { ...make(c.copy ?? 'c', scanned), ...options, ...SCAN }];
}

export function findCheck(c, query) {
  return pair(query.sort ? checkSorted : checkFind, c, query, (find, filter) => ({ find, filter, projection: { _id: 1 } }));
}

export function drawFind(r, c, query) {
  const order = { sort: c.sort(), ...r.chance(0.35) && { skip: r.below(3), limit: 1 + r.below(5) } };
  return findCheck(c, { ...query, ...r.chance(0.35) && { projection: { ...c.projection(), _id: 0 } }, ...r.chance(0.1) && { batchSize: 2 }, ...r.chance(0.45) && order });
}

/** No filter can state min or max for a multikey index, so the same range is compared with a sort in memory instead. */
export function drawBounded(r, c) {
  if (!c.hasArrays) return drawFind(r, c, c.boundedQuery());
  const [check, command] = findCheck(c, { ...c.boundedQuery(), sort: { [c.paths[0]]: c.direction() } });
  return [check, command, command];
}

const pipeline = (...stages) => (aggregate, $match) => ({ aggregate, pipeline: [{ $match }, ...stages], cursor: {} });
export const distinctCheck = (c, query, key) => pair(checkSummary, c, query, (distinct, filter) => ({ distinct, key, query: filter }));
export const countCheck = (c, query) => pair(checkSummary, c, query, pipeline({ $count: 'n' }));
export const groupCheck = (c, query, key) => pair(checkSummary, c, query, pipeline({ $group: { _id: `$${key}` } }));

export function drawSummary(r, c, query, usesTransaction) {
  const [key, other] = r.chance(0.6) ? c.paths : [c.paths[1], c.paths[0]];
  if (r.chance(0.55)) return r.pick([distinctCheck, groupCheck])(c, query, key);
  // An index can supply one end of each group. A missing value sorts like null, so either may be at the end.
  const ends = pipeline({ $sort: { [key]: c.direction(), [other]: c.direction() } },
    { $group: { _id: `$${key}`, end: { [r.pick(['$first', '$last'])]: `$${other}` } } }, { $set: { end: { $ifNull: ['$end', null] } } });
  const counting = usesTransaction ? pipeline({ $count: 'n' }) : (count, filter) => ({ count, query: filter });
  return pair(checkSummary, c, query, !c.hasArrays && r.chance(0.5) ? ends : counting);
}

export const drawCheck = (r, c, usesTransaction) => (r.chance(0.25) ? drawSummary : drawFind)(r, c, c.query(), usesTransaction);

/** Returns the size of each result. */
export function runChecks(run, checks) {
  return Promise.all(checks.map(([check, command, scan]) => check(run, command, scan).catch(error => assert.fail(`${show(command)}\n${error.message}`))));
}
