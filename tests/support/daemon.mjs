// Starts single daemons, and records those that exit without a request.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { bin } from './environment.mjs';
import { isRunning, newFolder, recordExit } from './outcome.mjs';
import { reservePorts } from './ports.mjs';
import { PATIENCE_MS, until } from './wait.mjs';

const running = new Set(), outputFolder = newFolder('output');

class Daemon {
  /** The lines of its standard output so far. `output` emits each of them as the event 'line'. */
  lines = [];
  /** Becomes {code, signal}. The promise `exited` resolves to the same value. */
  exit = null;
  #errors = '';
  #starting = false;
  #requestedSignals = new Set();
  #mayCrash = false;

  constructor(name, child) {
    const save = text => fs.appendFileSync(path.join(outputFolder, `${name}-${child.pid}.out`), text);
    this.title = `${name} (pid ${child.pid})`;
    this.child = child;
    this.output = createInterface(child.stdout).on('line', line => this.lines.push(line));
    child.stdout.on('data', save);
    child.stderr.on('data', save).on('data', text => { this.#errors += text; });
    this.exited = once(child, 'close').then(([code, signal]) => this.#noteExit(code, signal));
    running.add(this);
  }

  #noteExit(code, signal) {
    running.delete(this);
    const requested = signal ? this.#requestedSignals.has(signal) : code === 0 ? this.#requestedSignals.has('SIGTERM') : code === 137 && this.#mayCrash;
    const rejectedStart = this.#starting && !signal; // ready() reports it, and some tests expect it
    if (!rejectedStart) process.stderr.write(this.#errors);
    if (!requested && !rejectedStart)
      recordExit(`${this.title} ${signal ? `was terminated by signal ${os.constants.signals[signal]}` : `exited with code ${code}`}`);
    return this.exit = { code, signal };
  }

  /** Returns the first truthy result of `condition`. If the program exits first, throws an error whose `stderr` has its standard error. */
  async ready(condition) {
    this.#starting = true;
    const result = await until(() => this.exit ?? condition(), `the start of ${this.title}`).finally(() => { this.#starting = false; });
    if (!this.exit) return result;
    throw Object.assign(new Error(`${this.title} exited with ${this.exit.signal ?? this.exit.code}: ${this.#errors}`), { stderr: this.#errors });
  }

  /** Declares that the program will exit with code 0 without a call of stop(). Returns `exited`. */
  expectShutdown() {
    this.#requestedSignals.add('SIGTERM');
    return this.exited;
  }

  /** Declares that the program may exit because of _shardletCrash. */
  allowCrash() { this.#mayCrash = true; }

  /** Sends the signal, also to a paused program, and returns `exited`. A program that does not exit is killed, and the test fails. */
  stop(signal = 'SIGTERM') {
    const timer = setTimeout(() => this.child.kill('SIGKILL'), PATIENCE_MS);
    if (isRunning(this.child.pid)) this.#requestedSignals.add(signal);
    if (signal !== 'SIGKILL') this.child.kill('SIGCONT'); // A paused program could otherwise serve a request before it dies.
    this.child.kill(signal);
    return this.exited.finally(() => clearTimeout(timer));
  }
}

// This handler must precede that of outcome.mjs.
process.prependListener('exit', () => {
  for (const { child, title } of running) {
    if (isRunning(child.pid)) child.kill('SIGKILL');
    else recordExit(`${title} was no longer running at the end of the test`);
  }
});

/**
 * Starts a program, whose path is relative to BIN. The program is killed when this process exits.
 * `wrapper` is a command that executes its arguments. The other options are those of spawn().
 */
export function startDaemon(program, args, { wrapper = [], ...options } = {}) {
  const [command, ...words] = [...wrapper, path.resolve(bin, program), ...args];
  return new Daemon(path.basename(program), spawn(command, words, { ...options, stdio: ['ignore', 'pipe', 'pipe'] }));
}

/** Starts a router without waiting for it. */
export async function startRouter(configdb, ...args) {
  const port = await reservePorts();
  return Object.assign(startDaemon('mongos', ['--configdb', configdb, '--port', port, ...args]), { port, host: `127.0.0.1:${port}` });
}

/** Stops all running daemons, the newest first. */
export async function stopDaemons() {
  for (const daemon of [...running].reverse()) await daemon.stop();
}
