// Reads the commands and the expected output of the pages that use Docker Compose.
//
// In a ```console block, a line that begins with "$ " is a command, and the other lines are its output. A ```text block shows lines
// of `shardlet watch`. A line that is indented by four spaces continues the previous one. An ```ini block has settings for .env.
// A paragraph that begins with "Press **NAME**" presses that button of the live view.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { root } from '../../../support/environment.mjs';

export const PAGES = { readme: `${root}/README.md`, tutorial: `${root}/deploy/docs/tutorial-docker.md` };

const DEMOS = { 'Kill a primary': 'kill', 'Make a router stale': 'old' };

/** Returns the steps of a page as [{ command, shown, setting, demo }]. A step with only `shown` is a line of `shardlet watch`. */
export function readSteps(file, cluster = 'shardlet') {
  const steps = [], page = fs.readFileSync(file, 'utf8').replaceAll('shardlet-', `${cluster}-`);
  for (const [, language, text, button] of page.matchAll(/^```(console|text|ini)\n([^]*?)\n```$|^Press \*\*(.+?)\*\*/gm)) {
    if (button) steps.push({ demo: DEMOS[button] ?? assert.fail(`unknown button: ${button}`) });
    for (const line of text?.split(/\n(?! {4})/) ?? []) {
      if (language === 'text') steps.push({ shown: line });
      else if (language === 'ini') steps.push({ setting: line });
      else if (line.startsWith('$ ')) steps.push({ command: line.slice(2), shown: '' });
      else steps.at(-1).shown += `${line}\n`;
    }
  }
  assert.ok(steps.length, `${file} has no commands`);
  return steps;
}

const varying = [
  [/^\\\.\\\.\\\.$/gm, '[^]*'],
  [/\\\.\\\.\\\./g, '.*'],
  [/\d\d:\d\d:\d\d/g, '[\\d:]+'],
  [/(?<=term \d+)(, after .*)?\\\.$/g, '[,.]'], // not every election is reported with a duration
  [/(at most )?\d[\d\\.]* m?s\b/g, '(at most )?[\\d.]+ m?s'],
  [/(?<=term )\d+|\d[\d,]*(?= writes| were rolled|\/s)/g, '[1-9][\\d,]*'],
  [/(?<=-sh\d)[abc]/g, '[abc]'],
  [/\d,\d{3}(?= +\d+\\\.sqlite)|\d+(?=\\\.sqlite)/g, '[\\d,]+'],
  [/is unreachable|does not respond/g, '(is unreachable|does not respond)'],
  [/is back as/g, '(is back|now serves) as'],
  [/(?<=The router )retried/g, '(waited [^]{1,40} for a primary and )?retried'],
  // The old primary may have replicated the first attempt.
  [/(?<=The write was applied)\\\./g, '( once, because the member recognized it as a retry)?\\.'],
  [/\s+/g, '\\s+'],
];

/** Returns an expression for shown output. "..." matches any text, and times, counts and the members of a shard match any value. */
export function pattern(shown) {
  let text = shown.trim().replace(/^\.\.\.\n/, '').replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  for (const [what, by] of varying) text = text.replace(what, by);
  return new RegExp(text);
}
