// Runs `shardlet watch` and `shardlet status` for the tests.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { bin } from './environment.mjs';
import { until } from './wait.mjs';

/** Starts the program, which is killed at the end of the test `t`. `ended` resolves to {code, lines, errors}. */
export function shardlet(t, args, env = {}) {
  const child = spawn(path.join(bin, 'shardlet'), args, { env: { ...process.env, ...env } }), lines = [], errors = [];
  createInterface(child.stdout).on('line', line => lines.push(line));
  createInterface(child.stderr).on('line', line => errors.push(line));
  t.after(() => child.kill('SIGKILL'));
  const ended = once(child, 'close').then(([code]) => ({ code, lines, errors }));
  const output = { toString: () => `another line after:\n${[...lines, ...errors].join('\n')}` };
  return {
    pid: child.pid,
    ended,
    lines,
    line: matches => until(() => {
      if (child.exitCode !== null) throw new Error(`The program exited without ${output}`);
      return lines.find(matches);
    }, output),
    stop(signal = 'SIGINT') {
      child.kill(signal);
      return ended;
    },
  };
}

/** Starts `shardlet watch --json`, and waits for its first event. */
export async function watch(t, ...args) {
  const program = shardlet(t, ['watch', '--json', ...args]);
  const has = (event, fields) => Object.entries(fields).every(([name, wanted]) =>
    (typeof wanted === 'function' ? wanted(event[name]) : isDeepStrictEqual(event[name], wanted)));
  /** Waits for an event. Each field is a value or a predicate. */
  const event = async (name, fields = {}) => JSON.parse(await program.line(line => has(JSON.parse(line), { event: name, ...fields })));
  await event(args.includes('--write') ? 'writes' : 'cluster', args.includes('--write') ? { acknowledged: n => n > 0 } : {});
  return { ...program, event, events: name => program.lines.map(line => JSON.parse(line)).filter(e => e.event === name) };
}
