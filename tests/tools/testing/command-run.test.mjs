// The warnings of `shardlet test`, and its idle cluster. wrapper.test.mjs has its exit codes and its environment.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { root, slowOnly, timedOnly } from '../../support/environment.mjs';
import { allowExit } from '../../support/outcome.mjs';
import { expectExit, program, shardlet, start, write } from '../../support/program.mjs';

const small = ['test', '--shards', '1'];

test('an unused cluster causes a warning', async () => {
  const { stderr } = await shardlet([...small, '--', 'true']);
  assert.match(stderr, /no operation reached the cluster/);
});

test('report --failOn does not pass on a cluster that records nothing', async () => {
  const cluster = await launchCluster({ shards: 1 });
  await assert.rejects(cluster.report({ failOn: 'all' }), /Recording is off/);
  await cluster.stop();
});

test('a daemon that exited causes a warning', async () => {
  const script = `pid=$(cat "$SHARDLET_CLUSTER/sh1.pid"); echo $pid; kill $pid; while kill -0 $pid 2>/dev/null; do sleep 0.02; done; kill -9 $$`;
  const { stdout, stderr } = await shardlet([...small, '--', 'sh', '-c', script]);
  allowExit(new RegExp(`pid ${parseInt(stdout)}\\) exited with code 0$`));
  assert.match(stderr, /sh1 exited while the command ran/);
});

test('a daemon that kill --clean has shut down causes no warning', async () => {
  const { stdout, stderr } = await shardlet([...small, '--', 'sh', '-c', '"$SHARDLET" kill sh1 --clean']);
  assert.match(stdout, /sh1 was shut down/);
  assert.doesNotMatch(stderr, /exited while the command ran/);
});

for (const [options, faults] of [
  [[], ['delay sh1 10m', 'pause sh1']],
  [[], ['cut mongos --from sh1', 'pause mongos']],
  [['--realistic', '--members', '1'], ['kill cfg']],
]) {
  test(`a suite that ends after ${faults.join(' and ')} gets its report`, slowOnly(), async () => {
    write('leave-faults.mjs', `import { execSync } from 'node:child_process';
      import { MongoClient } from 'mongodb';
      await new MongoClient(process.env.MONGODB_URI).db('shop').collection('items').insertOne({ _id: 1 });
      for (const fault of process.argv.slice(2)) execSync('"$SHARDLET" ' + fault);
      process.exit(0);`);
    const words = [...small, ...options, '--json', '--', process.execPath, 'leave-faults.mjs', ...faults];
    const { code, stdout, stderr } = await start(program, words, { timeout: 60000, killSignal: 'SIGKILL' }).done;
    assert.equal(code, 0, stderr);
    assert.deepEqual(JSON.parse(stdout).collections.map(({ ns, key }) => [ns, key]), [['shop.items', { _id: 'hashed' }]]);
  });
}

test('the idle members of a chaos run wake up rarely, and still fail over', timedOnly('it depends on time'), async () => {
  write('idle.mjs', `import fs from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { MongoClient } from 'mongodb';
    import { Cluster } from '${root}/deploy/npm/index.mjs';
    const cluster = await Cluster.current(), client = new MongoClient(cluster.uri), items = client.db('shop').collection('items');
    const pids = (await cluster.status()).filter(member => member.set === 'sh1').map(member => member.pid);
    const wakeUps = () => pids.reduce((sum, pid) => sum + Number(/^voluntary\\D*(\\d+)/m.exec(fs.readFileSync('/proc/' + pid + '/status', 'utf8'))[1]), 0);
    let lowest = Infinity;
    for (let round = 0; round < 10 && lowest >= 60; round++) {
      const start = performance.now(), before = wakeUps();
      await sleep(1000);
      lowest = Math.min(lowest, (wakeUps() - before) * 1000 / (performance.now() - start));
    }
    for (let _id = 0; _id < 20; _id++) await items.insertOne({ _id });
    await client.close();
    console.log('wake-ups per second:', lowest);`);
  const output = await expectExit(0, ['test', '--shards', '1', '--chaos=failovers', '--seed', '1', '--', process.execPath, 'idle.mjs']);
  // With the default periods, the three members wake up more than 100 times a second.
  assert.ok(Number(/per second: (.*)/.exec(output)[1]) < 60, output);
  assert.match(output, /\d+ failovers?\. No error reached/);
});
