// Adds one run of each trial on MongoDB to the record. The arguments are regular expressions for "condition/layout" and for the patterns.
import fs from 'node:fs';
import { CONDITIONS, RECORD, deploy, patternsOf, runTrials } from './trials.mjs';

const [places, patterns] = [2, 3].map(i => new RegExp(process.argv[i] ?? ''));

/** @param {string} key @param {import('./trials.mjs').Result} result */
function add(key, { errors, holds }) {
  const record = fs.existsSync(RECORD) ? JSON.parse(fs.readFileSync(RECORD, 'utf8')) : {};
  (record[key] ??= []).push({ ...errors, ...!holds && { broken: 1 } });
  fs.writeFileSync(RECORD, `{\n${Object.keys(record).sort().map(name => ` ${JSON.stringify(name)}: ${JSON.stringify(record[name])}`).join(',\n')}\n}\n`);
}

for (const [condition, layouts] of Object.entries(CONDITIONS)) {
  const chosen = Map.groupBy(layouts.filter(layout => places.test(`${condition}/${layout}`)), layout => layout !== 'set');
  for (const [routed, group] of chosen) {
    const deployment = await deploy({ routed, members: condition === 'failover' ? 3 : 1, mongodb: true });
    try {
      for (const layout of group) {
        for await (const [name, result] of runTrials(deployment, condition, layout, patternsOf(layout).filter(each => patterns.test(each)))) {
          console.log(`${name}/${layout}/${condition}`, result.holds ? '' : 'broken', result.messages);
          add(`${name}/${layout}/${condition}`, result);
        }
      }
    } finally {
      await deployment.cluster.stop();
    }
  }
}
