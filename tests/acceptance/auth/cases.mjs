// Commands about users and roles, and commands of users with few rights, in order: [who, database, command].
// What MongoDB answers is in answers.jsonl (see answers.mjs). Everybody's password is "p"; '' is not logged in.
const on = (db, collection, ...actions) => ({ resource: { db, collection }, actions });
const cluster = (...actions) => ({ resource: { cluster: true }, actions });
const by = (who, db, commands) => commands.map(command => [who, db, command]);
const user = (name, more) => ({ createUser: name, pwd: 'p', roles: [], ...more });
const role = (name, more) => ({ createRole: name, privileges: [], roles: [], ...more });
const aggregate = (collection, ...pipeline) => ({ aggregate: collection, pipeline, cursor: {} });
const lookup = from => ({ $lookup: { from, pipeline: [], as: 'x' } });

export const management = [
  ...by('admin.root', 'm', [
    user('a', { roles: ['read', { role: 'readWrite', db: 'n' }, 'read'], customData: { x: 1 } }), user('a'), user(''), user('a\0b'), user(1),
    { createUser: 'b', roles: [] }, { createUser: 'b', pwd: 'p' }, user('b', { pwd: '' }), user('b', { pwd: 1 }), user('b', { pwd: '\u0007' }),
    user('b', { roles: ['nope'] }), user('b', { roles: ['root'] }), user('b', { roles: [1] }), user('b', { roles: [{ role: 'read' }] }),
    user('b', { what: 1 }), user('b', { mechanisms: [] }), user('b', { mechanisms: ['PLAIN'] }), user('b', { digestPassword: false }),
    user('b', { authenticationRestrictions: [{ clientSource: ['x'] }] }), user('b', { authenticationRestrictions: [{ what: [] }] }),
    user('b', { mechanisms: ['SCRAM-SHA-1'], authenticationRestrictions: [{ clientSource: ['127.0.0.0/8'] }] }),
    { usersInfo: 1 }, { usersInfo: 'a', showCredentials: true, showCustomData: false }, { usersInfo: ['b', { user: 'nobody', db: 'n' }] },
    { usersInfo: 'b', showPrivileges: true }, { usersInfo: 'b', showAuthenticationRestrictions: true }, { usersInfo: 1, showPrivileges: true },
    { usersInfo: { forAllDBs: true }, filter: { mechanisms: 'SCRAM-SHA-256', db: 'm' } }, { usersInfo: 1, filter: { credentials: { $exists: true } } },
    { usersInfo: 'a', filter: {}, showPrivileges: true }, { usersInfo: true },
    { updateUser: 'a' }, { updateUser: 'nobody', pwd: 'p' }, { updateUser: 'b', mechanisms: ['SCRAM-SHA-256'] }, { updateUser: 'a', roles: ['nope'] },
    { updateUser: 'a', mechanisms: ['SCRAM-SHA-256'], customData: { y: 1 }, roles: [] }, { updateUser: 'b', pwd: 'p', authenticationRestrictions: [] }, { usersInfo: 1 },
    role('r', { privileges: [on('m', 'c', 'find'), on('m', 'c', 'insert')] }), role('r'), role('read'), role(''), { createRole: 's', roles: [] },
    role('s', { privileges: [on('n', 'c', 'find')] }), role('s', { privileges: [on('', 'c', 'find')] }), role('s', { privileges: [cluster('shutdown')] }),
    role('s', { privileges: [on('m', 'c', 'fly')] }), role('s', { privileges: [{ resource: { db: 'm' }, actions: ['find'] }] }), role('s', { privileges: [{ actions: ['find'] }] }),
    role('s', { roles: [{ role: 'read', db: 'n' }] }), role('s', { roles: ['s'] }), role('s', { roles: ['nope'] }),
    role('s', { roles: ['r'], privileges: [on('m', '', 'remove')], authenticationRestrictions: [{ serverAddress: ['127.0.0.1/32'] }] }),
    { rolesInfo: 1 }, { rolesInfo: 's' }, { rolesInfo: 's', showPrivileges: true, showAuthenticationRestrictions: true }, { rolesInfo: ['read', 'nope'] },
    { rolesInfo: 1, showPrivileges: true }, { rolesInfo: 1, showBuiltinRoles: true },
    { grantRolesToRole: 'r', roles: ['s'] }, { grantRolesToRole: 'read', roles: ['s'] }, { grantRolesToRole: 'nope', roles: ['s'] }, { grantRolesToRole: 'r', roles: [] },
    { updateRole: 'r' }, { updateRole: 'r', roles: ['s'] }, { updateRole: 'nope', roles: [] },
    { grantPrivilegesToRole: 'r', privileges: [on('m', 'c', 'update'), on('m', 'd', 'find')] }, { grantPrivilegesToRole: 'r', privileges: [] },
    { revokePrivilegesFromRole: 'r', privileges: [on('m', 'c', 'insert'), on('m', 'd', 'find')] }, { revokePrivilegesFromRole: 'read', privileges: [on('m', '', 'find')] },
    { grantRolesToUser: 'a', roles: ['s', 'read'] }, { grantRolesToUser: 'a', roles: [] }, { grantRolesToUser: 'nobody', roles: ['s'] },
    { revokeRolesFromUser: 'a', roles: ['read', 'r'] }, { revokeRolesFromUser: 'a', roles: ['nope'] }, { usersInfo: 'a', showPrivileges: true },
  ]),
  ...by('m.a', 'm', [{ connectionStatus: 1, showPrivileges: true }, { usersInfo: 'a' }, { usersInfo: 'b' }, { rolesInfo: 'r' }, { rolesInfo: 'read' }, { updateUser: 'a', pwd: 'p' }]),
  ...by('admin.root', 'm', [
    { grantRolesToRole: 's', roles: ['read', 'dbAdmin'] }, { revokeRolesFromRole: 's', roles: ['dbAdmin'] }, { grantRolesToUser: 'b', roles: ['r'] },
    { dropRole: 'r' }, { dropRole: 'r' }, { dropRole: 'read' }, { rolesInfo: 's' }, { usersInfo: 1 }, { dropAllRolesFromDatabase: 1 }, { rolesInfo: 1 },
    { dropUser: 'b' }, { dropUser: 'b' }, { dropAllUsersFromDatabase: 1 }, { usersInfo: 1 },
  ]),
  ['admin.root', 'm', user('kept')],
  ...by('admin.root', 'admin', [
    { insert: 'tempusers', documents: [{ _id: 'm.dumped', user: 'dumped', db: 'm', credentials: {}, roles: [] }, { _id: 'n.other', user: 'other', db: 'n', credentials: {}, roles: [] }] },
    ...[false, true].flatMap(drop => [{ _mergeAuthzCollections: 1, tempUsersCollection: 'admin.tempusers', db: 'm', drop }, { distinct: 'system.users', key: '_id' }]),
    { getParameter: 1, authSchemaVersion: 1 },
  ]),
  ...by('admin.root', 'local', [user('a'), role('r')]),
  ...by('admin.root', '$external', [user('CN=a'), { createUser: 'CN=a', roles: [] }, { usersInfo: 1, showCredentials: true }, { dropUser: 'CN=a' }, role('r')]),
  ['', 'admin', { connectionStatus: 1 }],
];

const builtIn = ['readAnyDatabase', 'readWriteAnyDatabase', 'dbAdminAnyDatabase', 'userAdminAnyDatabase', 'clusterMonitor', 'clusterManager', 'hostManager', 'backup', 'restore'];
const custom = {
  nothing: [],
  finder: [on('a', 'open', 'find'), on('a', 'view', 'find', 'collMod'), on('a', 'made', 'find', 'createCollection')],
  inserter: [on('a', 'open', 'find'), on('a', 'made', 'insert')],
  updater: [on('a', 'open', 'find', 'changeStream'), on('a', 'made', 'update')],
};
const ofDatabase = ['read', 'readWrite', 'dbAdmin', 'userAdmin', 'dbOwner'];

export const people = [
  ...builtIn.map(name => user(name, { roles: [name] })),
  ...ofDatabase.map(name => user(name, { roles: [{ role: name, db: 'a' }] })),
  ...Object.entries(custom).flatMap(([name, privileges]) => [role(name, { privileges }), user(name, { roles: [name] })]),
].map(command => command.createUser ? { ...command, mechanisms: ['SCRAM-SHA-256'] } : command);

/** Everybody tries each of these; what is recorded is who is not refused. */
export const attempts = [
  ...[
    { find: 'open' }, { find: 'secret' }, { find: 'view' }, { find: 'system.views' }, { find: 'system.js' }, { count: 'secret' }, { distinct: 'secret', key: 'x' },
    { insert: 'made', documents: [{}] }, { insert: 'made', documents: [{}], bypassDocumentValidation: true },
    { update: 'made', updates: [{ q: {}, u: {} }] }, { update: 'made', updates: [{ q: {}, u: {} }, { q: {}, u: {}, upsert: true }] },
    { delete: 'made', deletes: [{ q: {}, limit: 0 }] }, { findAndModify: 'made', update: {} }, { findandmodify: 'open', query: { x: 0 }, remove: true },
    { explain: { find: 'open' } }, { explain: { find: 'secret' } }, { explain: { delete: 'open', deletes: [{ q: {}, limit: 0 }] } }, { explain: aggregate('open', lookup('secret')) },
    { explain: { update: 'made', updates: [{ q: {}, u: {}, upsert: true }] } },
    aggregate('open', lookup('open')), aggregate('open', lookup('view')), aggregate('open', lookup('secret')), aggregate('open', { $unionWith: 'secret' }),
    aggregate('open', { $facet: { f: [{ $unionWith: { coll: 'open', pipeline: [lookup('secret')] } }] } }),
    aggregate('open', { $graphLookup: { from: 'secret', startWith: 1, connectFromField: 'x', connectToField: 'x', as: 'x' } }),
    aggregate(1, { $documents: [{}] }), aggregate(1, { $documents: [{}] }, lookup('secret')),
    aggregate('open', { $out: 'made' }), aggregate('open', { $out: { db: 'b', coll: 'made' } }), aggregate('open', { $merge: 'made' }),
    aggregate('open', { $merge: { into: { db: 'b', coll: 'made' } } }), aggregate('open', { $merge: { into: 'made', whenMatched: 'fail' } }),
    aggregate('open', { $merge: { into: 'made', whenNotMatched: 'discard' } }),
    aggregate('open', { $collStats: {} }), aggregate('open', { $indexStats: {} }), aggregate('open', { $planCacheStats: {} }),
    aggregate('open', { $changeStream: {} }), aggregate(1, { $changeStream: {} }), aggregate(1, { $listLocalSessions: {} }), aggregate(1, { $listLocalSessions: { allUsers: true } }),
    { mapReduce: 'open', map: 'function () {}', reduce: 'function () {}', out: { inline: 1 } }, { mapReduce: 'open', map: 'function () {}', reduce: 'function () {}', out: { merge: 'made', db: 'b' } },
    { create: 'made' }, { create: 'made', capped: true, size: 4096 }, { create: 'made', viewOn: 'open', pipeline: [] }, { create: 'made', viewOn: 'secret', pipeline: [] },
    { create: 'made', viewOn: 'open', pipeline: [lookup('secret')] }, { collMod: 'view', viewOn: 'secret', pipeline: [] }, { collMod: 'open' }, { drop: 'none' },
    { createIndexes: 'open', indexes: [{ key: { _id: 1 }, name: '_id_' }] }, { dropIndexes: 'open', index: 'none' }, { listIndexes: 'open' },
    { listCollections: 1 }, { listCollections: 1, nameOnly: true, authorizedCollections: true }, { collStats: 'open' }, { dbStats: 1 }, { dataSize: 'a.secret' },
    { validate: 'open' }, { planCacheClear: 'open' }, { profile: -1 }, { profile: 0 }, { usersInfo: 1 }, { usersInfo: { forAllDBs: true } }, { rolesInfo: 1 },
    user('u', { roles: ['nope'] }), user('u', { roles: [{ role: 'nope', db: 'admin' }] }), { updateUser: 'u', roles: [] }, { updateUser: 'u', customData: {} }, { dropUser: 'u' },
    { grantRolesToUser: 'u', roles: [{ role: 'root', db: 'admin' }] }, { revokeRolesFromUser: 'u', roles: ['read'] }, { updateRole: 'r', roles: [] }, { dropRole: 'r' },
    { grantPrivilegesToRole: 'r', privileges: [on('a', '', 'find')] }, { grantPrivilegesToRole: 'r', privileges: [cluster('shutdown')] },
  ].map(command => ['a', command]),
  ...[
    { find: 'system.users' }, aggregate('c', lookup('system.users')), { delete: 'system.roles', deletes: [{ q: { x: 0 }, limit: 0 }] },
    { renameCollection: 'a.none', to: 'a.other' }, { renameCollection: 'a.none', to: 'b.other' }, { renameCollection: 'admin.none', to: 'admin.system.roles' },
    { bulkWrite: 1, ops: [{ insert: 0, document: {} }], nsInfo: [{ ns: 'a.made' }] },
    { bulkWrite: 1, ops: [{ insert: 0, document: {} }, { delete: 1, filter: {} }], nsInfo: [{ ns: 'a.made' }, { ns: 'b.made' }] },
    { bulkWrite: 1, ops: [{ update: 0, filter: {}, updateMods: {}, upsert: true }], nsInfo: [{ ns: 'a.made' }] },
    aggregate(1, { $changeStream: { allChangesForCluster: true } }), aggregate(1, { $currentOp: { allUsers: true } }), aggregate(1, { $currentOp: { localOps: true } }),
    { listDatabases: 1 }, { listDatabases: 1, authorizedDatabases: false }, { serverStatus: 1 }, { currentOp: 1 }, { killOp: 1, op: 2000000000 }, { getLog: '*' }, { hostInfo: 1 },
    { getCmdLineOpts: 1 }, { getParameter: 1, cursorTimeoutMillis: 1 }, { setParameter: 1, none: 1 }, { connPoolStats: 1 }, { getDefaultRWConcern: 1 }, { invalidateUserCache: 1 },
    { _mergeAuthzCollections: 1, tempUsersCollection: 'admin.tempusers', db: 'none' }, { explain: { bulkWrite: 1, ops: [{ delete: 0, filter: {} }], nsInfo: [{ ns: 'a.secret' }] } },
    { ping: 1 }, { buildInfo: 1 }, { whatsmyuri: 1 }, { features: 1 }, { startSession: 1 }, { endSessions: [] },
  ].map(command => ['admin', command]),
  ...[{ find: 'settings' }, { listCollections: 1 }, { dbStats: 1 }].map(command => ['config', command]),
];
