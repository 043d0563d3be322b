// Records data.tar.xz, the directory of a delayed member in format 4. The member has applied the document 1, and its log also has the document 2.
//
//   node tests/release/upgrade/delayed/record.mjs
import { execFileSync } from 'node:child_process';
import { HOUR, PASSIVE, W1, collectionOn, setDelay } from '../../../acceptance/lag/set.mjs';
import { Cluster } from '../../../support/manual-cluster.mjs';
import { startSet } from '../../../support/replica-set.mjs';

const cluster = new Cluster({ waitsForElections: true });
const [primary, delayed] = await startSet(cluster, [{}, PASSIVE], [], 'mongod'), c = await collectionOn(primary);
await c.insertOne({ _id: 1 }, { writeConcern: { w: 2 } });
await setDelay(primary, [delayed], 366 * 24 * HOUR - 1);
await c.insertOne({ _id: 2 }, W1);
await setDelay(primary, [delayed], 366 * 24 * HOUR); // this configuration is stored only beside the log
await delayed.stop();
execFileSync('tar', ['-cJf', `${import.meta.dirname}/data.tar.xz`, '--owner=0', '--group=0', '--numeric-owner', '-C', cluster.dir, delayed.name]);
await cluster.stop();
