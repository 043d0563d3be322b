// Concurrent patterns of applications give the errors that they give on MongoDB 8.0.23, and keep the same rules.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { longOnly } from '../../support/environment.mjs';
import { CONDITIONS, PATTERNS, RECORD, deploy, patternsOf, runTrials } from './trials.mjs';

/** @type {Record<string, Record<string, number>[]>} */
const recorded = JSON.parse(fs.readFileSync(RECORD, 'utf8'));
const chosen = new RegExp(process.env.PATTERNS ?? '');
const runsOf = (name, layout, condition) => recorded[`${name}/${layout}/${condition}`] ?? [];

/** Returns the errors that a trial may give. It includes `broken` if the pattern's rule does not hold on MongoDB either. */
function allowed(name, layout, condition) {
  const { rare = [], interruptible } = PATTERNS[name];
  const seen = [...runsOf(name, layout, 'calm'), ...runsOf(name, layout, condition)].flatMap(Object.keys);
  return new Set([...seen, ...rare.map(String), ...interruptible && condition === 'failover' ? ['failover'] : []]);
}

/** Returns the errors that a trial must give. Under a fault, another error could take their place. */
const required = (name, layout, condition) =>
  (condition === 'calm' ? PATTERNS[name].must ?? [] : []).filter(code => runsOf(name, layout, condition).every(run => run[code]));

for (const [condition, layouts] of Object.entries(CONDITIONS)) {
  for (const layout of layouts) {
    test(`${condition}, ${layout}`, longOnly(condition !== 'calm' || layout !== 'hashed tenant'), async t => {
      const deployment = await deploy({ routed: layout !== 'set', members: condition === 'failover' ? 3 : 1 }), differences = [];
      t.after(() => deployment.cluster.stop());
      for await (const [name, { errors, messages, holds }] of runTrials(deployment, condition, layout, patternsOf(layout).filter(each => chosen.test(each)))) {
        const may = allowed(name, layout, condition), note = text => differences.push(`${name}: ${text}`);
        if (!runsOf(name, layout, 'calm').length) note('has no record');
        if (!holds && !may.has('broken')) note(`its rule is broken, with the errors ${JSON.stringify(errors)}`);
        for (const code of Object.keys(errors)) if (!may.has(code)) note(`${errors[code]} calls failed with ${code}: ${messages[code]}`);
        for (const code of required(name, layout, condition)) if (!errors[code]) note(`no call failed with ${code}`);
      }
      assert.equal(differences.length, 0, differences.join('\n'));
    });
  }
}
