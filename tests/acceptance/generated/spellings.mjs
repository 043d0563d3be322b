// Draws one of the legal spellings of a value, in BSON or in JSON.
import { BSON, Decimal128, Double, Long } from 'mongodb';

// --- BSON ---

/** Each function returns the number with another type or precision. Only a multiple of 1/8 is sure to have an equal decimal. */
export const NUMBER_TYPES = {
  long: n => (Number.isInteger(n) ? Long.fromNumber(n) : n),
  double: n => new Double(n),
  decimal: n => (n % 0.125 ? n : Decimal128.fromString(`${n}`)),
  'decimal with trailing zeros': n => (n % 0.125 === 0 ? Decimal128.fromString(`${n * 1000}E-3`) : n),
};

/** Applies `change` to each JavaScript number in a value. A number that has a BSON type, such as an Int32, stays as it is. */
export function mapNumbers(value, change) {
  if (typeof value === 'number') return change(value);
  if (Array.isArray(value)) return value.map(element => mapNumbers(element, change));
  return value?.constructor === Object ? Object.fromEntries(Object.entries(value).map(([name, field]) => [name, mapNumbers(field, change)])) : value;
}

export const spellNumbers = (r, value) => mapNumbers(value, n => r.pick([Number, ...Object.values(NUMBER_TYPES)])(n));
export const spellFlag = (r, flag) => r.pick([flag, spellNumbers(r, Number(flag))]);

/** Only the sign of a direction matters, except in a wildcard index. */
export function spellIndex(r, index) {
  // An index with the direction -0.5 is ascending, which min and max would reveal. They are used only on complete indexes.
  const factors = Object.keys(index.key).some(path => path.endsWith('$**')) ? [1] : [1, 1, 2, index.sparse || index.partialFilterExpression ? 0.5 : 1.5];
  const flags = ['sparse', 'unique'].filter(name => name in index).map(name => [name, spellFlag(r, index[name])]);
  return spellNumbers(r, { ...index, key: mapNumbers(index.key, n => n * r.pick(factors)), ...Object.fromEntries(flags) });
}

// --- text ---

const pad = (n, width) => `${n}`.padStart(width, '0');
const anyCase = (r, text) => r.pick([text.toLowerCase(), text.toUpperCase()]);

/** Returns the date in ISO 8601, with any offset and any sufficient number of fractional digits. */
export function spellDate(r, date) {
  const minutes = r.pick([0, 0, 0, 60, -480, 330, -210, -30, 840]), size = Math.abs(minutes), local = new Date(date.getTime() + 60000 * minutes).toISOString().slice(0, -1);
  const offset = `${minutes < 0 ? '-' : '+'}${pad(Math.floor(size / 60), 2)}${r.pick([':', ':', ''])}${pad(size % 60, 2)}`;
  return r.pick([local, local.replace(/\.?0{1,3}$/, '')]) + (!minutes && r.chance(0.8) ? 'Z' : offset);
}

/** Returns a finite number with a fraction or an exponent. */
export function spellDouble(r, n) {
  const exponential = n.toExponential(), plain = /[.e]/.test(n) || Math.abs(n) > 2 ** 63 ? `${n}` : `${n}.0`;
  return anyCase(r, r.pick([plain, plain, exponential, exponential.replace('e+', 'e'), exponential.replace(/e[-+]/, '$&0'), n.toExponential(17)]));
}

function spellString(r, text) {
  const escape = unit => `\\u${anyCase(r, pad(unit.charCodeAt(0).toString(16), 4))}`, plain = JSON.stringify(text);
  return r.pick([plain, plain, plain.replaceAll('/', '\\/'), plain.replace(/[^ -~]/g, escape), `"${text.replace(/[^]/g, escape)}"`]);
}

const wrap = (name, value) => JSON.stringify({ [name]: value });
const anyOrder = (r, fields) => Object.fromEntries(r.shuffle(Object.entries(fields)));

/** Each function takes the content of a canonical wrapper, and returns the relaxed and legacy spellings, and those of the legacy shell. */
const OTHER_SPELLINGS = {
  $numberInt: (r, n) => [n, n, `NumberInt(${n})`],
  $numberLong: (r, n) => [`NumberLong("${n}")`, `NumberLong(${n})`, ...Number(n) === (n | 0) ? [] : [n, n]],
  $numberDouble: (r, n) => (Number.isFinite(Number(n)) ? [spellDouble(r, Number(n)), spellDouble(r, Number(n)), wrap('$numberDouble', spellDouble(r, Number(n)))] : [n]),
  $numberDecimal: (r, n) => [`NumberDecimal("${n}")`, wrap('$numberDecimal', n.replace(/\.(\d+)$/, (_, digits) => `${digits}e-${digits.length}`))],
  $oid: (r, hex) => [wrap('$oid', hex.toUpperCase()), `ObjectId("${hex}")`, `ObjectId('${hex}')`],
  $timestamp: (r, { t, i }) => [wrap('$timestamp', { i, t }), `Timestamp(${t}, ${i})`],
  $date(r, { $numberLong: ms }) {
    const text = () => spellDate(r, new Date(Number(ms)));
    return [`{"$date":${ms}}`, `ISODate("${text()}")`, ...[text(), text(), text(), text()].map(one => wrap('$date', one))];
  },
  $binary(r, { base64, subType }) {
    const uuid = () => anyCase(r, Buffer.from(base64, 'base64').toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'));
    return [wrap('$binary', anyOrder(r, { base64, subType: subType.replace(/^0/, '') })), JSON.stringify({ $binary: base64, $type: subType }),
      `BinData(${parseInt(subType, 16)},"${base64}")`, ...subType === '04' ? [wrap('$uuid', uuid()), wrap('$uuid', uuid()), `UUID("${uuid()}")`] : []];
  },
};

/** Returns Extended JSON on one line that keeps the type of every value. With `shell`, it can contain the legacy shell's constructors. */
export function spellJson(r, document, { shell = false } = {}) {
  const space = r.pick(['', '', ' ']);
  function spell(value) {
    if (typeof value === 'string') return spellString(r, value);
    if (Array.isArray(value)) return `[${space}${value.map(spell).join(`,${space}`)}${space}]`;
    if (value?.constructor !== Object) return JSON.stringify(value);
    const fields = Object.entries(value), others = OTHER_SPELLINGS[fields[0]?.[0]]?.(r, fields[0][1]);
    if (others) return r.pick([JSON.stringify(value), ...others.filter(text => shell || !/^-?[A-Z]/.test(text))]).replaceAll('":', `":${space}`);
    return `{${space}${fields.map(([name, field]) => `${JSON.stringify(name)}:${space}${spell(field)}`).join(`,${space}`)}${space}}`;
  }
  return spell(BSON.EJSON.serialize(document, { relaxed: false }));
}
