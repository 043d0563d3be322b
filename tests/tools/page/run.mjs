// Tests the live view in a browser, and writes screenshots to BIN/pictures.
//
//   node tests/tools/page/run.mjs [SUITE...]        BIN: the folder with the daemons (build); CHROMIUM: the browser (found on PATH)
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import os from 'node:os';
import readline from 'node:readline';

// A suite mostly waits for demonstrations and animations, so several run at once. The longest come first.
const all = ['endings', 'buttons', 'demonstrations', 'sets/failovers', 'requests/histories', 'faults', 'without-launcher', 'overview', 'holds', 'scripted', 'balancer', 'requests/layouts', 'chunk-files'];
const waiting = process.argv.length > 2 ? process.argv.slice(2) : all, parallel = Math.min(os.availableParallelism(), 4);

async function runSuites() {
  for (let suite; (suite = waiting.shift());) {
    const began = Date.now(), child = spawn(process.execPath, [`${import.meta.dirname}/suite.mjs`, suite], { stdio: ['ignore', 'pipe', 'inherit'] });
    readline.createInterface(child.stdout).on('line', line => console.log(`${suite}: ${line}`));
    const [code] = await once(child, 'close');
    console.log(`${suite} ${code === 0 ? 'passed' : 'FAILED'} after ${Math.round((Date.now() - began) / 1000)} s`);
    if (code !== 0) process.exitCode = 1;
  }
}

await Promise.all(Array.from({ length: parallel }, runSuites));
