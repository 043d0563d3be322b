// Runs a copy of the build's scripts on an imitated system. Its PATH has only basic tools and the stubs that a test
// defines, so the scripts can reach neither the network nor the real package manager.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

const root = path.resolve(import.meta.dirname, '../../..');
const TOOLS = 'bash cat cp cut dirname env find flock grep gzip mkdir mv patch rm sed sha256sum sort tar touch uname xz'.split(' ');
const SCRIPTS = ['deploy/check-system.sh', 'deploy/install-packages.sh', 'deploy/libraries', 'deploy/image/follow-archive.sh', 'tests/node.sh'];

export class FakeSystem {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'system-'));

  /** @param {string} release the contents of /etc/os-release */
  constructor(release = '') {
    this.write('os-release', release);
    fs.mkdirSync(this.path('bin'));
    for (const name of SCRIPTS) fs.cpSync(path.join(root, name), this.path(name), { recursive: true });
    for (const name of TOOLS) {
      const real = process.env.PATH.split(':').map(folder => path.resolve(folder, name)).find(fs.existsSync);
      fs.symlinkSync(real, this.path(`bin/${name}`));
    }
  }

  path(name) { return path.join(this.folder, name); }
  read(name) { return fs.readFileSync(this.path(name), 'utf8'); }
  has(name) { return fs.existsSync(this.path(name)); }
  remove(name) { fs.rmSync(this.path(name), { force: true }); }

  write(name, contents) {
    fs.mkdirSync(path.dirname(this.path(name)), { recursive: true });
    this.remove(name); // it may be a link to a real tool
    fs.writeFileSync(this.path(name), contents, { mode: 0o755 });
  }

  /** Defines a program that records its arguments and runs `script`, in which $ROOT is this system's folder. */
  stub(name, script = '') {
    this.write(`bin/${name}`, `#!/bin/sh\necho "$*" >>"$ROOT/${name}.calls"\n${script}\n`);
  }

  /** Returns the arguments of each call of a stub. */
  calls(name) { return this.has(`${name}.calls`) ? this.read(`${name}.calls`).trim().split('\n') : []; }

  run(program, words = [], variables = {}) {
    const env = { PATH: this.path('bin'), ROOT: this.folder, OS_RELEASE: this.path('os-release'), TZDIR: this.path('zones'), ...variables };
    return spawnSync(program, words, { cwd: this.folder, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
  }
}
