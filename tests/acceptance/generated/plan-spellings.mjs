// Generates operations with several conditions, and records them in equivalent spellings and in each kind of source.
import { BSON, Binary, Decimal128, Double, Long, ObjectId, Timestamp } from 'mongodb';
import { logLine } from '../../support/datasets.mjs';
import { NS, operationLines } from './plan-logs.mjs';
import { times } from './rounds.mjs';

const drawBytes = (r, n) => Buffer.from(times(n, () => r.below(256)));

/** Each function draws a value of one type. */
export const VALUE_TYPES = {
  int: r => r.pick([r.below(2000) - 1000, 2 ** 31 - 1 - r.below(3), r.below(3) - 2 ** 31]),
  long: r => Long.fromBigInt(r.pick([1n, -1n]) * (r.pick([9n, 2n ** 31n + 4n, 2n ** 53n + 9n, 10n ** 18n + 4n, 2n ** 63n - 1n]) - BigInt(r.below(9)))),
  double: r => new Double(r.chance(0.1) ? r.pick([Infinity, -Infinity, NaN]) : r.pick([1, -1]) * (1 + r.below(r.pick([9, 999]))) * r.pick([1, 1000, 0.125, 1e-9, 1e19, 1e40])),
  decimal: r => Decimal128.fromString(`${r.below(2000) - 1000}${r.pick(['', '.50', 'E+3'])}`),
  string: r => times(3, () => r.pick(['a', 'N', '1', '/', '"', '\\', '\n', '\t', '}', 'é', '中', '😀', '+01:00'])).join(''),
  date: r => new Date(1000 * (r.below(4e9) - 1e9) + r.pick([0, 500, 120, 7, 999])),
  objectId: r => new ObjectId(drawBytes(r, 12)),
  uuid: r => new Binary(drawBytes(r, 16), Binary.SUBTYPE_UUID),
  binary: r => new Binary(drawBytes(r, r.below(6)), r.pick([0, 0x80, 0xfe])),
  timestamp: r => new Timestamp({ t: r.below(2 ** 32), i: r.below(9) }),
};

/** Returns operations like those of drawOperations(). */
export function drawVariedOperations(r) {
  const value = () => r.below(200), condition = () => r.pick([value(), value(), value(), { $in: [value(), 200] }, { $gte: value(), $lt: 200 }, { $ne: 1 }]);
  const conjunction = () => Object.fromEntries(r.pick([['customer'], ['customer', 'phone'], ['phone']]).map(field => [field, condition()]));
  return times(40, () => {
    const q = r.chance(0.8) ? conjunction() : { $or: times(2, conjunction) };
    const u = { $set: { n: 1, ...r.chance(0.2) && { phone: 1 } }, $inc: { m: 1 } };
    if (r.chance(0.6)) return { type: 'command', command: { find: 'orders', filter: q } };
    return r.pick([{ type: 'update', command: { q, u, multi: r.chance(0.4), upsert: r.chance(0.1) } }, { type: 'remove', command: { q, limit: r.below(2) } }]);
  });
}

function reorder(r, value) {
  if (Array.isArray(value)) return r.shuffle(value.map(element => reorder(r, element)));
  return typeof value === 'object' ? Object.fromEntries(r.shuffle(Object.entries(value)).map(([name, field]) => [name, reorder(r, field)])) : value;
}

function spellFilter(r, filter) {
  if (filter.$or) return { $or: r.shuffle(filter.$or).map(branch => spellFilter(r, branch)) };
  const clauses = Object.entries(reorder(r, filter))
    .map(([field, value]) => ({ [field]: typeof value === 'number' ? r.pick([value, { $eq: value }, { $in: [value] }]) : value }));
  return r.pick([Object.assign({}, ...clauses), { $and: clauses }, { $and: clauses.slice(0, 1), ...clauses[1] }]);
}

export function spellOperation(r, { type, command }) {
  if (command.q) return { type, command: { ...reorder(r, command), q: spellFilter(r, command.q) } };
  const filter = spellFilter(r, command.filter), pipeline = Object.entries(filter).map(([name, condition]) => ({ $match: { [name]: condition } }));
  return { type, command: r.pick([{ find: 'orders', filter }, { count: 'orders', query: filter }, { distinct: 'orders', key: 'n', query: filter },
    { aggregate: 'orders', pipeline }]) };
}

const commandsOf = (operations, type) => operations.filter(operation => operation.type === type).map(({ command }) => command);
const batches = operations => [{ update: 'orders', updates: commandsOf(operations, 'update') }, { delete: 'orders', deletes: commandsOf(operations, 'remove') }];
const routerLines = commands => commands.map(command => logLine(command.bulkWrite ? 'admin.$cmd' : NS, command, { nShards: 1 }));
const jsonLines = entries => entries.map(entry => BSON.EJSON.stringify(entry)).join('\n');

/** Returns one command with all writes, and with a write to an internal collection before each of them. */
function bulkWrite(operations) {
  const ops = operations.filter(({ command }) => command.q).flatMap(({ command: { q: filter, u: updateMods, limit, ...flags } }) =>
    [{ delete: 0, filter }, updateMods ? { update: 1, filter, updateMods, ...flags } : { delete: 1, filter, multi: !limit }]);
  return { bulkWrite: 1, ops, nsInfo: [{ ns: 'config.settings' }, { ns: NS }] };
}

function sample(command) {
  const filter = command.filter ?? command.query ?? (command.pipeline && Object.assign({}, ...command.pipeline.map(stage => stage.$match)));
  return { ns: NS, cmdName: Object.keys(command)[0], cmd: filter ? { filter, collation: {} } : command };
}

/** Each function returns a file for store(). */
export const RECORDERS = {
  mongod: operations => operations.flatMap(operation => operationLines(operation)),
  router: operations => routerLines([...commandsOf(operations, 'command'), ...batches(operations)]),
  bulkWrite: operations => routerLines([...commandsOf(operations, 'command'), bulkWrite(operations)]),
  profile: operations => jsonLines(operations.map(({ type, command }) => ({ op: command.find ? 'query' : type, ns: NS, command, millis: 0 }))),
  samples: operations => jsonLines([...commandsOf(operations, 'command'), ...batches(operations)].map(sample)),
};
