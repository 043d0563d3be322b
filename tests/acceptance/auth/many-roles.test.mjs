// The commands on a large graph of roles yield to other clients, and never use a part of the graph as the whole.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { until } from '../../support/wait.mjs';
import { client, endAll, file, start } from './fixtures.mjs';

test('ten thousand roles delay no other command', async t => {
  t.after(endAll);
  const { port } = await start('shardd', ['--dbpath', '.', '--standalone']), admin = client(port).db('admin'), many = 10100;
  const below = i => Array.from({ length: 200 }, (_, k) => 200 * i + k + 1).filter(k => k < many).map(k => ({ role: `r${k}`, db: 'admin' }));
  await admin.collection('temproles').insertMany(Array.from({ length: many }, (_, i) => (
    { _id: `admin.r${i}`, role: `r${i}`, db: 'admin', roles: below(i), privileges: [{ resource: { db: 'a', collection: `c${i}` }, actions: ['find'] }] })));
  await admin.command({ _mergeAuthzCollections: 1, tempUsersCollection: '', tempRolesCollection: 'admin.temproles', db: '' });
  await admin.command({ createUser: 'root', pwd: 'p', roles: ['r0'] });
  const privileges = async () => (await admin.command({ usersInfo: 'root', showPrivileges: true })).users[0].inheritedPrivileges.length;
  assert.equal(await privileges(), many);
  await until(async () => (await Promise.all([privileges(), admin.command({ currentOp: 1, 'command.usersInfo': 'root', numYields: { $gt: 0 } })]))[1].inprog.length, 'another command runs meanwhile');
  await assert.rejects(admin.command({ dropRole: 'r1', maxTimeMS: 1 }), { code: 50 });
  await Promise.all([admin.command({ dropRole: 'r1' }), admin.command({ dropRole: 'r2' }), assert.rejects(admin.command({ grantRolesToRole: `r${many - 1}`, roles: ['r0'] }), /include itself/)]);
  assert.equal(await privileges(), many - 402);
});

test('a lookup that exceeds the memory limit caches no user without its restrictions', async t => {
  t.after(endAll);
  fs.mkdirSync(file('limited'));
  const { port } = await start('shardd', ['--dbpath', 'limited', '--standalone', '--auth']);
  const as = username => client(port, { auth: { username, password: 'p' } }).db('admin');
  await client(port).db('admin').command({ createUser: 'owner', pwd: 'p', roles: ['root'] });
  const admin = as('owner'), roles = Array.from({ length: 60 }, (_, i) => `large${i}`);
  const privileges = Array.from({ length: 1500 }, (_, i) => ({ resource: { db: 'a', collection: `${i}`.padEnd(200, 'x') }, actions: ['find'] }));
  for (const createRole of roles) await admin.command({ createRole, privileges, roles: [] });
  await admin.command({ createRole: 'remote', privileges: [], roles: [], authenticationRestrictions: [{ clientSource: ['192.0.2.1'] }] });
  await admin.command({ createUser: 'restricted', pwd: 'p', roles: [...roles, 'remote'] });
  await admin.command({ setParameter: 1, commandMemoryLimitMB: 16 });
  for (let i = 0; i < 3; i++) await assert.rejects(as('restricted').command({ connectionStatus: 1 }), /Authentication failed|memory limit/);
});
