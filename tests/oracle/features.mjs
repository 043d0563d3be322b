// Makes deploy/docs/reference/features.md: which of MongoDB's names (names.txt) the daemons' tables have, and why not the others.
//
//   features.mjs write   rewrites the page; its reasons are written by hand, and kept
//   features.mjs check   fails if the page is not current
import fs from 'node:fs';
import path from 'node:path';
import { startShardlet } from './servers.mjs';
import { Connection } from './wire.mjs';

const page = path.resolve(import.meta.dirname, '../../deploy/docs/reference/features.md'), noReason = 'REASON NEEDED';
const refusal = (/** @type {any} */ error) => [115, 31082].includes(error.code) || /are not supported$/.test(error.message);
const stage = (/** @type {object} */ one) => ({ aggregate: 'c', pipeline: [one], cursor: {} });
const value = (/** @type {unknown} */ v) => stage({ $set: { v } });

/**
 * Commands that use a name. Their arguments may be wrong: whoever complains of those has found the name in its table.
 * @type {Record<string, (name: string) => object[]>}
 */
const uses = {
  'Query operators': name => [{ [name]: 1 }, { a: { [name]: 1 } }].map(filter => ({ find: 'c', filter })),
  'Update operators': name => [{ update: 'c', updates: [{ q: {}, u: { [name]: { a: 1 } } }] }],
  'Stages': name => [stage({ [name]: {} }), { ...stage({ [name]: {} }), aggregate: 1 }],
  'Expression operators': name => [value({ [name]: '$a' })],
  'Accumulators': name => [stage({ $group: { _id: 1, v: { [name]: 1 } } })],
  'Window functions': name => [stage({ $setWindowFields: { output: { v: { [name]: 1 } } } })],
  'Variables': name => [stage({ $redact: name })],
  'Kinds of $meta': name => [{ find: 'c', sort: { a: 1 }, projection: { v: { $meta: name } } }],
  'Index types': name => [{ createIndexes: 'c', indexes: [{ name, key: name === '$**' ? { [name]: 1 } : { a: Number(name) || name } }] }],
};

/** Whether a name is neither refused nor answered as an invented one is. @param {Connection} router @param {string} kind @param {string} name */
async function isThere(router, kind, name) {
  const invented = name.replace(/[^$]+/, 'INVENTED');
  const failure = (/** @type {any} */ command) => router.run(command.aggregate === 1 ? 'admin' : 'features', command).then(() => null, error => error);
  for (const [i, command] of uses[kind](name).entries()) {
    const its = await failure(command), unknown = await failure(uses[kind](invented)[i]);
    if (!unknown) throw new Error(`${kind}: ${invented} is accepted`);
    if (!its || (!refusal(its) && its.message !== unknown.message.replaceAll('INVENTED', name.replace(/^\$*/, '')))) return true;
  }
  return false;
}

/** Those that it does not only refuse. @param {string} host */
async function commandsOf(host) {
  const daemon = await Connection.open(host), { commands } = await daemon.run('admin', { listCommands: 1 });
  daemon.close();
  return Object.keys(commands).filter(name => !commands[name].help.startsWith('This command is not supported'));
}

/** What stands under each heading. @param {string} text @returns {Map<string, string>} */
const sections = text => new Map(text.split(/^## /m).slice(1).map(part => [part.slice(0, part.indexOf('\n')), part.slice(part.indexOf('\n'))]));
const listed = (/** @type {string[]} */ names) => names.map(name => `\`${name}\``).join(' ');

/** @param {string} kind @param {string[]} names @param {string[]} there @param {string} before its section so far */
function section(kind, names, there, before) {
  const rows = [...before.matchAll(/^\| (`.*?) \| (.*) \|$/gm)];
  /** @type {Map<string, string[]>} */ const byReason = new Map();
  for (const name of names.filter(each => !there.includes(each))) {
    const reason = rows.find(row => row[1].includes(listed([name])))?.[2] ?? noReason;
    byReason.set(reason, [...(byReason.get(reason) ?? []), name]);
  }
  const table = [...byReason].map(([reason, absent]) => `| ${listed(absent)} | ${reason} |\n`).join('');
  const lines = `${listed(there)} `.replace(/(.{1,120}) /g, '$1\n');
  return `## ${kind}\n\n${there.length} of ${names.length}:\n${lines}${table && `\n| Not supported | Reason |\n| --- | --- |\n${table}`}`;
}

/** @param {string} host a router @param {string} before the page so far */
async function generate(host, before) {
  const router = await Connection.open(host), { shards } = await router.run('admin', { listShards: 1 });
  /** @type {Record<string, string[]>} */
  const commands = { 'Commands of a router': await commandsOf(host), 'Further commands of a member': await commandsOf(shards[0].host.split('/')[1]) };
  const made = [];
  await router.run('features', { create: 'c' });
  for (const [kind, words] of sections(fs.readFileSync(path.join(import.meta.dirname, 'names.txt'), 'utf8'))) {
    const names = words.trim().split(/\s+/), there = [];
    for (const name of names) if (commands[kind]?.includes(name) ?? await isThere(router, kind, name)) there.push(name);
    made.push(section(kind, names, there, sections(before).get(kind) ?? ''));
  }
  router.close();
  return before.split(/^## /m)[0] + made.join('\n');
}

const before = fs.readFileSync(page, 'utf8'), cluster = await startShardlet();
const now = await generate(cluster.host, before).finally(cluster.stop);
const faults = now.split('\n').filter(line => line.includes(noReason));
if (process.argv[2] === 'write') fs.writeFileSync(page, now);
else if (now !== before) faults.push('not current; `make features` rewrites it');
for (const fault of faults) console.error(`deploy/docs/reference/features.md: ${fault}`);
process.exitCode = faults.length ? 1 : 0;
