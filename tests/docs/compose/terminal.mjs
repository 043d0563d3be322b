// Runs a command in a pseudo-terminal.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { until } from '../../support/wait.mjs';
import { deploy } from './project.mjs';

export class Terminal {
  #transcript = '';
  #unmatched = '';

  constructor(command) {
    this.child = spawn('script', ['-qec', `stty cols 100 rows 50; ${command}`, '/dev/null'], { cwd: deploy });
    this.closed = once(this.child, 'close');
    this.child.stdout.on('data', text => {
      this.#transcript += text;
      this.#unmatched += text;
    });
  }

  /** Waits for output that matches. Each piece of output satisfies only one call. */
  async expect(expression) {
    const text = () => stripVTControlCharacters(this.#unmatched);
    await until(() => expression.test(text()), expression);
    this.#unmatched = text().replace(expression, '');
  }

  /** Makes expect() ignore the output so far. */
  skip() { this.#unmatched = ''; }

  /** Presses Ctrl-C, and returns the exit code. */
  async interrupt() {
    this.child.stdin.write('\x03');
    return (await this.closed)[0];
  }

  /** Ends the command, and prints its output. */
  close() {
    this.child.kill();
    console.log(this.#transcript);
  }
}
