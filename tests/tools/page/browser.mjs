// The browser of the page's tests, and the helpers that operate it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { chromium } from 'playwright-core';
import { bin } from '../../support/environment.mjs';
import { PATIENCE_MS, until } from '../../support/wait.mjs';

const pictures = path.join(bin, 'pictures');
export const patience = PATIENCE_MS;

/** The headless shell has no user interface of its own, so it loads a page in about 60% of the processor time. */
function findChromium() {
  const names = process.env.CHROMIUM ? [process.env.CHROMIUM] : ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];
  const candidates = names.flatMap(name => name.includes('/') ? name : process.env.PATH.split(':').map(folder => path.join(folder, name)));
  return candidates.find(fs.existsSync) ?? assert.fail(`Cannot find ${process.env.CHROMIUM ?? 'chromium'}. Install it, or set CHROMIUM to the path of a browser.`);
}

// The files of `make test-slow` share the processors with other tests, so they draw less often.
const isLean = process.argv[1].endsWith('.test.mjs');

export const browser = await chromium.launch({ executablePath: findChromium(), args: ['--no-sandbox', '--disable-gpu'] });
export const wrong = [], unanswered = [];

/** Opens a tab in a new profile. It draws few frames a second, because the tests share the processors with the daemons. */
export async function newTab() {
  const tab = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  tab.setDefaultTimeout(PATIENCE_MS);
  await tab.addInitScript(ms => { globalThis.requestAnimationFrame = draw => setTimeout(() => draw(performance.now()), ms); }, isLean ? 250 : 100);
  tab.on('requestfailed', r => unanswered.push(`${r.url()}: ${r.failure().errorText}`));
  tab.on('pageerror', e => wrong.push(e.stack));
  // The server answers GET /requests with 503 until it knows the daemons, and with 403 to the token of its former process.
  tab.on('console', m => { if (m.type() === 'error' && !/net::ERR_|status of [45]03/.test(m.text())) wrong.push(m.text()); });
  return tab;
}
export const page = await newTab();

/** After a screenshot, the map plays on in the past, where its controls are disabled. */
const live = page.locator('#live', { hasText: 'Back to live' });
// The button's text lags by a frame, so it may be gone before the click.
const goLive = () => page.locator('#live').click({ timeout: patience });

/** Presses a button. If it belongs to a list of demonstrations, opens that list first. */
export async function press(name) {
  const button = page.getByRole('button', { name, exact: true }), list = page.locator('details:not([open])', { has: page.getByText(name, { exact: true }) });
  await button.or(list).waitFor({ timeout: patience });
  const disabled = page.locator('#demos button:disabled, #sample:disabled, #writer:disabled, #balancer:disabled');
  if (await live.count() && await disabled.getByText(name, { exact: true }).count()) await goLive();
  if (await list.count()) await list.locator('summary').click({ timeout: patience });
  await button.click({ timeout: patience });
}
/** Runs in the browser. It returns an element's text as soon as that matches, or else after a second. */
async function awaitText([selector, wanted]) {
  const read = () => document.querySelector(selector)?.textContent, matches = text => (typeof wanted === 'string' ? text?.includes(wanted) : wanted.test(text ?? ''));
  for (let i = 0; i < 20 && !matches(read()); i++) await new Promise(resolve => { setTimeout(resolve, 50); });
  return { text: read(), matches: matches(read()) };
}

/** Waits until an element contains a text or matches a pattern. The page may load again meanwhile. */
export function says(selector, text, tab = page) {
  let found;
  return until(async () => {
    found = await tab.evaluate(awaitText, [selector, text]).catch(() => undefined);
    return found?.matches;
  }, { toString: () => `${text} in ${selector}, which has "${found?.text}" at ${tab.url()} ${wrong}` });
}

/** Clicks a button until `hasWorked`. A page refuses its actions while an overloaded router sends nothing, and a user then clicks again. */
export async function insist(name, hasWorked, tab = page) {
  const button = tab.getByRole('button', { name, exact: true });
  await button.click();
  await until(async () => {
    if (await hasWorked()) return true;
    if ((await tab.locator('#notice').textContent()).includes('does not respond')) await button.evaluateAll(all => all[0]?.click());
    return false;
  }, `the effect of ${name}`);
}
export const happened = text => says('#news', text);
/** Seconds after its sentence at which a moment is worth its picture. */
const unfolded = { move: 1.5, 'increasing-key': 3, 'hashed-key': 3 };

/** Moves the held time by the time line's arrow, a quarter second each. It does not go into the future. */
async function goOn(seconds) {
  await page.waitForTimeout(seconds * 1000);
  await page.locator('#line').evaluate((line, presses) => {
    for (let i = 0; i < presses; i++) line.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowRight', bubbles: true }));
  }, seconds * 4);
}

/** Waits for a sentence. With a picture the page's time is held in that very moment, and goes on from there. */
export async function sees(text, picture, where = '#what') {
  await page.waitForFunction(([place, what, hold]) => {
    const there = document.querySelector(place).textContent.includes(what);
    if (there && hold) document.getElementById('pause').click();
    return there;
  }, [where, text, !!picture], { timeout: patience });
  if (!picture) return;
  if (unfolded[picture]) await goOn(unfolded[picture]);
  await snap(picture);
  await page.locator('#pause').click();
}

/** Presses a button and sees what it does, however short: the page looks for it from before. */
export const tries = (button, ...expected) => Promise.all([sees(...expected), press(button)]);

/** Waits until the page has drawn again. It skips frames on a slow machine, so the wait is for a call of the timeline's canvas. */
export const redrawn = () => page.evaluate(async () => {
  const g = document.getElementById('line').getContext('2d'), drawn = () => new Promise(resolve => {
    g.clearRect = (...area) => { delete g.clearRect; g.clearRect(...area); resolve(); };
  });
  await drawn().then(drawn);
});

export const snap = name => page.screenshot({ path: path.join(pictures, `${name}.png`) });
export const counts = (selector, n) => until(async () => await page.locator(selector).count() === n, `${n} of ${selector}`);

/** Waits until the buttons are enabled again. The page may change to the other view meanwhile. */
export async function demoHasEnded() {
  const hasEnded = () => page.evaluate(() => !!document.querySelector('#demos button') && !document.querySelector('#demos button:disabled')).catch(() => false);
  // A page that has just loaded enables its buttons until it has read the journal.
  await until(async () => await hasEnded() && await page.waitForTimeout(500).then(hasEnded), 'the end of the demonstration');
}

/** Presses a button that leads to the replica set view, and returns to the map when its demonstration has ended. */
export async function playsInSetView(name) {
  await press(name);
  await page.waitForURL(/set\.html#set=sh/, { timeout: patience });
  // On a slow machine, the demonstration can end before the view has loaded.
  await says('#facts', 'majority');
  await demoHasEnded();
  await page.locator('#back').click();
  await page.locator('#collection').waitFor({ timeout: patience });
}

/** Chooses from a member's menu. */
export async function order(member, action) {
  if (await live.count()) await goLive();
  await page.locator(member).first().click({ timeout: patience });
  await page.getByRole('menuitem', { name: action }).click({ timeout: patience });
}

/** Chromium gives up what it is loading whenever an address of the machine changes, as when a container starts. */
async function load(port) {
  let interrupted;
  const note = request => { interrupted ||= request.failure().errorText === 'net::ERR_NETWORK_CHANGED'; };
  page.on('requestfailed', note);
  do {
    interrupted = false;
    await page.goto(`http://127.0.0.1:${port}/`).catch(error => { if (!interrupted) throw error; });
  } while (interrupted);
  page.off('requestfailed', note);
}

export async function open(port) {
  await load(port);
  await page.evaluate(() => { // every sentence, for a failure's report
    globalThis.said = [];
    const text = id => document.getElementById(id).textContent;
    new MutationObserver(() => globalThis.said.push(`${new Date().toISOString().slice(14, 21)} ${text('what')} / ${text('why')} / ${text('notice')}`))
      .observe(document.querySelector('#sentence, #headline'), { subtree: true, childList: true, characterData: true });
  });
}

export const member = name => `[data-member="${name}"]`;
export const textOf = selector => page.locator(selector).textContent();
export const isHealthy = () => says('#why', 'All members are healthy');

/** Takes screenshots at two laptop sizes and in a narrow window, and checks that no daemon's label overflows. */
export async function snapSizes(name) {
  for (const [width, height, colorScheme] of [[390, 900, 'dark'], [1366, 650, 'dark'], [1440, 900, 'light']]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await redrawn();
    await snap(`${name}-${width}`);
    assert.deepEqual(await page.locator('#map .member, #map .head').evaluateAll(all => all.filter(e => e.scrollWidth > e.clientWidth + 1).map(e => e.textContent)), []);
  }
}

/** Takes a screenshot in each theme. */
export async function snapThemes(name) {
  await page.mouse.move(0, 0);
  for (const theme of ['dark', 'light']) {
    if (await page.locator('html').getAttribute('data-theme') !== theme) await page.locator('#theme').dispatchEvent('click');
    await redrawn();
    await snap(`${name}-${theme}`);
  }
}
