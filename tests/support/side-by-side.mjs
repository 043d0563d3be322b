// Runs the parts of a long test in processes of their own, several at once, because each part mostly waits.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import os from 'node:os';
import readline from 'node:readline';

/** Runs `script PART` for each part, and prefixes its output. Sets the exit code if a part fails. Put the longest parts first. */
export async function runSideBySide(script, parts, env = {}) {
  const queue = parts.values();
  async function work() {
    for (const part of queue) {
      const began = Date.now(), child = spawn(process.execPath, [script, part], { stdio: ['ignore', 'pipe', 'inherit'], env: { ...process.env, ...env } });
      readline.createInterface(child.stdout).on('line', line => console.log(`${part}: ${line}`));
      const [code] = await once(child, 'close');
      console.log(`${part} ${code === 0 ? 'passed' : 'FAILED'} after ${Math.round((Date.now() - began) / 1000)} s`);
      if (code !== 0) process.exitCode = 1;
    }
  }
  await Promise.all(Array.from({ length: Math.min(os.availableParallelism() + 1, 4) }, work));
}
