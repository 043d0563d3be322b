// Presses all buttons in a random order, which SEED determines. ROUNDS repeats that with further orders.
import assert from 'node:assert/strict';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { until } from '../../support/wait.mjs';
import { counts, demoHasEnded, open, page, press, says, snap, textOf } from './browser.mjs';

const rounds = Number(process.env.ROUNDS ?? 1), random = randomNumbers(seed());
const inSetView = /^(Kill|Pause|Lag|Cut off|Lose) /;
let cluster;

const shuffled = list => list.map(item => [random(), item]).sort(([a], [b]) => a - b).map(([, item]) => item);

/** Returns the daemons that are not healthy. */
const faults = async () => (await cluster.status())
  .filter(m => !['primary', 'secondary', 'router'].includes(m.state) || m.cutFrom || m.lagMs || m.delayMs).map(m => `${m.name} ${m.state}`);

/** Takes a screenshot on a phone and on a laptop. */
async function snapBoth(name) {
  for (const size of [{ width: 390, height: 844 }, { width: 1366, height: 720 }]) {
    await page.setViewportSize(size);
    await page.waitForTimeout(300);
    await snap(`buttons-${name.toLowerCase().replaceAll(' ', '-')}-${size.width}`);
  }
}

async function play(name) {
  const began = Date.now();
  // A short demonstration can end between two frames, so the buttons need not be disabled at any time. The page can leave before the reply.
  await Promise.all([page.waitForRequest(request => request.postData()?.includes('"demo"')), press(name)]);
  if (name.startsWith('Step through')) {
    await says('#why', 'Step 1 of');
    await snapBoth(`${name} held`);
    if (random() < 0.5) await page.getByRole('button', { name: /^Kill the (recipient|participant)/ }).click();
    await press('Run to the end');
  }
  await until(() => page.evaluate(() => !sessionStorage.getItem('demoAt')).catch(() => false), `the end of ${name}`);
  await demoHasEnded();
  assert.equal(await textOf('#notice'), '', name);
  assert.equal(await page.locator('#stage').count(), Number(inSetView.test(name)), `${name} leads to its view`);
  console.log(`     ${name}: ${((Date.now() - began) / 1000).toFixed(0)} s`);
  await snapBoth(name);
}

/** Presses each button once in every round. The user's fault must outlast them, and no other fault may. */
async function pressAll(expectedButtons, userFaults) {
  await counts('#demos button:not(#more)', expectedButtons);
  const names = await page.locator('#demos button:not(#more)').allTextContents();
  for (let round = 0; round < rounds; round++) {
    for (const name of shuffled(names)) await play(name);
    await until(async () => String(await faults()) === String(userFaults), 'only the user’s faults remain');
  }
}

const mode = { members: 3, regions: 'us,eu,ap', rollbacks: true, failoverTime: '3s', waitsForElections: true };

const usualWindow = page.viewportSize();
export const stop = () => page.setViewportSize(usualWindow).then(() => cluster.stop());

export const steps = {
  'the buttons of a plain set work in any order': async () => {
    cluster = await launchCluster({ ...mode, shards: 0, members: 5, regions: 'us,eu,ap,af,sa' });
    const { name } = (await cluster.status()).find(m => m.state === 'secondary');
    await cluster.kill(name);
    await open(cluster.port + 5);
    await pressAll(5, [`${name} killed`]);
    await page.goto('about:blank');
    await cluster.stop();
  },
  'the buttons of a cluster work in any order': async () => {
    cluster = await launchCluster({ ...mode, shards: 2 });
    const { name } = (await cluster.status()).find(m => m.set === 'cfg' && m.state === 'secondary');
    await cluster.kill(name);
    await open(cluster.port);
    await says('#what', `${name} was killed`);
    await pressAll(19, [`${name} killed`]);
  },
};
