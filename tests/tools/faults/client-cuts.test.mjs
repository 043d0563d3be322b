// Cuts between a daemon and its applications, on a replica set that was started by hand.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { commandsOn } from '../../support/fault-commands.mjs';
import { newStableCluster, primaryOf, startSet } from '../../support/replica-set.mjs';
import { until, untilNoError, within } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';

const hangs = async promise => assert.equal(await within(150, promise, 'hangs'), 'hangs');

test('a replica set without a launcher', async t => {
  const members = await startSet(newStableCluster(t), [{}, {}, {}], ['--setParameter', 'enableTestCommands=1']);
  const primary = await primaryOf(members), uri = `mongodb://${members.map(member => member.hostPort)}/?replicaSet=set`;
  const { run, rejects } = commandsOn(uri);
  const connect = (owner, appName, options) => {
    const client = new MongoClient(uri, { appName, retryWrites: false, ...options });
    owner.after(() => client.close());
    return client.db('app');
  };
  const other = connect(t, 'other'), stored = _id => other.collection('c').countDocuments({ _id });
  const fault = (shardletFault, what, more) => other.admin().command({ shardletFault, what, ...more });
  const state = (member = primary) => send(member.port, { _shardletFaults: 1, $db: 'admin' });

  await t.test('a silent cut delays requests and replies until the repair', async t => {
    const shop = connect(t, 'shop').collection('c');
    await fault('stall', 'set-primary');
    const running = shop.insertOne({ _id: 'running' });
    await until(async () => (await other.admin().command({ currentOp: 1, 'command.insert': 'c' })).inprog.length);
    await shop.findOne();
    await run('cut set-primary --from app:shop');
    assert.deepEqual((await state()).clientCuts, [{ app: 'shop', close: false }]);
    assert.match((await run('continue')).text, /no longer stalled/);
    await until(() => stored('running'));
    const waiting = ['pooled', 'new'].map(_id => shop.insertOne({ _id }));
    await hangs(Promise.race([running, ...waiting]));
    assert.equal(await stored({ $in: ['pooled', 'new'] }), 0);
    await run('join');
    await Promise.all([running, ...waiting]);
  });

  await t.test('a write is applied after the repair although its client has left', async t => {
    for (const bytes of [1, 400000]) {
      const shop = connect(t, 'shop', { socketTimeoutMS: 300 }).collection('c');
      await untilNoError(() => shop.find({ _id: 0 }).toArray());
      await fault('cut', 'set', { from: 'app:shop' });
      await assert.rejects(shop.insertOne({ _id: bytes, text: 'x'.repeat(bytes) }), { name: 'MongoNetworkTimeoutError' });
      assert.equal(await stored(bytes), 0);
      await fault('join', 'set', { from: 'app:shop' });
      await until(() => stored(bytes));
    }
  });

  await t.test('handshakes that give up leave no connections behind', async t => {
    const ATTEMPTS = 12, open = async () => (await other.admin().serverStatus()).connections.current;
    await fault('cut', 'set', { from: 'app:shardlet' });
    const before = await open(), options = { connectTimeoutMS: 100, serverSelectionTimeoutMS: 200 };
    await Promise.all(Array.from({ length: ATTEMPTS }, () => assert.rejects(connect(t, 'shardlet', options).admin().ping())));
    await until(async () => await open() < before + ATTEMPTS / 2);
    await fault('join', 'set', { from: 'clients' });
  });

  await t.test('a closing cut of the primary spares secondary reads', async t => {
    const shop = connect(t, 'shop', { serverSelectionTimeoutMS: 300 });
    await untilNoError(() => shop.client.connect()); // an operation does not connect again after a failed attempt
    await shop.admin().command({ shardletFault: 'cut', what: 'set-primary', from: 'clients', close: true });
    await assert.rejects(shop.collection('c').insertOne({ _id: 'closed' }));
    await assert.rejects(send(primary.port, { ping: 1, $db: 'admin' }));
    await untilNoError(() => shop.collection('c').find({ _id: 0 }, { readPreference: 'secondaryPreferred' }).toArray());
    await run('join set-primary');
    assert.equal(await stored('closed'), 0);
  });

  await t.test('the daemons end their faults by themselves', async () => {
    const faults = [['delay', { duration: 2, jitter: 1 }], ['lag', { duration: 1 }], ['stall'], ['cut', { from: 'app:x' }], ['cut', { from: primary.hostPort }]];
    const secondary = members.find(member => member !== primary);
    const injectAll = async options => {
      for (const [name, more] of faults) await fault(name, secondary.hostPort, { ...more, ...options });
    };
    await injectAll({ for: '10m' });
    assert.deepEqual((await state(secondary)).timers.map(timer => timer.fault), faults.map(([name]) => name));
    await injectAll();
    assert.equal((await state(secondary)).timers, undefined);
    await injectAll({ for: 50 });
    await fault('cut', secondary.hostPort, { for: 50 });
    await untilNoError(async () => {
      const now = await state(secondary);
      return !(now.timers || now.stalled || now.clientCuts || now.jitterMs || +now.delayMs || +now.lagMs || now.cutFrom.length);
    });
  });

  await t.test('jitter shortens some delays and lengthens others', async () => {
    await run('delay set-primary 1ms --jitter 60m');
    let answered = 0;
    const pings = Array.from({ length: 40 }, () => send(primary.port, { ping: 1, $db: 'admin' }).then(() => answered++));
    await until(() => answered);
    await hangs(Promise.all(pings));
    await run('delay set 0');
    await Promise.all(pings);
  });

  await t.test('requests that cannot work say why', async () => {
    await rejects('hold migration cloning', /needs a sharded cluster/);
    await rejects('kill set-primary', /no launcher/);
    for (const [name, more, message] of [
      ['join', { for: 5 }, /no option 'for'/], ['cut', { for: 0 }, /from 1ms/], ['cut', { close: true }, /requires a cut from/],
      ['cut', { from: 'app:' }, /appName/], ['lag', { duration: 5, jitter: 1 }, /no option 'jitter'/], ['delay', { duration: 0, for: 5 }, /ends the fault/],
      ['delay', { duration: 5, from: 'clients' }, /takes daemons or a region/], ['continue', { duration: 5 }, /no option 'duration'/], ['join', { from: 'app:y' }, /no cut/],
    ]) await assert.rejects(fault(name, 'set', more), message);
  });

  await t.test('a primary reports its own step-down', async () => {
    const { names, leads } = await fault('step-down', 'set');
    assert.ok(leads && leads !== names[0]);
    await run('cut set --from app:x --for 60m');
    await primary.stop('SIGTERM'); // the timer must not delay the shutdown
  });
});
