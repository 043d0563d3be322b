// Runs `shardlet plan` and reads its JSON report.
import assert from 'node:assert/strict';
import path from 'node:path';
import { expectExit, shardlet } from '../../support/program.mjs';

export const fixture = name => path.join(import.meta.dirname, 'fixtures', name);

export const plan = async (...words) => JSON.parse(await expectExit(0, ['plan', '--json', ...words]));

/** Checks that the command fails with a message, and that it prints no result. */
export async function expectFailure(expected, words, message) {
  const { code, stdout, stderr } = await shardlet(['plan', ...words]);
  assert.match(stderr, message);
  assert.deepEqual({ code, stdout }, { code: expected, stdout: '' });
}

export const collection = (report, ns) => report.collections.find(c => c.ns === ns) ?? assert.fail(`The report lacks ${ns}.`);

export const hasKey = key => x => JSON.stringify(x.key) === JSON.stringify(key);
export const candidate = (c, key) => c.candidates.find(hasKey(key)) ?? assert.fail(`${c.ns} lacks the candidate ${JSON.stringify(key)}.`);
export const kinds = x => x.problems.map(problem => problem.kind);

export function assertNear(actual, expected, tolerance, what = '') {
  assert.ok(typeof actual === 'number' && Math.abs(actual - expected) <= tolerance, `${what} ${actual} is not within ${tolerance} of ${expected}`);
}
