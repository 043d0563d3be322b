// Records MongoDB's outcomes for catalog-conflicts.test.mjs.
import fs from 'node:fs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { FIRST_USES, RECORD, TOPOLOGIES, changesOf, createAnchor, runAfterChange, runAfterUse } from './cells.mjs';

const PATIENCE_MS = 2000;

/** Repeats a cell after a lock timeout, which occurs at random while the cells of a row run concurrently. */
async function recordUse(client, topology, name, use, tries = 5) {
  const outcome = await runAfterUse(client, topology, name, use, PATIENCE_MS);
  return outcome.endsWith('transient 24') && tries > 1 ? recordUse(client, topology, name, use, tries - 1) : outcome;
}

const cluster = await Cluster.start({ mongodb: true }), { members: [plain] } = await cluster.replicaSet('mongod', 'rs0', 1), lines = [];
for (const topology of TOPOLOGIES) {
  const client = topology === 'set' ? await plain.client() : cluster.client;
  await createAnchor(client, topology);
  for (const name of changesOf(topology)) {
    const row = await runAfterChange(client, topology, name);
    const uses = FIRST_USES.map(async use => [use, await recordUse(client, topology, name, use)]);
    row.used = Object.fromEntries(await Promise.all(uses));
    for (const [part, outcomes] of Object.entries(row)) lines.push(` "${topology}/${name}/${part}": ${JSON.stringify(outcomes)}`);
  }
}
await cluster.stop();
fs.writeFileSync(RECORD, `{\n${lines.join(',\n')}\n}\n`);
