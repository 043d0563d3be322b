// Reads and writes recorded.txt. Each line is `NAME = FIELDS`, and a field is `name:type` or `name:type|type`. The fields of a document or
// an array follow its type in parentheses. A list of fields that occurs repeatedly has a line of its own, whose name begins with `@`.
import fs from 'node:fs';
import { addType } from './shape.mjs';

/** @typedef {import('./shape.mjs').Shape} Shape */

const FILE = new URL('recorded.txt', import.meta.url), MIN_SHARED_LENGTH = 40;

/** Returns the fields below `prefix` as text. @param {Shape} shape @param {(text: string) => string} share may replace a list by its name @returns {string} */
function format(shape, share, prefix = '') {
  const below = new Map([...shape].filter(([path]) => path.startsWith(prefix)));
  return share([...below].filter(([path]) => !path.includes('.', prefix.length)).map(([path, types]) => {
    const children = format(below, share, `${path}.`);
    return `${path.slice(prefix.length)}:${[...types].sort().join('|')}${children && `(${children})`}`;
  }).sort().join(' '));
}

/** @param {Map<string, Shape>} shapes */
export function writeRecorded(shapes) {
  /** @type {Map<string, string>} */
  const names = new Map();
  const share = (/** @type {string} */ text) => {
    if (text.length >= MIN_SHARED_LENGTH && !names.has(text)) names.set(text, `@${names.size}`);
    return names.get(text) ?? text;
  };
  let lines = [...shapes].map(([name, shape]) => `${name} = ${format(shape, share)}`).sort();
  for (const [text, name] of [...names].reverse()) {
    const reference = new RegExp(`${name}\\b`, 'g');
    if (lines.flatMap(line => line.match(reference) ?? []).length > 1) lines.push(`${name} = ${text}`);
    else lines = lines.map(line => line.replace(reference, () => text));
  }
  fs.writeFileSync(FILE, `${lines.join('\n')}\n`);
}

/** @returns {Map<string, Shape>} */
export function readRecorded() {
  const lines = Object.fromEntries(fs.readFileSync(FILE, 'utf8').trim().split('\n').map(line => line.split(' = ')));
  /** @type {(text: string) => string} */
  const expand = text => text.replace(/@\d+/g, name => expand(lines[name]));
  return new Map(Object.keys(lines).filter(name => !name.startsWith('@')).map(name => [name, parse(expand(lines[name]))]));
}

/** @param {string} text @returns {Shape} */
function parse(text) {
  const shape = new Map(), parents = [];
  for (const [, name, types, opens, closes] of text.matchAll(/([^ :]*):([\w|]+)(\(?)(\)*)/g)) {
    for (const type of types.split('|')) addType(shape, [...parents, name].join('.'), type);
    if (opens) parents.push(name);
    parents.length -= closes.length;
  }
  return shape;
}
