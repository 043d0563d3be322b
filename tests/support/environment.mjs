// The settings that every test takes from its environment.
import path from 'node:path';

// Tests that imitate the container image must behave the same if they run in a pod.
delete process.env.KUBERNETES_SERVICE_HOST;

export const root = path.resolve(import.meta.dirname, '../..');

/** The directory with the programs. */
export const bin = path.resolve(root, process.env.BIN || 'build');

/** Returns the seed for a random test, and prints it. */
export function seed() {
  const value = Number(process.env.SEED || 1);
  console.log(`SEED=${value}`);
  return value;
}

/**
 * Returns the options of a row of a table that only the long tiers run, if `condition` holds. The other tiers report it as left out.
 * A case with a fixed name belongs in tiers.txt instead.
 */
export const longOnly = (condition = true) => ({ skip: condition && !process.env.LONG && 'a long case' });
