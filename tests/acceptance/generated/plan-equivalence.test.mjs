// `shardlet plan` gives the same result for any input as for a plain dump and a plain log of only the operations that should count.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { BSON, ObjectId } from 'mongodb';
import { generate, logLine, toBson, writeCollection } from '../../support/datasets.mjs';
import { seed } from '../../support/environment.mjs';
import { work, write } from '../../support/program.mjs';
import { candidate, collection, kinds, plan } from '../../tools/plan/plan.mjs';
import { DUMP_FORMS, DUMP_PACKINGS, drawCollections, writeFiles } from './plan-dumps.mjs';
import { ENCODINGS, FAIR_OPTIONS, LAYOUTS, LoggingServer, NS, PACKINGS, changeLine, drawOperations, operationLines, optionsLine, stateLine, store } from './plan-logs.mjs';
import { RECORDERS, VALUE_TYPES, drawVariedOperations, spellOperation } from './plan-spellings.mjs';
import { generatedTest, times } from './rounds.mjs';
import { spellJson } from './spellings.mjs';

const SEED = seed();
writeCollection(path.join(work, 'dump'), 'app', 'orders', generate(i => ({ customer: i * 77 % 200, phone: i * 53 % 200 }), 200));
const planOf = async words => collection(await plan('--dump=dump', '--growth=500000', ...words), NS);

/** Omits the description of the ignored input, and the list of shapes, whose ties are in the order of the input. */
const judgement = ({ verdict, bias, advice, recommendedKey, mix, candidates }) =>
  ({ verdict, bias, advice, recommendedKey, mix, candidates: candidates.map(x => [x.key, x.layouts, x.broadcastShare, kinds(x)]) });

async function assertEquivalent(r, actual, operations) {
  const lines = [optionsLine(FAIR_OPTIONS), ...operations.map(operation => operationLines(operation)[0])];
  assert.equal(actual.queries, operations.length);
  assert.deepEqual(judgement(actual), judgement(await planOf(['--queries', write('plain.log', lines.join(''))])));
  r.reach(actual.verdict);
}

function assertBiased(r, actual, biases) {
  assert.ok(biases.includes(actual.bias), `The bias is ${actual.bias} instead of ${biases}.`);
  assert.deepEqual([actual.verdict, actual.advice], ['not-enough-evidence', 'leave-unsharded']);
  r.reach(actual.bias);
}

const periods = ['stated', 'inferred'].flatMap(how => ['fair', 'biased'].flatMap(kind => [`${how} ${kind} filter`, `${how} ${kind} threshold`]));
const mustReach = ['recommended', 'slow-queries', 'filtered-queries', ...periods, ...Object.keys({ ...LAYOUTS, ...ENCODINGS, ...PACKINGS })];

generatedTest('only the fair periods of a log count', { seed: SEED, rounds: 45, quickRounds: 12, mustReach }, async r => {
  const server = new LoggingServer(r);
  server.work();
  for (let steps = r.pick([1, 2, 6, 12, 16]); steps > 0; steps--) {
    server[r.pick(['restart', 'change', 'change', 'rotate', 'rotate'])]();
    server.work();
  }
  const actual = await planOf(store(r, path.join(work, `periods${r.number}`), server.files));
  assert.equal(actual.queries + actual.ignoredQueries, server.fair.length + server.biased.length);
  if (server.fair.length) await assertEquivalent(r, actual, server.fair);
  else assertBiased(r, actual, ['slow-queries', 'filtered-queries']);
});

// The durations in these files look like a fair sample. `options` are those that the server repeats after a rotation.
const HIDDEN_BIASES = [
  ...[undefined, {}, FAIR_OPTIONS].map(options => ({ options })),
  { isProfile: true },
  ...[undefined, FAIR_OPTIONS, { operationProfiling: { filter: '{"$sampleRate": 0.5}' } }].map(options => ({ options, filter: { op: 'query' } })),
];

generatedTest('a change of the settings also applies to a file that is read before it', { seed: SEED, rounds: HIDDEN_BIASES.length }, async r => {
  const { options, isProfile, filter } = HIDDEN_BIASES[r.number % HIDDEN_BIASES.length], millis = r.pick([1, 4]);
  const entries = drawOperations(r, 'phone', false).map(({ type, command }) =>
    (isProfile ? `${JSON.stringify({ op: type, ns: NS, command, millis })}\n` : logLine(NS, command, { durationMillis: millis })));
  const change = changeLine('app', ...r.shuffle([{ slowms: 100 }, filter ? { slowms: 100, filter } : { slowms: millis }]));
  const files = [write('hidden.log', (options ? optionsLine(options, 'conn3') : '') + entries.join('')), write('change.log', change)];
  assertBiased(r, await planOf(files.flatMap(file => ['--queries', file])), [filter ? 'filtered-queries' : 'slow-queries']);
});

/** Returns the log, an excerpt or the profile in which a server with this role records the operations. */
function record(r, role, operations) {
  const shardVersion = { e: new ObjectId((role === 'shard' ? '1' : '0').repeat(24)) };
  const form = r.pick(['log', 'log', 'excerpt', ...role === 'router' ? [] : ['profile']]), ms = role === 'slow' ? 150 : 0;
  // Only a log that states the member's role can show who has served a read with another preference.
  const modes = role === 'secondary' ? ['secondary', 'secondaryPreferred'] : ['primary'];
  const mode = r.pick(form === 'log' ? [...modes, 'nearest', 'primaryPreferred', 'secondaryPreferred'] : modes);
  const isShard = role === 'shard' || role === 'only shard';
  const commands = operations.map(({ command }) => ({ ...command, $readPreference: { mode }, ...isShard && { shardVersion } }));
  r.note({ role, form, mode, operations: operations.length });
  if (form === 'profile') {
    const entries = commands.map(command => ({ op: command.find ? 'query' : 'command', ns: NS, command, millis: ms }));
    return r.pick([toBson(entries), BSON.EJSON.stringify(entries, null, 2), entries.map(entry => BSON.EJSON.stringify(entry, { relaxed: false })).join('\n')]);
  }
  const states = role === 'router' ? [] : ['SECONDARY', 'PRIMARY', ...role === 'secondary' ? ['SECONDARY'] : []];
  const head = [optionsLine({ ...!ms && FAIR_OPTIONS, ...isShard && { sharding: { clusterRole: 'shardsvr' } } }), ...states.map(stateLine)];
  return [...form === 'log' ? head : [], ...commands.map(command => logLine(NS, command, { durationMillis: ms, ...role === 'router' && { nShards: 1 } }))];
}

const SOURCES = [
  { counted: ['primary', 'primary'] },
  { counted: ['primary', 'secondary', 'secondary'] },
  { counted: ['only shard'] },
  { counted: ['router'], ignored: ['shard', 'shard'] },
  { counted: ['router', 'router'], ignored: ['shard'] },
  { counted: ['shard', 'shard'], bias: 'shard' },
  { counted: ['secondary'], bias: 'secondary' },
];

generatedTest('the sources of several servers count in any order', { seed: SEED, rounds: 21, quickRounds: SOURCES.length, mustReach: ['recommended', 'shard', 'secondary', 'joined'] }, async r => {
  const { counted, ignored = [], bias } = SOURCES[r.number % SOURCES.length], operations = counted.map(() => drawOperations(r, 'customer', false));
  let files = r.shuffle([...counted.map((role, i) => record(r, role, operations[i])),
    ...[...ignored, ...r.chance(0.5) ? ['slow'] : []].map(role => record(r, role, drawOperations(r, 'phone', false)))]);
  const wholeLogs = files.filter(file => Array.isArray(file) && file[0].includes('initandlisten'));
  if (wholeLogs.length > 1 && r.chance(0.6)) {
    files = [wholeLogs.flat(), ...files.filter(file => !wholeLogs.includes(file))];
    r.reach('joined');
  }
  const actual = await planOf(store(r, path.join(work, `sources${r.number}`), files));
  if (bias) assertBiased(r, actual, [bias]);
  else await assertEquivalent(r, actual, operations.flat());
});

generatedTest('operations count alike in every spelling and source', { seed: SEED, rounds: 5, quickRounds: 2 }, async r => {
  const operations = drawVariedOperations(r), recorders = Object.values(RECORDERS);
  const file = recorders[r.number % recorders.length](r.shuffle(operations).map(operation => spellOperation(r, operation)));
  await assertEquivalent(r, await planOf(store(r, path.join(work, `spellings${r.number}`), [file])), operations);
});

const KEY_SPELLINGS = [['{v: 1}', '{"v":1}', "{ 'v' : 1.0 }"], ['{v: "hashed"}', '{"v":"hashed"}', "{ v: 'hashed' }"]], TYPES = Object.keys(VALUE_TYPES);

// A misread value in a dump is another distinct value. In a query, it turns a point into a range, which a hashed key cannot target.
generatedTest('values count alike in every spelling of JSON', { seed: SEED, rounds: TYPES.length, quickRounds: 6 }, async r => {
  const type = TYPES[r.number % TYPES.length], values = times(40, () => VALUE_TYPES[type](r)), spell = document => spellJson(r.spelling, document, { shell: true });
  const documents = generate(i => ({ v: values[i % values.length] }), 2 * values.length);
  const entries = documents.map(({ v }) => ({ op: 'query', ns: NS, command: { find: 'orders', filter: { v: { $gte: v, $lte: v } } }, millis: 0 }));
  async function judge(suffix, dump, queries) {
    const keys = KEY_SPELLINGS.map(spellings => `--shardKey=${NS}=${r.pick(spellings)}`);
    const c = collection(await plan('--shards=16', '--showValues', ...keys, '--dump', write(`${NS}.${suffix}`, dump), '--queries', write(`values.${suffix}`, queries)), NS);
    assert.equal(c.queries, 2 * entries.length);
    return [c.bytes, ...[1, 'hashed'].map(v => candidate(c, { v })).map(x => [x.distinctValues, x.largestValues, x.layouts])];
  }
  r.note({ type });
  const lines = [...entries.map(({ command }) => logLine(NS, command, {}, spell)), ...entries.map(entry => `${spell(entry)}\n`)];
  assert.deepEqual(await judge('json', documents.map(spell).join('\n'), lines.join('')), await judge('bson', toBson(documents), toBson([...entries, ...entries])));
});

generatedTest('queries count alike if each has its own shape', { seed: SEED, rounds: 1, mustReach: ['choice'] }, async r => {
  const operations = times(120, i => ({ type: 'command', command: { find: 'orders', filter: { [i % 2 ? 'customer' : 'phone']: i * 77 % 200 } } }));
  const lines = r.shuffle(operations).map(({ command }, i) => logLine(NS, { ...command, filter: { ...command.filter, [`field${i}`]: { $ne: 1 } } }));
  await assertEquivalent(r, await planOf(['--queries', write('shapes.log', lines.join(''))]), operations);
});

/** Omits the texts and the order of ties, which follow the order of the indexes. */
async function judgeDumps(paths) {
  const { collections } = await plan('--growth=500000', ...paths.flatMap(dump => ['--dump', dump]));
  const describe = x => [JSON.stringify(x.key), [x.distinctValues, x.layouts, kinds(x)]];
  return Object.fromEntries(collections.map(c => [c.ns, [c.documents, c.bytes, c.verdict, Object.fromEntries(c.candidates.map(describe))]]));
}

const dumps = Object.keys(DUMP_PACKINGS).flatMap((_, shift, packings) => Object.keys(DUMP_FORMS).map((form, i) => ({ form, packing: packings[(i + shift) % packings.length] })));

generatedTest('collections count alike in every form of a dump', { seed: SEED, rounds: dumps.length, quickRounds: Object.keys(DUMP_FORMS).length }, async r => {
  const { form, packing } = dumps[r.number % dumps.length], collections = drawCollections(r), folder = path.join(work, `dump${r.number}`);
  r.note({ form, packing, folder });
  for (const { db, name, documents, indexes, options } of collections) {
    writeCollection(`${folder}-plain`, db, name, documents, indexes, options);
    if (form === 'exports') fs.rmSync(`${folder}-plain/${db}/${encodeURIComponent(name)}.metadata.json`);
  }
  const actual = await judgeDumps(DUMP_PACKINGS[packing](folder, writeFiles(r, folder, DUMP_FORMS[form](r, collections))));
  assert.deepEqual(actual, await judgeDumps([`${folder}-plain`]));
  for (const { db, name, documents } of collections) assert.deepEqual(actual[`${db}.${name}`].slice(0, 2), [documents.length, toBson(documents).length]);
});
