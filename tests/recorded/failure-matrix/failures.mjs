// The failures of the matrix. Each prepares its waves, injects a fault and starts the waves. The trial repairs the deployment afterwards.
import { setTimeout as sleep } from 'node:timers/promises';
import { hello } from '../../support/replica-set.mjs';
import { SETTLE_MS } from './deployment.mjs';
import { loops, waitingStreams } from './ongoing.mjs';
import { timeouts } from './timeouts.mjs';

// This pause outlasts the clients' short limits, and it ends well before an election.
const BRIEF_PAUSE_MS = 4100;
const DRIVER_HEARTBEAT_MS = 10000;
const MONITOR_TIMEOUT_MS = 20000;
const COMMITS = 40; // This exceeds the number of commits and DDL commands in a wave.

// A shard takes part in one migration at a time, so only one wave of a failure has one.
const noMigration = { skip: /moveChunk/ };
// A running update ends before a second wave starts.
const noRunning = { skip: /running/ };
// While the driver has no server, an insert and the read after it wait together and then race.
const noReadAfterWrite = { skip: /after a w:1/ };
// The driver selects the paused member or another one at random.
const noNearest = { skip: /nearest/ };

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

/**
 * Prepares the waiting streams and the clients that give up, and returns the functions that start these two waves.
 * They get their own router, so that they take no connections from the ordinary operations.
 */
async function prepareForPause(trial, deployment) {
  const routers = deployment.sharded ? [await deployment.addRouter()] : undefined;
  if (routers) await deployment.warmPool(routers[0]);
  return {
    giveUp: await trial.wave('gives up', { from: timeouts, routers }),
    endStreams: await trial.wave('throughout', { from: waitingStreams, routers }),
  };
}

/**
 * Opens connections to the primary of sh1 from the router and from sh2, with transactions that commit together.
 * MongoDB has separate pools for commits and DDL commands, which warmPool() does not fill.
 */
async function warmCommitPools(deployment) {
  const { client } = deployment, accounts = client.db('app').collection('accounts');
  for (const sides of [['a'], ['z', 'a']]) {
    const sessions = Array.from({ length: COMMITS }, () => client.startSession());
    await Promise.all(sessions.map(async (session, i) => {
      session.startTransaction();
      for (const side of sides) await accounts.insertOne({ _id: `${side}-pool-${sides.length}-${i}` }, { session });
    }));
    await Promise.all(sessions.map(session => session.commitTransaction()));
  }
}

const primaryPaused = (topology, selection) => ({
  topology,
  async run(trial, deployment) {
    if (deployment.sharded) await deployment.warmPool(deployment.router).then(() => warmCommitPools(deployment));
    const { giveUp, endStreams } = await prepareForPause(trial, deployment);
    const [first, second] = await Promise.all([trial.wave('at once', selection), trial.wave('after the election', { skip: /running|moveChunk/ })]);
    deployment.pause((await deployment.roles('sh1')).primary);
    await Promise.all([first(), giveUp()]);
    await deployment.elected('sh1');
    await sleep(SETTLE_MS);
    // A driver finds the new primary before MongoDB's secondary follows it, so a wtimeout would race with that secondary.
    if (!deployment.sharded) await deployment.replicating('sh1');
    await Promise.all([second(), endStreams()]);
    await sleep(22000); // MongoDB's new primary can delay requests for 20 seconds, which would make a repeated request time out.
    trial.announceRecovery();
  },
});

const primaryPausedBriefly = topology => ({
  topology,
  async run(trial, deployment) {
    if (deployment.sharded) await deployment.warmPool(deployment.router);
    const { giveUp, endStreams } = await prepareForPause(trial, deployment);
    // The insert and the read after it would wait together and then race.
    const start = await trial.wave('at once', noReadAfterWrite);
    const { primary } = await deployment.roles('sh1'), { electionId } = await hello(primary);
    deployment.pause(primary);
    await Promise.all([start(), giveUp(), sleep(BRIEF_PAUSE_MS)]);
    await deployment.revive(primary);
    await sleep(2 * SETTLE_MS); // The primary executes the requests that have waited.
    trial.announceRecovery();
    await endStreams();
    if (!electionId.equals((await hello(primary)).electionId)) throw new Error('The brief pause has caused an election.');
  },
});

const primaryTerminated = topology => ({
  topology,
  async run(trial, deployment) {
    const endStreams = await trial.wave('throughout', { from: waitingStreams });
    await singleFault(topology, 'sh1', 'terminate', 'primary').run(trial, deployment);
    await deployment.exiting;
    await sleep(SETTLE_MS);
    await endStreams();
  },
});

/** Restarts the given sets side by side, each with its primary last. In a sharded cluster, the clients' two routers follow. */
const rollingRestart = (topology, sets) => ({
  topology,
  async run(trial, deployment) {
    const routers = deployment.sharded ? [deployment.router, await deployment.addRouter()] : undefined;
    const afterwards = await trial.wave('afterwards', { routers, ...noRunning });
    const endOngoing = await trial.wave('throughout', { from: [...waitingStreams, ...loops], routers });
    await sleep(SETTLE_MS);
    await Promise.all(sets.map(async set => {
      const { primary, secondaries } = await deployment.roles(set);
      await deployment.restartInTurn([...secondaries, primary], set);
    }));
    if (routers) await deployment.restartInTurn(routers);
    await endOngoing();
    // A transaction is bound to its router, which the driver discovers again only with its next heartbeat.
    await sleep(routers ? DRIVER_HEARTBEAT_MS : SETTLE_MS);
    await afterwards();
  },
});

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

const primariesKilled = {
  topology: 'config',
  async run(trial, deployment) {
    const start = await trial.wave('at once');
    const roles = await Promise.all(['cfg', 'sh1'].map(set => deployment.roles(set)));
    await deployment.kill(...roles.map(({ primary }) => primary));
    await start();
  },
};

/** Kills the primary of a shard after one secondary has been paused for so long that the routers avoid it. No majority remains. */
const secondaryPausedPrimaryKilled = {
  topology: 'sharded',
  async run(trial, deployment) {
    const start = await trial.wave('at once');
    const { primary, secondaries } = await deployment.roles('sh1');
    deployment.pause(secondaries[0]);
    await sleep(MONITOR_TIMEOUT_MS + SETTLE_MS);
    await deployment.kill(primary);
    await start();
  },
};

export const failures = {
  'nothing': singleFault('sharded', 'sh1', 'kill', 'none'),
  'primary-steps-down': singleFault('sharded', 'sh1', 'stepDown', 'primary'),
  'primary-killed': singleFault('sharded', 'sh1', 'kill', 'primary'),
  'primary-paused': primaryPaused('sharded'),
  'primary-paused-briefly': primaryPausedBriefly('sharded'),
  'primary-terminated': primaryTerminated('sharded'),
  'rolling-restart': rollingRestart('config', ['cfg', 'sh1']),
  'secondary-killed': singleFault('sharded', 'sh1', 'kill', 'secondary'),
  'secondaries-killed': majorityLost('sharded', 'sh1', 'kill'),
  'rollback-after-pause': rollback('sharded', 'pause'),
  'shard-killed': singleFault('sharded', 'sh1', 'kill', 'all'),
  'router-killed': routerKilled,
  'config-primary-killed': singleFault('config', 'cfg', 'kill', 'primary'),
  'config-secondary-paused': singleFault('config', 'cfg', 'pause', 'secondary'),
  'config-secondaries-killed': majorityLost('config', 'cfg', 'kill'),
  'config-killed': configKilled,
  'primaries-killed': primariesKilled,
  'secondary-paused-primary-killed': secondaryPausedPrimaryKilled,
  'set-primary-steps-down': singleFault('set', 'sh1', 'stepDown', 'primary'),
  'set-primary-killed': singleFault('set', 'sh1', 'kill', 'primary', noReadAfterWrite),
  'set-primary-paused': primaryPaused('set', noNearest),
  'set-primary-paused-briefly': primaryPausedBriefly('set'),
  'set-primary-terminated': primaryTerminated('set'),
  'set-rolling-restart': rollingRestart('set', ['sh1']),
  'set-secondaries-killed': majorityLost('set', 'sh1', 'kill'),
  'set-rollback-after-kill': rollback('set', 'kill'),
  'psa-secondary-killed': singleFault('psa', 'sh1', 'kill', 'secondary'),
};
