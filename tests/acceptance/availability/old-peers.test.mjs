// Daemons refuse those of releases before the previous one. A relay makes a member look that old.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { initiate } from '../../support/manual-cluster.mjs';
import { Proxy } from '../../support/proxy.mjs';
import { newStableCluster } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { administer } from '../../support/wire.mjs';

const REFUSAL = /does not run shardlet [\d.]+ or later.*stop all daemons/;
const logOf = daemon => fs.readFileSync(daemon.log, 'utf8');
const PREVIOUS = '0.12.0', TOO_OLD = '0.11.0';

/** Relays connections to a member. After age(release), only buildInfo names a release, as in those two. age() ends the disguise. */
async function relayTo(member) {
  let release;
  const disguise = bytes => Buffer.from(bytes.toString('latin1').replaceAll('shardletRelease', name => name.toUpperCase())
    .replace(/(?<=gitVersion\0.{4})[\d.]{6}/s, release), 'latin1');
  const relay = await Proxy.start({ target: member.port, onReply: (bytes, forward) => forward(release ? disguise(bytes) : bytes) });
  return { hostPort: relay.hostPort, age(value) { release = value; relay.disconnect(); } };
}

test('an old member gets no entries until it is upgraded, and the status says why', async t => {
  const { members, conf } = await newStableCluster(t).members('shardd', 'set', [{}, { priority: 0 }, { priority: 0 }]);
  const relay = await relayTo(members[2]);
  conf.members[2].host = relay.hostPort;
  relay.age(TOO_OLD);
  await assert.rejects(initiate(members, conf), REFUSAL);
  relay.age(PREVIOUS);
  const primary = await initiate(members, conf), c = (await primary.client()).db('test').collection('c');
  await c.insertOne({}, { writeConcern: { w: 3 } });
  relay.age(TOO_OLD);
  await until(async () => REFUSAL.test((await administer(primary.port, { replSetGetStatus: 1 })).members[2].lastHeartbeatMessage));
  await assert.rejects(c.insertOne({}, { writeConcern: { w: 3, wtimeoutMS: 500 } }), { code: 64 });
  relay.age();
  await c.insertOne({}, { writeConcern: { w: 3 } });
});

test('a member refuses the handshake of an old router, but not that of a driver', async t => {
  const { members: [member] } = await newStableCluster(t).replicaSet('shardd', 'set', 1);
  const hello = (name, version) => administer(member.port, { hello: 1, client: { driver: { name, version } }, internalClient: { minWireVersion: 0, maxWireVersion: 25 } });
  for (const version of ['0.9.0', TOO_OLD]) await assert.rejects(hello('shardlet', version), REFUSAL);
  await Promise.all([hello('shardlet', PREVIOUS), hello('shardlet', '1.0.0'), hello('mongoc', '0.9.0')]);
  assert.equal(logOf(member).match(new RegExp(REFUSAL, 'g')).length, 1);
});

test('an old shard cannot be added', async t => {
  const cluster = newStableCluster(t);
  await cluster.replicaSet('configsvr', 'cfg', 1);
  const { members: [member] } = await cluster.replicaSet('shardd', 'sh1', 1), relay = await relayTo(member);
  relay.age(TOO_OLD);
  await assert.rejects(administer((await cluster.router()).port, { addShard: `sh1/${relay.hostPort}` }), REFUSAL);
});
