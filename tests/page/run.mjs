// The live view in a browser: plays every demonstration and a failover on a cluster of its own, and looks at what the page
// says. A picture of each moment goes to BUILD/pictures.
//
//   node tests/page/run.mjs        BIN: the folder with the daemons (build); CHROMIUM: the browser (chromium)
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { MongoClient } from 'mongodb';
import { chromium } from 'playwright-core';

const root = path.resolve(import.meta.dirname, '../..'), bin = path.resolve(root, process.env.BIN ?? 'build'), pictures = path.join(bin, 'pictures');
const patience = 60000;

async function startCluster() {
  const launcher = spawn(path.join(bin, 'shardlet'), ['up', '--temporary', '--port', '0', '--shards', '3', '--members', '3', '--json', '--with', `${process.pid}`], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [line] = await Promise.race([once(createInterface(launcher.stdout), 'line'), once(launcher, 'exit').then(() => assert.fail('the cluster did not start'))]);
  launcher.stdout.resume();
  const { uri, port } = JSON.parse(line);
  return { uri, port, stop: async () => { launcher.kill('SIGTERM'); if (launcher.exitCode === null) await once(launcher, 'exit'); } };
}

/** The status that a request gets. */
const status = (port, pathname, headers = {}, method = 'GET') => new Promise((resolve, reject) => {
  const request = http.request({ host: '127.0.0.1', port, path: pathname, headers, method }, answer => { answer.resume(); resolve(answer.statusCode); });
  request.on('error', reject).end();
});

/** Nobody but the page itself may read or act. */
async function checkGuards(port, token) {
  const act = `/act?token=${token}`, own = `127.0.0.1:${port}`;
  assert.equal(await status(port, '/'), 200);
  assert.equal(await status(port, '/', { Host: `localhost:${port}` }), 200);
  assert.equal(await status(port, '/', { Host: `shop.example:${port}` }), 403);
  assert.equal(await status(port, '/', { Host: `127.0.0.1.shop.example:${port}` }), 403);
  assert.equal(await status(port, '/events'), 403);
  assert.equal(await status(port, '/events?token=0123456789abcdef'), 403);
  assert.equal(await status(port, act, { Origin: 'http://shop.example' }, 'POST'), 403);
  assert.equal(await status(port, act, { Origin: 'http://127.0.0.1:80' }, 'POST'), 403);
  assert.equal(await status(port, act, { Origin: 'null' }, 'POST'), 403);
  assert.equal(await status(port, act, { Host: own, Origin: `http://${own}` }, 'POST'), 400); // it gets in, and says nothing
  assert.equal(await status(port, '/nothing'), 404);
}

const cluster = await startCluster();
fs.rmSync(pictures, { recursive: true, force: true });
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox', '--disable-gpu'] });
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
const client = new MongoClient(cluster.uri), wrong = [];
page.on('pageerror', e => wrong.push(e.stack));
page.on('console', m => { if (m.type() === 'error') wrong.push(m.text()); });

const press = name => page.getByRole('button', { name, exact: true }).click({ timeout: patience });
const says = (selector, text) => page.waitForFunction(([where, what]) => document.querySelector(where)?.textContent.includes(what), [selector, text], { timeout: patience });
const happened = text => says('#news', text);
/** Waits for a sentence. With a picture the page's time is held in that very moment, and goes on from there. */
async function sees(text, picture, where = '#what') {
  await page.waitForFunction(([place, what, hold]) => {
    const there = document.querySelector(place).textContent.includes(what);
    if (there && hold) document.getElementById('pause').click();
    return there;
  }, [where, text, !!picture], { timeout: patience });
  if (!picture) return;
  await page.screenshot({ path: path.join(pictures, `${picture}.png`) });
  await page.locator('#pause').click();
}

/** Presses a button and sees what it does, however short: the page looks for it from before. */
const tries = (button, ...expected) => Promise.all([sees(...expected), press(button)]);

const steps = {
  'nothing is sharded': async () => sees('No collection is sharded yet', 'empty'),
  'others are kept out': async () => checkGuards(cluster.port, await page.locator('meta[name=token]').getAttribute('content')),
  'the sample data': async () => {
    await press('Load sample data');
    await sees('6 ranges on 3 shards, all well');
  },
  'the writer': async () => {
    await press('Writer off');
    await page.waitForFunction(() => Number(document.querySelector('#figures').children[2].textContent.replace(',', '')) > 200, null, { timeout: patience });
    await sees('all well', 'calm');
  },
  'find by key': () => tries('Find by key', 'One shard works, the others rest', 'one-shard'),
  'find a range': () => tries('Find a range', '2 of 3 shards work', 'a-range'),
  'find without key': () => tries('Find without key', 'Every shard works', 'every-shard'),
  'a range fills up and is cut': async () => {
    await press('Fill a range');
    await happened('was cut at 580. No document moved.');
    await says('#facts', '7 ranges');
  },
  'a range moves': async () => {
    await tries('Move a range', 'copies the documents', 'move', '#why');
    await happened('Writes waited');
  },
  'an old map': async () => {
    await tries('Use an old map', 'not mine any more', 'old-map', '#why');
    await sees('reads the map anew');
  },
  'an increasing key': () => tries('Increasing key', 'An increasing key heats one shard', 'increasing-key'),
  'a hashed key': async () => {
    await tries('Hashed key', 'A hashed key spreads the writes', 'hashed-key');
    assert.equal(await page.locator('#collection').inputValue(), 'live_view.hashed');
  },
  'a primary is killed': async () => {
    await tries('Kill a primary', 'sh1 has no primary', 'failover');
    await happened('elected after');
  },
  'the time goes back': async () => {
    await Promise.all([sees('sh1 has no primary'), page.locator('#news button', { hasText: 'elected after' }).click()]);
    await says('#live', 'Back to live');
    await page.locator('#live').click();
  },
  'it is revived': async () => {
    await page.locator('.member.gone').click();
    await page.getByRole('menuitem', { name: 'Revive' }).click({ timeout: patience });
    await happened('is back');
  },
  'text of users stays text': async () => {
    const name = '<img src=x onerror=alert(1)>';
    await page.locator('#collection').selectOption('live_view.orders');
    await Promise.all([
      says('#why', name),
      client.db('live_view').collection('orders').find({ customerId: 1, [name]: 1 }, { comment: 'live view: key' }).toArray(),
    ]);
    assert.equal(await page.locator('img').count(), 0);
  },
  'in the dark': async () => { await press('Dark'); await sees('', 'dark'); },
  'nothing was lost': async () => {
    await says('#figures', 'lost');
    assert.equal(await page.locator('#figures dd').nth(3).textContent(), '0');
    assert.deepEqual(wrong, []);
  },
};

await page.goto(`http://127.0.0.1:${cluster.port}/`);
await page.evaluate(() => { // every sentence, for a failure's report
  globalThis.said = [];
  const text = id => document.getElementById(id).textContent;
  new MutationObserver(() => globalThis.said.push(`${new Date().toISOString().slice(14, 21)} ${text('what')} / ${text('why')} / ${text('notice')}`))
    .observe(document.getElementById('sentence'), { subtree: true, childList: true, characterData: true });
});
let failed = false;
for (const [name, step] of Object.entries(steps)) {
  const began = Date.now();
  try {
    await step();
    console.log(`ok   ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
  } catch (error) {
    failed = true;
    console.log(`FAIL ${name}: ${error.message}\nThe page said:\n${(await page.evaluate(() => globalThis.said.slice(-25))).join('\n')}\n${wrong.join('\n')}`);
    await page.screenshot({ path: path.join(pictures, 'failed.png') });
    break;
  }
}
await client.close();
await browser.close();
await cluster.stop();
process.exit(failed ? 1 : 0);
