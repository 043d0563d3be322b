// The option --regions, and the faults on a region with and without a launcher.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { quickToo } from '../../support/environment.mjs';
import { commandsOn } from '../../support/fault-commands.mjs';
import { Cluster, initiate } from '../../support/manual-cluster.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, shardlet, work, write } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { administer } from '../../support/wire.mjs';

const regionsOf = (members, set) => members.filter(m => m.set === set).map(m => m.region).join();
const primaries = members => members.filter(m => m.state === 'primary');

async function reconfigure(host, change) {
  const client = new MongoClient(`mongodb://${host}/`, { directConnection: true }), admin = client.db('admin');
  const { config } = await admin.command({ replSetGetConfig: 1 });
  change(config);
  await admin.command({ replSetReconfig: { ...config, version: config.version + 1 } }).finally(() => client.close());
}

test('a bad list of regions gets a clear message', quickToo(), async () => {
  for (const [regions, message] of [
    ['us,e u', /--regions: 'e u' cannot name a region/], ['us,', /'' cannot name a region/], ['us,eu,us', /The region us is listed twice/],
    ['a,b,c,d', /There are 4 regions, but a replica set has only 3 members/],
  ]) {
    const { code, stderr } = await shardlet(['up', '--temporary', '--detach', '--port', '0', '--with', `${process.pid}`, '--members', '3', '--regions', regions]);
    assert.match(stderr, message);
    assert.notEqual(code, 0);
  }
});

test('a directory keeps its regions, and the members that a user has moved', async t => {
  const data = ['--data', `${work}/set`], port = `${await reservePorts(5)}`, down = () => shardlet(['down', ...data]);
  t.after(down);
  const up = async (...words) => {
    await down();
    await expectExit(0, ['up', '--detach', '--shards', '0', '--port', port, ...data, ...words]);
    return JSON.parse(await expectExit(0, ['status', '--json', ...data])).members;
  };
  assert.equal(regionsOf(await up('--members', '1'), 'rs0'), '');
  let members = await up('--members', '3', '--config', write('regions.yaml', 'regions: [us, eu]\n'));
  assert.equal(regionsOf(members, 'rs0'), 'us,eu,us');
  await reconfigure(primaries(members)[0].host, config => { config.members[0].tags = { region: 'home', rack: '1' }; });
  // The only member in the first region now lacks entries, so another one must pass them on before it can lead.
  await expectExit(0, ['kill', 'rs0-3', ...data]);
  await administer(primaries(members)[0].host, { insert: 'notes', documents: [{}] });
  members = await up();
  assert.deepEqual([regionsOf(members, 'rs0'), primaries(members)[0].name], ['home,eu,us', 'rs0-3']);
  members = await up('--regions', 'a,b,c');
  assert.equal(regionsOf(members, 'rs0'), 'home,b,c');
  // A move back to the region that an earlier list has dealt must last too.
  await reconfigure(primaries(members)[0].host, config => { config.members[1].tags.region = 'eu'; });
  assert.equal(regionsOf(await up('--members', '4'), 'rs0'), 'home,eu,c,a');
});

test('a member that has missed a new list does not undo a later move', async t => {
  const cluster = new Cluster({ waitsForElections: true });
  t.after(() => cluster.stop());
  const { members } = await cluster.replicaSet('shardd', 'rs0', ['us', 'eu', 'us'].map(region => ({ tags: { region } }))), late = members[2];
  const regionsAt = async ({ port }) => (await administer(port, { replSetGetConfig: 1 })).config.members.map(m => m.tags.region).join();
  const restartWith = async (regions, started) => {
    await Promise.all(members.map(member => member.stop()));
    for (const member of members) member.argv = ['--replSet', 'rs0', '--initiate', members.map(m => m.hostPort).join(), '--regions', regions];
    await Promise.all(started.map(member => member.start()));
  };
  await restartWith('us,eu', members);
  await restartWith('a,b,c', members.slice(0, 2));
  await until(async () => await regionsAt(members[0]) === 'a,b,c');
  await untilNoError(async () => reconfigure((await cluster.primary('rs0')).hostPort, config => { config.members[1].tags.region = 'eu'; }).then(() => true));

  // This member applies both configurations at once.
  await late.start();
  await until(async () => await regionsAt(late) === 'a,eu,c');
  await untilNoError(() => administer(late.port, { replSetStepUp: 1 }));
  await until(async () => await cluster.primary('rs0') === late);
  await sleep(500); // A primary would apply the list within 100 ms.
  assert.equal(await regionsAt(late), 'a,eu,c');
});

test('the faults on a region under a launcher', async t => {
  const cluster = await launchCluster({ shards: 1, members: 3, routers: 2, regions: ['us', 'eu', 'ap'], waitsForElections: true });
  const client = new MongoClient(cluster.uri), events = [];
  t.after(() => client.close().then(() => cluster.stop()));
  cluster.on('event', e => ['leads', 'no primary'].includes(e.event) || events.push(`${e.event} ${e.name}`));
  const expectEvents = async (...expected) => {
    await until(() => events.includes(expected.at(-1)));
    assert.deepEqual(events.splice(0), expected);
  };
  const whole = () => until(async () => {
    const members = await cluster.status();
    return primaries(members).length === 2 && members.every(m => ['primary', 'secondary', 'router'].includes(m.state) && !m.cutFrom);
  });

  await t.test('the tags serve read preferences and write concern modes', async () => {
    const members = await cluster.status(), c = client.db('shop').collection('c');
    assert.deepEqual(['cfg', 'sh1', 'mongos'].map(set => regionsOf(members, set)), ['us,eu,ap', 'us,eu,ap', 'us,eu']);
    assert.deepEqual(primaries(members).map(m => m.region), ['us', 'us']);
    await reconfigure(members.find(m => m.name === 'sh1-1').host, config => { config.settings.getLastErrorModes = { everywhere: { region: 3 } }; });
    await c.insertOne({}, { writeConcern: { w: 'everywhere' } });
    const { queryPlanner } = await client.db('shop').command({ explain: { find: 'c' } }, { readPreference: { mode: 'nearest', tags: [{ region: 'ap' }] } });
    assert.equal(`127.0.0.1:${queryPlanner.winningPlan.shards[0].serverInfo.port}`, members.find(m => m.name === 'sh1-3').host);
    await assert.rejects(client.db('admin').command({ shardletDelay: 'region:eu', millis: 200 }), /cannot delay a region's links/);
    const logs = await expectExit(0, ['logs', 'region:eu', '--port', cluster.port]);
    assert.deepEqual([...new Set(logs.match(/(?<=^\S+ +)\S+/gm))].sort(), ['cfg-2', 'mongos-2', 'sh1-2']);
    await assert.rejects(cluster.kill('region:moon'), /There is no region 'moon'. These exist: region:us, region:eu, region:ap/);
  });

  await t.test('a cut leaves the links inside the region alone', async () => {
    const { assertFormat } = await import('../../support/formats.mjs'); // The quick tests lack its packages.
    const cut = await cluster.cut('region:us');
    assertFormat('Outcome', cut);
    assert.match(cut.text, /^Region us is cut from the other daemons\. cfg-[23] and sh1-[23] are the new primaries\.$/);
    assert.deepEqual((await cluster.status()).find(m => m.name === 'mongos-1').cutFrom.sort(), ['cfg-2', 'cfg-3', 'mongos-2', 'sh1-2', 'sh1-3']);
    await assert.rejects(cluster.cut('region:us'), /Region us is already cut from the other daemons/);
    await assert.rejects(cluster.cut('region:us', { from: 'sh1-1' }), /links inside a region stay as they are/);
    assert.match((await cluster.join()).text, /^The links of region us are repaired\./);
    await cluster.cut('region:us', { from: 'region:eu', for: '300ms' });
    await until(() => events.length >= 4);
    await expectEvents('partitioned region:us', 'reconnected region:us', 'partitioned region:us', 'reconnected region:us');
    await whole();
  });

  await t.test('step-down moves the primaries out', async () => {
    const { region } = primaries(await cluster.status())[0];
    assert.match((await cluster.stepDown(`region:${region}`)).text, /in region \w+ stepped down\. .* the new primar/);
    assert.ok(primaries(await cluster.status()).every(m => m.region !== region));
    await assert.rejects(cluster.stepDown(`region:${region}`), /has no primary/);
    await expectEvents(`stepped down region:${region}`);
  });

  await t.test('two killed regions leave no majority', async () => {
    assert.deepEqual((await cluster.kill('region:eu')).names, ['cfg-2', 'sh1-2', 'mongos-2']);
    assert.equal((await cluster.kill('region:ap', { clean: true })).text, '2 daemons in region ap were shut down. cfg and sh1 have no majority, so they cannot elect a primary.');
    assert.equal(regionsOf(await cluster.status(), 'sh1'), 'us,eu,ap');
    await assert.rejects(client.db('admin').command({ shardletFault: 'kill', what: 'region:us' }), /No router would be left/);
    await cluster.revive('region:ap');
    await cluster.revive('region:eu');
    await expectEvents('killed region:eu', 'stopping region:ap', 'revived region:ap', 'revived region:eu');
    await whole();
  });

  await t.test('each other command, and the end of its time, is one event', async () => {
    await cluster.pause('region:eu', { for: '200ms' });
    await expectEvents('paused region:eu', 'continued region:eu');
    await commandsOn(`mongodb://127.0.0.1:${cluster.port}/`).run('kill region:us --for 200ms'); // That router is in the region.
    await expectEvents('killed region:us', 'revived region:us');
    await whole();
    assert.match((await cluster.stall('region:ap')).text, /^2 members in region ap are stalled\. [^\n]*$/);
    await cluster.continue('region:ap');
    assert.match((await cluster.lag('region:eu', '1s')).text, /^2 members in region eu have a lag of 1000 ms/);
    await cluster.lag('region:eu', 0);
    assert.match((await cluster.restart('region:ap')).text, /^2 daemons in region ap were restarted one at a time in .* are the primaries\.$/);
    await cluster.kill('sh1-3');
    await expectEvents('stalled region:ap', 'continued region:ap', 'lag region:eu', 'lag region:eu', 'stopping region:ap', 'killed sh1-3');
  });

  await t.test('the revival of a cut region names the cut', async () => {
    await cluster.revive('sh1-3');
    await cluster.cut('region:eu');
    await cluster.kill('region:eu');
    assert.match(await expectExit(0, ['revive', 'region:eu', '--port', cluster.port]), /^3 daemons in region eu run again, but some of the region's links are still cut/);
    await cluster.join();
    await whole();
  });

  await t.test('a new shard is dealt out too', async () => {
    await cluster.addShard();
    const members = await cluster.status();
    assert.deepEqual([regionsOf(members, 'sh2'), primaries(members).at(-1).name], ['us,eu,ap', 'sh2-1']);
  });
});

test('the faults on a region without a launcher', async t => {
  const cluster = new Cluster({ waitsForElections: true, argv: ['--setParameter', 'enableTestCommands=1'] });
  t.after(() => cluster.stop());
  const tags = ['us', 'eu', 'us'].map(region => ({ tags: { region } }));
  for (const [kind, name] of [['configsvr', 'cfg'], ['shardd', 'sh1']]) {
    const set = await cluster.members(kind, name, tags);
    await initiate(set.members, set.conf);
  }
  const us = await cluster.router('--region', 'us', '--addShards', cluster.sets.sh1.hosts), eu = await cluster.router('--region', 'eu');
  const client = await us.client(), { run, rejects } = commandsOn(`mongodb://${us.hostPort},${eu.hostPort}/`);
  await until(async () => await client.db('config').collection('mongos').countDocuments({ region: { $exists: true } }) === 2);
  const whole = () => untilNoError(async () => (await run('status')).members.every(m => ['primary', 'secondary', 'router'].includes(m.state)));

  assert.match((await run('cut region:eu')).text, /^Region eu is cut from the other daemons\. cfg-[13] and sh1-[13] are still the primaries\.$/);
  await run('join region:eu');
  await whole();
  assert.deepEqual((await run('step-down region:us')).sets.map(set => set.leads), ['cfg-2', 'sh1-2']);
  await rejects('kill region:eu', /cfg-2 .*kill -KILL.*sh1-2 .*kill -KILL/s);

  // The first router is in the region, so the command must choose the other one to learn the outcome.
  assert.match((await run('kill region:us --for 3s')).text, /^5 daemons in region us were killed for 3 s\. cfg and sh1 have no majority/);
  await whole();
  const paused = await client.db('admin').command({ shardletFault: 'pause', what: 'region:us', for: '300ms' });
  assert.equal(paused.text, '5 daemons in region us are paused for 0.3 s');
  await until(async () => (await administer(us.hostPort, { _shardletFaults: 1 })).halt.fault === 'pause');
  await whole();

  await Promise.all([eu, cluster.sets.sh1.members[1]].map(d => d.stop('SIGKILL')));
  await rejects('revive region:eu', new RegExp(`sh1-2 .*:${eu.port}`, 's'));
  const { members } = JSON.parse((await shardlet(['status', '--json', '--uri', `mongodb://${us.hostPort}/`])).stdout);
  assert.deepEqual(members.filter(m => m.state === 'unreachable').map(m => m.region), ['eu', 'eu']);
});
