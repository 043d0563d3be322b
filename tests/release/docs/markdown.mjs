// Formats the parts of the generated references.
export const table = (head, rows) => [head, head.map(() => '---'), ...rows].map(cells => `| ${cells.join(' | ')} |\n`).join('');
export const code = text => text ? `\`${text}\`` : '';

/** Returns an item of a list, wrapped at 120 columns. */
export const item = text => `- ${text.match(/\S.{0,117}(?= |$)|\S+/g).join('\n  ')}\n`;

/** Returns the groups of items that have the same key, in the order of their first items. */
export function groups(items, keyOf) {
  const found = new Map();
  for (const one of items) found.set(keyOf(one), [...found.get(keyOf(one)) ?? [], one]);
  return [...found.values()];
}
