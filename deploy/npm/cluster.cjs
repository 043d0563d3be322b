// Starts `shardlet up` as a child process and controls it through its control socket. The launcher watches this process, so the
// cluster stops when this process exits, even if it is killed.
'use strict';
// Old versions of Jest, such as 26, cannot resolve the prefix `node:`.
const { spawn } = require('child_process');
const { EventEmitter, once } = require('events');
const fs = require('fs');
const net = require('net');
const path = require('path');
const { createInterface } = require('readline');
const { checkPlatform } = require('./platform.cjs');

/** @typedef {import('./index.d.ts').Options} Options */
/** @typedef {import('./index.d.ts').ReportOptions} ReportOptions */
/** @typedef {import('./index.d.ts').Report} Report */
/** @typedef {import('./index.d.ts').Outcome} Outcome */
/** @typedef {import('./index.d.ts').LinkOptions} LinkOptions */
/** @typedef {import('./index.d.ts').FaultOptions} FaultOptions */
/** @typedef {import('./index.d.ts').KillOptions} KillOptions */
/** @typedef {import('./index.d.ts').CutOptions} CutOptions */
/** @typedef {import('./index.d.ts').DelayOptions} DelayOptions */
/** @typedef {import('./index.d.ts').Hold} Hold */
/** @typedef {import('./index.d.ts').ShardOutcome} ShardOutcome */
/** @typedef {import('./index.d.ts').Member} Member */
/** @typedef {import('node:child_process').ChildProcessByStdio<null, net.Socket, net.Socket>} Child */
/** @typedef {{ uri: string, port: number, data: string }} Description */

const reportOptionNames = ['config', 'report', 'failOn', 'baseline', 'saveKeys'];
const startOptionNames = ['shards', 'members', 'routers', 'regions', 'port', 'bind', 'data', 'setParameter', 'shardAll', 'shardKeys', 'shardKey',
  'unsharded', 'strict', 'chaos', 'seed', 'reject', 'record', 'chunkSize', 'failoverTime', 'realistic', 'rollbacks', 'oplogSize', 'maxConns',
  'replSet', 'storageEngine', 'advertise', 'auth', ...reportOptionNames];

/** Returns the program that SHARDLET names, or else the program in this package. */
function program() {
  const own = path.join(__dirname, 'dist/bin/shardlet');
  return process.env.SHARDLET ?? (fs.existsSync(own) ? own : 'shardlet');
}

/**
 * Returns the error for an unknown option. It cannot be ignored, because it may ask for a protection such as TLS.
 * @param {string} name
 * @param {string[]} known
 */
function unknownOption(name, known) {
  const simplified = (/** @type {string} */ text) => text.toLowerCase().replace(/[-_]|s$/g, '');
  const meant = known.find(other => simplified(other) === simplified(name));
  const advice = meant ? `Did you mean '${meant}'?` : `The options are ${known.join(', ')}.`;
  return new TypeError(`shardlet: unknown option '${name}'. ${advice}`);
}

/**
 * Converts options to command-line arguments. The program validates the values. An array repeats its option, and an object gives
 * one NAME=VALUE argument for each property.
 * @param {object} options
 * @param {string[]} known
 */
function toArguments(options, known) {
  const words = [];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === null) continue;
    if (!known.includes(name)) throw unknownOption(name, known);
    const isRule = name.startsWith('shardKey');
    for (const item of [value].flat()) {
      const texts = typeof item === 'object' && (isRule || name === 'setParameter')
        ? Object.entries(item).map(([key, one]) => `${key}=${isRule && typeof one !== 'string' ? JSON.stringify(one) : one}`)
        : [item];
      words.push(...texts.map(text => `--${isRule ? 'shardKey' : name}=${text}`));
    }
  }
  return words;
}

/**
 * Starts the program and collects its standard error.
 * @param {string[]} words
 */
function launch(words) {
  const child = /** @type {Child} */ (spawn(program(), words, { stdio: ['ignore', 'pipe', 'pipe'] }));
  let errors = '';
  // The progress of a long start, such as the rebuild of an index, is shown at once.
  const showProgress = (/** @type {string} */ line) => { process.stderr.write(`shardlet: ${line}`); return ''; };
  child.stderr.setEncoding('utf8').on('data', text => { errors = (errors + text).replace(/^Still starting: .*\n/gm, showProgress); });
  return {
    child,
    /** Returns the text that has arrived since the last call. */
    takeErrors() {
      const text = errors.trim();
      errors = '';
      return text;
    },
  };
}

/**
 * Connects to the control socket in a data directory. The path of a socket has at most 107 bytes, so the directory is named by its
 * descriptor.
 * @param {string} data
 */
function connect(data) {
  const directory = fs.openSync(data, 'r');
  return net.connect(`/proc/self/fd/${directory}/control.sock`)
    .on('error', error => { error.message = error.message.replace(`/proc/self/fd/${directory}`, () => data); })
    .on('close', () => fs.closeSync(directory));
}

/**
 * Sends one request to the control socket in a data directory, and returns the reply.
 * @param {string} data
 * @param {object} request
 * @returns {Promise<any>}
 */
async function ask(data, request) {
  const socket = connect(data);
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
  const { ok, ...rest } = JSON.parse(answer || '{"text": "The cluster has stopped."}');
  if (!ok) throw new Error(rest.text);
  return rest;
}

/**
 * Returns the options of a fault as fields of its request. Throws if the fault would ignore one of them.
 * @param {object | undefined} options
 * @param {string[]} known
 */
function faultFields(options, known) {
  // Array.map() passes an index as the second argument.
  if (options === undefined || options === null || typeof options === 'number') return {};
  if (typeof options !== 'object') throw new TypeError("The options must be an object, such as { for: '5s' }.");
  const unknown = Object.keys(options).find(name => !known.includes(name));
  if (unknown) throw new TypeError(`Unknown option '${unknown}'. Use ${known.map(name => `'${name}'`).join(' or ')}.`);
  return options;
}

/**
 * Does the same for cut() and join(). A plain string is the second target, because ignoring it would cut all links.
 * @param {CutOptions | undefined} options
 * @param {string[]} known
 */
function linkFields(options, known) {
  return typeof options === 'string' ? { from: options } : faultFields(options, known);
}

class Cluster extends EventEmitter {
  /** @type {ReturnType<typeof launch> | undefined} undefined if another process owns the cluster */
  #launcher;

  /** @type {ReportOptions} */
  #reportDefaults = {};

  /** @param {Description} about */
  constructor({ uri, port, data }) {
    super();
    this.uri = uri;
    this.port = port;
    this.data = data;
  }

  /** @param {Options} [options] */
  static async start(options = {}) {
    checkPlatform();
    const failoverTime = typeof options.failoverTime === 'number' ? `${options.failoverTime}ms` : options.failoverTime;
    const words = toArguments({ ...options, failoverTime, port: options.port ?? 0 }, startOptionNames);
    const launcher = launch(['up', '--json', '--detach=false', '--as-fixture', '--forgetSettings', `--with=${process.pid}`,
      `--temporary=${options.data == null}`, ...words]);
    const { child } = launcher, lines = createInterface({ input: child.stdout });
    const first = await Promise.race([
      once(lines, 'line').then(([line]) => line),
      once(child, 'close').then(() => undefined), // rejects if the program does not exist
    ]);
    const errors = launcher.takeErrors();
    if (first === undefined) throw new Error(errors || 'The cluster did not start.');
    if (errors) process.emitWarning(`shardlet: ${errors.replace(/^Warning: /, '')}`);
    const cluster = new Cluster(JSON.parse(first));
    cluster.#launcher = launcher;
    cluster.#reportDefaults = { failOn: options.failOn, baseline: options.baseline };
    lines.on('line', line => cluster.emit('event', JSON.parse(line)));
    // A test that forgets to call stop() must not hang.
    for (const handle of [child, child.stdout, child.stderr]) handle.unref();
    return cluster;
  }

  static async current() {
    const data = process.env.SHARDLET_CLUSTER;
    if (!data) return undefined;
    const about = await ask(data, { do: 'status' });
    return new Cluster({ ...about, uri: process.env.MONGODB_URI ?? about.uri });
  }

  /**
   * @param {object} request
   * @returns {Promise<any>}
   */
  #ask(request) { return ask(this.data, request); }

  /** @returns {Promise<Member[]>} */
  async status() {
    return (await this.#ask({ do: 'status' })).members;
  }

  /** @param {string} target @param {KillOptions} [options] @returns {Promise<Outcome>} */
  async kill(target, options) { return this.#ask({ do: 'kill', what: target, ...faultFields(options, ['for', 'clean']), wait: true }); }

  /** @param {string} [target] @returns {Promise<Outcome>} */
  revive(target) { return this.#ask({ do: 'revive', what: target, wait: true }); }

  /** @param {string} target @param {FaultOptions} [options] @returns {Promise<Outcome>} */
  async pause(target, options) { return this.#ask({ do: 'pause', what: target, ...faultFields(options, ['for']), wait: true }); }

  /** @param {string} target @param {FaultOptions} [options] @returns {Promise<Outcome>} */
  async stall(target, options) { return this.#ask({ do: 'stall', what: target, ...faultFields(options, ['for']) }); }

  /** @param {string} [target] @returns {Promise<Outcome>} */
  continue(target) { return this.#ask({ do: 'continue', what: target, wait: true }); }

  /** @param {string} target @param {CutOptions} [options] @returns {Promise<Outcome>} */
  async cut(target, options) { return this.#ask({ do: 'cut', what: target, ...linkFields(options, ['from', 'close', 'for']), wait: true }); }

  /** @param {string} [target] @param {LinkOptions} [options] @returns {Promise<Outcome>} */
  async join(target, options) { return this.#ask({ do: 'join', what: target, ...linkFields(options, ['from']), wait: true }); }

  /** @param {string} set @returns {Promise<Outcome>} */
  stepDown(set) { return this.#ask({ do: 'step-down', what: set }); }

  /** @param {string} [target] @returns {Promise<Outcome>} */
  restart(target) { return this.#ask({ do: 'restart', what: target }); }

  /** @param {string} target @param {number | string} duration @param {DelayOptions} [options] @returns {Promise<Outcome>} */
  async delay(target, duration, options) { return this.#ask({ do: 'delay', what: target, duration, ...faultFields(options, ['from', 'jitter', 'for']) }); }

  /** @param {string} target @param {number | string} duration @param {FaultOptions} [options] @returns {Promise<Outcome>} */
  async lag(target, duration, options) { return this.#ask({ do: 'lag', what: target, duration, ...faultFields(options, ['for']) }); }

  /** @param {string} [operation] @param {string} [step] @returns {Promise<Hold>} */
  hold(operation, step) { return this.#ask({ do: 'hold', what: operation, step }); }

  /** @returns {Promise<Hold>} */
  async held() {
    const hold = await this.#ask({ do: 'hold', wait: true });
    if (hold.state !== 'held') throw new Error(hold.text);
    return hold;
  }

  /** @param {{ next?: boolean }} [options] @returns {Promise<Hold>} */
  release({ next = false } = {}) { return this.#ask({ do: 'release', next }); }

  /** @returns {Promise<ShardOutcome>} */
  addShard() { return this.#ask({ do: 'add-shard' }); }

  /** @param {string} shard @returns {Promise<ShardOutcome>} */
  removeShard(shard) { return this.#ask({ do: 'remove-shard', what: shard, wait: true }); }

  /** @param {string} [name] */
  async label(name) {
    // A test's title may be long, or may contain characters that the control socket cannot carry.
    const text = Buffer.from(String(name ?? '').slice(0, 1000).replaceAll('\0', '\ufffd')).toString();
    await this.#ask({ do: 'label', name: text });
  }

  async reset() { await this.#ask({ do: 'reset' }); }

  async expire() { await this.#ask({ do: 'expire' }); }

  /**
   * Runs `shardlet report` and returns its output. Findings that match failOn are not an error here.
   * @param {ReportOptions} options
   * @param {string[]} format
   */
  async #runReport(options, format) {
    const words = toArguments({ ...this.#reportDefaults, ...options }, [...reportOptionNames, 'clear']);
    const { child, takeErrors } = launch(['report', `--data=${this.data}`, ...format, ...words]);
    let output = '';
    child.stdout.setEncoding('utf8').on('data', text => { output += text; });
    const [code] = await once(child, 'close');
    const errors = takeErrors();
    if (code !== 0 && (errors || !output)) throw new Error(errors || 'shardlet report failed.');
    return output;
  }

  /** @param {ReportOptions} [options] @returns {Promise<Report>} */
  async report(options = {}) { return JSON.parse(await this.#runReport(options, ['--json'])); }

  /** @param {ReportOptions} [options] */
  reportText(options = {}) { return this.#runReport(options, []); }

  async stop() {
    if (!this.#launcher) return;
    const { child, takeErrors } = this.#launcher;
    if (child.exitCode !== null || child.signalCode !== null) return;
    for (const handle of [child, child.stdout, child.stderr]) handle.ref();
    child.kill('SIGTERM');
    const [code] = await once(child, 'close');
    const errors = takeErrors();
    if (code === 1 && errors) throw new Error(errors);
  }

  async [Symbol.asyncDispose]() {
    await this.stop();
  }
}

module.exports = { Cluster };
