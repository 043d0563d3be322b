// Generates the tables in the manual's references of the command line, daemon options and server parameters.
//
//   node tests/release/docs/references.mjs write|check        BIN is the directory with the programs (default: build)
//
// The text of a page before its first "## " heading is kept. The descriptions of parameters are kept too, and a new
// parameter fails the check until it has one.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { bin, root } from '../../support/environment.mjs';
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
  const daemonsOf = ([first]) => first.daemons === 'all' ? 'all daemons' : first.daemons;
  const having = support => [...all.values()].filter(o => o.support === support && o.help);
  const spellings = o => flag(o) && o.yaml ? `${code(`--${o.name}`)} (${code(o.yaml)})` : code(o.yaml || `--${o.name}`);
  // A daemon prints the reason if it ignores or rejects an option, so the page only names these options.
  const named = o => `${spellings(o)}${o.harmless ? ` unless it is ${code(o.harmless)}` : ''}`;
  const names = support => groups(having(support), o => o.daemons)
    .map(same => item(`On ${daemonsOf(same)}: ${same.map(named).join(', ')}`)).join('');
  const implemented = groups(having('implemented'), o => o.daemons).map(same =>
    `### Options of ${daemonsOf(same)}\n\n${
      table(['Option', 'Setting in a file', 'Meaning'], same.map(o => [flag(o), code(o.yaml), o.help]))}`);
  return [
    '## Implemented options\n', ...implemented,
    `## Ignored options\n\n${names('ignored')}`,
    `## Rejected options\n\n${names('rejected')}`,
  ].join('\n');
}

// These defaults depend on the machine, on the launcher or are too long for a table, so the description gives them.
const DESCRIBED_DEFAULTS = /^(idleCursorMemoryLimitMB|commandMemoryLimitMB|transactionMemoryLimitMB|logComponentVerbosity|featureCompatibilityVersion|authenticationMechanisms)$/;

// These parameters mean the same as in MongoDB, so the page gives only their defaults.
const AS_IN_MONGODB = new Set([
  'allowDiskUseByDefault', 'authSchemaVersion', 'autoMergerIntervalSecs', 'cursorTimeoutMillis',
  'internalDocumentSourceGroupMaxMemoryBytes', 'internalDocumentSourceSetWindowFieldsMaxMemoryBytes',
  'internalQueryMaxBlockingSortMemoryUsageBytes', 'internalQuerySpillingMinAvailableDiskSpaceBytes', 'logLevel',
  'logicalSessionRefreshMillis', 'maxCatchUpPercentageBeforeBlockingWrites', 'periodicNoopIntervalSecs', 'rangeDeleterBatchDelayMS',
  'rangeDeleterBatchSize', 'receiveChunkWaitForRangeDeleterTimeoutMS', 'transactionLifetimeLimitSeconds', 'ttlMonitorEnabled',
  'writePeriodicNoops',
]);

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
  const rows = [...all].sort(([a], [b]) => a < b ? -1 : 1).map(([name, { value, roles }]) =>
    ({ name, daemons: roles.length === 3 ? 'all' : roles.join(', '), value: DESCRIBED_DEFAULTS.test(name) ? '' : String(value) }));
  const described = rows.filter(({ name }) => !AS_IN_MONGODB.has(name)).map(({ name, daemons, value }) => [code(name), daemons, value, description(name)]);
  const named = groups(rows.filter(({ name }) => AS_IN_MONGODB.has(name)), row => row.daemons).map(same =>
    item(`On ${same[0].daemons.replace(/^all$/, 'all daemons').replace(', ', ' and ')}: ${same.map(({ name, value }) => `${code(name)} (${value})`).join(', ')}`));
  return [
    `## Parameters\n\n${table(['Name', 'Daemons', 'Default', 'Meaning'], described)}`,
    `## Further parameters\n\nThese parameters mean the same as in MongoDB. Their defaults are in parentheses.\n\n${named.join('')}`,
  ].join('\n');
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
