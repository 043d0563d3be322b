// The cases that concern a daemon, a replica set or a cluster.
import crypto from 'node:crypto';
import { Binary, Long, MaxKey, UUID } from 'mongodb';
import { until } from '../../support/wait.mjs';

/** @typedef {import('./probe.mjs').Probe} Probe */

/** The public commands that have no case, with the reasons. */
export const WITHOUT_CASE = [
  { names: /^shardlet/, reason: 'MongoDB has no such command.' },
  { names: /^shutdown$/, reason: 'It closes the connection instead of replying.' },
];

const VERSION_DOCUMENTS = { _id: { $in: ['featureCompatibilityVersion', 'authSchema', 'shardIdentity'] } };

/** Runs commands that need no arguments. @param {Probe} p @param {string} names */
async function each(p, names, variant = '') {
  for (const name of names.split(/\s+/)) await p.admin({ [name]: 1 }, variant);
}

/** @param {Probe} p @param {string} user @param {string} password */
async function logIn(p, user, password) {
  const hmac = (/** @type {Buffer} */ key, /** @type {string} */ text) => crypto.createHmac('sha256', key).update(text).digest();
  const payload = (/** @type {string} */ text) => new Binary(Buffer.from(text)), first = `n=${user},r=nonce`;
  const started = await p.run({ saslStart: 1, mechanism: 'SCRAM-SHA-256', payload: payload(`n,,${first}`), options: { skipEmptyExchange: true } });
  const challenge = String(started.payload), [nonce, salt, rounds] = challenge.split(',').map(part => part.slice(2));
  const key = hmac(crypto.pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(rounds), 32, 'sha256'), 'Client Key'), last = `c=biws,r=${nonce}`;
  const signature = hmac(crypto.createHash('sha256').update(key).digest(), `${first},${challenge},${last}`);
  const proof = Buffer.from(key.map((byte, i) => byte ^ signature[i])).toString('base64');
  await p.run({ saslContinue: 1, conversationId: started.conversationId, payload: payload(`${last},p=${proof}`) });
}

/** @param {Probe} p */
async function users(p) {
  const roles = ['read'], privileges = [{ resource: { db: p.form, collection: 'c' }, actions: ['find'] }];
  const details = { showPrivileges: true, showAuthenticationRestrictions: true };
  for (const command of [{ createRole: 'r', roles, privileges }, { updateRole: 'r', roles }, { revokeRolesFromRole: 'r', roles },
    { grantRolesToRole: 'r', roles }, { revokePrivilegesFromRole: 'r', privileges }, { grantPrivilegesToRole: 'r', privileges },
    { createUser: 'u', pwd: 'secret', roles: ['r'] }, { updateUser: 'u', customData: {} }, { grantRolesToUser: 'u', roles },
    { revokeRolesFromUser: 'u', roles }, { usersInfo: 'u', showCredentials: true, ...details }, { rolesInfo: 'r', ...details }]) await p.run(command);
  await p.admin({ hello: 1, saslSupportedMechs: `${p.form}.u` }, 'saslSupportedMechs');
  for (const name of ['system.users', 'system.roles']) await p.collection('admin', name);
  await p.collection('admin', 'system.version', '_id', VERSION_DOCUMENTS);
  await p.run({ authenticate: 1, mechanism: 'MONGODB-X509' }, 'without certificate', '$external');
  await logIn(p, 'u', 'secret');
  for (const command of [{ connectionStatus: 1, showPrivileges: true }, { logout: 1 }, { dropUser: 'u' }, { dropRole: 'r' },
    { dropAllUsersFromDatabase: 1 }, { dropAllRolesFromDatabase: 1 }]) await p.run(command);
}

/** Runs the commands that describe any daemon. @param {Probe} p */
export async function statusCases(p) {
  await each(p, 'hello isMaster serverStatus connPoolStats replSetGetStatus currentOp listDatabases getCmdLineOpts shardingState');
  await p.admin({ getParameter: '*' });
}

/** Runs the commands that routers and members have in common. @param {Probe} p */
export async function daemonCases(p) {
  await statusCases(p);
  await each(p, `ping buildInfo hostInfo whatsmyuri features listCommands lockInfo logRotate rotateCertificates invalidateUserCache
    getDiagnosticData getDefaultRWConcern fsync noSuchCommand`);
  await p.admin({ serverStatus: 1, opLatencies: { histograms: true }, oplog: 1 });
  await p.admin({ listDatabases: 1, nameOnly: true }, 'nameOnly');
  await p.admin({ listDatabases: 1, filter: { name: 'missing' } }, 'none');
  await p.run({ dbStats: 1 }, 'config', 'config');
  await p.stage({ $currentOp: { idleConnections: true, localOps: true } }, 1);
  await p.admin({ fsync: 1, lock: true }, 'lock');
  await p.admin({ fsyncUnlock: 1 });
  for (const getLog of ['*', 'global', 'startupWarnings']) await p.admin({ getLog }, getLog);
  await p.admin({ getParameter: { showDetails: true }, logLevel: 1 }, 'showDetails');
  for (const [name, value] of Object.entries({ logLevel: 0, cursorTimeoutMillis: 600000 })) await p.admin({ setParameter: 1, [name]: value }, name);
  await p.admin({ getClusterParameter: 'changeStreamOptions' }, 'default');
  await p.admin({ setClusterParameter: { changeStreamOptions: { preAndPostImages: { expireAfterSeconds: 'off' } } } });
  await p.admin({ getClusterParameter: 'changeStreamOptions' });
  await p.admin({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1, wtimeout: 60000 }, defaultReadConcern: { level: 'local' } });
  await p.admin({ getDefaultRWConcern: 1 }, 'set');
  await p.admin({ setFeatureCompatibilityVersion: '8.0', confirm: true });
  await p.admin({ configureFailPoint: 'failCommand', mode: 'off' });
  await p.admin({ killOp: 1, op: p.form === 'set' ? 2 ** 30 : `sh1:${2 ** 30}` });
  await p.run({ profile: -1 });
  const { id } = await p.admin({ startSession: 1 });
  await p.stage({ $listLocalSessions: { allUsers: true } }, 1);
  for (const name of ['refreshSessions', 'killSessions', 'endSessions']) await p.admin({ [name]: [id] });
  await p.admin({ killAllSessions: [{ user: 'nobody', db: 'admin' }] });
  await users(p);
}

/** @param {Probe} p the primary @param {Probe} secondary */
export async function replicaSetCases(p, secondary) {
  await each(p, 'top replSetGetRBID replSetAbortPrimaryCatchUp');
  await p.run({ dbHash: 1 });
  await p.admin({ applyOps: [{ op: 'i', ns: p.ns, o: { _id: 50 } }] });
  await p.admin({ replSetResizeOplog: 1, size: 1000 });
  await p.collection('local', 'oplog.rs', 'op', { ns: { $in: [p.ns, `${p.form}.$cmd`] } });
  await p.run({ collStats: 'oplog.rs' }, 'oplog', 'local');
  await p.collection('local', 'system.replset');
  await p.collection('config', 'transactions');
  const { config } = await p.admin({ replSetGetConfig: 1, commitmentStatus: true });
  await p.admin({ replSetReconfig: { ...config, version: config.version + 1 } });
  await each(secondary, 'hello replSetGetStatus');
  await secondary.run({ insert: 'c', documents: [{}], lsid: { id: new UUID() }, txnNumber: Long.ONE });
  await secondary.run({ find: 'c' });
  await secondary.admin({ replSetFreeze: 0 });
  await secondary.prepare({ fsync: 1, lock: true }, 'admin');
  await p.run({ insert: 'c', documents: [{ _id: 51 }], writeConcern: { w: 3, wtimeout: 1 } }, 'wtimeout');
  await secondary.prepare({ fsyncUnlock: 1 }, 'admin');
  await secondary.admin({ replSetSyncFrom: config.members[0].host });
  for (const replSetMaintenance of [true, false]) await secondary.admin({ replSetMaintenance });
  await secondary.admin({ replSetStepUp: 1 }, 'unelectable');
}

/** @param {Probe} p the router @param {Probe} shard the primary shard */
export async function shardingCases(p, shard) {
  const { ns } = p, other = `${p.form}.other`, key = { _id: 1 }, range = { min: { _id: 100 }, max: { _id: new MaxKey() } };
  await p.prepare({ insert: 'other', documents: Array.from({ length: 200 }, (_, _id) => ({ _id, k: _id })) });
  await p.admin({ getShardVersion: other }, 'unsharded');
  for (const command of [{ split: ns, middle: range.min }, { mergeChunks: ns, bounds: [{ _id: 10 }, range.max] },
    { moveRange: ns, ...range, toShard: 'sh1', waitForDelete: true }, { mergeAllChunksOnShard: ns, shard: 'sh1' }, { clearJumboFlag: ns, find: key },
    { addShardToZone: 'sh1', zone: 'z' }, { updateZoneKeyRange: ns, ...range, zone: 'z' }, { configureCollectionBalancing: ns, chunkSize: 64 },
    { balancerCollectionStatus: ns }, { setAllowMigrations: ns, allowMigrations: true }, { getShardVersion: ns },
    { configureQueryAnalyzer: other, mode: 'full', samplesPerSecond: 1 }, { analyzeShardKey: other, key }, { configureQueryAnalyzer: other, mode: 'off' },
    { moveCollection: other, toShard: 'sh2' }, { shardCollection: other, key }, { reshardCollection: other, key: { k: 1 }, numInitialChunks: 1 }]) await p.admin(command);
  await p.prepare({ createIndexes: 'other', indexes: [{ key: { k: 1, _id: 1 }, name: 'refined' }] });
  await p.admin({ refineCollectionShardKey: other, key: { k: 1, _id: 1 } });
  await p.admin({ unshardCollection: other, toShard: 'sh1' });
  for (const name of ['abortReshardCollection', 'abortUnshardCollection', 'abortMoveCollection', 'commitReshardCollection', 'cleanupReshardCollection',
    'untrackUnshardedCollection']) await p.admin({ [name]: other });
  await p.admin({ enableSharding: 'moved', primaryShard: 'sh1' });
  await p.admin({ movePrimary: 'moved', to: 'sh2' });
  await p.admin({ changePrimary: 'moved', to: 'sh2' });
  await each(p, 'balancerStart balancerStatus balancerStop listShards isdbgrid getShardMap flushRouterConfig');
  await p.run({ checkMetadataConsistency: 1 });
  await p.stage({ $shardedDataDistribution: {} }, 1);
  for (const name of ['shards', 'databases', 'collections', 'chunks', 'tags', 'mongos', 'version']) await p.collection('config', name);
  await p.collection('config', 'settings', '_id');
  await p.admin({ updateZoneKeyRange: ns, ...range, zone: null });
  await p.admin({ removeShardFromZone: 'sh1', zone: 'z' });
  await statusCases(shard);
  for (const command of [{ getShardVersion: ns, fullMetadata: true }, { getDatabaseVersion: p.form }, { cleanupOrphaned: ns },
    { checkShardingIndex: ns, keyPattern: key }]) await shard.admin(command);
  await shard.collection('admin', 'system.version', '_id', VERSION_DOCUMENTS);
}

/** @param {Probe} p */
export async function removeShardCases(p) {
  for (const state of ['started', 'ongoing']) await p.admin({ removeShard: 'sh2' }, state);
  await p.collection('config', 'changelog', 'what', { what: /^[\w.]+$/ });
}

/** Initiates a replica set whose first member becomes the primary. @param {Probe} p @param {string} name @param {string[]} hosts */
export async function initiate(p, name, hosts) {
  await each(p, 'hello replSetGetStatus', 'uninitiated');
  const members = hosts.map((host, _id) => ({ _id, host, priority: _id ? 0 : 1 }));
  await p.admin({ replSetInitiate: { _id: name, members, settings: { electionTimeoutMillis: 20000 }, ...name === 'cfg' && { configsvr: true } } });
  await until(async () => (await p.prepare({ hello: 1 })).isWritablePrimary);
}
