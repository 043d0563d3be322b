// Shows that the fault for which one server refuses a statement is one to the other, too: by taking away from the statement,
// while the first goes on saying the same, until both refuse it with that code.
import { codeOf, written } from './pair.mjs';
import { isPlain, smaller } from './shrink.mjs';

/**
 * @typedef {import('./pair.mjs').Statement} Statement
 * @typedef {(statement: Statement) => Statement[]} Cut what is left of a statement, in all ways of one kind
 */

/** Codes of MongoDB's slot-based engine, and those of its classic one for the same fault. @type {Record<string, string>} */
const classic = { 7158303: '40066' };
/** An error's code, whichever engine found it. @param {string} answer */
export const faultOf = answer => classic[codeOf(answer) ?? ''] ?? codeOf(answer);

/** An error's text without where it was met, and without the statement that it quotes. @param {string} text */
const cause = (text = '') => text.replace(/.*:: caused by :: /, '').replace(/ in the update .*|\d+-th/, '');

/** What may be operators of expressions. @param {any} value @returns {object[]} */
function operatorsIn(value) {
  if (!Array.isArray(value) && !isPlain(value)) return [];
  return [...(Object.keys(value)[0]?.startsWith('$') ? [value] : []), ...Object.values(value).flatMap(operatorsIn)];
}

/** The value with one of its parts replaced, in all ways. @param {any} value @param {(part: any, name: string) => any[]} by @returns {any[]} */
function replaced(value, by) {
  if (!Array.isArray(value) && !isPlain(value)) return [];
  return Object.entries(value).flatMap(([name, part]) => [...by(part, name), ...replaced(part, by)]
    .map(other => Object.assign(Array.isArray(value) ? [...value] : { ...value }, { [name]: other })));
}

const withoutOne = (/** @type {any[]} */ list) => list.map((_, i) => list.toSpliced(i, 1));
/** For each kind of argument one that is right. */
const harmless = [1, 'UTC', 'day', 'int', [1], {}, new Date(0), false];

/** Whole stages, conditions of a list and options are left out. @type {Cut} */
export const withoutSteps = ({ name, args }) => [
  ...(name === 'aggregate' ? withoutOne(args[0]).map(stages => [stages]) : []),
  ...(name === 'find' && args[1] ? withoutOne(Object.entries(args[1])).map(options => [args[0], Object.fromEntries(options)]) : []),
  ...replaced(args, (part, key) => (['$and', '$or', '$nor'].includes(key) && Array.isArray(part) && part.some(c => c?.$expr) ? withoutOne(part) : [])),
].map(less => ({ name, args: less }));

/** Anything is left out. @type {Cut} */
export const withoutParts = ({ name, args }) => [
  ...operatorsIn(args).map(operator => ({ name: 'expression', args: [operator] })),
  ...(name.startsWith('update') ? [{ name: 'find', args: [args[0]] }] : []),
  ...[...smaller(args)].filter(less => less.length === args.length).map(less => ({ name, args: less })),
];

/** An argument that cannot be left out is put right. @type {Cut} */
export const withPartsMended = ({ name, args }) => args.flatMap((arg, i) => replaced(arg, () => harmless).map(other => ({ name, args: args.with(i, other) })));

/**
 * Whether the other server confirms the fault.
 * @param {import('./explained.mjs').Difference} difference @param {'real' | 'ours'} side who refuses @param {Cut[]} cuts each is used until it leads no further
 */
export async function isConfirmed({ pair, trial, ...outcome }, side, cuts) {
  const fault = faultOf(outcome[side]), text = cause(side === 'real' ? outcome.realText : outcome.ourText);
  const length = (/** @type {Statement} */ statement) => written({ ...statement, name: '' }).length;
  const collection = { documents: trial.documents, indexes: [] };
  /** @type {Statement} */ let least = trial;
  for (const cut of cuts) {
    for (;;) {
      const all = cut(least), said = await pair.askOne(side, collection, all);
      const faulty = all.filter((_, i) => faultOf(said[i].answer) === fault && cause(said[i].message) === text).sort((a, b) => length(a) - length(b));
      if ((await pair.askOne(side === 'real' ? 'ours' : 'real', collection, faulty)).some(({ answer }) => faultOf(answer) === fault)) return true;
      if (!faulty.length || length(faulty[0]) >= length(least)) break;
      least = faulty[0];
    }
  }
  return false;
}
