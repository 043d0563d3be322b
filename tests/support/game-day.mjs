// Runs the service of deploy/examples/game-day, and compares its log with the report of the example's script.
import assert from 'node:assert/strict';
import { root } from './environment.mjs';
import { start } from './program.mjs';
import { until } from './wait.mjs';

export const example = `${root}/deploy/examples/game-day`;

// A call takes longer for the service than for the router, especially on a busy machine. Only the calls that the faults must
// have delayed are therefore compared, which are those of a second or more.
const LONG_MS = 1000;

/** Runs play(), which returns a GameDayReport, while the service runs. */
export async function checkGameDay(uri, play) {
  const service = start(process.execPath, [`${example}/service.js`], { env: { MONGODB_URI: uri, NODE_PATH: `${root}/tests/node_modules` } });
  let report;
  try {
    await until(() => service.output.stderr, 'the start of the service');
    assert.match(service.output.stderr, /is running/);
    report = await play();
  } finally {
    service.child.kill();
  }
  const calls = (await service.done).stdout.trim().split('\n').map(line => JSON.parse(line)), context = JSON.stringify({ report, calls });
  const injected = report.incidents.filter(({ kind }) => ['killed', 'paused', 'stall', 'delay'].includes(kind));
  assert.deepEqual(injected.map(({ kind, lane, ended }) => `${kind} ${lane} ${ended}`), ['killed sh1 true', 'paused sh2 true', 'stall sh1 true', 'delay sh2 true'], context);
  assert.deepEqual(injected.map(({ reaction }) => reaction.includes('became the primary')), [true, true, false, false], context);
  for (const app of ['checkout', 'shipping']) {
    const costs = part => part.applications.filter(cost => cost.app === app), all = [report.outside, ...report.incidents].flatMap(costs);
    const own = calls.filter(call => call.app === app && call.start + call.ms >= report.start && call.start <= report.start + report.ms);
    const sum = field => all.reduce((n, cost) => n + cost[field], 0), errors = own.filter(call => call.error).length;
    // The driver retries an insert, so the service need not see its failure.
    assert.ok(app === 'shipping' ? sum('failed') === errors : sum('failed') >= errors, `the errors of ${app}: ${context}`);
    // The service logs no call below 100 ms, but the report also counts the one that a quick failover has caught.
    assert.ok(sum('waited') + sum('unfinished') <= own.length + sum('failed') + injected.length, `the waits of ${app}: ${context}`);
    for (const incident of injected) {
      const during = own.filter(call => call.start + call.ms > incident.start && call.start < incident.start + incident.ms);
      const logged = Math.max(0, ...during.map(call => call.ms)), reported = costs(incident)[0]?.longestMs ?? 0;
      assert.ok(logged < LONG_MS || reported > logged / 3, `${app} waited ${logged} ms in ${incident.kind}: ${context}`);
      assert.ok(reported <= Math.max(100, ...own.map(call => call.ms + 1)), `${app} never waited ${reported} ms: ${context}`);
      assert.ok(reported >= 300 || !['stall', 'delay'].includes(incident.kind), `${app} met no ${incident.kind}: ${context}`);
    }
  }
  return report;
}
