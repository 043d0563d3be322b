// Measures the rows of operator-rows.mjs at both sizes, and compares the results of the two systems.
import { collections } from './operator-rows.mjs';
import { startStopwatch } from './processor-time.mjs';
import { detectRejection } from './rejections.mjs';
import { MONGODB } from './table.mjs';

/**
 * @typedef {import('./operator-rows.mjs').Row} Row
 * @typedef {import('mongodb').MongoClient} MongoClient
 */

const TURNS = 3, COMPARED_IDS = 40, DATABASE = 'operators';
const UNORDERED = ['$addToSet', '$setDifference', '$setIntersection', '$setUnion'];

/**
 * Returns the names in ROWS that select a row, such as `operators`, `stage`, `stage-sort` and `stage-sort-limit-wide`.
 * @param {Row} row
 */
export const selectorsOf = ({ family, operator, id }) => ['operators', family, `${family}-${operator.slice(1)}`, id];

/**
 * Loads the collections that the rows need.
 * @param {MongoClient} client
 * @param {Row[]} rows
 */
export async function prepareOperators(client, rows) {
  for (const name of new Set(rows.map(row => row.collection))) {
    for (const n of collections[name].sizes) {
      const collection = client.db(DATABASE).collection(name + n);
      await collection.createIndex({ at: '2d' });
      await collection.insertMany(collections[name].documents(n));
    }
  }
}

/**
 * Returns a string that is equal for equal results. It ignores the order of the documents and of sets, and the last digits of fractions.
 * @param {Row} row
 * @param {object[]} documents
 */
function canonical({ operator, kind }, documents) {
  const text = value => JSON.stringify(value, (_, part) => typeof part === 'number' && part % 1 ? Number(Number(part.toFixed(6)).toPrecision(9)) : part);
  const sorted = set => Array.isArray(set) && UNORDERED.includes(operator) ? set.map(text).sort() : set;
  return documents.map(({ _id, r }) => text([_id, kind.endsWith('loop') && Array.isArray(r) ? r.map(sorted) : sorted(r)])).sort().join();
}

/**
 * Returns stages that consume the results cheaply, so that their transfer is not measured.
 * @param {Row} row
 */
function summary({ kind }) {
  const group = { _id: { $isArray: '$r' }, r: { $sum: { $cond: [{ $isNumber: '$r' }, '$r', 1] } } };
  // The reference to the whole document prevents both systems from dropping the unused fields.
  return kind.endsWith('whole') ? [{ $group: { ...group, whole: { $first: '$$ROOT' } } }, { $project: { r: ['$r', { $type: '$whole' }] } }] : [{ $group: group }];
}

/**
 * Runs a row with `ending` as its last stages. Returns the server's processor time and the canonical result.
 * @param {{client: MongoClient, daemons: {pid: number}[]}} cluster
 * @param {Row} row
 * @param {number} n
 * @param {object[]} ending
 */
async function runRow({ client, daemons: [{ pid }] }, row, n, ending) {
  const aggregate = (name, stages) => client.db(DATABASE).collection(name).aggregate(stages).toArray();
  const from = row.collection + n, pipeline = row.pipeline({ n, from, ...collections[row.collection].input(n) });
  const target = pipeline.at(-1).$out ?? pipeline.at(-1).$merge, stop = startStopwatch(pid);
  const documents = await aggregate(from, target ? pipeline : [...pipeline, ...ending]);
  return { ms: await stop(), result: canonical(row, target ? await aggregate(target, ending) : documents) };
}

/**
 * Returns a sample for each system. If the results differ, reports that and sets the exit code, so that one run finds all differences.
 * @param {Parameters<typeof runRow>[0][]} clusters In the order of SYSTEMS.
 * @param {number[]} order
 * @param {Row} row
 */
export async function measureOperator(clusters, order, row) {
  const { sizes } = collections[row.collection], best = clusters.map(() => sizes.map(() => Infinity));
  let difference;
  async function runBoth(n, ending) {
    const runs = [];
    for (const system of order) runs[system] = await detectRejection(system === MONGODB, () => runRow(clusters[system], row, n, ending));
    if (runs[0].result !== runs[1].result) difference ??= runs.map(({ result }) => result);
    return runs;
  }
  await runBoth(sizes[0], [{ $match: { _id: { $not: { $gte: COMPARED_IDS } } } }, { $project: { r: 1 } }]);
  for (const [size, n] of sizes.entries()) {
    for (let turn = 0; turn < TURNS; turn++)
      for (const [system, { ms }] of (await runBoth(n, summary(row))).entries()) best[system][size] = Math.min(best[system][size], ms);
  }
  if (difference) {
    const start = Math.max(0, difference[0].split('').findIndex((character, i) => character !== difference[1][i]) - 40);
    console.log(`The results of ${row.id} differ: ${difference.map(result => result.slice(start, start + 100)).join(' / ')}`);
    process.exitCode = 1;
  }
  return best.map(([small, large]) => ({ small, large, growth: large / small }));
}
