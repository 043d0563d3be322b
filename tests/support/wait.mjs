// Waiting for conditions.
import { setTimeout as sleep } from 'node:timers/promises';

/** The limit of every wait. It only ends a test that hangs, so it must suffice on an overloaded machine. */
export const PATIENCE_MS = 240000;

const FIRST_PAUSE_MS = 10, MAX_PAUSE_MS = 250;

/** Returns the first truthy result of `condition`. An error of `condition` ends the wait. @param {() => any} condition @param {unknown} description */
export async function until(condition, description = condition) {
  const start = performance.now();
  for (;;) {
    const result = await condition(), waited = performance.now() - start;
    if (result) return result;
    if (waited > PATIENCE_MS) throw new Error(`Timed out waiting for: ${description}`);
    // Polling slows down with time, because it competes with the daemons for the processors.
    await sleep(Math.min(FIRST_PAUSE_MS + waited / 20, MAX_PAUSE_MS));
  }
}

/** Works like until(), but treats an error of the asynchronous `condition` as a false result. @param {() => Promise<any>} condition */
export function untilNoError(condition, description = condition) {
  /** @type {unknown} */
  let cause;
  return until(() => condition().catch(error => { cause = error; }), description).catch(error => { throw new Error(error.message, { cause }); });
}

/** Returns the result of `promise`, or `instead` after `ms`. @param {number} ms @param {Promise<any>} promise @param {any} [instead] */
export function within(ms, promise, instead) {
  const timer = new AbortController();
  return Promise.race([promise, sleep(ms, instead, { signal: timer.signal })]).finally(() => timer.abort());
}
