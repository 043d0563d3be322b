// Reads the daemons' thresholds from common/base/tunables.def, so that a new row is tested without a change to the tests.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { root } from './environment.mjs';

const SECTIONS = fs.readFileSync(`${root}/common/base/tunables.def`, 'utf8').split('// --- ');
const evaluate = text => text.split('<<').map(Number).reduce((base, shift) => base * 2 ** shift);

/** Returns server parameters for the tunables of a section. `choose` gets the `min` and `max` of a row, and returns its value. */
export function tuned(section, choose) {
  const rows = [...SECTIONS.find(text => text.startsWith(`${section} ---`)).matchAll(/^TUNABLE\(\w+, "(\w+)", .+, (.+), (.+)\)$/gm)];
  assert(rows.length, `The section "${section}" has no tunables.`);
  return Object.fromEntries(rows.map(([, name, min, max]) => [name, choose({ min: evaluate(min), max: evaluate(max) })]));
}

export const lowest = row => row.min;
export const highest = row => row.max;

/** Returns the command line options for server parameters. */
export const asOptions = parameters => Object.entries(parameters).flatMap(([name, value]) => ['--setParameter', `${name}=${value}`]);
