// Large BSON values. They are encoded once and embedded as bytes, because serializing a million values takes seconds.
import { BSON, Binary, Decimal128 } from 'mongodb';

/** The size of an operand that fills a document, in bytes. */
export const FULL = 15_500_000;
export const HALF = FULL / 2;

/** An encoded value. */
export class Raw {
  constructor(type, bytes) {
    Object.assign(this, { type, bytes });
  }
}

/** Encodes a value, which may contain Raw values. A function stands for its result. */
export function encode(value) {
  if (typeof value === 'function') return encode(value());
  if (value instanceof Raw) return value;
  if (!Array.isArray(value) && value?.constructor !== Object) {
    const holder = BSON.serialize({ '': value });
    return new Raw(holder[4], holder.subarray(6, -1));
  }
  const parts = Object.entries(value).flatMap(([name, field]) => {
    const { type, bytes } = encode(field);
    return [Buffer.from([type]), Buffer.from(`${name}\0`), bytes];
  });
  const bytes = Buffer.concat([Buffer.alloc(4), ...parts, Buffer.alloc(1)]);
  bytes.writeInt32LE(bytes.length);
  return new Raw(Array.isArray(value) ? 4 : 3, bytes);
}

/** Returns a function that computes its result at the first call. */
export function lazy(make) {
  let made;
  return () => (made ??= make());
}

// In the strings and field names of a template, this text is replaced by a number of as many digits.
const MARK = '#######';
const scattered = i => (i * 7919) % 9999991;

function repeat(type, size, nameOf, template) {
  const element = template === undefined ? new Raw(16, Buffer.alloc(4)) : encode(template), bytes = Buffer.allocUnsafe(size + element.bytes.length + 200);
  const marks = [];
  for (let at = -1; (at = element.bytes.indexOf(MARK, at + 1)) >= 0;) marks.push(at);
  let at = 4;
  for (let i = 0; at < size; i++) {
    bytes[at++] = element.type;
    const name = nameOf(i);
    for (let k = 0; k < name.length; k++) bytes[at++] = name.charCodeAt(k);
    bytes[at++] = 0;
    if (template === undefined) bytes.writeInt32LE(scattered(i), at);
    else bytes.set(element.bytes, at);
    for (const mark of marks) for (let k = MARK.length, n = scattered(i); k--; n = Math.floor(n / 10)) bytes[at + mark + k] = 48 + (n % 10);
    at += element.bytes.length;
  }
  bytes[at++] = 0;
  bytes.writeInt32LE(at);
  return new Raw(type, bytes.subarray(0, at));
}

/** An array of `size` bytes. Its elements are copies of the template, or distinct integers in no order. */
export const list = (template, size = FULL) => lazy(() => repeat(4, size, String, template));

/** A document of `size` bytes, whose fields have distinct names in no order. `pattern` gives their form. */
export function fields(template, size = FULL, pattern = `f${MARK}`) {
  const [before, after] = pattern.split(MARK);
  return lazy(() => repeat(3, size, i => before + String(scattered(i)).padStart(MARK.length, '0') + after, template));
}

export const text = (piece, size = FULL) => lazy(() => piece.repeat(size / Buffer.byteLength(piece)));
export const words = (size, around = '') => lazy(() => Array.from({ length: size / (12 + 2 * around.length) }, (_, i) => `${around}w${scattered(i).toString(36)}ations${around}`.slice(0, 11 + 2 * around.length)).join(' '));
export const binary = (byte, size = FULL) => lazy(() => new Binary(Buffer.alloc(size, byte)));
export const nested = (depth, wrap, value) => (depth ? nested(depth - 1, wrap, wrap(value)) : value);

export const integers = list(), halfIntegers = list(undefined, HALF), wide = fields();
export const decimal = Decimal128.fromString('0.1234567890123456789012345678901234');
export const hugeDecimal = Decimal128.fromString('9.234567890123456789012345678901234E+300');
const ring = n => Array.from({ length: n + 1 }, (_, i) => [10 * Math.cos((2 * Math.PI * (i % n)) / n), 10 * Math.sin((2 * Math.PI * (i % n)) / n)]);
export const polygon = n => lazy(() => encode({ type: 'Polygon', coordinates: new Raw(4, BSON.serialize({ ...[ring(n)] })) }));

/** The collections that cases read, each with one document. The operands are in `a` and `b`. */
export const collections = {
  small: { a: [1, 2, 3], n: 1, d: decimal, h: hugeDecimal, t: new Date(253402300799000), ts: new BSON.Timestamp({ t: 1, i: 1 }) },
  integers: { a: integers },
  pair: { a: halfIntegers, b: list(undefined, HALF - 100) },
  strings: { a: list(`é${MARK}`) },
  // The long string is the least one, so it is compared with every other.
  uneven: { b: text('a', HALF), a: list(`b${MARK}`, HALF) },
  decimals: { a: list(decimal) },
  documents: { a: list({ k: MARK, v: 1 }) },
  arrays: { a: list({ b: [1] }) },
  wide: { a: wide },
  deep: { a: nested(90, a => ({ a }), integers) },
  text: { a: text('a') },
  // Almost all of `b` matches at each position of `a`, and only its last character is one of `a`.
  needle: { a: text('a', HALF), b: lazy(() => `${'a'.repeat(HALF / 2)}b${'a'.repeat(HALF / 4)}`), c: lazy(() => `${'b'.repeat(HALF / 5)}a`) },
  digits: { a: text('0') },
  format: { a: text('%j'), t: new Date(0) },
  binary: { a: binary(255) },
};
