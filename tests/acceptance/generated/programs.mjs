// Generates the scripts of scripts.test.mjs. They use only behaviour that ECMAScript 2023 defines, so no locales and no date formats.
//
// A script's text is drawn from the templates below, in which a word such as STRING stands for another template of that kind.
// An engine has several representations of a string, so the scripts often build the same string in different ways.
import { times } from './rounds.mjs';

// QuickJS changes the representation at 512, 1,024 and 8,192 characters, and appends in place if a short string has room.
const LENGTHS = [0, 1, 2, 3, 5, 7, 8, 9, 11, 16, 24, 100, 511, 512, 513, 600, 1023, 1025, 3000, 8192, 8193];
const ALPHABETS = ['ab', 'abc xyz,ABC', '0123456789', '0', ' ', 'aéÿßµ', 'aΣςİ€\u0301', 'a😀\ud83d\n"\\\0$&'];
const YEARS = [1975, 1999, 2000, 2021, 2024];

const words = text => text.split(' ');

const TEMPLATES = {
  VARIABLE: words('s0 s1 s2'),
  // The string `s`, built again.
  TWIN: ['s', 's', 'cut(s, SIZE)', 'cut(cut(s, SIZE), SIZE)', 'appended(s, SIZE)', 'prepended(s, SIZE)', 's.split("").join("")', '("€" + s).slice(1)',
    '(s + "tail").slice(0, -4)', 'JSON.parse(JSON.stringify(s))', 'Object.keys({ [s]: 1 })[0]', 'Symbol(s).description', 'Symbol.keyFor(Symbol.for(s))',
    '`${s.slice(0, 3)}${s.slice(3)}`', 's.slice(0, 1).concat(s.slice(1))', '"" + s', 'lookedUp(s.slice(0, -1)) + s.slice(-1)', 'lookedUp(s.slice(0, -2)) + s.slice(-2)'],
  SAME: ['(s => TWIN)(s0)', '(s => TWIN)(VARIABLE)'],
  STRING: ['SAME', 'SAME', 'SAME', 'VARIABLE', 'WORD', '(STRING + STRING)', '(STRING + ANY)', 'STRING.slice(INDEX, INDEX)', 'STRING.substring(INDEX)',
    'STRING.substr(INDEX, INDEX)', 'STRING.TEXT_METHOD()', 'STRING.PAD(SIZE, WORD)', 'WORD.repeat(SIZE)', 'STRING.charAt(INDEX)', 'STRING.concat(ANY, STRING)',
    'STRING.replace(STRING, REPLACEMENT)', 'STRING.replaceAll(WORD, WORD)', 'STRING.replace(SIMPLE_REGEXP, WORD)', 'LIST.join(WORD)', 'String(ANY)',
    'STRING.normalize(FORM)', 'JSON.stringify(LIST)', 'lookedUp(STRING)'],
  TEXT_METHOD: words('toUpperCase toLowerCase trim trimStart trimEnd valueOf'),
  PAD: words('padStart padEnd'),
  FORM: words('"NFC" "NFD" "NFKC" "NFKD"'),
  WORD: ['""', '"a"', '"ab"', '" "', '"0"', '"1"', '"12"', '"-0"', '"1e3"', '"0x1f"', '"é"', '"€"', '"😀"', '"\\ud83d"', '"4294967295"', '"_m"', '","'],
  REPLACEMENT: ['WORD', '"[$&]"', '"$1$2$$"', '"$<n>$01$10"', '"$`|$\'"', '((...found) => found.length + found[0])'],
  INDEX: ['SIZE', 'SMALL', 'SMALL', '(-SIZE)', 'NUMBER', 'undefined'],
  SMALL: words('0 1 2 3 7 12 31 60 (-1) (-2)'),
  NUMBER: ['SMALL', 'SMALL', 'EDGE', 'EDGE', '(NUMBER ARITHMETIC NUMBER)', 'STRING.length', 'STRING.SEARCH(STRING, INDEX)', 'STRING.charCodeAt(INDEX)',
    'Number(ANY)', 'parseFloat(STRING)', 'Math.ROUNDING(NUMBER)', 'Math.max(NUMBER, NUMBER)'],
  EDGE: words('NaN Infinity (-Infinity) (-0) 0.5 (-7.25) 1.005 0.1 1e21 1e-7 2147483647 (-2147483648) 4294967296 9007199254740991'),
  ARITHMETIC: words('+ - * / % | & ^ << >> >>>'),
  ROUNDING: words('round floor ceil trunc abs sign fround clz32'),
  SEARCH: words('indexOf lastIndexOf'),
  BIGINT: ['0n', '1n', '(-14n)', '(2n ** 31n)', '(-(2n ** 63n))', '(2n ** 64n)', '(10n ** 600n)', '(BIGINT + BIGINT)', '(BIGINT * BIGINT)', '(BIGINT / 7n)', '(BIGINT >> 3n)'],
  LIST: ['[ANY, ANY, ANY]', '[SAME, SAME, SAME, STRING]', '[NUMBER, , NUMBER, undefined, NUMBER]', 'STRING.split(WORD, 20)', 'STRING.split(SIMPLE_REGEXP, 20)',
    'LIST.concat(LIST)', 'LIST.slice(INDEX, INDEX)', 'LIST.sort()', 'LIST.sort(byText)', 'LIST.toSorted(byText)', 'LIST.reverse()', 'LIST.flat()',
    'LIST.toSpliced(INDEX, INDEX, ANY)', 'LIST.copyWithin(INDEX, INDEX)', 'LIST.fill(ANY, INDEX)', 'LIST.splice(INDEX, INDEX)', '[...new Set(LIST)]', 'list.slice()'],
  ANY: ['STRING', 'STRING', 'SAME', 'NUMBER', 'BIGINT', 'null', 'undefined', 'true', '[STRING]', 'Object(SAME)'],
  COMPARISON: words('== != === !== < <= > >='),
  KEY: ['SAME', 'SAME', 'SAME', 'STRING', 'WORD', 'NUMBER', 'ANY'],

  SIMPLE_REGEXP: ['/a/g', '/\\s+/', '/\\d{3}/g', '/[^a]/gu', '/(b)|€/gi', '/^.|.$/gs', '/(?:)/gu'],
  REGEXP: ['new RegExp(String.raw`PATTERN`, "FLAGS")'],
  FLAGS: ['', 'g', 'g', 'i', 'gi', 'gm', 's', 'gu', 'giu', 'y', 'd'],
  PATTERN: ['TERM', 'TERMTERM', 'TERMTERMTERM', 'TERM|PATTERN'],
  TERM: ['ATOM', 'ATOM', 'ATOMQUANTIFIER', 'ATOMQUANTIFIER', '^', '$', '\\b', '(?=PATTERN)', '(?!PATTERN)', '(?<=PATTERN)', '(?<!PATTERN)'],
  ATOM: ['a', 'a', 'b', 'B', 'é', '.', '\\d', '\\w', '\\s', '\\S', '[ab]', '[^a]', '[à-ÿ]', '(PATTERN)', '(PATTERN)', '(?:PATTERN)', '(a)?\\1', '/'],
  QUANTIFIER: words('* + ? *? +? ?? {2} {0,2} {1,3}?'),
  // A subject has no surrogates, because Node.js finds an empty match inside a pair even with the flag u.
  SUBJECT: ['"aab ab"', '"abAB\\nba"', '"1a é/É b2"', '"€aab"', '""', 'STRING.slice(0, 8).replace(/[\\ud800-\\udfff]/g, "€")'],

  // These are the months and days on which the test's time zones change their clocks.
  DAY: ['YEAR, MONTH, DATE_OF_MONTH', '2021, 2, 14', '2021, 10, 7', '2021, 3, 4', '2021, 9, 3', '2024, 1, 29'],
  HOUR: words('0 1 2 3 4 6 15 16 23'),
  DATE: ['date', 'date', 'new Date(DAY, HOUR, FIELD)', 'new Date(DAY, HOUR, FIELD, FIELD, FIELD)', 'new Date(Date.UTC(DAY, HOUR, FIELD))', 'new Date(+DATE + FIELD * 6e5)',
    'new Date(DATE)', 'new Date("ISO_DAY")', 'new Date("ISO_DAYTISO_TIMEZONE")', 'new Date("ISO_DAY ISO_TIMEZONE")'],
  ISO_DAY: words('2021-03-14 2021-11-07 2021-04-04 2021-10-03 2024-02-29 1999-12-31'),
  ISO_TIME: words('00:00 01:45 02:15:30 03:00:00.5 06:30:00.123456 16:00:00 23:59:59.999'),
  ZONE: ['', '', 'Z', '+05:30', '-08:00'],
  FIELD: ['SMALL', 'SMALL', 'SMALL', 'SMALL', 'SMALL', '45', '1.9', '"5"', 'null', 'NaN', 'undefined', 'Infinity'],
  UNIT: words('Month Date Hours Minutes Seconds Milliseconds UTCMonth UTCDate UTCHours UTCMinutes UTCSeconds UTCMilliseconds'),

  strings: ['SAME COMPARISON SAME', 'SAME COMPARISON SAME', 'ANY COMPARISON ANY', 'BIGINT COMPARISON NUMBER', 'STRING', 'STRING', 'LIST', 'NUMBER', 'Object.is(SAME, SAME)',
    '(VARIABLE = capped(STRING))', '(s1 = capped(s1 + STRING))', 'STRING.includes(STRING, INDEX)', 'STRING.startsWith(STRING)', 'STRING.endsWith(STRING, INDEX)',
    'STRING[INDEX]', 'STRING.at(INDEX)', 'STRING.codePointAt(INDEX)', '[...STRING].length', 'LIST.SEARCH(SAME)', 'LIST.includes(ANY)', '[typeof SAME, !SAME]',
    '(s => { switch (s) { case SAME: return 1; case SAME: return 2; } })(SAME)', 'decodeURIComponent(encodeURIComponent(STRING))', 'escape(STRING)',
    'JSON.stringify({ [KEY]: ANY }, [SAME, WORD], STRING)', 'JSON.parse(STRING)', 'BigInt(STRING)', 'new Error(STRING).message', 'eval(cut(JSON.stringify(STRING), SIZE))',
    'NUMBER.toFixed(SMALL)', 'NUMBER.toPrecision(SMALL)', 'NUMBER.toExponential(SMALL)'],
  keys: ['(table[KEY] = SMALL)', '(table[SAME] = SMALL)', 'table[KEY]', 'table[SAME]', 'table[KEY]++', 'KEY in table', 'delete table[KEY]', 'Object.hasOwn(table, KEY)',
    'Object.entries(table)', 'namesIn(table)', '({ ...table, [KEY]: 1 })', '(({ [KEY]: one, ...rest }) => [one, rest])(table)', '({ [SAME]: 1 })[SAME]',
    '(table = JSON.parse(JSON.stringify(table)))', 'Object.fromEntries(LIST.map((key, i) => [key, i]))', 'Object.defineProperty(table, KEY, { value: 1, configurable: true })',
    'Symbol.for(SAME) === Symbol.for(SAME)', '({ [SAME]() {} })[SAME]?.name', '(list[SMALL] = ANY)', 'delete list[SMALL]', '(list.length = SMALL)', 'list.push(ANY)',
    'list.shift()', 'list.unshift(ANY)', 'namesIn(list)', '(VARIABLE = capped(STRING))'],
  sets: ['set.add(KEY).size', 'set.add(SAME).size', 'set.has(KEY)', 'set.has(SAME)', 'set.delete(KEY)', '[...set]', 'map.set(KEY, SMALL).size', 'map.set(SAME, SMALL).size',
    'map.get(KEY)', 'map.get(SAME)', 'map.delete(KEY)', '[...map]', '(set = new Set(LIST.concat(many))).size', '(map = new Map(LIST.concat(many).map((key, i) => [key, i]))).size',
    '(cursor = set.values()).next()', '(cursor = map.entries()).next()', 'cursor.next()', 'cursor.next()', 'set.clear()', 'map.forEach((_, key) => map.delete(KEY) || key)',
    '(VARIABLE = capped(STRING))'],
  dates: ['(date = DATE)', 'DATE', 'DATE', '[date.setUNIT(FIELD), date]', '[date.setUNIT(FIELD, FIELD), date]', '[date.setFullYear(DAY), date]', '[date.setUTCFullYear(YEAR, FIELD), date]',
    'DATE.getUNIT()', 'DATE.getUNIT()', '[DATE.getDay(), DATE.getFullYear(), DATE.getTimezoneOffset()]', 'DATE.toISOString()', 'DATE.toUTCString()', 'DATE.toDateString()',
    'JSON.stringify(DATE)', 'DATE - DATE', 'DATE < DATE', 'Date.parse(DATE.toString())', 'Date.parse(DATE.toUTCString())', 'Date.UTC(NUMBER, NUMBER, FIELD)', 'new Date(NUMBER).toJSON()'],
  'regular expressions': ['REGEXP.exec(SUBJECT)', 'SUBJECT.match(REGEXP)', 'SUBJECT.replace(REGEXP, REPLACEMENT)', 'SUBJECT.replace(REGEXP, "")', 'SUBJECT.split(REGEXP)',
    'SUBJECT.search(REGEXP)', '[...SUBJECT.matchAll(REGEXP)]', '(r => [r.test(SUBJECT), r.lastIndex, r.test(SUBJECT), r.lastIndex, String(r)])(REGEXP)'],

  STATEMENT: ['n += i;', 'seen.push(i, n);', 'later.push(() => i);', 'later.push(() => i);', 'if (CONDITION) continue;', 'if (CONDITION) break;', 'if (CONDITION) continue outer;',
    'if (CONDITION) throw n;', 'if (CONDITION) return n;', 'if (CONDITION) { BLOCK } else { BLOCK }', 'LOOP { BLOCK }', '{ let i = n++; BLOCK }',
    'try { BLOCK } catch (i) { BLOCK }', 'try { BLOCK } finally { BLOCK }', 'switch (n % 3) { case 0: BLOCK case 1: BLOCK break; default: BLOCK }'],
  BLOCK: ['STATEMENT', 'STATEMENT STATEMENT', 'STATEMENT STATEMENT STATEMENT'],
  CONDITION: ['i % 2', 'n % 3 == 0', 'i > 1 && n', '!i || n > 9'],
  LOOP: ['for (let i = 0; i < 3; i++)', 'for (let i = 0; i++ < 2;)', 'for (const i of [1, 2])', 'for (const i of (function* () { try { yield 1; yield 2; } finally { n++; } })())'],
  loops: ['traced((seen, later, n) => { outer: LOOP { BLOCK BLOCK } })'],
};

/** The groups of templates that a script can be about. */
export const SUBJECTS = Object.keys(TEMPLATES).filter(kind => /^[a-z]/.test(kind));

const NUMBERS = {
  SIZE: r => r.pick(LENGTHS),
  YEAR: r => r.pick(YEARS),
  MONTH: r => r.below(12),
  DATE_OF_MONTH: r => 1 + r.below(31),
};

// A longer name must come before its prefix.
const KINDS = new RegExp(Object.keys({ ...TEMPLATES, ...NUMBERS }).filter(kind => !SUBJECTS.includes(kind)).sort((a, b) => b.length - a.length).join('|'), 'g');

/** Replaces the kinds in a template. Below `depth` levels, it prefers the templates with the fewest kinds, so that the text ends. */
function expand(r, template, depth) {
  return template.replace(KINDS, kind => {
    if (NUMBERS[kind]) return NUMBERS[kind](r);
    const drawn = times(depth > 0 ? 1 : 3, () => r.pick(TEMPLATES[kind])), weight = text => text.match(KINDS)?.length ?? 0;
    return expand(r, drawn.reduce((a, b) => weight(b) < weight(a) ? b : a), depth - 1);
  });
}

/** Runs in both engines. Evaluates the expressions in one scope, and returns a description of each result. */
/* eslint-disable no-unused-vars, prefer-const -- the expressions use and change these variables */
export function evaluate(expressions, s0, s1, s2) {
  const many = Array.from({ length: 40 }, (_, i) => `key${i}`);
  let table = {}, list = [], set = new Set(many), map = new Map(many.map(key => [key, 0])), cursor = set.values(), date = new Date(1e12);
  const cut = (s, at) => s.slice(0, at) + s.slice(at);
  const capped = s => s.length > 20000 ? s.slice(0, 9000) : s;
  const byText = (a, b) => String(a) < String(b) ? -1 : Number(String(a) > String(b));
  function appended(s, step) {
    let built = '';
    for (let at = 0; at < s.length; at += step + 9) built += s.slice(at, at + step + 9);
    return built;
  }
  function prepended(s, step) {
    let built = '';
    for (let at = s.length; at > 0; at -= step + 9) built = s.slice(Math.max(0, at - step - 9), at) + built;
    return built;
  }
  function lookedUp(s) {
    const copy = s.split('').join('');
    return table[copy] === lookedUp ? '' : copy;
  }
  function namesIn(object) {
    const names = [];
    for (const name in object) names.push(name);
    return names;
  }
  function traced(run) {
    const seen = [], later = [];
    try {
      seen.push(run(seen, later, 0));
    } catch (thrown) {
      seen.push('thrown', thrown);
    }
    return [seen, later.map(f => f())];
  }
  function describe(value) {
    if (typeof value === 'string') return JSON.stringify(value);
    if (Object(value) !== value) return `${typeof value} ${Object.is(value, -0) ? '-0' : value}`;
    if (value instanceof Date) return `date ${value.getTime()}`;
    if (value instanceof String) return `boxed ${describe(String(value))}`;
    return `{${Object.entries(value).map(([name, each]) => `${JSON.stringify(name)}: ${describe(each)}`)}}`;
  }
  return expressions.map(expression => {
    try {
      return describe(eval(expression));
    } catch (error) {
      return `throws ${error.name}`;
    }
  });
}
/* eslint-enable no-unused-vars, prefer-const */

/** Returns the arguments of evaluate(). */
export function drawScript(r, subject, count) {
  const text = () => {
    const alphabet = [...r.pick(ALPHABETS)];
    return times(r.pick(LENGTHS), () => r.pick(alphabet)).join('');
  };
  return [times(count, () => expand(r, r.pick(TEMPLATES[subject]), 3)), text(), text(), text()];
}
