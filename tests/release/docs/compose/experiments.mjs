// Types the experiments into the terminal that the page's Docker command opens, while the compose cluster runs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from '../../../support/environment.mjs';
import { until } from '../../../support/wait.mjs';
import { pattern } from './pages.mjs';
import { port, run } from './project.mjs';
import { Terminal } from './terminal.mjs';

const SCREEN_LINES = 24, BASH = /@lab:~\$ $/, MONGOSH = /(shop>|\n\.\.\.|\n\|) +$/;

/** Returns the page's commands. A command is `repeated` if the paragraph before its block tells the reader to repeat one. @param {string} page */
function readCommands(page) {
  return [...page.matchAll(/((?:.+\n)+)\n```console\n([^]*?)\n```$/gm)].flatMap(([, paragraph, block]) => block.split(/\n(?=[$>] )/).map(step => {
    const [typed] = step.match(/^> .*\{\n[^]*?\n {2}\}|^.*/);
    return { forMongosh: step[0] === '>', lines: typed.slice(2).split('\n'), shown: step.slice(typed.length), repeated: /repeat/i.test(paragraph) };
  }));
}

/** Types a command, and returns its output without the echo. @param {Terminal} terminal @param {string[]} lines @param {RegExp} prompt */
async function type(terminal, lines, prompt) {
  let output = '';
  for (const [i, line] of lines.entries()) output = await terminal.enter(line, i && i === lines.length - 1 ? /shop> +$/ : prompt);
  // mongosh can draw all lines of a command again after each key.
  if (lines.length > 1) output = output.slice(output.lastIndexOf('\n| ') + 1);
  // An interactive mongosh adds the name of an error's code.
  return output.replace(/^.*\n/, '').replace(/^Using the cluster .*\n/m, '').replace(/(?<=MongoServerError)\[\w+\]/, '').trimEnd();
}

export async function checkExperiments() {
  const page = fs.readFileSync(`${root}/deploy/docs/experiments.md`, 'utf8');
  await run('docker compose up -d --wait');
  const terminal = new Terminal(page.match(/^ {4}(docker .*)/m)[1]);
  let inMongosh = false;
  try {
    await terminal.expect(BASH);
    for (const { forMongosh, lines, shown, repeated } of readCommands(page)) {
      const prompt = forMongosh ? MONGOSH : BASH, expected = pattern(shown);
      if (forMongosh !== inMongosh) assert.doesNotMatch(await terminal.enter(forMongosh ? page.match(/`(mongosh .*?)`/)[1] : 'exit', prompt), /deprecated/);
      inMongosh = forMongosh;
      let output = '';
      await until(async () => {
        output = await type(terminal, lines, prompt);
        return expected.test(output) || !repeated || sleep(1000);
      }, expected);
      // In a terminal, `requests` wraps its sentences.
      assert.match(lines[0] === 'shardlet requests' ? output.replace(/\n {10}/g, ' ') : output, expected, `${lines[0]}\n${output}`);
      if (!shown.includes('Error')) assert.doesNotMatch(output, /Error\b/);
      assert.ok(output.split('\n').length <= SCREEN_LINES, `${lines[0]} prints more than a screen`);
      // A plain replica set has no live view.
      if (/^shardlet up(?!.*--shards 0)/.test(lines[0])) assert.match(await (await fetch(`http://127.0.0.1:${port + 2}/`)).text(), /<html/);
      console.log(`ok  ${lines[0]}`);
    }
    // If Docker removed the container at the same time as the test, the network could keep its endpoint.
    if (inMongosh) await terminal.enter('exit', BASH);
    terminal.child.stdin.write('exit\r');
    await terminal.closed;
  } finally {
    terminal.close();
  }
}
