// Starts `shardlet up` as a child and asks it through its control socket. The program ends with this process, and all its daemons
// with it, however either of them ends.
'use strict';
const { spawn } = require('node:child_process');
const { EventEmitter, once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { createInterface } = require('node:readline');

/** @typedef {import('./index.d.ts').Options} Options */
/** @typedef {import('./index.d.ts').Outcome} Outcome */
/** @typedef {import('./index.d.ts').Member} Member */
/** @typedef {{ uri: string, port: number, data: string }} Description */

/** The program: that of this package, or the one that SHARDLET names. */
function program() {
  const own = path.join(__dirname, 'dist/bin/shardlet');
  return process.env.SHARDLET ?? (fs.existsSync(own) ? own : 'shardlet');
}

/** @param {Options} options */
function commandLine({ shards = 2, members = 1, routers = 1, port = 0, bind, data, setParameter = {} }) {
  const words = ['up', '--json', '--with', process.pid, '--shards', shards, '--members', members, '--port', port];
  words.push(...(data === undefined ? ['--temporary'] : ['--data', data]));
  words.push('--routers', routers);
  for (const [name, value] of Object.entries(setParameter)) words.push('--setParameter', `${name}=${value}`);
  if (bind !== undefined) words.push('--bind', bind);
  return words.map(String);
}

class Cluster extends EventEmitter {
  /** @type {import('node:child_process').ChildProcess} */
  #process;

  /**
   * @param {import('node:child_process').ChildProcess} child
   * @param {Description} about
   */
  constructor(child, { uri, port, data }) {
    super();
    this.#process = child;
    this.uri = uri;
    this.port = port;
    this.data = data;
  }

  /** @param {Options} [options] */
  static async start(options = {}) {
    const child = spawn(program(), commandLine(options), { stdio: ['ignore', 'pipe', 'pipe'] });
    const lines = createInterface({ input: child.stdout });
    let complaint = '';
    child.stderr.on('data', text => { complaint += text; });
    const first = await Promise.race([
      once(lines, 'line').then(([line]) => line),
      once(child, 'close').then(() => undefined), // rejects when there is no such program
    ]);
    if (first === undefined) throw new Error(complaint.trim() || 'the cluster did not start');
    const cluster = new Cluster(child, JSON.parse(first));
    lines.on('line', line => cluster.emit('event', JSON.parse(line)));
    // A test that forgets to stop it does not hang: the cluster ends with this process.
    child.unref();
    for (const stream of [child.stdout, child.stderr]) /** @type {net.Socket} */ (stream).unref();
    return cluster;
  }

  /**
   * One line to the control socket, and the line that it answers.
   * @param {object} request
   * @returns {Promise<any>}
   */
  async #ask(request) {
    const socket = net.connect(path.join(this.data, 'control.sock'));
    socket.write(`${JSON.stringify(request)}\n`);
    let answer = '';
    try {
      for await (const text of socket.setEncoding('utf8')) {
        answer += text;
        if (answer.includes('\n')) break;
      }
    } finally {
      socket.destroy();
    }
    const { ok, ...rest } = JSON.parse(answer || '{"text": "the cluster has ended"}');
    if (!ok) throw new Error(rest.text);
    return rest;
  }

  /** @returns {Promise<Member[]>} */
  async status() {
    return (await this.#ask({ do: 'status' })).members;
  }

  /** @param {string} what @returns {Promise<Outcome>} */
  kill(what) { return this.#ask({ do: 'kill', what, wait: true }); }

  /** @param {string} [what] @returns {Promise<Outcome>} */
  revive(what) { return this.#ask({ do: 'revive', what, wait: true }); }

  /** @param {string} what @returns {Promise<Outcome>} */
  pause(what) { return this.#ask({ do: 'pause', what, wait: true }); }

  /** @param {string} [what] @returns {Promise<Outcome>} */
  continue(what) { return this.#ask({ do: 'continue', what, wait: true }); }

  /** @param {string} what @returns {Promise<Outcome>} */
  cut(what) { return this.#ask({ do: 'cut', what, wait: true }); }

  /** @param {string} [what] @returns {Promise<Outcome>} */
  join(what) { return this.#ask({ do: 'join', what, wait: true }); }

  async stop() {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    this.#process.ref();
    this.#process.kill('SIGTERM');
    await once(this.#process, 'exit');
  }

  async [Symbol.asyncDispose]() {
    await this.stop();
  }
}

module.exports = { Cluster };
