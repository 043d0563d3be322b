// Runs the commands in the ```console blocks of the tutorials, on free ports, and compares their output with the page.
//
//   node tests/docs/tutorials.mjs [PAGE...]        BIN is the directory with the programs (default: build)
//
// A line that begins with "$ " runs in bash, and a line that begins with "> " runs in mongosh. A block that opens with
// ```js NAME is saved as the file NAME. In the expected output, "..." matches any text, and times, counts and member
// numbers match any value. A command that changes nothing is repeated for a while until its output matches.
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bin, freePort } from '../cluster.mjs';

const root = path.resolve(import.meta.dirname, '../..');
const pages = process.argv.length > 2 ? process.argv.slice(2) : ['sharding', 'failures'].map(name => `${root}/deploy/docs/tutorial-${name}.md`);
const retryMs = 90000, commandMs = 120000, daemons = 10;

const quote = text => `'${text.replaceAll("'", "'\\''")}'`;

/** Returns the steps of a page as [{ command, shown }]. */
function extract(page) {
  const steps = [];
  for (const [, language, file, text] of page.matchAll(/^```(\w+) ?(.*)\n([^]*?)\n```$/gm)) {
    if (file) steps.push({ command: `echo ${quote(text)} >${file}`, shown: [] });
    if (language !== 'console') continue;
    for (const line of text.split('\n')) {
      if (line.startsWith('$ ')) steps.push({ command: line.slice(2), shown: [] });
      else if (line.startsWith('> ')) steps.push({ command: `mongosh --quiet mongodb://127.0.0.1:27017/shop --eval ${quote(line.slice(2))}`, shown: [] });
      else steps.at(-1).shown.push(line);
    }
  }
  return steps;
}

const varying = [
  [/\\\.\\\.\\\./g, '[^]*'],
  [/\d+\\\.\d(?= s\b)/g, '[\\d.]+'],
  [/\b\d+(?= inserts\b)/g, '\\d+'],
  [/\b(cfg|sh1|sh2)-\d\b/g, '$1-\\d'],
];
function pattern(shown) {
  let text = shown.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  for (const [what, by] of varying) text = text.replace(what, by);
  return new RegExp(`^${text}$`);
}

/** A shell that stays: run(command) gives what it printed. */
class Shell {
  constructor(cwd, env, prepare) {
    this.process = spawn('bash', ['--norc', '--noprofile'], { cwd, env, stdio: ['pipe', 'pipe', 'pipe'] });
    this.output = '';
    for (const s of [this.process.stdout, this.process.stderr]) s.on('data', d => { this.output += d; this.wake?.(); });
    this.process.stdin.write(`exec 2>&1\n${prepare}\n`);
  }
  async run(command) {
    const end = `-- end ${Math.random()} --`, until = Date.now() + commandMs;
    this.output = '';
    this.process.stdin.write(`${command}\necho; echo "${end}"\n`);
    while (!this.output.includes(`\n${end}\n`)) {
      if (Date.now() > until) throw new Error(`no end of: ${command}\n${this.output}`);
      await new Promise(r => { this.wake = r; setTimeout(r, 200); });
    }
    return this.output.slice(0, this.output.indexOf(`\n${end}\n`)).trimEnd();
  }
}

/** A first start that fails must not bind its directory to its ports. The tutorial then starts there on other ports. */
async function failToStart(folder) {
  const broken = path.join(folder, 'bin-without-shardd');
  fs.mkdirSync(broken);
  for (const name of ['mongos', 'configsvr', 'shardlet']) fs.symlinkSync(path.join(bin, name), path.join(broken, name));
  fs.symlinkSync('/bin/false', path.join(broken, 'shardd'));
  const env = { ...process.env, PORT: String(await freePort(daemons)), BIN: broken, DATA: path.join(folder, 'shardlet-data') };
  const { status } = spawnSync(path.join(root, 'deploy/local-cluster.sh'), ['start'], { env, stdio: 'ignore' });
  if (status !== 1) throw new Error(`a start without shardd exited with ${status}`);
}

const changesNothing = command => /^(mongosh|shardlet status)\b/.test(command) && !/insert|update|shardCollection|&$/.test(command);

async function check(shell, command, shown) {
  for (const until = Date.now() + retryMs; ; await sleep(1000)) {
    const printed = (await shell.run(command)).trim();
    if (pattern(shown).test(printed)) return true;
    if (changesNothing(command) && Date.now() < until) continue;
    console.log(`NOT OK  ${command}\n  expected:\n${shown}\n  printed:\n${printed}`);
    return false;
  }
}

let passed = 0, failed = 0;
for (const page of pages) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-tutorial.')), port = await freePort(daemons);
  const localize = text => text.replaceAll('127.0.0.1:27017', `127.0.0.1:${port}`);
  await failToStart(folder);
  const shell = new Shell(folder, { ...process.env, HOME: folder }, `
    trap 'kill $(jobs -p) 2>/dev/null' EXIT
    mongosh() { '${process.execPath}' '${root}/tests/node_modules/mongosh/bin/mongosh.js' "$@" </dev/null; }
    shardlet() { if [[ $1 == up ]]; then set -- "$@" --port ${port} --with $$; fi; '${bin}/shardlet' "$@" </dev/null; }`);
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
  if (ok) fs.rmSync(folder, { recursive: true });
  else console.log(`data and logs: ${folder}`);
  failed += !ok;
}
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed || !passed ? 1 : 0);
