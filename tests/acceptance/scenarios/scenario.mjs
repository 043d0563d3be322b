// Runs a scenario and counts its checks.
import { startDaemon } from '../../support/daemon.mjs';
import { clusters } from '../../support/manual-cluster.mjs';
import { within } from '../../support/wait.mjs';

let passed = 0, failed = 0;
export function check(name, ok, detail = '') {
  if (ok) passed++; else failed++;
  console.log(`${ok ? 'ok     ' : 'NOT OK '} ${name}${detail !== '' ? `   (${detail})` : ''}`);
  return ok;
}

const show = how => how.signal || `exit ${how.code}`;
/** Runs a Node.js program and passes each line of its output to `line`. Kills the program after `ms`. */
export async function runNode(argv, env, ms, line) {
  const node = startDaemon(process.execPath, argv, { env, timeout: ms, killSignal: 'SIGKILL' });
  node.output.on('line', line);
  const how = await node.expectShutdown();
  return { ...how, ok: how.code === 0, text: show(how) };
}

/** Runs a scenario, ends every daemon whatever happens, prints the counts. */
export async function scenario(run, { minutes = 10 } = {}) {
  try { if ((await within(minutes * 60000, run(c => c).then(() => 'done'))) !== 'done') throw new Error(`the scenario did not end within ${minutes} minutes`); } catch (e) { failed++; console.log(`NOT OK  ${e.stack || e}`); }
  for (const c of clusters) try { await c.stop(); } catch (e) { failed++; console.log(`NOT OK  ${e.stack || e}`); }
  console.log(`${passed} passed, ${failed} failed`);
  process.exit(failed || !passed ? 1 : 0);
}
