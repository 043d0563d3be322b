// Checks the JSON output of `shardlet` against its declarations in deploy/npm/formats.d.ts. It needs the packages of `node.sh --dev`.
import assert from 'node:assert/strict';
import path from 'node:path';
import { root } from './environment.mjs';

const [{ Ajv }, { createGenerator }] = await Promise.all([import('ajv'), import('ts-json-schema-generator')]).catch(cause => {
  throw new Error('This test needs further packages. Run it with `make test-slow`, or run `tests/node.sh --dev` first.', { cause });
});

// The generated schema rejects every field that is not declared. tests/scripts.sh checks the types themselves.
const schema = createGenerator({ path: path.join(root, 'deploy/npm/formats.d.ts'), type: '*', skipTypeCheck: true }).createSchema('*');
const ajv = new Ajv({ schemas: { formats: schema }, allErrors: true, strict: false });

/** Fails unless `value` has the declared type with this name, and returns `value`. @template T @param {string} type @param {T} value */
export function assertFormat(type, value) {
  if (ajv.validate(`formats#/definitions/${type}`, value)) return value;
  const problems = new Set(ajv.errors?.map(({ instancePath, message, params }) =>
    params.additionalProperty ? `${instancePath}/${params.additionalProperty} is not declared` : `${instancePath} ${message}`));
  return assert.fail(`The output does not match ${type} in deploy/npm/formats.d.ts:\n${[...problems].join('\n')}\n${JSON.stringify(value)}`);
}
