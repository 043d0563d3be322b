// Runs cases.mjs on a server whose only user is admin.root, with the password "p".
// `make record T=auth` records answers.jsonl from such a MongoDB.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { MongoClient } from 'mongodb';
import { Server } from '../../support/server.mjs';
import { administer } from '../../support/wire.mjs';
import { attempts, management, people } from './cases.mjs';

const file = new URL('answers.jsonl', import.meta.url);
const varying = new Set(['userId', 'salt', 'storedKey', 'serverKey']), leftOut = new Set(['$clusterTime', 'operationTime', 'electionId', 'opTime', 'ok', 'uuid']);

/** Without what is random, and without order: all lists here are sets. */
function plain(value) {
  if (Array.isArray(value)) return value.map(one => JSON.stringify(plain(one))).sort().map(text => JSON.parse(text));
  if (typeof value !== 'object') return value;
  return Object.fromEntries(Object.keys(value).filter(key => !leftOut.has(key)).sort().map(key => [key, varying.has(key) ? '*' : plain(value[key])]));
}

async function builtInRoles(root) {
  const { roles } = await root.db('admin').command({ rolesInfo: 1, showBuiltinRoles: true, showPrivileges: true });
  const digest = privileges => createHash('sha256').update(JSON.stringify(plain(privileges.filter(p => !('system_buckets' in p.resource))))).digest('hex').slice(0, 16);
  return plain(roles.filter(r => !['searchCoordinator', '__queryableBackup'].includes(r.role)).map(r => ['privileges of', r.role, digest(r.privileges)]));
}

export const recorded = () => fs.readFileSync(file, 'utf8').trim().split('\n');

/** A line for each case. */
export async function answers(uri, options) {
  const clients = new Map();
  const client = who => {
    const [authSource, username] = who.split('.');
    if (!clients.has(who)) clients.set(who, new MongoClient(uri, { ...options, ...who && { authSource, auth: { username, password: 'p' } } }));
    return clients.get(who);
  };
  const code = e => { if (typeof e.code !== 'number') throw e; return e.code; };
  try {
    const root = client('admin.root'), lines = await builtInRoles(root);
    for (const [who, db, command] of management) lines.push([who, db, command, await client(who).db(db).command(command).then(plain, code)]);
    for (const command of people) await root.db('admin').command(command);
    for (const name of ['open', 'secret']) await root.db('a').collection(name).insertOne({ name });
    await root.db('a').command({ create: 'view', viewOn: 'secret', pipeline: [] });
    const names = ['', 'root', ...people.map(command => command.createUser).filter(Boolean)];
    for (const [db, command] of attempts) {
      const allowed = [];
      for (const name of names) if (await client(name && `admin.${name}`).db(db).command(command).catch(code) !== 13) allowed.push(name || 'stranger');
      lines.push([db, command, allowed.join(' ')]);
    }
    return lines.map(line => JSON.stringify(line));
  } finally {
    await Promise.all([...clients.values()].map(c => c.close()));
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const server = await new Server('mongod', { mongodb: true, argv: ['--auth'] }).start();
  await administer(server.port, { createUser: 'root', pwd: 'p', roles: ['root'] });
  fs.writeFileSync(file, (await answers(`mongodb://${server.hostPort}/`)).join('\n') + '\n');
  await server.stop('SIGKILL');
}
