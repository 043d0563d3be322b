// Generates the tables in the manual's references of the command line, daemon options and server parameters.
//
//   node tests/docs/references.mjs write|check        BIN is the directory with the programs (default: build)
//
// The text of a page before its first "## " heading is kept. The descriptions of parameters are kept too, and a new
// parameter fails the check until it has one.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../support/cluster.mjs';
import { bin, root } from '../support/environment.mjs';
import { cli } from './cli-reference.mjs';
import { code, groups, item, table } from './markdown.mjs';

const MISSING = 'DESCRIPTION NEEDED';

function options() {
  const all = new Map();
  for (const [program, daemons] of [['shardd', 'members'], ['mongos', 'routers']]) {
    for (const line of execFileSync(`${bin}/${program}`, ['--describeOptions'], { encoding: 'utf8' }).trim().split('\n')) {
      const option = JSON.parse(line);
      all.set(option.name, { ...option, daemons: all.has(option.name) ? 'all' : daemons });
    }
  }
  const flag = o => o.name.includes('.') ? '' : code(`--${o.name}${o.argument ? ` ${o.argument}` : ''}`);
  const having = support => [...all.values()].filter(o => o.support === support && o.help);
  const meaning = o => `${o.help}${o.harmless ? ` The value ${code(o.harmless)} is accepted.` : ''}`;
  const spellings = o => flag(o) && o.yaml ? `${code(`--${o.name}`)} (${code(o.yaml)})` : code(o.yaml || `--${o.name}`);
  const names = same => groups(same, o => o.daemons)
    .map(part => `${part[0].daemons === 'all' ? '' : `on ${part[0].daemons}, `}${part.map(spellings).join(', ')}`).join('; ');
  const byReason = support => table(['Reason', 'Options and their settings in a file'],
    groups(having(support), meaning).map(same => [meaning(same[0]), names(same).replace(/^on/, 'On')]));
  const implemented = groups(having('implemented'), o => o.daemons).map(same =>
    `### Options of ${same[0].daemons === 'all' ? 'all daemons' : same[0].daemons}\n\n${
      table(['Option', 'Setting in a file', 'Meaning'], same.map(o => [flag(o), code(o.yaml), meaning(o)]))}`);
  const aliases = groups([...all.values()].filter(o => o.sameAs), o => o.sameAs)
    .map(same => item(`${code(`--${same[0].sameAs}`)}: ${same.map(spellings).join(', ')}`));
  return [
    '## Implemented options\n', ...implemented,
    `## Other spellings\n\n${aliases.join('')}`,
    `## Ignored options\n\n${byReason('ignored')}`,
    `## Rejected options\n\n${byReason('rejected')}`,
  ].join('\n');
}

// These defaults depend on the machine, on the launcher or are too long for a table, so the description gives them.
const DESCRIBED_DEFAULTS = /^(idleCursorMemoryLimitMB|commandMemoryLimitMB|transactionMemoryLimitMB|logComponentVerbosity|featureCompatibilityVersion|authenticationMechanisms)$/;

async function parameters(before) {
  const cluster = await launchCluster({ shards: 1, setParameter: { syncFiles: true } }), all = new Map();
  try {
    const daemons = await cluster.status();
    for (const [prefix, role] of [['mongos', 'routers'], ['sh1', 'shards'], ['cfg', 'config servers']]) {
      const client = new MongoClient(`mongodb://${daemons.find(d => d.name.startsWith(prefix)).host}/?directConnection=true`);
      const reply = await client.db('admin').command({ getParameter: '*' }).finally(() => client.close());
      for (const [name, value] of Object.entries(reply))
        if (!/^(ok|operationTime|\$.*)$/.test(name)) all.set(name, { value, roles: [...(all.get(name)?.roles ?? []), role] });
    }
  } finally {
    await cluster.stop();
  }
  const description = name => before.match(new RegExp(`^\\| \`${name}\` \\|.*\\| (.*) \\|$`, 'm'))?.[1] ?? MISSING;
  return `## Parameters\n\n${table(['Name', 'Daemons', 'Default', 'Meaning'], [...all].sort(([a], [b]) => a < b ? -1 : 1).map(([name, { value, roles }]) =>
    [code(name), roles.length === 3 ? 'all' : roles.join(', '), DESCRIBED_DEFAULTS.test(name) ? '' : String(value), description(name)]))}`;
}

for (const [name, generate] of Object.entries({ cli, options, parameters })) {
  const page = `${root}/deploy/docs/reference/${name}.md`, before = fs.readFileSync(page, 'utf8');
  const now = before.split(/^## /m)[0] + await generate(before);
  if (process.argv[2] === 'write') fs.writeFileSync(page, now);
  const problems = now.split('\n').filter(line => line.includes(MISSING));
  if (process.argv[2] !== 'write' && now !== before) problems.push('the page is not current; run `make references`');
  for (const problem of problems) console.error(`${name}.md: ${problem}`);
  if (problems.length) process.exitCode = 1;
}
