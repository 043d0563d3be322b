// The settings that every test takes from its environment.
import path from 'node:path';

export const root = path.resolve(import.meta.dirname, '../..');

/** The directory with the programs. */
export const bin = path.resolve(root, process.env.BIN || 'build');

/** Returns the seed for a random test, and prints it. */
export function seed() {
  const value = Number(process.env.SEED || 1);
  console.log(`SEED=${value}`);
  return value;
}
