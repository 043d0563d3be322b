// Runs the experiment of regions.md on the compose cluster with that page's replacements, and then saves and restores its data.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { root } from '../../../support/environment.mjs';
import { untilNoError } from '../../../support/wait.mjs';
import { changesNothing, extract, pattern } from '../console-blocks.mjs';
import { cluster, resources, run, untilHealthy, writeSettings } from './project.mjs';

/** @param {string} name */
const readPage = name => fs.readFileSync(`${root}/deploy/docs/${name}.md`, 'utf8');

/** Returns a function that applies the page's table to a command. @param {string} page */
function translator(page) {
  const rows = [...page.slice(page.indexOf('| Instead of |')).matchAll(/^\| `(.+?)`.*\| `(.+)` \|$/gm)];
  return command => rows.reduce((text, [, from, to]) => text.replace(new RegExp(from.includes(':') ? from : `^${from}`, 'g'), to.replace('shardlet-', `${cluster}-`)), command);
}

async function checkRestore() {
  const [save, restore] = [...readPage('compose').matchAll(/^```sh\n([^]*?)\n```$/gm)].map(([, text]) => `set -e; ${text.replace('project=deploy', `project=${cluster}`)}`);
  const evaluate = async code => (await run(`docker compose run --rm shell shop --quiet --eval '${code}'`)).trim();
  const count = () => untilNoError(() => evaluate('["us", "eu"].map(region => db.orders.countDocuments({region}))'));
  await run(save);
  const saved = await count();
  assert.match(saved, /^\[ [1-9]\d*, [1-9]\d* \]$/);
  await evaluate('db.orders.drop()');
  await run(restore);
  await untilHealthy();
  assert.equal(await count(), saved);
}

export async function checkRegions() {
  const page = readPage('regions'), translate = translator(page), [, end] = page.match(/end with `(.+?)`/);
  writeSettings(Object.fromEntries([page.match(/Put `(REGIONS)=(.+?)`/).slice(1)]));
  await run('docker compose up -d --wait');
  await untilHealthy();
  for (const { command, shown } of extract(page).filter(step => !/^shardlet (up|down)/.test(step.command))) {
    const options = { fails: shown.some(line => line.startsWith('FAILED')) };
    const check = async () => assert.match((await run(translate(command), options)).trim(), pattern(shown.join('\n')));
    await (changesNothing(command) ? untilNoError(() => check().then(() => true), command) : check());
    console.log(`ok  ${command.split('\n')[0]}`);
  }
  await checkRestore();
  await run(end.replace('down', '--profile sh3 down'));
  assert.deepEqual(resources(), { containers: [], volumes: [], networks: [] });
}
