// Clicks in Chromium that must open the right event: the marks and labels of both time lines, and the demonstrations that need a mode.
// The cases share a cluster, and each builds on the past that the earlier ones have left.
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { browser, counts, insist, page, redrawn, says, snap, textOf, wrong } from './browser.mjs';

// --rollbacks includes the realistic mode, which the demonstration of lag needs.
const cluster = await launchCluster({ shards: 2, members: 3, rollbacks: true, failoverTime: '1s', waitsForElections: true });
const origin = `http://127.0.0.1:${cluster.port}`, client = new MongoClient(cluster.uri), admin = command => client.db('admin').command(command);

after(() => Promise.all([browser.close(), client.close()]).then(() => cluster.stop()));
afterEach(async t => {
  if (!t.passed) await snap(`failed-${t.name.replaceAll(/\W+/g, '-')}`);
  assert.deepEqual(wrong.splice(0), []);
});

const membersOf = async (set, state) => (await cluster.status()).filter(m => m.set === set && m.state === state).map(m => m.name);
const isHealthy = () => says('#state', /^Now Every replica set has a primary\.$/);

/** Starts a demonstration with a double click, and waits until the page tells its story and it has ended. */
async function demonstrate(name, text) {
  await isHealthy();
  await counts('#demos button:disabled', 0);
  await page.getByText(name, { exact: true }).evaluate(button => { for (const detail of [1, 1, 2]) button.dispatchEvent(new MouseEvent('click', { detail })); });
  await until(async () => {
    const notice = await textOf('#notice');
    if (notice.includes('does not respond')) await page.getByText(name, { exact: true }).dispatchEvent('click');
    else assert.equal(notice, '');
    return await page.locator('#demos button:disabled').count() || text.test(await textOf('#guide'));
  }, `the start of ${name}`);
  await says('#guide', text);
  assert.doesNotMatch(await textOf('#notice'), /Another demonstration/);
  await counts('#demos button:disabled', 0);
}

test('the demonstrations of lag and of a rollback tell their stories, also after a double click', async () => {
  await page.goto(`${origin}/set.html#set=sh1&story=live`);
  await demonstrate('Lag the secondaries', /A majority read does not/);
  await demonstrate('Cut off a primary', /rolled back 2 writes/);
  await says('#why', /sh1-\d was cut off from sh1-\d and sh1-\d/);
  await page.setViewportSize({ width: 390, height: 800 });
  await page.evaluate(() => { location.hash += '&step=4'; });
  await says('#logs', 'voted');
  assert.ok(await page.locator('#logs th.extra').last().evaluate(head => head.getBoundingClientRect().right <= innerWidth));
  await page.setViewportSize({ width: 1280, height: 800 });
});

test('a second failure does not inherit the repaired first one', async () => {
  await page.goto(`${origin}/set.html#set=sh2&story=live`);
  const first = await until(async () => (await membersOf('sh2', 'primary'))[0]), others = ['sh2-1', 'sh2-2', 'sh2-3'].filter(name => name !== first);
  const restart = name => insist(`Restart ${name}`, async () => !(await membersOf('sh2', 'killed')).includes(name));
  await cluster.kill(first);
  await says('#why', `${first} was killed`);
  await restart(first);
  await isHealthy();
  for (const name of others) await cluster.kill(name);
  await page.getByRole('button', { name: /^Replay .* outage$/ }).dispatchEvent('click');
  await Promise.all(others.map(name => says('#why', `${name} was killed`)));
  assert.doesNotMatch(await textOf('#why'), new RegExp(`${first} was`));
  for (const name of others) await restart(name);
  await isHealthy();
});

test('each mark of the replica set view opens its story', async () => {
  for (const set of ['sh1', 'sh2']) {
    await page.selectOption('#set', set);
    await until(async () => (await page.locator('#marks button').first().getAttribute('data-focus')).startsWith(set));
    for (const id of await page.locator('#marks button').evaluateAll(all => all.map(mark => mark.dataset.focus))) {
      await page.locator(`#marks [data-focus="${id}"]`).dispatchEvent('click');
      assert.equal(await page.locator('#story').inputValue(), id);
    }
  }
});

const heights = { label: 8, mark: 25 };

/**
 * Runs in the browser. It moves the pointer along the time line at a height, and presses wherever the tooltip names another event.
 * If `only` is given, it presses just the first event with that text. It returns each text with the address that the press has led to.
 */
function pressAlong([y, only]) {
  const line = document.getElementById('line'), { left, top, width } = line.getBoundingClientRect(), opened = [];
  const send = (type, x, buttons) => line.dispatchEvent(new PointerEvent(type, { clientX: left + x, clientY: top + y, buttons }));
  for (let x = 0, last = ''; x < width && !(only && opened.length); x++) {
    send('pointermove', x, 0);
    const text = line.title;
    if (text && text !== last && (!only || only.test(text))) {
      // The first place of a label belongs to its mark.
      const at = y < 16 ? x + 12 : x;
      send('pointerdown', at, 1);
      send('pointermove', at + 1, 1);
      opened.push([text, location.hash]);
    }
    last = text;
  }
  return opened;
}

/** Causes an event and presses its mark, or its label. Marks that are close together hide each other, so this can take several events. */
function causeAndPress(cause, pattern, part) {
  return until(async () => {
    await page.evaluate(() => { location.hash = 'ns=shop.orders'; });
    await untilNoError(cause);
    await says('#news', pattern);
    await redrawn();
    return (await page.evaluate(pressAlong, [heights[part], pattern])).length;
  }, `a ${part} for ${pattern}`);
}

test('each mark and label of the chunk map opens its event', async () => {
  await untilNoError(() => admin({ enableSharding: 'shop', primaryShard: 'sh1' }));
  for (const name of ['orders', 'other']) await untilNoError(() => admin({ shardCollection: `shop.${name}`, key: { k: 1 } }));
  await page.goto(`${origin}/#ns=shop.orders`);
  await says('#as-text', 'Min – Max');
  const marks = await page.evaluate(pressAlong, [heights.mark]);
  await redrawn();
  const listed = new Map(await page.locator('#news button').evaluateAll(all => all.map(b => [b.dataset.focus, b.title])));
  const opened = marks.map(([text, hash]) => ({ text, ...Object.fromEntries(new URLSearchParams(hash.slice(1))) }));
  assert.deepEqual(opened.filter(({ text, event, at }) => !event || at || (listed.has(event) && listed.get(event) !== text)), []);
  assert.ok(opened.filter(({ event }) => listed.has(event)).length > 3);

  // The page has missed the migrations of shop.other.
  let k = 0;
  for (const [ns, part] of [['shop.other', 'mark'], ['shop.orders', 'label']]) {
    await causeAndPress(() => admin({ moveRange: ns, min: { k: --k }, toShard: 'sh2' }), new RegExp(`of ${ns} migrated`), part);
    await says('#what', /chunk.* to sh2/);
    assert.equal(await page.locator('#collection').inputValue(), ns);
  }
  assert.ok(await page.locator('#facts').evaluate(facts => facts.lastElementChild.getBoundingClientRect().right <= facts.getBoundingClientRect().right + 1));

  await causeAndPress(() => cluster.stepDown('cfg'), /cfg-\d handed over/, 'label');
  await says('#lessons', 'found the primary cfg-');
});
