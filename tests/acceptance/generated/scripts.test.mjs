// Server-side scripts return the same results as in Node.js. This checks an upgrade of QuickJS and its corrections.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seed } from '../../support/environment.mjs';
import { newMemberUnder } from '../../support/member.mjs';
import { connect } from './connection.mjs';
import { SUBJECTS, drawScript, evaluate } from './programs.mjs';
import { generatedTest, times } from './rounds.mjs';

// The second zone is east of Greenwich and south of the equator, and it moves its clocks by half an hour.
const ZONES = ['America/New_York', 'Australia/Lord_Howe'];
const members = await Promise.all(ZONES.map(async zone => connect((await newMemberUnder(['env', `TZ=${zone}`])).host, {})));
const [run] = members;

async function call(member, body, ...args) {
  const pipeline = [{ $documents: [{}] }, { $set: { value: { $function: { body, args, lang: 'js' } } } }];
  return (await member('db', { aggregate: 1, pipeline, cursor: {} })).cursor.firstBatch[0].value;
}

/** The arguments travel as JSON, because BSON cannot hold an unpaired surrogate. */
async function compare(zone, expressions, ...strings) {
  process.env.TZ = ZONES[zone];
  const expected = evaluate(expressions, ...strings);
  const body = `function (json) { 'use strict'; return (${evaluate})(...JSON.parse(json)); }`;
  const actual = await call(members[zone], body, JSON.stringify([expressions, ...strings]));
  expressions.forEach((expression, i) => {
    if (actual[i] !== expected[i]) assert.fail(`In ${ZONES[zone]}, ${expression} is ${actual[i].slice(0, 300)} instead of ${expected[i].slice(0, 300)}`);
  });
}

for (const subject of SUBJECTS) {
  generatedTest(`scripts on ${subject}`, { seed: seed(), rounds: 60, quickRounds: 20, longRounds: 1000 }, r => {
    const script = drawScript(r, subject, 40);
    script.flat().forEach(r.note);
    return compare(r.number % ZONES.length, ...script);
  });
}

const variables = (prefix, count) => `Array.from({ length: ${count} }, (_, i) => "${prefix}" + i)`;

// These cases show the faults that quickjs-ng.patch and standard.js correct. A memory error may show only under Valgrind.
const CASES = {
  'a concatenation equals a string': '[cut(s0, 3) == s0, s0 != cut(s0, 3)]',
  'a set finds a concatenation': 'times(20, i => set.add(s0 + i).has(cut(s0 + i, 3)))',
  'a concatenation is compared with a BigInt': '[cut(s0, 3) > BigInt(s0), BigInt(s0) >= cut(s0, 3)]',
  'a built name is found': 'times(24, i => ({ [`${s0.slice(0, i)}x_m`]: 1 })[lookedUp(`${s0.slice(0, i)}x`) + "_m"])',
  'a substring is a name': '(s => [table[s] = 1, Number(Symbol(s).description)])(("0".repeat(2000) + "7777").slice(1, -3))',
  'a setter makes a date invalid': '[date.setHours(NaN), date]',
  'the clocks change': 'times(9, hour => [new Date(2021, 2, 14, hour), new Date(2021, 10, 7, hour), new Date(`2021-03-14 0${hour}:30`)])',
  'the clocks changed before 1970': 'new Date(Date.UTC(1969, 3, 27, 7) - 1).getHours()',
  'a closure keeps its iteration': 'traced((_, later) => { for (let i = 0; i < 2; i++) { later.push(() => i); continue; } })',
  'negative BigInts are ordered': '[-14n < -7.25, -1n < -7.25]',
  'a read-only length stays': '(list.push(1, 2), list.pop(), Object.defineProperty(list, "length", { writable: false }), Function("a", "a[1] = 5")(list), list)',
  'a closed array stays': '(a => [Reflect.defineProperty(Object.preventExtensions(a), 5, { value: 1 }), a.length])([1, , 2])',
  'a sparse array is emptied': '(a => { for (let i = 0; i < 30; i++) a[2 * i + 1] = i; a.length = 0; return Object.keys(a); })([])',
  'a rest parameter is not counted': '((...[a]) => a).length',
  'a map holds its own iterator': `(m => { m.set(1, 0).set(2, 0).set(3, 0); let i = m.keys(); i.next(); i.next(); m.delete(2); m.set(1, i); i = null; m.clear();
    return [m.size, [...m.set(4, 0)]]; })(new Map())`,
  'an entry holds the target of the next': `(registry => { let held = Symbol(); registry.register(table, held, list); registry.register(held, 1, list); held = null;
    return registry.unregister(list); })(new FinalizationRegistry(() => {}))`,
  'arguments outlive their generator': `(() => { const start = Function("return function* (a) { const self = yield; yield arguments; }")();
    const kept = (g => { g.next(); return g.next(g).value; })(start([1]));
    return [times(5000, () => { const cycle = {}; cycle.self = cycle; }).length, kept[0]]; })()`,
  'an expression is compiled during a replacement': `(r => { let reads = 0; Object.defineProperty(r, "constructor", { get() {
    r.lastIndex = { valueOf() { if (!reads++) r.compile("a", "g"); return 0; } }; return RegExp; } }); return "aba".replace(r, ""); })(new RegExp("a", "g"))`,
  'a default parameter calls eval': '((a) => (({} = eval("a")) => a)())(1)',
  'nested endless loops compile': 'times(13, n => typeof Function("for (;;) ".repeat(n) + "for (;; n++) break;"))',
  'super is no constructor': 'eval("(class extends Object { constructor() { try {} finally { new super(); } } })").name',
  'a static block cannot await': 'eval("(class { static { for (await using x of []); } })").name',
  'sorting keeps holes': '[3, , undefined, 1].sort((a, b) => a - b)',
};
for (const [name, expression] of Object.entries(CASES)) {
  test(name, () => compare(0, [`const times = ${times}; ${expression}`], '1234567890'.repeat(60), '', ''));
}

test('a script that exceeds a limit of the engine fails', async () => {
  const rejects = (body, message) => assert.rejects(call(run, `function () { ${body} }`), { code: 139, message });
  assert.equal(await call(run, 'function () { return Math.max(...Array(65535).fill(1)); }'), 1);
  await rejects('return Math.max(...Array(65536).fill(1));', /too many arguments/);
  await rejects('return Function("{;}".repeat(65536))();', /too many variables or blocks/);
  await rejects(`return Function(${variables('a', 600)}, "var " + ${variables('v', 65000)} + "; return eval('v1')")();`, /too many variables or blocks/);
  await rejects('let all = [1].values(); for (let i = 0; i < 3e5; i++) all = all.drop(0); return all.next();', /call stack size/);
});

test('a script cannot catch a lack of memory, and the next statement runs', async () => {
  await run('db', { insert: 'memory', documents: [{ _id: 1 }] });
  const greedy = 'try { new Uint8Array(3e8); } catch (e) {} return true;';
  const updates = [greedy, 'true', greedy].map($where => ({ q: { $where }, u: { $inc: { n: 1 } } }));
  await assert.rejects(run('db', { update: 'memory', updates, ordered: false }), /Out of memory/);
  assert.equal((await run('db', { count: 'memory', query: { $where: 'this.n == 1' } })).n, 1);
});

test('deleteMany with $where deletes only the documents that match', async () => {
  const documents = [100, 513, 9000].map(length => ({ _id: length, title: 'News', text: 'x'.repeat(length), page: `News: ${'x'.repeat(length)}` }));
  await run('db', { insert: 'posts', documents: [...documents, { ...documents[1], _id: 'outdated', title: 'Olds' }] });
  await run('db', { delete: 'posts', deletes: [{ q: { $where: 'this.title + ": " + this.text != this.page' }, limit: 0 }] });
  assert.deepEqual((await run('db', { distinct: 'posts', key: '_id' })).values, [100, 513, 9000]);
});

test('only a nested array keeps its holes, as on MongoDB 8.0.23', async () => {
  assert.deepEqual(await call(run, 'function () { return [, , 5]; }'), [5]);
  assert.deepEqual(await call(run, 'function () { return { counts: [, , 5, ,] }; }'), { counts: [undefined, undefined, 5, undefined] });
});

test('a returned match has its index, input and groups as elements, as on MongoDB 8.0.23', async () => {
  assert.deepEqual(await call(run, 'function () { return "xab".match(/a(b)/); }'), ['ab', 'b', 1, 'xab', undefined]);
});
