// Draws the failovers of simulated clusters, and fails at an exception, a backward arrow or overlapping labels.
//
//   node tests/tools/page/sets/seeds.mjs [--seeds 1-200 | --runs FOLDER] [--pictures 20]
//
// --runs takes the files history-*.json below a folder, as `simulate-cluster --histories` writes them, and runs no simulation.
// --pictures also opens that many stories in Chromium, and writes screenshots to BIN/pictures. It prefers different kinds of story.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { parseArgs } from 'node:util';
import { bin } from '../../../support/environment.mjs';
import { historiesIn, readHistory, simulate, storiesIn, storyProblems } from './checks.mjs';

const { values: options } = parseArgs({ options: { seeds: { type: 'string', default: '1-200' }, runs: { type: 'string' }, pictures: { type: 'string', default: '0' } } });

/** Returns the number of elections that a history has recorded and that led to a writable primary. */
const countElections = events => {
  const records = events.flatMap(e => (e.type === 'history' ? e.records.map(r => ({ ...r, set: e.set })) : []));
  const keysOf = kind => new Set(records.filter(r => r.kind === kind).map(r => `${r.set} ${r.term}`)), won = keysOf('won');
  return [...keysOf('writable')].filter(key => won.has(key)).length;
};

async function photograph(examples) {
  const { browser, page, snap, wrong } = await import('../browser.mjs'), { checkPicture, openRecorded } = await import('./browsing.mjs');
  await page.setViewportSize({ width: 1366, height: 768 });
  for (const [i, { file, set, id, age }] of examples.entries()) {
    await openRecorded(readHistory(file), set);
    // An id can contain a time that is relative to the page's start. The list begins with the live logs and the newest story.
    await page.selectOption('#story', { index: 1 + age });
    await checkPicture();
    await snap(`seed-${i + 1}`);
    console.log(`${bin}/pictures/seed-${i + 1}.png: ${file}, ${id}`);
  }
  await browser.close();
  assert.deepEqual(wrong, []);
}

const folder = options.runs ?? simulate(options.seeds), files = historiesIn(folder);
const problems = [], kinds = new Map();
let drawn = 0;
for (const file of files) {
  try {
    const events = readHistory(file), stories = storiesIn(events);
    if (stories.filter(story => story.steps.length === 6).length < countElections(events)) problems.push(`${file}: an election has no story`);
    for (const story of stories) {
      const kind = [story.lanes.length, story.mark, ...story.steps.slice(1, 3).flatMap(step => step.says)].join().replace(/\S*\d\S*/g, '');
      const age = stories.filter(other => other.set === story.set).reverse().indexOf(story);
      if (!story.minor || story.steps.length === 1) kinds.set(kind, { file, set: story.set, id: story.id, age });
      problems.push(...storyProblems(story).map(text => `${file}: ${text}`));
      drawn++;
    }
  } catch (error) {
    problems.push(`${file}: ${error.stack}`);
  }
}
console.log([...problems.slice(0, 40), `${files.length} histories have ${drawn} stories of ${kinds.size} kinds, with ${problems.length} problems.`].join('\n'));
const wanted = Math.min(Number(options.pictures), kinds.size), examples = [...kinds.values()];
if (wanted) await photograph(Array.from({ length: wanted }, (_, i) => examples[Math.floor((i * examples.length) / wanted)]));
assert.ok(drawn > 0 && !problems.length);
if (!options.runs) fs.rmSync(folder, { recursive: true });
