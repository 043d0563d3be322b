// Adds MongoDB's outcomes to the record of recorded.test.mjs. Some outcomes through a router vary between runs.
import fs from 'node:fs';
import { RECORD, commitTimeLimits, departedClients, failedStatements } from './cells.mjs';
import { Deployment, TOPOLOGIES } from './deployment.mjs';

const record = JSON.parse(fs.readFileSync(RECORD, 'utf8'));
for (const topology of TOPOLOGIES) {
  const d = await Deployment.start(topology, { members: 3, mongodb: true });
  const tables = {
    failedStatements: await failedStatements(d), departedClients: await departedClients(d, 2000), commitTimeLimits: await commitTimeLimits(d),
  };
  for (const [table, outcomes] of Object.entries(tables)) {
    const known = record[topology][table];
    for (const [name, outcome] of Object.entries(outcomes)) known[name] = [...new Set(known[name]).add(outcome)];
  }
  await d.cluster.stop();
}
fs.writeFileSync(RECORD, `${JSON.stringify(record, null, 1).replace(/\n {4}|\n {3}(?=])/g, '')}\n`);
