// Runs the service of deploy/examples/game-day, and compares its log with the report of the example's script.
import assert from 'node:assert/strict';
import { root } from './environment.mjs';
import { start } from './program.mjs';
import { until } from './wait.mjs';

export const example = `${root}/deploy/examples/game-day`;
export const exampleLimit = 'checkout:wait=3s,silence=20s';

/** Checks that the report has the script's faults, that it agrees with the service's log, and that only the repaired service passes. */
export function checkExampleReport(report, log, repaired) {
  const calls = log.split('\n').filter(line => line.startsWith('{')).map(line => JSON.parse(line)), context = JSON.stringify({ report, calls });
  const injected = report.incidents.filter(({ command }) => command);
  assert.deepEqual(injected.map(({ command, lane, ended }) => `${command.replace(/ --for .*/, '')}: ${lane} ${ended}`),
    ['kill sh1-primary: sh1 true', 'pause sh2-primary: sh2 true', 'stall sh1-primary: sh1 true', 'delay sh2 300ms: sh2 true'], context);
  assert.deepEqual(injected.map(({ reaction }) => reaction.includes('became the primary')), [true, true, false, false], context);
  assert.equal(report.verdict.ok, repaired, context);
  assert.deepEqual(injected[2].applications.find(({ app }) => app === 'checkout').exceeded, repaired ? undefined : ['wait=3s'], context);
  for (const total of report.applications.filter(({ app }) => app)) {
    const own = calls.filter(call => call.app === total.app && call.start + call.ms >= report.start && call.start <= report.start + report.ms);
    // A call can also time out in the driver before it has reached a router.
    assert.ok(total.failed <= own.filter(call => call.error).length, `the errors of ${total.app}: ${context}`);
    // A call takes longer for the service than for the router, especially on a busy machine.
    const longestMs = Math.max(...own.map(call => call.ms));
    assert.ok(total.longestMs > longestMs / 3 && total.longestMs < longestMs + 1000, `the waits of ${total.app}: ${context}`);
  }
}

/** Runs play(), which returns a GameDayReport, while the service runs. */
export async function checkGameDay(uri, repaired, play) {
  const service = start(process.execPath, [`${example}/service.js`, ...repaired ? ['--repaired'] : []], { env: { MONGODB_URI: uri, NODE_PATH: `${root}/tests/node_modules` } });
  let report;
  try {
    await until(() => service.output.stderr, 'the start of the service');
    assert.match(service.output.stderr, /is running/);
    report = await play();
  } finally {
    service.child.kill();
  }
  checkExampleReport(report, (await service.done).stdout, repaired);
  return report;
}
