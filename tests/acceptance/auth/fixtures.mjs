// Certificates, programs, and a connection that sends what no driver would. All in a folder of its own, on loopback.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import tls from 'node:tls';
import { BSON, MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { Connection, dial, encode } from '../../support/wire.mjs';

export const work = newFolder('auth');
export const file = name => path.join(work, name);
const endings = [];

/** Ends all clients and programs, the newest first. */
export async function endAll() {
  while (endings.length) await endings.pop()();
}

export const openssl = (...args) => execFileSync('openssl', args, { cwd: work, stdio: 'pipe' });

/** NAME.pem with its key, and NAME.crt without. */
export function certificate(name, subject, { by, host, password } = {}) {
  openssl('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-subj', subject, '-keyout', `${name}.key`, '-out', `${name}.crt`,
    ...password ? ['-passout', `pass:${password}`] : ['-noenc'], ...by ? ['-CA', `${by}.pem`] : [], ...host ? ['-addext', `subjectAltName=${host}`] : []);
  fs.writeFileSync(file(`${name}.pem`), ['crt', 'key'].map(part => fs.readFileSync(file(`${name}.${part}`))).join(''));
}

const PORTS_OF_A_CLUSTER = 10;

/** Starts a program and waits for the line that says it is up. */
export async function start(program, args, env) {
  const portOption = args.includes('--port') ? [] : ['--port', await reservePorts(program === 'shardlet' ? PORTS_OF_A_CLUSTER : 1)];
  const daemon = startDaemon(program, [...args, ...portOption], { cwd: work, env: { ...process.env, ...env } });
  endings.push(async () => assert.equal((await daemon.stop()).code, 0, `the exit code of ${program}`));
  const [, port] = await daemon.ready(() => daemon.lines.join('\n').match(/(?:mongodb:\/\/|Ready to serve.*)127.0.0.1:(\d+)/));
  return { port: Number(port), lines: daemon.lines };
}

export function client(port, options) {
  const c = new MongoClient(`mongodb://127.0.0.1:${port}/`, { directConnection: true, serverSelectionTimeoutMS: 60000, ...options });
  endings.push(() => c.close());
  return c;
}

/** A function that sends a command as it is and gives the reply. A field named `x~` is sent as a second `x`. */
export async function wire(port, secure) {
  const socket = secure ? tls.connect({ host: '127.0.0.1', port, ...secure }) : dial(port), connection = new Connection(socket);
  socket.setTimeout(180000, () => socket.destroy());
  endings.push(() => socket.destroy());
  await once(socket, secure ? 'secureConnect' : 'connect');
  return async (db, command, announced) => {
    const message = encode(serialize({ ...command, $db: db }));
    message.writeInt32LE(announced ?? message.length);
    return connection.exchange(message);
  };
}

function serialize(doc) {
  const fields = Object.entries(doc).map(([key, value]) => {
    const name = key.replace(/~$/, ''), type = { Object: '\x03', Array: '\x04' }[value?.constructor.name];
    return type ? Buffer.concat([Buffer.from(`${type}${name}\0`), serialize(value)]) : BSON.serialize({ [name]: value }).subarray(4, -1);
  });
  const bytes = Buffer.concat([Buffer.alloc(4), ...fields, Buffer.alloc(1)]);
  bytes.writeInt32LE(bytes.length);
  return bytes;
}

/** SCRAM-SHA-256 on such a connection, the long way that old drivers go. `textSteps` lists the steps that send base64 text. Returns the two messages. */
export async function logIn(send, user, password, db = 'admin', textSteps = []) {
  const hmac = (key, text) => createHmac('sha256', key).update(text).digest(), bare = `n=${user},r=nonce`;
  const payload = (step, message) => textSteps.includes(step) ? btoa(message) : Buffer.from(message);
  async function exchange(command) {
    const reply = await send(db, command), isText = typeof command.payload === 'string';
    assert.equal(typeof reply.payload === 'string', isText, 'A reply has the type of its request.');
    return { done: reply.done, message: isText ? atob(reply.payload) : reply.payload.toString('utf8') };
  }
  const first = { saslStart: 1, mechanism: 'SCRAM-SHA-256', payload: payload(0, `n,,${bare}`) };
  const challenge = (await exchange(first)).message, [nonce, salt, count] = challenge.split(',').map(part => part.slice(2));
  const key = hmac(pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(count), 32, 'sha256'), 'Client Key');
  const proof = hmac(createHash('sha256').update(key).digest(), `${bare},${challenge},c=biws,r=${nonce}`).map((byte, i) => byte ^ key[i]);
  const second = { saslContinue: 1, conversationId: 1, payload: payload(1, `c=biws,r=${nonce},p=${proof.toString('base64')}`) };
  assert.equal((await exchange(second)).done, false);
  assert.equal((await exchange({ ...second, payload: payload(2, '') })).done, true);
  return [first, second];
}
