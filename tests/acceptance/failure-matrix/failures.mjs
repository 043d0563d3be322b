// The failures of the matrix. Each prepares its waves, injects a fault and starts the waves. The trial repairs the deployment afterwards.
import { setTimeout as sleep } from 'node:timers/promises';

// A shard takes part in one migration at a time, so only one wave of a failure has one.
const noMigration = { skip: /moveChunk/ };
// A running update ends before a second wave starts.
const noRunning = { skip: /running/ };
// While the driver has no server, an insert and the read after it wait together and then race.
const noReadAfterWrite = { skip: /after a w:1/ };

/** Applies a method of the deployment to the primary, to one secondary or to all members of a set. */
const singleFault = (topology, set, method, target, selection) => ({
  topology,
  async run(trial, deployment) {
    const start = await trial.wave('at once', selection);
    const { primary, secondaries, members } = await deployment.roles(set);
    await deployment[method](...{ primary: [primary], secondary: [secondaries[0]], all: members, none: [] }[target]);
    await start();
  },
});

/** Makes both secondaries fail. The primary steps down after an election timeout. */
const majorityLost = (topology, set, method) => ({
  topology,
  async run(trial, deployment) {
    const [first, second] = await Promise.all([trial.wave('at once', noMigration), trial.wave('after the step-down', noRunning)]);
    const { secondaries } = await deployment.roles(set);
    await deployment[method](...secondaries);
    await first();
    await deployment.steppedDown(set);
    await second();
    await trial.outcomes();
    // If both secondaries returned together, they could elect one of themselves and discard the unconfirmed writes.
    await deployment.revive(secondaries[0]);
    await deployment.elected(set);
  },
});

/** Sends writes to a primary without secondaries, and kills it. The secondaries return and elect a successor. */
const rollback = (topology, method) => ({
  topology,
  async run(trial, deployment) {
    const start = await trial.wave('at once');
    const { primary, secondaries } = await deployment.roles('sh1');
    await deployment[method](...secondaries);
    await start();
    await sleep(5000);
    await deployment.kill(primary);
    if (method === 'kill') await trial.outcomes(); // The duration of a restart must not decide an outcome.
    await deployment.revive(...secondaries);
    await deployment.elected('sh1');
  },
});

const primaryPaused = {
  topology: 'sharded',
  async run(trial, deployment) {
    const [first, second] = await Promise.all([trial.wave('at once'), trial.wave('after the election', { skip: /running|moveChunk/ })]);
    deployment.pause((await deployment.roles('sh1')).primary);
    await first();
    await deployment.elected('sh1');
    await sleep(2000);
    await second();
  },
};

const configKilled = {
  topology: 'config',
  async run(trial, deployment) {
    const coldRouter = await deployment.addRouter();
    const waves = await Promise.all([trial.wave('warm router'), trial.wave('cold router', { coldRouter, ...noMigration })]);
    const later = await trial.wave('warm router after 35 s', { only: /^(find|broadcast find|insert|findOneAndUpdate|ping)$/ });
    await deployment.kill(...(await deployment.roles('cfg')).members);
    await Promise.all(waves.map(start => start()));
    await sleep(35000); // MongoDB's router reloads the list of shards every 30 seconds.
    await later();
  },
};

const routerKilled = {
  topology: 'sharded',
  async run(trial, deployment) {
    const start = await trial.wave('restarted after 3 s', { skip: /running|after a w:1/ });
    await deployment.kill(deployment.router);
    await start();
    await sleep(3000);
    await deployment.revive(deployment.router);
  },
};

export const failures = {
  'nothing': singleFault('sharded', 'sh1', 'kill', 'none'),
  'primary-steps-down': singleFault('sharded', 'sh1', 'stepDown', 'primary'),
  'primary-killed': singleFault('sharded', 'sh1', 'kill', 'primary'),
  'primary-paused': primaryPaused,
  'primary-terminated': singleFault('sharded', 'sh1', 'terminate', 'primary'),
  'secondary-killed': singleFault('sharded', 'sh1', 'kill', 'secondary'),
  'secondaries-killed': majorityLost('sharded', 'sh1', 'kill'),
  'rollback-after-pause': rollback('sharded', 'pause'),
  'shard-killed': singleFault('sharded', 'sh1', 'kill', 'all'),
  'router-killed': routerKilled,
  'config-primary-killed': singleFault('config', 'cfg', 'kill', 'primary'),
  'config-secondaries-killed': majorityLost('config', 'cfg', 'kill'),
  'config-killed': configKilled,
  'set-primary-steps-down': singleFault('set', 'sh1', 'stepDown', 'primary'),
  'set-primary-killed': singleFault('set', 'sh1', 'kill', 'primary', noReadAfterWrite),
  'set-secondaries-killed': majorityLost('set', 'sh1', 'kill'),
  'set-rollback-after-kill': rollback('set', 'kill'),
  'psa-secondary-killed': singleFault('psa', 'sh1', 'kill', 'secondary'),
};
