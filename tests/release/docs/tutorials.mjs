// Runs the commands in the ```console blocks of the manual's pages on free ports, and compares their output.
//
//   node tests/release/docs/tutorials.mjs [PAGE...]        BIN is the directory with the programs (default: build)
//
// console-blocks.mjs describes the blocks.
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { bin, root } from '../../support/environment.mjs';
import { mongoshHome } from '../../support/mongosh.mjs';
import { allowExit, newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { until } from '../../support/wait.mjs';
import { changesNothing, extract, pattern } from './console-blocks.mjs';

const PAGES = ['experiments', 'regions'];
const pages = process.argv.length > 2 ? process.argv.slice(2) : PAGES.map(name => `${root}/deploy/docs/${name}.md`);
const daemons = 10;

/** A shell that stays: run(command) gives what it printed. */
class Shell {
  constructor(cwd, env, prepare) {
    this.process = spawn('bash', ['--norc', '--noprofile'], { cwd, env, stdio: ['pipe', 'pipe', 'pipe'] });
    this.output = '';
    for (const s of [this.process.stdout, this.process.stderr]) s.on('data', d => { this.output += d; });
    this.process.stdin.write(`exec 2>&1\n${prepare}\n`);
  }
  async run(command) {
    const end = '-- end of the command --';
    this.output = '';
    this.process.stdin.write(`${command}\necho; echo "${end}"\n`);
    await until(() => this.output.includes(`\n${end}\n`), command);
    return this.output.slice(0, this.output.indexOf(`\n${end}\n`)).trimEnd();
  }
}

/** A first start that fails must not bind its directory to its ports. The tutorial then starts there on other ports. */
async function failToStart(folder) {
  const broken = path.join(folder, 'bin-without-shardd');
  fs.mkdirSync(broken);
  for (const name of ['mongos', 'configsvr', 'shardlet']) fs.symlinkSync(path.join(bin, name), path.join(broken, name));
  fs.writeFileSync(path.join(broken, 'shardd'), '#!/bin/sh\nexit 77\n', { mode: 0o755 });
  const env = { ...process.env, PORT: String(await reservePorts(daemons)), SHARDS: '', MEMBERS: '', BIND: '',
    BIN: broken, DATA: path.join(folder, 'shardlet-data') };
  allowExit(/shardlet-data\/sh\d \(pid \d+\) exited with code 77$/);
  const { status } = spawnSync(path.join(root, 'deploy/local-cluster.sh'), ['start'], { env, stdio: 'ignore' });
  if (status !== 1) throw new Error(`a start without shardd exited with ${status}`);
}

async function check(shell, command, shown) {
  try {
    return await until(async () => {
      const matches = pattern(shown).test((await shell.run(command)).replace(/^Using the cluster .*\n?/gm, '').trim());
      if (!matches && !changesNothing(command)) throw new Error('The output differs.');
      return matches;
    }, 'the expected output');
  } catch (error) {
    console.log(`NOT OK  ${command}\n  ${error.message}\n  expected:\n${shown}\n  printed:\n${shell.output}`);
    return false;
  }
}

let passed = 0, failed = 0;
for (const page of pages) {
  // A second router uses the port below the first one.
  const folder = newFolder('tutorial'), port = await reservePorts(daemons + 1) + 1;
  const localize = text => text.replace(/(?<=127\.0\.0\.1:)270\d\d/g, shown => port + (shown - 27017));
  await failToStart(folder);
  const shell = new Shell(folder, { ...process.env, HOME: mongoshHome(), NODE_PATH: `${root}/tests/node_modules` }, `
    trap 'kill $(jobs -p) 2>/dev/null' EXIT
    # Each mongosh gets its own home, because concurrent ones would read each other's half-written settings.
    own_home() { local home=$(mktemp -d -p ~); cp -r ~/.mongodb "$home"; echo "$home"; }
    mongosh() { HOME=$(own_home) '${process.execPath}' '${root}/tests/node_modules/mongosh/bin/mongosh.js' "$@" </dev/null; }
    shardlet() {
      if [[ $1 == up ]]; then set -- "$@" --port ${port} --with $$; fi
      '${bin}/shardlet' "$@" </dev/null
    }`);
  let ok = true;
  try {
    for (const { command, shown } of extract(fs.readFileSync(page, 'utf8'))) {
      ok = await check(shell, localize(command), localize(shown.join('\n')));
      if (!ok) break;
      passed++;
      console.log(`ok      ${command.replace(/^mongosh .* --eval /, '').split('\n')[0].slice(0, 100)}`);
    }
  } finally {
    shell.process.kill();
  }
  failed += !ok;
}
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed || !passed ? 1 : 0);
