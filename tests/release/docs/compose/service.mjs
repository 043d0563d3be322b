// Checks the compose service `shardlet`. The cases share one cluster, and each leaves it healthy.
import assert from 'node:assert/strict';
import { until, untilNoError } from '../../../support/wait.mjs';
import { clone, cluster, DAEMONS, port, primaryOf, resources, run, shardlet, untilDaemon, untilHealthy, writeSettings } from './project.mjs';
import { engineCases, restartCases } from './restarts.mjs';
import { Terminal } from './terminal.mjs';

const routers = [`${cluster}-mongos1`, `${cluster}-mongos2`], network = `${cluster}_default`;

const mongosh = (script, host = routers[0]) => run(`docker compose run --rm shell --host ${host} --eval "${script}"`);
const fault = async words => JSON.parse(await shardlet(`${words} --json`));
const inspect = async (...names) => JSON.parse(await run(`docker inspect ${names.join(' ')}`));

/** Returns the docker commands that a command prints when it fails. */
const adviceFor = async words => (await shardlet(words, { fails: true })).match(/(?<=^ {2})docker .*/gm);

async function followAdvice(words, expected) {
  assert.equal((await adviceFor(words))[0], expected);
  await run(expected);
}

/** Calls `action` while `watch --write` runs, and then checks the writes. `action` gets a function that waits for more writes. */
async function whileWriting(action) {
  const terminal = new Terminal('docker compose run --rm shardlet watch --write');
  const writesContinue = async () => {
    terminal.skip();
    // The first report can include earlier writes.
    for (let i = 0; i < 2; i++) await terminal.expect(/writes +[1-9][\d,]*\/s/);
  };
  try {
    await writesContinue();
    await action(writesContinue);
    assert.equal(await terminal.interrupt(), 0);
    await terminal.expect(/writes were acknowledged, and none is lost/);
  } finally {
    terminal.close();
  }
}

const cases = {
  async 'up starts only the daemons, and the earlier commands still work'() {
    assert.equal(resources().containers.length, DAEMONS);
    assert.match(await shardlet(''), /Run a cluster:/);
    assert.match(await mongosh('rs.status().set', 'sh2b'), /^sh2$/m);
    for (const service of ['mongos1', 'sh1a', 'cfg1']) assert.match(await run(`docker exec ${cluster}-${service} shardlet status`), /\(sh2\) +primary/);
  },

  async 'the service has no mount and no health check, and leaves nothing behind'() {
    const before = resources();
    await whileWriting(async () => {
      const [{ Mounts, State }] = await inspect(resources().containers.find(id => !before.containers.includes(id)));
      assert.deepEqual([Mounts.filter(mount => mount.Type !== 'tmpfs'), State.Health], [[], undefined]);
    });
    await until(() => resources().containers.length === DAEMONS);
    assert.match(await mongosh('db.getMongo().getDBNames().join()'), /^admin,config$/m);
  },

  async 'delayed members are healthy, also after a restart of their containers'() {
    const primary = await primaryOf('sh1'), delayed = ['a', 'b', 'c'].map(letter => `${cluster}-sh1${letter}`).filter(name => name !== primary);
    const configure = fields => mongosh(`const config = rs.conf();
      for (const member of config.members) if (member.host !== db.hello().me) Object.assign(member, ${fields});
      rs.reconfig(config)`, primary);
    await configure('{priority: 0, secondaryDelaySecs: 3600}');
    await mongosh('db.delayed.insertOne({}, {writeConcern: {w: 1}})', primary);
    await run(`docker restart ${delayed[0]}`);
    await until(async () => (await inspect(...delayed)).every(({ State }) => State.Health.Status === 'healthy'));
    await untilHealthy();
    for (const name of delayed) assert.match(await mongosh("db.getMongo().setReadPref('nearest'); db.delayed.countDocuments()", name), /^0$/m);
    await configure('{priority: 1, secondaryDelaySecs: 0}');
    await mongosh('db.dropDatabase()', primary);
  },

  async 'a target is a service, a container or a role'() {
    const forms = [name => name.slice(`${cluster}-`.length), name => name, (_, role) => `sh1-${role}`];
    for (const form of forms) {
      const former = await primaryOf('sh1'), { leads } = await fault(`step-down ${form(former, 'primary')}`);
      assert.notEqual(leads, former);
      await untilDaemon(leads, d => d.state === 'primary');
      const primary = form(leads, 'primary');

      const [late] = (await fault(`lag ${form(former, 'secondary')} 5s`)).names;
      await untilDaemon(late, d => d.state === 'secondary' && d.lagMs === 5000);
      await fault('lag sh1 0');
      await fault(`delay ${primary} 200ms`);
      await untilDaemon(leads, d => d.delayMs === 200);
      await fault(`delay ${primary} 0`);

      await fault(`cut mongos2 --from ${primary}`);
      await untilDaemon(leads, d => d.cutFrom?.length === 1);
      await fault(`join ${primary} --from mongos2`);
      await untilHealthy();
      await fault(`cut ${primary}`);
      await untilDaemon(leads, d => d.state === 'cut off');
      await fault('join');
      await untilHealthy();
    }
  },

  async 'join repairs the cuts of all routers and config servers after the routers have restarted'() {
    for (const cuts of [['mongos'], ['cfg'], ['mongos', 'cfg'], ['mongos --from cfg']]) {
      for (const target of cuts) await fault(`cut ${target}`);
      await run(`docker restart ${routers.join(' ')}`);
      await fault('join');
      await untilHealthy();
    }
  },

  async 'watch survives the failure of either router'() {
    const faults = [['kill', 'start'], ['pause', 'unpause'], [`network disconnect ${network}`, `network connect ${network}`]];
    await whileWriting(async writesContinue => {
      for (const [inject, repair] of faults) {
        for (const router of routers) {
          await run(`docker ${inject} ${router}`);
          await writesContinue();
          await fault('delay sh1 0');
          await run(`docker ${repair} ${router}`);
          await untilHealthy();
        }
      }
    });
  },

  async 'the printed docker commands kill, revive, pause and continue their targets'() {
    for (const [target, name] of [['sh2-primary', await primaryOf('sh2')], ['mongos1', routers[0]], [`${cluster}-cfg2`, `${cluster}-cfg2`]]) {
      await followAdvice(`kill ${target}`, `docker kill ${name}`);
      await followAdvice('revive', `docker start ${name}`);
      await untilHealthy();
      await followAdvice(`pause ${name}`, `docker pause ${name}`);
      await followAdvice('continue', `docker unpause ${name}`);
      await untilHealthy();
    }
    await run(`docker kill -s STOP ${cluster}-sh1b`);
    await run((await adviceFor('continue sh1b'))[1]);
    await run(`docker network disconnect ${network} ${cluster}-sh1b`);
    assert.match(await shardlet('revive sh1b', { fails: true }), /docker network connect/);
    await run(`docker network connect ${network} ${cluster}-sh1b`);
  },

  ...restartCases,
  ...(process.env.RESTART_ENGINE ? engineCases : {}),

  async 'kill --for, pause --for and restart need no Docker, and docker kill -s STOP still works afterwards'() {
    const { containers } = resources(), startTimes = async () => (await inspect(...containers)).map(container => container.State.StartedAt);
    const before = await startTimes();
    await whileWriting(async writesContinue => {
      for (const words of ['kill sh1-primary --for 5s', 'pause sh2-primary --for 5s', 'kill sh1-primary --clean --for 5s']) {
        const { names: [name] } = await fault(words);
        await until(async () => await primaryOf(words.match(/sh\d/)[0]) !== name, `the successor of ${name}`);
        await untilHealthy();
      }
      await fault('kill mongos1 --for 2s');
      await untilHealthy();
      assert.equal((await fault('restart')).names.length, DAEMONS);
      await writesContinue();
    });
    assert.deepEqual(await startTimes(), before);
    await run(`docker kill -s STOP ${cluster}-sh1b`);
    await untilDaemon(`${cluster}-sh1b`, d => d.state === 'unresponsive');
    await run(`docker kill -s CONT ${cluster}-sh1b`);
    await untilHealthy();
  },

  async 'add-shard and remove-shard use the third replica set'() {
    assert.match(await shardlet('add-shard', { fails: true }), /--profile sh3 up/);
    await run('docker compose --profile sh3 up -d --wait');
    assert.equal((await fault('add-shard')).shard, 'sh3');
    await mongosh("sh.enableSharding('drained', 'sh1'); sh.shardCollection('drained.c', {_id: 1}); sh.moveRange('drained.c', 'sh3', {_id: 0})");
    assert.equal((await fault('remove-shard sh3')).state, 'completed');
    await run(`docker rm -f ${['a', 'b', 'c'].map(letter => `${cluster}-sh3${letter}`).join(' ')}`);
    await run(`docker volume rm ${['a', 'b', 'c'].map(letter => `${cluster}_sh3${letter}`).join(' ')}`);
    await untilHealthy();
  },

  async '--uri works on the host through either published port'() {
    await run(`docker cp ${routers[0]}:/usr/lib/shardlet ${clone}/copy`);
    const program = `${clone}/copy/lib/ld.so --library-path ${clone}/copy/lib ${clone}/copy/bin/shardlet`;
    for (const published of [port, port + 1]) {
      const onHost = (words, options) => run(`${program} ${words} --uri mongodb://127.0.0.1:${published}/`, options);
      assert.match(await onHost('step-down sh2'), /became the primary/);
      await onHost('cut sh1c');
      await untilNoError(async () => /sh1c \(sh1\) +cut off/.test(await onHost('status')));
      await onHost('cut mongos');
      await onHost('join');
      assert.match(await onHost('kill sh1c', { fails: true }), new RegExp(`docker kill ${cluster}-sh1c`));
      await untilHealthy();
    }
  },

  // In the tutorial, the requests of `watch` wake the range deleter.
  async "an idle shard takes a range back as soon as the orphans' delay is lowered"() {
    await mongosh("sh.enableSharding('test', 'sh1'); sh.shardCollection('test.c', {_id: 1}); db.c.insertOne({_id: 1}); sh.moveRange('test.c', 'sh2', {_id: 0})");
    await mongosh('db.adminCommand({setParameter: 1, orphanCleanupDelaySecs: 0})', await primaryOf('sh1'));
    await mongosh("sh.moveRange('test.c', 'sh1', {_id: 0})");
  },

  async 'with REALISTIC=1, a stopped member is quiescent, and the routers need a config server'() {
    writeSettings({ REALISTIC: 1 });
    await run('docker compose up -d --wait');
    await untilHealthy();
    const primary = await primaryOf('sh1'), stop = run(`docker stop --time 30 ${primary}`);
    await untilDaemon(primary, d => d.state === 'stopping');
    await mongosh("db.quiescent.insertOne({_id: 'stored'})");
    await stop;
    assert.equal((await inspect(primary))[0].State.ExitCode, 0);
    await run(`docker start ${primary}`);
    await untilHealthy();

    const configServers = [1, 2, 3].map(n => `${cluster}-cfg${n}`).join(' ');
    const read = () => mongosh('try { db.quiescent.find().maxTimeMS(2000).next()._id } catch (error) { error.codeName }');
    await run(`docker kill ${configServers}`);
    await until(async () => /MaxTimeMSExpired|FailedToSatisfyReadPreference/.test(await read()));
    await run(`docker start ${configServers}`);
    await until(async () => /stored/.test(await read()));

    await run('docker compose down --timeout 0');
    writeSettings();
    await run('docker compose up -d --wait');
  },

  async 'FAULTS=0 turns the faults off, and the new containers keep the data'() {
    await mongosh("db.kept.insertOne({_id: 'stored'})");
    writeSettings({ FAULTS: 0 });
    await run('docker compose up -d --wait');
    await untilHealthy();
    for (const words of ['cut sh1a', 'cut sh1 --from cfg', 'delay sh1 1s', 'lag sh1-secondary 1s', 'hold migration cloning', 'step-down sh1'])
      assert.match(await shardlet(words, { fails: true }), /FAULTS/);
    assert.match(await mongosh('db.kept.findOne()'), /stored/);
    writeSettings();
  },
};

/** Runs every second case, beginning with the case of this index. */
export async function checkService(first) {
  await run('docker compose up -d --wait');
  await untilHealthy();
  for (const [i, [name, check]] of Object.entries(cases).entries()) {
    if (i % 2 !== first || !new RegExp(process.env.CASE ?? '').test(name)) continue;
    await check();
    await untilHealthy();
    console.log(`ok      ${name}`);
  }
}
