// Makes the requests of a Testcontainers module with the program `docker`.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { newFolder } from '../../../support/outcome.mjs';
import { until } from '../../../support/wait.mjs';

export const image = process.env.IMAGE;

function docker(...words) {
  const { status, stdout, stderr } = spawnSync('docker', words, { encoding: 'utf8', maxBuffer: Infinity });
  return { ok: status === 0, stdout, stderr };
}

function mustRun(...words) {
  const { ok, stdout, stderr } = docker(...words);
  assert.ok(ok, `docker ${words.join(' ')}\n${stdout}${stderr}`);
  return stdout.trim();
}

export class Container {
  /** Starts a container that ends with the test. `files` maps paths to texts, which are copied before the start. */
  constructor(t, { env = {}, command = [], files = {}, options = [] } = {}) {
    const variables = Object.entries(env).flatMap(([name, value]) => ['--env', `${name}=${value}`]);
    this.id = mustRun('create', '--publish', '127.0.0.1::27017', ...variables, ...options, image, ...command);
    t.after(() => docker('rm', '--force', '--volumes', this.id));
    for (const [target, text] of Object.entries(files)) this.copy(target, text);
    mustRun('start', this.id);
    this.port = Number(mustRun('port', this.id, '27017').split(':').at(-1));
  }

  copy(target, text) {
    const file = path.join(newFolder('copy'), 'file');
    fs.writeFileSync(file, text, { mode: 0o755 });
    mustRun('cp', file, `${this.id}:${target}`);
  }

  inspect(field) { return mustRun('inspect', '--format', `{{${field}}}`, this.id); }

  exec(...words) { return docker('exec', this.id, ...words); }

  /** Returns the number of times that the container's standard output contains the text. */
  count(text) { return mustRun('logs', this.id).split(text).length - 1; }

  /** Waits for the condition. Fails with the container's log if the container exits or the time is up. */
  async until(condition) {
    try {
      await until(() => condition() || assert.equal(this.inspect('.State.Running'), 'true', 'The container has exited.'), condition);
    } catch (cause) {
      const { stdout, stderr } = docker('logs', '--tail', '30', this.id);
      throw new Error(`${cause.message}\n${stdout}${stderr}`, { cause });
    }
  }

  untilLogged(text) { return this.until(() => this.count(text)); }

  untilSucceeds(...words) { return this.until(() => this.exec(...words).ok); }

  untilHealthy() { return this.until(() => this.inspect('.State.Health.Status') === 'healthy'); }
}
