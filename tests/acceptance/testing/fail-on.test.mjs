// Checks which findings fail which run. A mock router supplies the findings, because no single application causes all kinds.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { after, test } from 'node:test';
import { BSON } from 'mongodb';
import { shardlet, write } from '../../support/program.mjs';

// Users' jobs depend on these lists. A new kind belongs in BY_NAME, and no kind may change its list.
const IN_ALL = ['rejected', 'retry-differs', 'outside-transaction', 'parallel-in-transaction', 'not-retried', 'duplicate-id',
  'unique-index-conflict', 'not-shardable', 'shard-key-update', 'unstable-paging', 'broadcast-write', 'cross-shard-transaction',
  'broadcast-read', 'monotonic-key', 'low-cardinality-key'];
const BY_NAME = ['duplicated-insert', 'stale-read'];
const ALWAYS = ['unhandled-error'];
const OF_TRANSACTIONS = ['retry-differs', 'outside-transaction', 'parallel-in-transaction'];

const finding = (kind, fields) => ({ id: kind, kind, ns: 'shop.orders', method: 'find', shape: {}, count: 1, ...fields });
const ids = findings => findings.map(f => f.id).sort();
const ordinary = [...IN_ALL, ...BY_NAME, ...ALWAYS].map(kind => finding(kind));
const requests = ['rejected', 'unique-index-conflict'].map(kind => finding(kind, { id: `request ${kind}`, check: 'rejected-request' }));
const conditional = [
  finding('rejected', { cause: 'profiler' }),
  finding('broadcast-write', { method: 'deleteMany', newlyCounted: 1 }),
  finding('not-retried', { cause: 'transaction', newlyCounted: 1 }),
  ...OF_TRANSACTIONS.map(kind => finding(kind, { newlyCounted: 1 })),
];

const OP_MSG = 2013, BODY_OFFSET = 21;
let served;
const router = net.createServer(socket => {
  let pending = Buffer.alloc(0);
  socket.on('error', () => {}).on('data', data => {
    pending = Buffer.concat([pending, data]);
    if (pending.length < BODY_OFFSET || pending.length < pending.readInt32LE(0)) return;
    const fields = pending.includes('shardletReport') ? served : { isWritablePrimary: true, msg: 'isdbgrid', maxWireVersion: 25 };
    const reply = Buffer.concat([Buffer.alloc(BODY_OFFSET), BSON.serialize({ ...fields, ok: 1 })]);
    [reply.length, 0, pending.readInt32LE(4), OP_MSG].forEach((value, i) => reply.writeInt32LE(value, 4 * i));
    pending = Buffer.alloc(0);
    socket.write(reply);
  });
}).listen(0, '127.0.0.1');
await once(router, 'listening');
after(() => router.close());

async function report(findings, words = [], fields = {}) {
  served = { operations: 1, collections: [], findings, ...fields };
  const { code, stdout, stderr } = await shardlet(['report', '--json', '--uri', `mongodb://127.0.0.1:${router.address().port}`, ...words]);
  assert.ok(stdout, stderr);
  const result = JSON.parse(stdout);
  assert.equal(code, result.findings.some(f => f.fails) ? 1 : 0, stderr);
  return result;
}

const failing = async (...args) => ids((await report(...args)).findings.filter(f => f.fails));
const baseline = contents => `--baseline=${write('baseline.json', JSON.stringify(contents))}`;

test('each word of --failOn keeps its released selection', async () => {
  const all = [...ordinary, ...requests, finding('kind-of-a-newer-router')];
  const selections = [
    ['all', IN_ALL], ['rejected-request', ids(requests)], ['all,stale-read', [...IN_ALL, 'stale-read']], ['unhandled-error', []],
    ...[...IN_ALL, ...BY_NAME].map(kind => [kind, [kind]]),
  ];
  assert.deepEqual(await failing(all), ALWAYS);
  for (const [word, selected] of selections) assert.deepEqual(await failing(all, ['--failOn', word]), [...selected, ...ALWAYS].sort(), word);
});

test('a baseline accepts its findings, and the kinds that it could not contain', async () => {
  const all = [...ordinary, ...requests], everything = `--failOn=all,rejected-request,${BY_NAME}`;
  assert.deepEqual(await failing(all, [everything, baseline(await report(all))]), []);
  assert.deepEqual(await failing(all, [everything, baseline(await report([]))]), ids(all));
  assert.deepEqual(await failing(all, [everything, baseline({ findings: [] })]), ids(all).filter(id => !OF_TRANSACTIONS.includes(id)));
  assert.deepEqual(await failing(all, [everything, baseline({ findings: [], kinds: ['rejected'] })]),
    ['rejected', ...BY_NAME, ...ALWAYS, ...ids(requests)].sort());
});

test('some findings need a baseline, a plain set or the fault "conflicts"', async () => {
  assert.deepEqual(await failing(conditional, ['--failOn=all']), []);
  assert.deepEqual(await failing(conditional, ['--failOn=all', baseline(await report([]))]), ids(conditional));
  for (const fields of [{ topology: 'replicaSet' }, { chaos: { counts: { conflicts: 0 } } }])
    assert.deepEqual(await failing(conditional, ['--failOn=all'], fields), ids(conditional));
});

test('a report lists the kinds of its topology', async () => {
  assert.deepEqual((await report([])).kinds.sort(), ids(ordinary));
  assert.deepEqual((await report([], [], { topology: 'replicaSet' })).kinds, [...OF_TRANSACTIONS, 'not-retried', 'stale-read', ...ALWAYS]);
});

/** Returns the cells of the table in a section of the manual, starting with the header. */
function tableOf(heading) {
  const page = fs.readFileSync(new URL('../../../deploy/docs/reference/report.md', import.meta.url), 'utf8');
  const lines = page.split(`# ${heading}\n`)[1].split('\n#')[0].split('\n').filter(line => /^\| [^-]/.test(line));
  return lines.map(line => line.replaceAll('`', '').split('|').slice(1, -1).map(cell => cell.trim()));
}

test('the tables of the manual agree with the program', async () => {
  const { kinds } = await report([]), [[, ...runs], ...rows] = tableOf('Which findings fail a run');
  assert.deepEqual(tableOf('Findings').slice(1).map(([kind]) => kind), kinds);
  const named = rows.flatMap(([subject]) => subject.split(', '));
  const groups = {
    'A rejected request': requests,
    'A conditional finding in a lenient run': conditional,
    'Any other finding': kinds.filter(kind => !named.includes(kind)).map(kind => finding(kind)),
  };
  assert.deepEqual(named.filter(name => !kinds.includes(name)), Object.keys(groups));
  for (const [subject, ...results] of rows) {
    const findings = groups[subject] ?? subject.split(', ').map(kind => finding(kind));
    for (const [i, run] of runs.entries()) {
      const words = run === 'No --failOn' ? [] : run.replace('KIND', findings.map(f => f.kind).join()).split(' ');
      assert.deepEqual(await failing(findings, words), { Fails: ids(findings), Passes: [] }[results[i]], `${subject}: ${run}`);
    }
  }
});

test('the help lists the kinds that --reject accepts and that --failOn all omits', async () => {
  const { kinds } = await report([]), help = (await shardlet(['test', '--help'])).stdout.replace(/\s+/g, ' ');
  const listAfter = (text, start) => text.split(start)[1].split('.')[0].split(/, | and /).sort();
  const { stderr } = await shardlet(['test', '--reject', 'stale-read', '--', 'true']);
  assert.deepEqual(['all', ...listAfter(help, 'fail immediately: ')], listAfter(stderr, 'accepts: '));
  const selected = await failing(kinds.map(kind => finding(kind)), ['--failOn=all']);
  assert.deepEqual(listAfter(help, 'every kind except '), [...kinds.filter(kind => !selected.includes(kind)), 'rejected-request'].sort());
});
