// Reads the help of the program `shardlet`, for the command-line reference and for the tests of the help.
import { execFileSync } from 'node:child_process';
import { bin } from '../support/environment.mjs';

const help = (...words) => execFileSync(`${bin}/shardlet`, ['help', ...words], { encoding: 'utf8' });
const unwrap = text => text.trim().replace(/\s+/g, ' ');

function readCommand(name) {
  const text = help(name);
  const [usage, description, details] = text.split('\n\nExample:')[0].split('\n\n').map(unwrap);
  const entries = text.matchAll(/^ {2}(--\w+(?: \S+)?)\n? {2,}([A-Z].*(?:\n {4}.*)*)/gm);
  return {
    name, text, description, details,
    usage: usage.replace(/^Usage: shardlet | \[options\]/g, ''),
    example: text.match(/^Example:\n {2}(.*)$/m)?.[1],
    page: text.match(/^Manual: (.*)$/m)?.[1],
    // The TLS options have no entries of their own, so they are not included.
    options: [...entries].map(([, option, meaning]) => ({ option, meaning: unwrap(meaning) })),
  };
}

/** Returns the parsed help of every command, in the order of `shardlet help`. */
export const readCommands = () => [...help().matchAll(/^ {2}shardlet ([a-z-]+)/gm)].map(([, name]) => readCommand(name));
