// Runs the examples and the hooks of `shardlet test` with version 7 of the Node.js driver.
import { test } from 'node:test';
import { run } from './copy.mjs';

for (const file of [
  'tools/testing/tutorial.test.mjs',
  'tools/testing/errors/escapes.test.mjs',
  'tools/testing/errors/places.test.mjs',
  'tools/testing/errors/search.test.mjs',
  'tools/outage/verdicts.test.mjs',
]) test(file, () => run(file));
