// Checks every statement of the page's and of watch's stories against what really happened in simulated clusters.
//
//   node tests/tools/page/sets/claims.mjs [--seeds 1-6 | --runs FOLDER]
//
// Each history is also told by observers that came late or lost records. --runs takes the output of `simulate-cluster --histories`.
// The runs in rare/ are always checked too. Each has caused a false statement, and its seed would not repeat it after a change of the code.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { bin } from '../../../support/environment.mjs';
import { historiesIn, readHistory, simulate, storiesIn, textOf } from './checks.mjs';
import { falsePageClaims, falseWatchClaims } from './claim_rules.mjs';
import { observersOf, Truth } from './truth.mjs';

const { values: options } = parseArgs({ options: { seeds: { type: 'string', default: '1-6' }, runs: { type: 'string' } } });

/** Each of these changes makes a true story false, and the check must notice it wherever it applies. */
const plants = {
  'a kill that is dated 20 s early': story => / (was killed|exited), /.test(story.headline[0]) && { story: { ...story, at: story.at - 20000 }, text: story.headline[0].replace(/ after .*/, '') },
  'a vote that was not given': (story, text) => / voted for /.test(text) && { story, text: text.replace(/^.* voted for (\S+)/m, '$1 voted for $1') },
  'a missing record that is taken for a fact': (story, text) => /took over/.test(text) && /It restarts/.test(text) && { story, text: story.headline[0].replace(/, and .*/, ', and no member has taken over') },
};

function watchStoriesIn(events, truth) {
  // A real observer names every member, even one that has never answered.
  const roster = [...truth.hosts].map(([name, host]) => ({ type: 'member', set: truth.set, name, host, role: 'unreachable' }));
  const input = [...roster, ...events.filter(e => e.type === 'member' || e.type === 'history')].map(e => `${JSON.stringify(e)}\n`).join('');
  const lines = execFileSync(`${bin}/simulator/watch-stories`, { input, encoding: 'utf8', maxBuffer: 2 ** 28 });
  return [...new Set(lines.split('\n').filter(Boolean))].map(line => JSON.parse(line));
}

const folder = options.runs ?? simulate(options.seeds), files = [folder, `${import.meta.dirname}/rare`].flatMap(historiesIn);
const problems = [], page = { stories: 0, claims: 0 }, watch = { stories: 0, claims: 0 }, planted = new Set();
for (const file of files) {
  const recorded = readHistory(file), truth = new Truth(readHistory(file.replace(/history-[^/]*\.json/, 'truth.json')), recorded);
  for (const { name, events, now } of observersOf(recorded, truth)) {
    const report = (subject, texts) => problems.push(...texts.map(text => `${path.relative(folder, file)}, ${name}, ${subject}: ${text}`));
    for (const story of storiesIn(events)) {
      page.stories++;
      report(story.id, falsePageClaims(truth, now, story, textOf(story), page));
      for (const [what, plant] of Object.entries(plants)) {
        const wrong = name === 'with a launcher' && plant(story, textOf(story));
        if (wrong) planted.add(what);
        if (wrong && !falsePageClaims(truth, now + 1000, wrong.story, wrong.text, { claims: 0 }).length) report(story.id, [`the check has missed ${what}`]);
      }
    }
    for (const story of /with a|late by 0.4|from 1/.test(name) ? watchStoriesIn(events, truth) : []) {
      watch.stories++;
      report(`watch in term ${story.term}`, falseWatchClaims(truth, story, watch));
    }
  }
}
console.log([...problems.slice(0, 2000), `${files.length} histories: ${page.claims} claims in ${page.stories} stories of the page, and ${watch.claims} in ${watch.stories} of watch.`,
  `${problems.length} problems, and ${planted.size} kinds of planted false statements.`].join('\n'));
assert.ok(watch.claims > 0 && !problems.length && planted.size === Object.keys(plants).length, `The histories are in ${folder}.`);
if (!options.runs) fs.rmSync(folder, { recursive: true });
