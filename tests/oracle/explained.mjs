// Differences between the two servers' answers to a random statement that have a reason: those of deploy/differences.md.
// They are counted by reason, and do not fail a run.

/**
 * @typedef {{ real: string, ours: string, message: string }} Outcome
 * @typedef {Outcome & { statement: string }} Difference `statement`: its text, with the documents
 */

const failed = (/** @type {string} */ answer) => /error \d+|^no documents or indexes/.test(answer);

/** Whether the answers are the same once `pattern` is rewritten in both. @param {Outcome} outcome @param {RegExp} pattern @param {(...found: string[]) => string} by */
const sameBut = ({ real, ours }, pattern, by) => real.replace(pattern, by) === ours.replace(pattern, by);

/** @type {Record<string, (difference: Difference) => boolean>} */
const reasons = {
  'both refuse it, for different faults or with different codes': ({ real, ours }) => failed(real) && failed(ours),
  'MongoDB refuses a wrong constant although no document needs it': d => d.message.startsWith('Failed to optimize') && !failed(d.ours),
  'a stage or an $expr fails on a document that the other server has filtered out before': d => failed(d.real) !== failed(d.ours) &&
    /aggregate\(.*\}, \{\$|\$(and|or|nor): \[.*\$expr/.test(d.statement) && /[Ee]xecutor error/.test(d.message),
  'an update that leaves a document as it was is not counted': d => /\$(push|rename|replaceWith)|, \[\{/.test(d.statement) && sameBut(d, /nModified: \d+/g, () => ''),
  'MongoDB makes a string of code in a group': d => d.statement.includes('$group') && sameBut(d, /Code\(('.*?')\)/g, (_, code) => code),
  'the last digits of a decimal power or logarithm': d => /\$(pow|log|log10|ln|exp)\b/.test(d.statement) &&
    sameBut(d, /NumberDecimal\('([^']*)'\)/g, (_, digits) => `decimal ${Number(digits)}`),
  'the hash of a decimal with a fraction': d => d.statement.includes('$toHashedIndexKey') && /Decimal\('\d+\.\d/.test(d.statement) && !failed(d.real) && !failed(d.ours),
  'MongoDB loses a second when it adds to a date before 1970': d => /\$date(Add|Subtract)/.test(d.statement) && d.statement.includes("'1969-") && !failed(d.real) && !failed(d.ours),
  "MongoDB makes {'': MinKey} of a group's MinKey or MaxKey": d => /\{'': M(in|ax)Key/.test(d.real),
};

/** Why the answers differ; undefined: nobody knows. @param {Difference} difference */
export const reasonOf = difference => Object.keys(reasons).find(reason => reasons[reason](difference));
