// The case files: JavaScript with one statement a line, and under each what MongoDB answers. README.md says how to write them.
import fs from 'node:fs';
import path from 'node:path';
import { BSON } from 'mongodb';

export const folder = path.join(import.meta.dirname, 'cases');
/** The collections that a case runs on; README.md says what each is. */
export const forms = ['unsharded', 'range', 'hashed', 'moving'];
/** The form whose answers count: one whose chunk moves has to answer as if nothing moved. */
export const answersAs = (/** @type {string} */ form) => (form === 'moving' ? 'range' : form);
/** The forms that a case has to have an answer for. @param {Case} its */
export const recordedForms = its => [...new Set(its.forms.map(answersAs))];
/** Returns true if the case runs on this form. The form `plain` has the cases of `unsharded`. @param {Case} its @param {string} form */
export const runsOn = (its, form) => its.forms.includes(form === 'plain' ? 'unsharded' : form);
/** Returns MongoDB's answer. The answer for `plain` is stored only if it differs. @param {Case} its @param {string} form */
export const recordedAnswer = (its, form) => (form === 'plain' ? its.answers.plain ?? its.answers.unsharded : its.answers[answersAs(form)]);
const answerMark = '//= ', messageMark = '//: ';

/**
 * @typedef {{ file: string, line: number, text: string, forms: string[], commands: object[], answers: Record<string, string>, message: string }} Case
 *   `line`: where its statement begins, from 1; `answers`: by form; `message`: MongoDB's text of an error, which is not compared
 * @typedef {{ documents: object[], others: { name: string, documents: object[] }[], indexes: object[], validator: object | null, cases: Case[], forms: string[] }} Block
 *   cases on the same documents and indexes
 */

// --- what a statement may call ---

const one = (/** @type {object} */ command) => ({ commands: [command] });
const updates = (/** @type {boolean} */ multi) => (q, u, { upsert, arrayFilters, collation, hint, ...rest } = /** @type {any} */ ({})) =>
  one({ update: 'c', updates: [{ q, u, multi, ...present({ upsert, arrayFilters, collation, hint }) }], ...rest });
const present = (/** @type {object} */ o) => Object.fromEntries(Object.entries(o).filter(([, v]) => v !== undefined));

const statements = {
  find: (filter = {}, options = {}) => one({ find: 'c', filter, ...options }),
  aggregate: (pipeline, options = {}) => one({ aggregate: 'c', pipeline, cursor: {}, ...options }),
  expression: v => one({ aggregate: 'c', pipeline: [{ $project: { v } }], cursor: {} }),
  count: (query = {}, options = {}) => one({ count: 'c', query, ...options }),
  distinct: (key, query = {}, options = {}) => one({ distinct: 'c', key, query, ...options }),
  insert: (...documents) => one({ insert: 'c', documents }),
  update: updates(false),
  updateMany: updates(true),
  remove: (q, limit = 0) => one({ delete: 'c', deletes: [{ q, limit }] }),
  findAndModify: options => one({ findAndModify: 'c', ...options }),
  run: command => one(command),
  cost: ({ commands: [explain] }) => one({ explain, verbosity: 'executionStats' }),
  shards: ({ commands: [explain] }) => one({ explain, verbosity: 'queryPlanner', comment: 'shards' }),
  all: (...several) => ({ commands: several.flatMap(s => s.commands) }),
};
const settings = {
  documents: (...documents) => ({ setting: 'documents', documents }),
  other: (name, ...documents) => ({ setting: 'other', name, documents }),
  index: (key, options = {}) => ({ setting: 'index', index: { key, name: Object.entries(key).flat().join('_'), ...options } }),
  validator: (validator, options = {}) => ({ setting: 'validator', options: { validator, ...options } }),
  on: (...names) => ({ setting: 'on', names }),
};
const values = {
  Double: n => new BSON.Double(n),
  NumberInt: n => new BSON.Int32(n),
  NumberLong: n => BSON.Long.fromString(String(n)),
  NumberDecimal: text => BSON.Decimal128.fromString(text),
  ObjectId: hex => new BSON.ObjectId(hex),
  ISODate: text => new Date(text),
  Timestamp: (t, i) => new BSON.Timestamp({ t, i }),
  BinData: (subtype, base64) => new BSON.Binary(Buffer.from(base64, 'base64'), subtype),
  UUID: text => new BSON.UUID(text),
  Code: (code, scope) => new BSON.Code(code, scope),
  BSONSymbol: text => new BSON.BSONSymbol(text),
  MinKey: () => new BSON.MinKey(),
  MaxKey: () => new BSON.MaxKey(),
};
const scope = { ...statements, ...settings, ...values };
const evaluate = (/** @type {string} */ text) => new Function(...Object.keys(scope), `return (${text}\n)`)(...Object.values(scope));

// --- reading ---

/** The subjects: the names of the files. @returns {string[]} */
export const subjects = () => fs.readdirSync(folder).filter(name => name.endsWith('.js')).map(name => name.slice(0, -3)).sort();

/** @param {string} subject */
export const read = subject => parse(subject, fs.readFileSync(path.join(folder, `${subject}.js`), 'utf8'));

/** @param {string} file @param {string} source @returns {Block[]} */
export function parse(file, source) {
  /** @type {Block[]} */ const blocks = [];
  /** @type {Block | null} */ let block = null;
  const fresh = () => ({ documents: [], others: [], indexes: [], validator: null, cases: [], forms });
  const lines = source.split('\n');
  for (let i = 0; i < lines.length; i++) {
    if (lines[i].startsWith(answerMark)) {
      const before = block?.cases.at(-1);
      if (!before) throw new Error(`${file}.js:${i + 1}: an answer without a case`);
      addAnswer(before, lines[i].slice(answerMark.length));
      continue;
    }
    if (lines[i].startsWith(messageMark) && block?.cases.length) block.cases[block.cases.length - 1].message = lines[i].slice(messageMark.length);
    if (/^\s*(\/\/.*)?$/.test(lines[i])) continue;
    const line = i + 1;
    let text = lines[i];
    while (i + 1 < lines.length && /^[ )}\]]/.test(lines[i + 1])) text += `\n${lines[++i]}`;
    const labels = /^((?:\w+, )*\w+): /.exec(text)?.[1] ?? '';
    let made;
    try {
      made = evaluate(text.slice(labels && labels.length + 2).replace(/;\s*$/, ''));
    } catch (error) {
      throw new Error(`${file}.js:${line}: ${error.message}`, { cause: error });
    }
    if (made.commands) {
      block ??= (blocks.push(fresh()), blocks[blocks.length - 1]);
      block.cases.push({ file, line, text: text.replace(/\n\s*/g, ' '), forms: labels ? labels.split(', ') : block.forms, commands: made.commands, answers: {}, message: '' });
    } else {
      // Documents begin anew; what else is set begins anew after cases, and keeps the documents.
      if (!block || made.setting === 'documents' || block.cases.length) {
        const keep = made.setting === 'documents' || !block ? {} : { documents: block.documents, others: block.others, indexes: block.indexes, forms: block.forms };
        block = { ...fresh(), ...keep, cases: [] };
        blocks.push(block);
      }
      if (made.setting === 'documents') block.documents = made.documents;
      if (made.setting === 'other') block.others = [...block.others, made];
      if (made.setting === 'index') block.indexes = [...block.indexes, made.index];
      if (made.setting === 'validator') block.validator = made.options;
      if (made.setting === 'on') block.forms = made.names;
    }
  }
  return blocks.filter(b => b.cases.length);
}

/** An answer for all forms, or `FORM, FORM: ` before it. @param {Case} its @param {string} text */
function addAnswer(its, text) {
  const labels = /^((?:\w+, )*\w+): /.exec(text)?.[1].split(', ');
  const named = labels?.every(label => forms.includes(label) || label === 'plain') ? labels : null;
  const answer = named ? text.slice(named.join(', ').length + 2) : text;
  for (const form of named ?? recordedForms(its)) its.answers[form] = answer;
}

// --- writing ---

/** The answer lines of a case: one where all forms agree. @param {Case} its */
export function answerLines(its) {
  const asked = recordedForms(its).filter(form => form in its.answers);
  /** @type {Map<string, string[]>} */ const by = new Map();
  for (const form of asked) by.set(its.answers[form], [...(by.get(its.answers[form]) ?? []), form]);
  const lines = [...by].map(([answer, names]) => `${answerMark}${by.size > 1 ? `${names.join(', ')}: ` : ''}${answer}`);
  if (recordedAnswer(its, 'plain') !== its.answers.unsharded) lines.push(`${answerMark}plain: ${its.answers.plain}`);
  return its.message && lines.length ? [...lines, `${messageMark}${its.message}`] : lines;
}

/** Writes the answers of a subject's cases under their statements. @param {string} subject @param {Block[]} blocks */
export function write(subject, blocks) {
  const file = path.join(folder, `${subject}.js`), lines = fs.readFileSync(file, 'utf8').split('\n');
  const byLine = new Map(blocks.flatMap(b => b.cases).map(c => [c.line, c]));
  const out = [];
  /** @type {Case | undefined} */ let pending;
  for (let i = 0; i <= lines.length; i++) {
    const inside = i < lines.length && /^[ )}\]]/.test(lines[i]);
    if (pending && !inside) {
      out.push(...answerLines(pending));
      pending = undefined;
    }
    if (i === lines.length || lines[i].startsWith(answerMark) || lines[i].startsWith(messageMark)) continue;
    out.push(lines[i]);
    pending = byLine.get(i + 1) ?? pending;
  }
  fs.writeFileSync(file, out.join('\n'));
}
