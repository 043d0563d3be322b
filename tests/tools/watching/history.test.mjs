// The records of failovers, as a router's live view publishes them.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { has, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const suite = await startForFaults({ shards: 1, members: 3, routers: 2, waitsForElections: true }), { cluster } = suite;
const routers = (await cluster.status()).filter(m => m.state === 'router');
const clients = routers.map(({ host }) => suite.connect(`mongodb://${host}/`));
const events = [];
let stream;
after(() => {
  stream?.destroy();
  return suite.stop();
});

async function openPage() {
  const origin = `http://127.0.0.1:${cluster.port}`;
  const [, token] = /name="token" content="(\w+)"/.exec(await (await fetch(origin)).text());
  [stream] = await once(http.get(`${origin}/events?token=${token}`), 'response');
  createInterface(stream).on('line', line => line.startsWith('data:') && events.push(JSON.parse(line.slice('data:'.length))));
}

const records = () => events.filter(e => e.type === 'history' || e.type === 'router_history')
  .flatMap(e => e.records.map(record => ({ set: e.set, host: e.host, router: e.router, run: e.run, ...record })));
const matching = fields => records().filter(r => Object.entries({ set: 'sh1', ...fields })
  .every(([name, wanted]) => (typeof wanted === 'function' ? wanted(r[name]) : r[name] === wanted)));
const record = fields => until(() => matching(fields)[0], `a record with ${JSON.stringify(fields)}`);
const insert = client => client.db('shop').collection('orders').insertOne({}, { maxTimeMS: 60000 });
const memberIn = (set, state) => until(async () => (await cluster.status()).find(m => m.set === set && m.state === state));
const termOf = async member =>
  (await suite.connect(`mongodb://${member.host}/`, { directConnection: true }).db('admin').command({ replSetGetStatus: 1 })).term;

/** Checks the election of the set's current primary on both sides, and returns its record `won`. */
async function checkElection(set) {
  const primary = await memberIn(set === 'config' ? 'cfg' : set, 'primary'), term = await termOf(primary), own = { set, host: primary.host };
  const won = await record({ ...own, kind: 'won', term });
  has(won, { votes: 2, voters: 3 });
  const vote = { forTerm: term, preVote: undefined };
  const received = await record({ ...own, ...vote, kind: 'vote_received', granted: true, late: undefined });
  const steps = [
    await record({ ...own, ...vote, kind: 'vote_requested', peer: received.peer }),
    await record({ set, host: received.peer, ...vote, kind: 'vote_answered', peer: primary.host, granted: true }),
    received, won,
    await record({ ...own, kind: 'committed', term }),
    await record({ ...own, kind: 'writable', term }),
  ];
  assert.deepEqual(steps.toSorted((a, b) => a.time - b.time), steps);
  return won;
}

test('a page that opens after a kill receives the failover from the members and both routers', quickToo(), async () => {
  for (const client of clients) await insert(client);
  const old = await memberIn('sh1', 'primary');
  const { operationTime } = await clients[1].db('shop').command({ insert: 'orders', documents: [{}] });
  await suite.shardlet('kill', old.name);
  await Promise.all(clients.map(insert));
  await openPage();
  const won = await checkElection('sh1');
  await record({ kind: 'connection_refused', peer: old.host });
  await record({ kind: 'last_append', host: won.host, peer: old.host });
  const write = await record({ kind: 'last_write', peer: old.host, ts: ts => ts?.[0] === operationTime.t && ts[1] === operationTime.i });
  assert.ok(write.sentAgo > write.repliedAgo);
  await until(() => new Set(matching({ kind: 'primary_found', peer: won.host }).map(r => r.router)).size === 2);
  await record({ kind: 'primary_found', router: write.router, peer: won.host, term: won.term });
  await suite.shardlet('revive', old.name);
  await record({ kind: 'caught_up', host: old.host, peer: won.host, entries: n => n > 0 });
  const { state } = events.findLast(e => e.type === 'history' && e.host === old.host);
  assert.deepEqual(state.terms.at(-1), [won.last + 1, won.term]);
  assert.equal(state.members.length, 3);
});

test('a paused primary is noticed by its silence, and reports its own gap', async () => {
  const old = await memberIn('sh1', 'primary'), oldTerm = await termOf(old);
  await insert(clients[0]);
  process.kill(old.pid, 'SIGSTOP');
  try {
    await insert(clients[0]);
  } finally {
    process.kill(old.pid, 'SIGCONT');
  }
  await record({ kind: 'stepped_down', host: old.host, oldTerm });
  await checkElection('sh1');
  await record({ kind: 'timeout', peer: old.host, reason: 'silence', term: oldTerm });
  await record({ kind: 'stood_still', host: old.host, role: 'primary', term: oldTerm });
  await record({ kind: 'primary_lost', peer: old.host });
});

test('a step-down of the config servers is recorded as a transfer', quickToo(), async () => {
  const old = await memberIn('cfg', 'primary');
  await suite.connect(`mongodb://${old.host}/`, { directConnection: true }).db('admin').command({ replSetStepDown: 10, secondaryCatchUpPeriodSecs: 9 });
  const won = await checkElection('config');
  await record({ set: 'config', kind: 'transfer', host: old.host, peer: won.host, reason: 'step_down' });
  await record({ set: 'config', kind: 'transfer_received', host: won.host, peer: old.host, accepted: true });
  await record({ set: 'config', kind: 'stepped_down', host: old.host, reason: 'transfer' });
});

test('no record is published twice, and shardletWatch returns the past ones', async () => {
  const all = records(), reply = await clients[routers.findIndex(r => r.host.endsWith(`:${cluster.port}`))].db('admin').command({ shardletWatch: 1 });
  assert.equal(new Set(all.map(r => `${r.run} ${r.n}`)).size, all.length);
  const types = reply.events.toString().trim().split('\n').map(line => JSON.parse(line).type);
  assert.ok(types.includes('history') && types.includes('router_history'));
});

test('ordinary writes add no record, and the command accepts any cursor', quickToo(), async () => {
  await insert(clients[0]);
  const member = await suite.member('sh1', 'primary'), ask = fields => member.db('admin').command({ _shardletHistory: 1, ...fields });
  const first = await ask({}), cursor = { run: first.run, after: first.records.at(-1).n };
  for (let i = 0; i < 20; i++) await insert(clients[0]);
  const next = await ask(cursor);
  assert.ok(next.state.last >= first.state.last + 20);
  assert.deepEqual(next.records.filter(r => !['stood_still', 'append_sent', 'append_acknowledged', 'vote_received', 'stale_append'].includes(r.kind)), []);
  for (const odd of [{ ...cursor, run: 'another' }, { run: 7, after: 'x' }, { ...cursor, after: -1 }])
    assert.deepEqual((await ask(odd)).records[0], first.records[0]);
});
