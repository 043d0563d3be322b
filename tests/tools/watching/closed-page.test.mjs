// The actions of the live view end with its last page, also without a launcher and while `shardlet watch` is running.
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until } from '../../support/wait.mjs';

const cluster = await Cluster.start({ argv: ['--setParameter', 'enableTestCommands=1'] });
const admin = cluster.client.db('admin'), origin = `http://${cluster.routers[0].hostPort}`;
after(() => cluster.stop());

test('closing the page releases its migration and stops its writer', async () => {
  const [, token] = /name="token" content="(\w+)"/.exec(await (await fetch(origin)).text());
  const act = action => fetch(`${origin}/act?token=${token}`, { method: 'POST', body: JSON.stringify(action) });
  const [stream] = await once(http.get(`${origin}/events?token=${token}`), 'response'), events = [];
  createInterface(stream).on('line', line => line.startsWith('data:') && events.push(JSON.parse(line.slice('data:'.length)))).on('error', () => {});
  await act({ do: 'demo', name: 'walk-migration' });
  const walk = await until(() => events.find(e => e.type === 'walk' && e.step), 'the migration is held');
  await act({ do: 'writer', on: true });
  await until(() => events.some(e => e.type === 'writer' && e.acknowledged), 'the writer has written');
  stream.destroy();

  /** Polls the router as `shardlet watch` does, which keeps its watchers running. */
  const watching = check => async () => await admin.command({ shardletWatch: 1 }) && check();
  const moved = { min: { customerId: walk.min[2] }, shard: walk.to };
  await until(watching(() => cluster.client.db('config').collection('chunks').findOne(moved)), 'the migration has committed');
  await until(watching(async () => (await admin.command({ shardletHold: 1 })).state === 'none'), 'the hold has ended');
  const orders = cluster.client.db('live_view').collection('orders');
  await until(watching(async () => {
    const before = await orders.countDocuments();
    await sleep(500);
    return await orders.countDocuments() === before;
  }), 'the writer has stopped');
});
