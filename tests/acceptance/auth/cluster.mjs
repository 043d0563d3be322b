// One cluster of replica sets with a key file and TLS, from its first user to a failover.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { Binary, Long, Timestamp, UUID } from 'mongodb';
import { ELECTION_TIMEOUT_MS } from '../../support/cluster.mjs';
import { bin, quickOr } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';
import { answers, recorded } from './answers.mjs';
import { client, endAll, file, logIn, start, wire } from './fixtures.mjs';

const overTls = { tls: true, tlsCAFile: file('ca.crt') }, secret = 'correct-horse';
const open = ['authenticate', 'buildInfo', 'connectionStatus', 'hello', 'isMaster', 'isdbgrid', 'listCommands', 'logout', 'ping', 'saslContinue', 'saslStart'];
const MEMBERS = quickOr(1, 3);
let port, root, admin, key;

const as = (username, password = 'p', more) => client(port, { ...overTls, auth: { username, password }, ...more });
const stranger = (at = port) => wire(at, { ca: fs.readFileSync(file('ca.crt')) });
const known = async user => { const send = await stranger(); await logIn(send, user, 'p'); return send; };
const member = async at => { const send = await stranger(at); await logIn(send, '__system', key, 'local', [0, 2]); return send; };
const fails = async (reply, code = 13) => assert.equal((await reply).code, code, JSON.stringify(await reply));
const works = async reply => { assert.equal((await reply).ok, 1, JSON.stringify(await reply)); return reply; };
const shardlet = (...args) => execFileSync(`${bin}/shardlet`, [...args, '--data', file('cluster')]);
const aggregate = (collection, ...pipeline) => ({ aggregate: collection, pipeline, cursor: {} });

async function primary(set) { // 0: the config servers
  const send = await stranger(port + 1 + MEMBERS * set);
  return Number((await until(async () => (await send('admin', { hello: 1 })).primary, 'a primary')).split(':')[1]);
}

async function preventUnplannedElections() {
  for (const set of [0, 1, 2]) await until(async () => {
    const send = await member(await primary(set)), { config } = await works(send('admin', { replSetGetConfig: 1 }));
    config.version++;
    config.settings.electionTimeoutMillis = ELECTION_TIMEOUT_MS;
    return (await send('admin', { replSetReconfig: config })).ok;
  });
}

async function theFirstUserClosesTheDoor() {
  const send = await stranger(), first = { createUser: 'root', pwd: 'p', roles: ['root'] };
  await fails(send('a', { find: 'open' }));
  await fails(send('a', { ...first, roles: [] }));
  await fails((await stranger(await primary(1)))('admin', first));
  await works(send('admin', first));
  await fails(send('admin', { ...first, createUser: 'second' }));
}

async function answersAreMongoDBs() {
  const here = await answers(`mongodb://127.0.0.1:${port}/`, overTls), there = recorded();
  assert.deepEqual(here.filter((line, i) => line !== there[i]), there.filter((line, i) => line !== here[i]));
}

async function everyCommandIsGuarded() {
  const config = await primary(0), shard = await primary(1);
  await works((await member(shard))('admin', { createUser: 'nothing', pwd: 'p', roles: [] }));
  for (const at of [port, config, shard]) {
    const send = await stranger(at), nobody = await stranger(at), listed = (await send('admin', { listCommands: 1 })).commands;
    const all = Object.keys((await (await member(at))('admin', { serverStatus: 1 })).metrics.commands).filter(name => name !== '<UNKNOWN>');
    const withoutRule = [];
    assert.ok(all.length > Object.keys(listed).length);
    await logIn(nobody, 'nothing', 'p');
    for (const name of all.filter(n => !open.includes(n))) {
      await fails(send('admin', { [name]: 'a.open' }));
      const reply = await nobody('admin', { [name]: 'a.open' });
      if (reply.ok) assert.ok(['features', 'listDatabases', 'startSession', 'whatsmyuri'].includes(name), `${name} needs no privilege`);
      if (!listed[name]) await fails(reply);
      else if (/for the members/.test(reply.errmsg)) withoutRule.push(name);
    }
    assert.deepEqual(withoutRule, [], `${withoutRule}: a command needs a line in common/service/requests/commands.def`);
    await fails(send('admin', { ping: 1, pad: 'x'.repeat(65475) }, 40e6)); // just the first 64 KB of a large message
    assert.match((await (await wire(at))('admin', { ping: 1 })).errmsg, /TLS only/);
    for (const [{ get }, path] of [[http, '/'], [http, '/health'], [https, '/']]) {
      const response = await new Promise(resolve => get({ host: '127.0.0.1', port: at, path, ca: fs.readFileSync(file('ca.crt')), agent: false }, resolve));
      assert.match(`${response.statusCode} ${(await response.toArray()).join('')}`, /^200 [^<\n]+\.\n$/);
    }
  }
  for (const page of ['events', 'act']) assert.equal((await fetch(`http://127.0.0.1:${port}/${page}`)).status, 403);
}

async function passwordsAndCertificates() {
  const who = async c => (await c.db('admin').command({ connectionStatus: 1 })).authInfo.authenticatedUsers.map(u => `${u.user}@${u.db}`).join();
  for (const [name, authMechanism] of [['old', 'SCRAM-SHA-1'], ['a,b=c', 'SCRAM-SHA-256']]) {
    await root.db('shop').command({ createUser: name, pwd: secret, roles: [] });
    assert.equal(await who(as(name, secret, { authMechanism, authSource: 'shop' })), `${name}@shop`);
    await assert.rejects(who(as(name, 'wrong', { authMechanism, authSource: 'shop' })), { code: 18, message: 'Authentication failed.' });
  }
  await assert.rejects(who(as('a,b=c', secret)), { code: 18, message: 'Authentication failed.' });
  await assert.rejects(who(as('__system', 'not the key', { authSource: 'local' })), { code: 18 });
  await admin.command({ createUser: 'nine', pwd: '\u2168', roles: [] });
  assert.equal(await who(as('nine', 'I\u00adX')), 'nine@admin'); // SASLprep
  await admin.command({ updateUser: 'nine', pwd: secret, mechanisms: ['SCRAM-SHA-1'] });
  assert.equal(await who(as('nine', secret)), 'nine@admin'); // saslSupportedMechs
  await assert.rejects(who(as('nine', 'IX')), { code: 18 });
  await admin.command({ createRole: 'far', roles: [], privileges: [], authenticationRestrictions: [{ clientSource: ['127.128.0.0/9'] }] });
  for (const limit of [{ roles: ['far'] }, { roles: [], authenticationRestrictions: [{ serverAddress: ['127.0.0.2'] }] }]) {
    await admin.command({ updateUser: 'nine', ...limit });
    await assert.rejects(who(as('nine', secret)), { code: 18 });
  }

  for (const textSteps of [[0, 1, 2], [0], [1]]) await logIn(await stranger(), 'root', 'p', 'admin', textSteps);
  const send = await stranger(), [first, second] = await logIn(send, 'root', 'p');
  await works(send('admin', { logout: 1 }));
  assert.ok((await send('admin', { hello: 1, speculativeAuthenticate: { ...first, db: 'admin' } })).speculativeAuthenticate.payload);
  await fails(send('admin', second), 18); // a proof is good once
  await fails(send('admin', second), 17);
  await fails(send('a', { find: 'open' }));

  const showing = (name, more) => client(port, { ...overTls, authMechanism: 'MONGODB-X509', ...name && { tlsCertificateKeyFile: file(`${name}.pem`) }, ...more });
  const carol = 'CN=carol,O=Shop\\, Inc.';
  await root.db('$external').command({ createUser: carol, roles: [] });
  assert.equal(await who(showing('carol')), `${carol}@$external`);
  for (const c of [showing(), showing('elsewhere'), showing('elsewhere', { auth: { username: carol, password: undefined } })]) await assert.rejects(who(c), { code: 18 });
}

// The logs are searched at the end.
async function misplacedSecretsAreNotShown() {
  const user = { createUser: 'u', roles: [] }, hmacKey = new Binary(Buffer.from(secret.repeat(3)), 8);
  for (const send of [await stranger(), await known('root'), await member(await primary(0))]) {
    for (const command of [
      { ...user, pasword: secret }, { ...user, pwd: [secret] }, { ...user, pwd: `${secret}\u0007` }, { createUser: { user: 'u', pwd: secret } }, { createUser: ['u', secret] },
      { explain: { ...user, pwd: secret } }, { createRole: 'u', pwd: secret }, { ping: 1, saslContinue: 1, payload: secret }, { setParameter: 1, tlsClusterPassword: secret },
      { update: 'dump', updates: [{ q: {}, u: { $set: { 'credentials.SCRAM-SHA-1.serverKey': secret } } }] }, { addShard: `mongodb://u:${secret}@127.0.0.1:${port}` },
      aggregate(1, { $queryStats: { transformIdentifiers: { algorithm: 'hmac-sha-256', hmacKey } } }),
      { ...aggregate(1, { $currentOp: { localOps: true } }), comment: { ...user, pwd: secret } },
    ]) assert.ok(!JSON.stringify(await send('admin', command)).includes(secret), JSON.stringify(command));
  }
}

async function nothingIsSmuggledPast() {
  const finder = await known('finder'), owner = await known('dbOwner'), manager = await known('clusterManager');
  await fails(finder('a', aggregate('open', { $lookup: { from: 'open', 'from~': 'secret', pipeline: [], as: 'x' } })), 40413);
  await fails(finder('a', { ...aggregate('open'), 'pipeline~': [{ $unionWith: 'secret' }] }), 40413);
  await fails(owner('a', aggregate('open', { $out: { db: 'a', 'db~': 'b', coll: 'c' } })), 40413);
  await fails(finder('a', { explain: { find: 'open', $db: 'b' } }), 73);
  await fails(finder('a', { collMod: 'view', pipeline: [] }), 72);
  for (const field of ['shardVersion', 'databaseVersion', '$audit', 'fromMongos']) await fails(finder('a', { ...aggregate('open'), [field]: {} }));
  await fails(finder('a', aggregate('open', { $_internalCarryScore: {} })));
  await fails(owner('a', aggregate('open', { $changeStream: { $_shard: 'sh1' } })));
  await fails(finder('admin', aggregate(1, { $documents: [] }, { $unionWith: { pipeline: [{ $currentOp: { localOps: true } }] } })));
  await fails(manager('admin', { shardCollection: 'a.v', key: { _id: 1 }, unsplittable: true, viewOn: 'secret' }));
  assert.equal((await (await known('dbAdminAnyDatabase'))('admin', { dropDatabase: 1 })).ok, 0);

  // An event that is made to name another collection does not bring that one's document.
  const watcher = await known('updater'), a = root.db('a');
  for (const name of ['open', 'secret']) await a.collection(name).insertOne({ _id: 'twin', name });
  const stream = await works(watcher('a', aggregate('open', { $changeStream: { fullDocument: 'updateLookup' } }, { $set: { 'ns.coll': 'secret' } })));
  await a.collection('open').updateOne({ _id: 'twin' }, { $set: { x: 1 } });
  const event = await until(async () => (await works(watcher('a', { getMore: stream.cursor.id, collection: 'open' }))).cursor.nextBatch[0], 'the event');
  assert.equal(event.fullDocument.name, 'open');

  const t = Math.floor(Date.now() / 1000) + 86400, $clusterTime = { clusterTime: new Timestamp({ t, i: 1 }) };
  for (const send of [finder, await stranger()]) assert.ok((await send('admin', { ping: 1, $clusterTime })).$clusterTime.clusterTime.t < t);

  const telling = name => ({ $expr: { $cond: [{ $eq: ['$name', name] }, { $toInt: '$name' }, true] } }); // fails if it sees that name
  assert.deepEqual((await works(finder('admin', { listDatabases: 1, filter: telling('b') }))).databases.map(d => d.name), ['a']);
  const { cursor } = await works(finder('a', { listCollections: 1, nameOnly: true, authorizedCollections: true, filter: telling('secret') }));
  assert.deepEqual(cursor.firstBatch.map(c => c.name).sort(), ['made', 'open', 'view']);
}

async function whatIsAnothersStaysTheirs() {
  await admin.command({ createUser: 'alice', pwd: 'p', roles: [{ role: 'readWrite', db: 'a' }] });
  const alice = await known('alice'), again = await known('alice'), bob = await known('readWrite'), lsid = { id: new UUID() };
  const { id } = (await works(alice('a', { ...aggregate('quiet', { $changeStream: {} }), lsid }))).cursor, more = { getMore: id, collection: 'quiet', lsid, maxTimeMS: 1 };
  await fails(bob('a', more));
  await fails(bob('a', { killCursors: 'quiet', cursors: [id] }));

  const transaction = { lsid, txnNumber: Long.ONE, autocommit: false };
  await works(alice('a', { insert: 'open', documents: [{ _id: 'hers' }], ...transaction, startTransaction: true }));
  const sessions = async send => (await works(send('a', aggregate(1, { $listLocalSessions: {} })))).cursor.firstBatch.map(s => ({ id: s._id.id }));
  const shown = await sessions(alice);
  assert.equal(shown.length, 1);
  const named = { users: [{ user: 'alice', db: 'admin' }] };
  for (const [db, list] of [['a', spec => aggregate(1, { $listLocalSessions: spec })], ['config', spec => aggregate('system.sessions', { $listSessions: spec })]]) {
    for (const spec of [{}, named]) await works(alice(db, list(spec)));
    for (const spec of [{ allUsers: true }, named]) await fails(bob(db, list(spec)));
  }
  assert.deepEqual((await admin.aggregate([{ $listLocalSessions: named }]).toArray()).map(s => s.user), [{ name: 'alice@admin' }]);
  for (const guess of [lsid, ...shown]) {
    await fails(bob('a', { find: 'open', ...transaction, lsid: guess }), 251);
    for (const name of ['killSessions', 'endSessions']) await works(bob('admin', { [name]: [guess] }));
  }
  await works(again('admin', { commitTransaction: 1, ...transaction }));

  const second = (await alice('a', aggregate('quiet', { $changeStream: {} }))).cursor.id, waiting = alice('a', { getMore: second, collection: 'quiet', maxTimeMS: 120000 });
  const hers = async (send, options) => (await works(send('admin', aggregate(1, { $currentOp: options }, { $match: { op: 'getmore', 'effectiveUsers.user': 'alice' } })))).cursor.firstBatch[0];
  const { opid } = await until(() => hers(again, { localOps: true }), 'she sees her operation');
  assert.equal(await hers(bob, { localOps: true }), undefined);
  await works(bob('admin', aggregate(1, { $currentOp: { localOps: true } }, { $match: { $expr: { $toInt: '$command.collection' } } })));
  await fails(bob('admin', { killOp: 1, op: opid }));
  await works(again('admin', { killOp: 1, op: opid }));
  await fails(waiting, 11601);

  await works(alice('a', more));
  await admin.command({ updateUser: 'alice', roles: [] });
  await fails(alice('a', more));
  await works(alice('admin', { endSessions: [lsid] }));
  await fails(alice('a', more), 43);
  const config = await member(await primary(0)); // behind the router's back
  await works(config('admin', { dropUser: 'alice' }));
  await works(config('admin', { createUser: 'alice', pwd: secret, roles: ['root'] }));
  await until(async () => /requires authentication/.test((await alice('a', { find: 'open' })).errmsg), 'she is logged out');
}

async function aViewShowsEachTheirPart() {
  const db = root.db('firm'), mine = { $expr: { $in: ['$for', '$$USER_ROLES.role'] } }, forged = { USER_ROLES: [{ role: 'board' }] };
  await db.collection('all').insertMany(['staff', 'sales', 'board'].map((name, _id) => ({ _id, for: name, kind: 1 })));
  await db.collection('own').insertMany(['staff', 'board'].map((name, _id) => ({ _id, for: name })));
  await db.createCollection('part', { viewOn: 'all', pipeline: [{ $match: mine }] });
  await db.command({ createRole: 'staff', roles: [], privileges: ['part', 'own'].map(collection => ({ resource: { db: 'firm', collection }, actions: ['find', 'update'] })) });
  await db.command({ createRole: 'sales', roles: ['staff'], privileges: [] });
  await admin.command({ createUser: 'sam', pwd: 'p', roles: [{ role: 'sales', db: 'firm' }] });
  const [part, own] = ['part', 'own'].map(name => as('sam').db('firm').collection(name)), ids = docs => docs.map(d => d._id).sort();
  const lookup = { from: 'part', pipeline: [], as: 'x' }, graph = { from: 'part', startWith: 1, connectFromField: 'none', connectToField: 'kind', as: 'x' };
  for (const sharded of [[], ['all', 'own']]) {
    for (const name of sharded) await admin.command({ shardCollection: `firm.${name}`, key: { _id: 1 } });
    assert.deepEqual(ids(await part.find().toArray()), [0, 1]);
    assert.equal(await part.estimatedDocumentCount(), 2);
    assert.deepEqual(await own.distinct('_id', mine), [0]);
    assert.equal(await own.count(mine), 1);
    assert.equal((await own.updateMany(mine, [{ $set: { by: '$$USER_ROLES' } }])).matchedCount, 1);
    for (const c of [part, own]) await c.find(mine).explain();
    for (const stage of [{ $lookup: lookup }, { $lookup: { ...lookup, let: forged } }, { $graphLookup: graph }])
      assert.deepEqual((await own.aggregate([stage], { batchSize: 1 }).toArray()).map(d => ids(d.x)), [[0, 1], [0, 1]]);
    await assert.rejects(part.findOne({}, { let: forged }), { code: 13 });
  }
  assert.deepEqual((await own.findOne({ _id: 0 })).by, ['sales', 'staff'].map(role => ({ _id: `firm.${role}`, role, db: 'firm' })));
  await db.command({ revokeRolesFromRole: 'sales', roles: ['staff'] });
  await db.command({ grantRolesToRole: 'sales', roles: ['read'] });
  assert.deepEqual(ids(await part.find().toArray()), [1]);
}

async function theClusterWorks() {
  const orders = root.db('shop').collection('orders'), large = 'x'.repeat(3 << 20);
  await admin.command({ balancerStop: 1 });
  await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'shop.orders', key: { _id: 1 } });
  await orders.insertMany([{ _id: -1, n: 0 }, { _id: 1, n: 0, large }]);
  await admin.command({ split: 'shop.orders', middle: { _id: 0 } });
  await admin.command({ moveChunk: 'shop.orders', find: { _id: 1 }, to: 'sh2' });
  const transfer = c => c.withSession(session => session.withTransaction(async () => {
    for (const _id of [-1, 1]) await c.db('shop').collection('orders').updateOne({ _id }, { $inc: { n: _id } }, { session });
  }));
  const shard = await member(await primary(1));
  await works(shard('shop', { profile: 2 }));
  await orders.findOne({ _id: -1 });
  await until(async () => (await shard('shop', { find: 'system.profile', filter: { user: 'root@admin' } })).cursor.firstBatch.length, 'the profiler names the user');
  await transfer(root);
  for (const set of ['sh2', 'cfg']) shardlet('kill', `${set}-primary`);
  await transfer(as('root'));
  assert.deepEqual(await orders.find().sort({ _id: 1 }).toArray(), [{ _id: -1, n: -2 }, { _id: 1, n: 2, large }]);
  const reshard = { reshardCollection: 'shop.orders', key: { n: 1 }, numInitialChunks: 2 };
  await fails((await known('readWriteAnyDatabase'))('admin', reshard));
  await works((await known('clusterManager'))('admin', reshard));
  await admin.command({ dropUser: 'nine' });
  await fails((await stranger())('shop', { find: 'orders' }));
}

async function logsNameUsersAndNoSecrets() {
  const texts = ending => fs.readdirSync(file('cluster')).filter(name => name.endsWith(ending)).map(name => fs.readFileSync(file(`cluster/${name}`), 'utf8')).join('');
  const log = texts('.log');
  for (const line of [/Successfully authenticated.*"alice"/, /Failed to authenticate.*"a,b=c"/, /authorization failed.*"finder"/, /Slow query.*"pwd" ?: ?"xxx".*root@admin/]) assert.ok(line.test(log), String(line));
  for (const text of [secret, btoa(secret.repeat(3)), key, "key's-secret", 'storedKey', btoa('c=biws')]) assert.ok(!(log + texts('.command')).includes(text), text);
  assert.equal(texts('.out'), ''); // where sanitizers report
}

export async function cluster() {
  ({ port } = await start('shardlet', ['up', '--data', 'cluster', '--members', String(MEMBERS), '--with', String(process.pid), '--auth', '--tlsMode', 'requireTLS', '--tlsCAFile', 'ca.crt',
    '--tlsCertificateKeyFile', 'server.pem', '--tlsCertificateKeyFilePassword', "key's-secret", '--tlsAllowConnectionsWithoutCertificates']));
  key = fs.readFileSync(file('cluster/cluster.key'), 'utf8');
  await preventUnplannedElections();
  root = as('root');
  admin = root.db('admin');
  const everythingIsLogged = async () => { for (const at of [port, await primary(0)]) await works((await member(at))('admin', { profile: 0, slowms: -1 })); };
  for (const step of [theFirstUserClosesTheDoor, answersAreMongoDBs, everyCommandIsGuarded, everythingIsLogged, passwordsAndCertificates, nothingIsSmuggledPast,
    misplacedSecretsAreNotShown, whatIsAnothersStaysTheirs, aViewShowsEachTheirPart, ...quickOr([], [theClusterWorks]), endAll, logsNameUsersAndNoSecrets]) {
    console.log(`  ${step.name}`);
    await step().catch(e => { console.error(e); process.exitCode = 1; });
  }
}
