// Differences between the two servers' answers to a random statement that have a reason: those of deploy/docs/reference/differences.md.
// They are counted by reason, and do not fail a run. A reason either says exactly how the answers differ, or is shown by asking again.
import { faultOf, isConfirmed, withoutParts, withoutSteps, withPartsMended } from './faults.mjs';
import { codeOf, settings, written } from './pair.mjs';
import { isPlain } from './shrink.mjs';
import { text } from './text.mjs';

/**
 * @typedef {import('./pair.mjs').Outcome} Outcome @typedef {import('./pair.mjs').Trial} Trial @typedef {import('./pair.mjs').Pair} Pair
 * @typedef {Outcome & { pair: Pair, trial: Trial, statement: string, source: string }} Difference `source`: the statement with its documents
 */

const refusals = (/** @type {Outcome} */ { real, ours }) => [real, ours].filter(codeOf).length;

/** Whether the answers are the same once `pattern` is rewritten in both. @param {Outcome} outcome @param {RegExp} pattern @param {(...found: string[]) => string} by */
const sameBut = ({ real, ours }, pattern, by) => real.replace(pattern, by) === ours.replace(pattern, by);

/** A list of documents in one order, and with `fields` the fields of each document, too. @param {string} answer @param {boolean} fields */
function inOrder(answer, fields) {
  /** The members of what is open. @type {string[][]} */ const open = [['']];
  for (let [token] of answer.matchAll(/'(?:[^'\\]|\\.)*'|\([^)]*\)|, |./gs)) {
    if (token === '}' || token === ']') {
      const members = open.pop() ?? [];
      token = `<${(open.length === 1 || (fields && token === '}') ? members.sort() : members).join()}${token}`;
    }
    const inner = open[open.length - 1];
    if (token === '{' || token === '[') open.push(['']);
    else if (token === ', ') inner.push('');
    else inner[inner.length - 1] += token;
  }
  return open.join();
}

/** Without the types of small whole numbers, and without the sign of zero. @param {string} answer */
const byValue = answer => answer.replace(/(?:Double|NumberLong|NumberDecimal)\('?(-?\d)'?\)/g, '$1').replace(/-0(?![.\d])/g, '0');

/** Whether the documents have one number in two types. @param {object[]} documents */
function haveTwins(documents) {
  const values = [...new Set(documents.flatMap(d => Object.entries(d).filter(([name]) => name !== '_id').map(([, value]) => text(value))))];
  return new Set(values.map(byValue)).size < values.length;
}

const asDouble = (/** @type {string} */ _, /** @type {string} */ digits) => `decimal ${Number(digits)}`;
const decimals = /NumberDecimal\('([^']*)'\)/g;

/** Whether MongoDB gives shardlet's answer to what means the same. @param {Difference} d @param {Partial<Trial>} other */
async function realAgreesOn({ pair, trial, ours }, other) {
  const same = { ...trial, ...other };
  return (await pair.askOne('real', same, [same]))[0].answer === ours;
}

/** Stages that MongoDB neither rearranges nor hands to its second engine. @param {object[]} stages */
const asWritten = stages => stages.flatMap(stage => [{ $_internalInhibitOptimization: {} }, stage]);

/** With each of some operators rewritten. @param {any} value @param {RegExp} names @param {(name: string, operand: any) => any} by @returns {any} */
function rewritten(value, names, by) {
  if (!isPlain(value)) return Array.isArray(value) ? value.map(part => rewritten(part, names, by)) : value;
  const fields = Object.entries(value).map(([name, part]) => [name, rewritten(part, names, by)]);
  return fields.length === 1 && names.test(fields[0][0]) ? by(fields[0][0], fields[0][1]) : Object.fromEntries(fields);
}

/** An expression's value; if that is a decimal, `$$d`, then another one's. @param {any} expression @param {object} instead */
const ifDecimal = (expression, instead) => ({ $let: { vars: { d: expression }, in: { $cond: [{ $eq: [{ $type: '$$d' }, 'decimal'] }, instead, '$$d'] } } });
const powers = /\$(pow|log|log10|ln|exp)\b/;
const whole = (/** @type {any} */ operand) => ifDecimal(operand, { $trunc: '$$d' });
const hashingWholeDecimals = (/** @type {any[]} */ args) => rewritten(args, /^\$toHashedIndexKey$/, (name, operand) => ({ [name]: Array.isArray(operand) ? operand.map(whole) : whole(operand) }));
const sparingLargeDecimals = (/** @type {any[]} */ args) => rewritten(args, /^\$(ceil|floor)$/, (name, operand) => ({ $let: { vars: { r: [operand].flat()[0] },
  in: { $cond: [{ $and: [{ $eq: [{ $type: '$$r' }, 'decimal'] }, { $gte: [{ $abs: '$$r' }, 1e34] }] }, '$$r', { [name]: '$$r' }] } } }));
const withoutTenToZero = (/** @type {any[]} */ args) => rewritten(args, /^\$pow$/, (name, [base, exponent]) =>
  ({ [name]: [{ $cond: [{ $and: [{ $eq: [base, 10] }, { $eq: [exponent, 0] }] }, { $subtract: [base, 7] }, base] }, exponent] }));
const withShortPowers = (/** @type {any[]} */ args) => rewritten(args, powers, (name, operand) => ifDecimal({ [name]: operand }, { $toDecimal: { $toDouble: '$$d' } }));

/** Whether both give the same result for a trial. @param {Pair} pair @param {Trial} trial */
async function isSame(pair, trial) {
  const outcome = await pair.ask(trial);
  return outcome.real === outcome.ours && !refusals(outcome);
}

/** Whether a trial has the same answers, or a reason. @param {Pair} pair @param {Trial} trial */
async function isFine(pair, trial) {
  const outcome = await pair.ask(trial);
  return outcome.real === outcome.ours || Boolean(await reasonOf(pair, trial, outcome));
}

/** Whether the difference goes with some values. @param {Difference} d @param {Record<string, any>} others what takes their places, by their texts */
async function goesWith({ pair, trial, source }, others) {
  /** @type {(value: any) => any} */
  const swapped = value => others[text(value)] ?? (Array.isArray(value) ? value.map(swapped) :
    isPlain(value) ? Object.fromEntries(Object.entries(value).map(([name, part]) => [name, swapped(part)])) : value);
  return Object.keys(others).some(value => source.includes(value)) && isFine(pair, swapped(trial));
}

/** The codes of the shards' errors, where these differ. @param {string} answer */
const causesOf = answer => /because of ([\d, ]+)/.exec(answer)?.[1].split(', ') ?? [];

/** Whether each document by itself is treated alike, and shardlet's refusal is that of one of them. @param {Difference} d */
async function isOrderOfDocuments({ pair, trial, ours }) {
  let met = !codeOf(ours);
  for (const document of trial.documents) {
    const alone = { ...trial, indexes: [], documents: [document] }, outcome = await pair.ask(alone);
    if (outcome.real !== outcome.ours && !await reasonOf(pair, alone, outcome)) return false;
    met ||= [codeOf(ours), ...causesOf(ours)].includes(codeOf(outcome.ours));
  }
  return met;
}

/** Documents with different faults are met in any order, so that one that differs alike by itself will do. @param {Difference} d */
async function isPassedOver(d) {
  const side = codeOf(d.real) ? 'real' : 'ours', { documents } = d.trial;
  if (await isConfirmed(d, side, [withoutSteps])) return true;
  for (const document of documents.length > 1 ? documents : []) {
    const trial = { ...d.trial, documents: [document] }, alone = await d.pair.ask(trial);
    if (refusals(alone) === 1 && alone[side] === d[side] && await isConfirmed({ ...d, ...alone, trial }, side, [withoutSteps])) return true;
  }
  return false;
}

/** The first that holds counts. @type {Record<string, (difference: Difference) => boolean | Promise<boolean>>} */
const reasons = {
  "MongoDB's two engines have two codes for the fault": d => codeOf(d.real) !== codeOf(d.ours) && faultOf(d.real) === faultOf(d.ours),
  'the last digits of a decimal power or logarithm': d => powers.test(d.statement) && (sameBut(d, decimals, asDouble) ||
    (d.source.includes('Decimal') && !refusals(d) && isSame(d.pair, { ...d.trial, args: withShortPowers(d.trial.args) }))),
  'the last digits of a sum of decimals and doubles, by the order of adding': d => /\$(sum|avg)/.test(d.statement) && /[ [](0\.1\b|Double\(10{20}\))/.test(d.source) &&
    [d.real, d.ours].some(answer => /Decimal\('-?[\d.]{30}/.test(answer)) && sameBut(d, decimals, asDouble),
  'which of equal numbers stands for a group, or is its least or greatest, is open': d => d.statement.includes('$group') && haveTwins(d.trial.documents) &&
    inOrder(byValue(d.real), false) === inOrder(byValue(d.ours), false),
  'the hash of a decimal with a fraction': async d => d.statement.includes('$toHashedIndexKey') &&
    ((refusals(d) < 2 && await realAgreesOn(d, { args: hashingWholeDecimals(d.trial.args) })) || goesWith(d, { "NumberDecimal('1.5')": 1.5, "NumberDecimal('0.10')": 0.1 })),
  'MongoDB makes NaN of a decimal beyond 34 digits that it rounds up or down': d => /\$(ceil|floor)/.test(d.statement) && d.source.includes('Decimal') &&
    refusals(d) < 2 && realAgreesOn(d, { args: sparingLargeDecimals(d.trial.args) }),
  'in MongoDB a decimal ten to the power of zero is zero': d => d.statement.includes('$pow: [') && d.source.includes('Decimal') &&
    refusals(d) < 2 && realAgreesOn(d, { args: withoutTenToZero(d.trial.args) }),
  'the order of more than 16 equal elements after $sortArray is open': d => /\$sortArray: \{input: \{\$regexFindAll.*sortBy: \{/.test(d.statement) &&
    d.ours.includes('idx: 16,') && sameBut(d, /idx: \d+/g, () => ''),
  'MongoDB loses a second when it adds to a date before 1970': d => /\$date(Add|Subtract)/.test(d.statement) && !refusals(d) &&
    goesWith(d, { "ISODate('1969-12-31T23:59:59.999Z')": new Date(-1000) }),
  'MongoDB finds an empty text between the bytes of a character': d => d.statement.includes('$replaceAll') && (d.source.includes("''") || d.real.includes('\ufffd')) &&
    goesWith(d, { "'é'": 'e', "'ß∂'": 'sd' }),
  "MongoDB's slot-based engine makes {'': MinKey} of a group's MinKey or MaxKey, and a string of code": d => d.statement.includes('$group') &&
    (/\{'': M(in|ax)Key/.test(d.real) || d.ours.split('Code(').length > d.real.split('Code(').length) && goesWith(d, { 'MinKey()': false, 'MaxKey()': true, "Code('f')": 'f' }),
  'MongoDB answers as shardlet does when its classic engine runs the stages as they are written': d => d.trial.name === 'aggregate' &&
    realAgreesOn(d, { args: [asWritten(d.trial.args[0])] }),
  'in MongoDB a field that one stage removes and a later one sets may get its old place back': d =>
    /\{\$(project|unset|unwind|set|addFields|replaceRoot): .*(\{\$(set|addFields): |includeArrayIndex)/.test(d.statement) && d.trial.name === 'aggregate' &&
    inOrder(d.real, false) !== inOrder(d.ours, false) && inOrder(d.real, true) === inOrder(d.ours, true),
  'several documents are at fault, and which is met first is open': d => refusals(d) === 2 && d.trial.documents.length > 1 &&
    (/[Ee]xecutor/.test(d.realText) || d.trial.name === 'updateMany') && isOrderOfDocuments(d),
  "several faults: without the others MongoDB refuses shardlet's with the same code": d => refusals(d) === 2 && codeOf(d.real) !== codeOf(d.ours) &&
    isConfirmed(d, 'ours', [withoutParts, withPartsMended]),
  'one server never gets to a faulty stage or condition: without the others both refuse it alike': d => refusals(d) === 1 && isPassedOver(d),
  'MongoDB answers as shardlet does when it has no index': d => d.trial.indexes.length > 0 && realAgreesOn(d, { indexes: [] }),
};

/** Why the answers differ; undefined: nobody knows. @param {Pair} pair @param {Trial} trial @param {Outcome} outcome @returns {Promise<string | undefined>} */
export async function reasonOf(pair, trial, outcome) {
  const statement = written(trial), difference = { ...outcome, pair, trial, statement, source: [...settings(trial), statement].join('\n') };
  for (const [reason, holds] of Object.entries(reasons)) if (await holds(difference)) return reason;
  return undefined;
}
