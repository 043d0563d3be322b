// Causes faults from outside the page, and compares the replica set view with the members' own reports.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../../support/cluster.mjs';
import { bin } from '../../../support/environment.mjs';
import { until, untilNoError } from '../../../support/wait.mjs';
import { counts, page, press, says, snap, textOf } from '../browser.mjs';
import { checkPicture, showStep, snapAll } from './browsing.mjs';

let cluster, client;
const primaryOf = set => until(async () => (await cluster.status()).find(m => m.set === set && m.state === 'primary'));
const openView = set => page.goto(`http://127.0.0.1:${cluster.port}/set.html#set=${set}`);
const insert = () => client.db('shop').collection('orders').insertOne({});
const untilHealthy = () => until(async () => (await cluster.status()).every(m => ['primary', 'secondary', 'router'].includes(m.state)));

async function commandOn({ host }, command) {
  const direct = new MongoClient(`mongodb://${host}/`, { directConnection: true });
  return direct.db('admin').command(command).finally(() => direct.close());
}

/** Waits until the view names the member that has replaced `old`, with its term. */
async function seesSuccessor(set, old) {
  const next = await until(async () => (await cluster.status()).find(m => m.set === set && m.state === 'primary' && m.name !== old.name));
  await says('#what', `${next.name} became the primary`);
  await says('#what', old.name);
  await says('#lessons', `${next.name} won 2 of 3 votes`);
  await says('#lessons', `followed ${next.name} in term ${(await commandOn(next, { replSetGetStatus: 1 })).term}`);
}

async function snapSteps(name, steps = 6) {
  for (let step = 1; step <= steps; step++) {
    await showStep(step);
    await checkPicture();
    await snap(`${name}-step-${step}`);
  }
  await showStep(3);
  await snapAll(name);
}

async function demonstrate(button) {
  await untilHealthy();
  await counts('#demos button:disabled', 0);
  await press(button);
}

async function start(options) {
  if (cluster) await stop();
  cluster = await launchCluster({ shards: 1, members: 3, waitsForElections: true, ...options });
  client = new MongoClient(cluster.uri);
  await page.setViewportSize({ width: 1366, height: 830 });
}

export const stop = () => client.close().then(() => cluster.stop());

export const steps = {
  'a page that opens after a kill shows it, also before the old primary has returned': async () => {
    await start();
    await insert();
    const old = await primaryOf('sh1');
    await cluster.kill(old.name);
    await insert();
    await openView('sh1');
    await says('#why', `${old.name} was killed`);
    await says('#state', `${old.name} was killed`);
    await says('#count', 'Step 1 of 5'); // Until the members' records arrive, the story has fewer steps.
    await showStep(3);
    await says('#sequence', 'connection');
    await counts('#logs .entry.unknown', 1);
    await cluster.revive(old.name);
    await seesSuccessor('sh1', old);
    assert.doesNotMatch(await textOf('body'), /saw no error|was lost/); // only the page's writer justifies these
  },
  'the buttons and the keyboard move through the steps': async () => {
    await showStep(3);
    await page.locator('#note .term[data-term=candidate]').first().hover();
    await says('#tip', 'vote');
    await press('Next ▸');
    await says('#count', 'Step 4 of 6');
    await says('#note', 'is safe');
    await press('◂ Back');
    await page.keyboard.press('ArrowLeft');
    await says('#lessons [aria-current]', 'A connection closes');
    await page.keyboard.press('End');
    await page.keyboard.press('ArrowRight');
    await says('#count', 'Step 6 of 6');
    await page.keyboard.press('r');
    await counts('#replay[aria-pressed=true]', 1);
    await says('#count', 'Step 2 of 6');
  },
  'the live logs follow the writes': async () => {
    await press('Live');
    await says('#what', `${(await primaryOf('sh1')).name} is the primary`);
    const lastIndex = async () => parseInt(await page.locator('#logs tr:first-child th').last().textContent()), before = await lastIndex();
    for (let i = 0; i < 5; i++) await insert();
    await until(async () => await lastIndex() >= before + 5);
    await snap('set-live');
  },
  'a pause from outside replaces the live logs, and the old primary reports its length': async () => {
    const old = await primaryOf('sh1');
    process.kill(old.pid, 'SIGSTOP');
    await insert();
    await says('#lessons', 'The primary is silent');
    process.kill(old.pid, 'SIGCONT');
    await seesSuccessor('sh1', old);
    await says('#lessons', `${old.name} stood still for`);
  },
  'a page that opens after a step-down of the config servers shows the handover': async () => {
    await page.goto('about:blank');
    const old = await primaryOf('cfg');
    await untilNoError(() => commandOn(old, { replSetStepDown: 60 }));
    await openView('config');
    await seesSuccessor('cfg', old);
    await says('#lessons', `${old.name} began to hand over`);
    await snapAll('set-step-down');
  },
  'the earlier failovers of another set can be selected, and one click leads back': async () => {
    await page.selectOption('#set', 'sh1');
    await says('#elsewhere', 'cfg-');
    await says('#lessons', 'The primary is silent');
    await page.locator('#marks button:not(.minor)').first().click();
    await says('#lessons', 'A connection closes');
    await page.locator('#back').click();
    await page.locator('#map').waitFor();
  },
  'the demonstrations of a kill and a pause show that no write was lost': async () => {
    for (const [button, name, text] of [['Kill a primary', 'kill', 'started in term'], ['Pause a primary', 'pause', 'stood still for']]) {
      await openView('sh1');
      await untilHealthy();
      const old = await primaryOf('sh1');
      await demonstrate(button);
      await says('#why', `${old.name} was ${name === 'kill' ? 'killed' : 'paused'}`);
      await says('#lessons', `${old.name} ${text}`);
      await says('#results', 'No acknowledged write was lost.');
      await snapSteps(`set-${name}`);
    }
  },
  'an outage that ends without an election does not lead back to an earlier failover': async () => {
    await untilHealthy();
    const primary = await primaryOf('sh1'), other = (await cluster.status()).find(m => m.set === 'sh1' && m.state === 'secondary');
    await cluster.kill(other.name);
    process.kill(primary.pid, 'SIGSTOP');
    await press('Live');
    await says('#facts', 'majority');
    await counts('#marks button[title*=outage]', 1);
    await page.locator('#marks button[title*=outage]').click();
    await says('#what', 'no primary in sh1');
    process.kill(primary.pid, 'SIGCONT');
    // On a slow machine, the primary can step down before it hears from the secondary.
    await says('#what', new RegExp(`^Earlier|from ${primary.name} as the primary`));
  },
  'a lost majority ends without a winner': async () => {
    const { name } = await primaryOf('sh1');
    await says('#state', 'Every replica set has a primary');
    await press('Live');
    await sleep(1000); // The live logs give way only to an outage that begins after the click.
    await cluster.kill(name);
    await says('body:not(.present) #lessons', 'shows a new primary');
    await snapAll('set-no-majority');
  },
  'every page shows that outage in the words of status': async () => {
    const { text } = JSON.parse(spawnSync(`${bin}/shardlet`, ['status', '--json', '--data', cluster.data], { encoding: 'utf8' }).stdout).sets.find(set => set.set === 'sh1');
    for (const address of ['/', '/requests.html', '/set.html#set=config']) {
      await page.goto(`http://127.0.0.1:${cluster.port}${address}`);
      for (const sentence of text.split(/(?<=\.) /)) await says('#now', sentence);
    }
  },
  'a majority read returns the earlier value while the secondaries lag': async () => {
    await start({ rollbacks: true });
    await openView('sh1');
    const { name } = (await cluster.status()).find(m => m.set === 'sh1' && m.state === 'secondary');
    await cluster.pause(name);
    await says('#state', `A request that has reached ${name} waits`);
    await cluster.continue(name);
    await says('#state', 'Every replica set has a primary');
    await demonstrate('Lag the secondaries');
    await says('#what', 'Majority reads were');
    await says('#lessons', 'A majority read does not');
    await snapSteps('set-lag', 5);
    await counts('#logs td.majority', 1);
  },
  'a cut-off primary rolls back its writes with w: 1': async () => {
    const old = await primaryOf('sh1');
    await demonstrate('Cut off a primary');
    await says('#results', `${old.name} has rolled back 2 writes`);
    await counts('#demos button:disabled', 0);
    await snapSteps('set-rollback');
    await showStep(6);
    await says('#results', 'removed.');
    assert.deepEqual((await page.locator('#logs .discarded').allTextContents()).filter(text => text.startsWith('stock')), ['stock: 4', 'stock: 3']);
  },
};
