// Makes what differs smaller: tries to leave out each part, or to put a part of it in its place, as long as `still` says that
// what is left differs in the same way.

/** A document, not a value of another type. @param {any} value */
export const isPlain = value => Boolean(value) && Object.getPrototypeOf(value) === Object.prototype;

/** Smaller forms of a value, the smallest first. @param {any} value @returns {Generator<any>} */
export function* smaller(value) {
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) yield value.filter((_, at) => at !== i);
    for (let i = 0; i < value.length; i++) for (const part of smaller(value[i])) yield value.map((old, at) => (at === i ? part : old));
  } else if (isPlain(value)) {
    const entries = Object.entries(value);
    for (const [name, part] of entries) if (name.startsWith('$') && part && typeof part === 'object') yield* Array.isArray(part) ? part : [];
    for (const [name] of entries) yield Object.fromEntries(entries.filter(([other]) => other !== name));
    for (const [name, part] of entries) for (const less of smaller(part)) yield Object.fromEntries(entries.map(([other, old]) => [other, other === name ? less : old]));
  }
}

/** @template T @param {T} value @param {(value: T) => Promise<boolean>} still @param {number} [steps] at most so many tries @returns {Promise<T>} */
export async function shrink(value, still, steps = 300) {
  for (let found = true; found;) {
    found = false;
    for (const less of smaller(value)) {
      if (steps-- <= 0) return value;
      if (!(await still(less))) continue;
      value = less;
      found = true;
      break;
    }
  }
  return value;
}
