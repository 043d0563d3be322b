// Generates the sections "Commands" and "Options" of the command-line reference from the help of `shardlet`.
import path from 'node:path';
import { readCommands } from './help.mjs';
import { code, groups, item, table } from './markdown.mjs';

const MIN_SECTION = 3; // Fewer options than this get no section of their own.
const list = names => new Intl.ListFormat('en-GB').format(names.map(code));

// Formats the options, variables, documents and quoted examples in a sentence of the help as code.
const markUp = text => text.replace(/\[(SHARDLET_\w+)\]/, 'Variable: $1.')
  .replace(/(?<= )'([^']+)'|--\w+(?:=\w+| (?:\$\$|\d+|clients|app:NAME))?|\$\w+|\{.*?\}|\b[A-Z]+_[A-Z_]+/g, (all, quoted) => code(quoted ?? all));

function commandSection(commands) {
  const rows = commands.map(c => [`[${code(c.usage)}](${path.relative('deploy/docs/reference', c.page)})`, markUp(c.description)]);
  const notes = groups(commands.filter(c => c.details), c => c.details)
    .map(same => item(`${list(same.map(c => c.name))}: ${markUp(same[0].details)}`));
  return `## Commands\n\n${table(['Command', 'Effect'], rows)}\n${notes.join('')}`;
}

// Lists each option once, together with the other options of the same commands.
function optionSections(commands) {
  const ofTest = commands.find(c => c.name === 'test').options;
  const optionsOf = c => [...c.options, ...ofTest.filter(o => c.onlyNamed.includes(o.option.split(' ')[0]))];
  const uses = commands.flatMap(c => optionsOf(c).map(o => ({ ...o, name: c.name }))).filter(o => o.option !== '--help');
  const options = groups(uses, o => o.option + o.meaning).map(same => ({ ...same[0], names: same.map(o => o.name) }));
  const sections = groups(options, o => o.names.join());
  const selecting = options.find(o => o.option === '--data DIR' && o.names.includes('status')).names;
  const users = ({ names }) => {
    if (names.length < selecting.length / 2) return list(names);
    const others = selecting.filter(name => !names.includes(name));
    return `Those for a running cluster${others.length ? `, except ${list(others)}` : ''}`;
  };
  const large = sections.filter(section => section.length >= MIN_SECTION).map(section =>
    `### Options of ${users(section[0])}\n\n${table(['Option', 'Meaning'], section.map(o => [code(o.option), markUp(o.meaning)]))}`);
  const rest = sections.filter(section => section.length < MIN_SECTION).flat().map(o => [code(o.option), users(o), markUp(o.meaning)]);
  return ['## Options\n', ...large, `### Other options\n\n${table(['Option', 'Commands', 'Meaning'], rest)}`].join('\n');
}

/** Returns the page from its first section on. The sections that are not generated are taken from `before`. */
export function cli(before) {
  const commands = readCommands();
  const written = before.split(/^(?=## )/m).slice(1).filter(section => !/^## (Commands|Options)\n/.test(section));
  return [commandSection(commands), optionSections(commands), written.join('')].join('\n');
}
