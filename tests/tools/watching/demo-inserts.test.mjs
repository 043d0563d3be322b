// The demonstrations of shard keys store and count each insert once, also if a primary dies meanwhile.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { History } from '../../../common/tools/live_view/page/state.js';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until } from '../../support/wait.mjs';

const cluster = await Cluster.start({ shards: 1 }), origin = `http://${cluster.routers[0].hostPort}`;
after(() => cluster.stop());

test('the inserts of a demonstration continue after a crash of the shard', async t => {
  const [, token] = /name="token" content="(\w+)"/.exec(await (await fetch(origin)).text());
  const [stream] = await once(http.get(`${origin}/events?token=${token}`), 'response'), events = [];
  t.after(() => stream.destroy());
  createInterface(stream).on('line', line => line.startsWith('data:') && events.push(JSON.parse(line.slice('data:'.length)))).on('error', () => {});
  await fetch(`${origin}/act?token=${token}`, { method: 'POST', body: JSON.stringify({ do: 'demo', name: 'increasing' }) });
  await until(() => events.some(e => e.demo?.startsWith('insert ')), 'the first insert');

  // The pause leaves an insert without a reply, so that the crash interrupts it.
  const [shard] = cluster.sets.sh1.members;
  shard.signal('SIGSTOP');
  await until(() => events.some(e => e.type === 'rate' && e.waiting.length), 'an insert waits');
  await shard.stop('SIGKILL');
  await shard.start();

  assert.equal((await until(() => events.find(e => e.type === 'demo' && e.state !== 'begins'), 'the end')).error, null);
  const history = new History(), customers = Array.from({ length: 400 }, (_, i) => 601 + i);
  for (const event of events) history.add(event);
  const stored = await cluster.client.db('live_view').collection('orders').find({ customerId: { $gt: 600 } }).sort({ customerId: 1 }).toArray();
  assert.deepEqual(stored.map(order => order.customerId), customers);
  assert.deepEqual(history.moment(Infinity).run.evidence.inserts.map(insert => insert.customer), customers);
});
