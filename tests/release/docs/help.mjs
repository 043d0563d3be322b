// Reads the help of the programs, for the command-line reference and for the tests of the help.
import { execFileSync } from 'node:child_process';
import { bin } from '../../support/environment.mjs';

const help = (...words) => execFileSync(`${bin}/shardlet`, ['help', ...words], { encoding: 'utf8' });
const unwrap = text => text.trim().replace(/\s+/g, ' ');

export const daemonHelp = name => execFileSync(`${bin}/${name}`, ['--help'], { encoding: 'utf8' });
export const exampleOf = text => text.match(/^Example:\n {2}(.*)$/m)?.[1];

function readCommand(name) {
  const text = help(name);
  const [usage, description, details] = text.split('\n\nExample:')[0].split('\n\n').map(unwrap);
  const entries = text.matchAll(/^ {2}(--\w+(?: \S+)?)\n? {2,}([A-Z].*(?:\n {4}.*)*)/gm);
  return {
    name, text, description, details,
    usage: usage.replace(/^Usage: shardlet | \[options\]/g, ''),
    example: exampleOf(text),
    page: text.match(/^Manual: (\S+)/m)?.[1],
    onlyNamed: text.match(/(?<=\(see .*\):\n)(?: {2}.*\n)+/g)?.join('').match(/--\w+/g) ?? [],
    options: [...entries].map(([, option, meaning]) => ({ option, meaning: unwrap(meaning) })),
  };
}

/** Returns the parsed help of every command, in the order of `shardlet help`. */
export const readCommands = () => [...help().matchAll(/^ {2}shardlet ([a-z-]+)/gm)].map(([, name]) => readCommand(name));
