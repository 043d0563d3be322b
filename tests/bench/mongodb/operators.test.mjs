// The shape `operators` measures or exempts everything that the manual lists as supported. That page is generated from the product's replies.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { exemptions, operatorRows } from './operator-rows.mjs';

const features = fs.readFileSync(new URL('../../../deploy/docs/reference/features.md', import.meta.url), 'utf8');
const headings = { stage: 'Stages', accumulator: 'Accumulators', window: 'Window functions', array: 'Expression operators' };
const namesIn = text => text.match(/\$\w+/g);

for (const [family, heading] of Object.entries(headings)) {
  test(`all ${heading.toLowerCase()} have either a row or an exemption`, () => {
    const supported = namesIn(features.split(`## ${heading}\n\n`)[1].split('\n\n')[0]);
    const measured = new Set(operatorRows.filter(row => row.family === family).map(row => row.operator));
    assert.deepEqual([...measured, ...Object.values(exemptions[family] ?? {}).flatMap(namesIn)].sort(), supported.sort());
  });
}

test('the names of the rows are unique', () => {
  assert.equal(new Set(operatorRows.map(row => row.id)).size, operatorRows.length);
});
