// A launcher's router that appears as the member of a replica set, under access control.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit } from '../../support/program.mjs';
import { fails, has } from '../../support/suite-cluster.mjs';

const port = await reservePorts(3), host = `127.0.0.1:${port}`;
await expectExit(0, ['up', '--temporary', '--detach', '--with', process.pid, '--port', port, '--shards', 1, '--members', 1, '--replSet', 'rs0', '--auth'],
  { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' });
const clients = ['root', 'tester'].map(username => new MongoClient(`mongodb://${username}:secret@${host}/`, { directConnection: true }));
after(async () => {
  await Promise.all(clients.map(client => client.close()));
  await expectExit(0, ['down', '--port', port]);
});
const [root, tester] = clients.map(client => client.db('admin'));
await root.command({ createRole: 'tester', privileges: [{ resource: { cluster: true }, actions: ['setParameter'] }], roles: [] });
await root.command({ createUser: 'tester', pwd: 'secret', roles: ['tester'] });

test('the router answers like a primary', async () => {
  has(await root.command({ hello: 1 }), { isWritablePrimary: true, setName: 'rs0', hosts: [host], msg: undefined });
  has((await root.command({ replSetGetStatus: 1 })).members[0], { name: host, stateStr: 'PRIMARY' });
  assert.equal((await root.command({ serverStatus: 1 })).storageEngine.name, 'wiredTiger');
  await fails(tester.command({ replSetGetStatus: 1 }), 13);
});

test('a fault that stops or starts a process needs the action shutdown', async () => {
  for (const shardletFault of ['kill', 'pause', 'continue', 'revive', 'restart']) await fails(tester.command({ shardletFault, what: 'sh1' }), 13);
  await tester.command({ shardletFault: 'join' });
  await root.command({ shardletFault: 'continue' });
});
