// Runs a command in a pseudo-terminal.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { until } from '../../../support/wait.mjs';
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

  /** Types a line, and returns the output up to the next prompt, with the echo of the line. */
  async enter(line, prompt) {
    const text = () => stripVTControlCharacters(this.#unmatched).replaceAll('\r', '');
    this.skip();
    this.child.stdin.write(`${line}\r`);
    await until(() => text().includes('\n') && prompt.test(text()), `the prompt after ${line}`);
    return text().replace(/.*$/, '');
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
