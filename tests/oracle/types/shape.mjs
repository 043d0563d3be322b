// Reduces replies to the BSON types of their fields.
import { fields } from '../text.mjs';

/** @typedef {Map<string, Set<string>>} Shape The types that occur at each path. The elements of an array have the name `[]`. */

/** @type {Record<number, string>} */
const TYPE_NAMES = { 1: 'double', 2: 'string', 3: 'object', 4: 'array', 5: 'binData', 7: 'objectId', 8: 'bool', 9: 'date', 10: 'null',
  11: 'regex', 13: 'javascript', 16: 'int', 17: 'timestamp', 18: 'long', 19: 'decimal', 127: 'maxKey', 255: 'minKey' };

/** @param {string} names @returns {RegExp} Matches a path that ends with one of the names. */
const endingIn = names => new RegExp(`(^|\\.)(${names.trim().split(/\s+/).join('|')})$`);

/** The keys of these documents are names of hosts, shards, indexes and the like. They are replaced by `*`. */
const KEYED_BY_NAME = endingIn(`raw shards hosts pools replicaSets map connStrings totals ^commands metrics\\.commands indexSizes indexDetails
  keysPerIndex aggStageCounters operatorCounters\\.\\w+ uuids collections versions apiVersions`);
/** The content of these documents is ignored. They repeat a request, or they describe components that only MongoDB has. */
const OPAQUE = endingIn(`command originatingCommand cmd details\\.(min|max) wiredTiger tcmalloc slotBasedPlan indexDetails\\.\\*\\.[^.]+ systemMetrics
  locks lockStats queues acquisitionWaitTimes mountInfo buildEnvironment metrics\\.repl primaryOnlyServices`);
/** getParameter lists hundreds of these switches of MongoDB's own tests. */
const TEST_SWITCH = /^(failpoint\.|featureFlag)/;
/** The plans of the two servers differ in depth, so all stages of a plan share one path. */
const CHILD_STAGE = /\.(inputStage|inputStages\.\[\]|queryPlan|thenStage|elseStage|innerStage|outerStage)$/;

/** @param {Shape} shape @param {string} path @param {string} type */
export function addType(shape, path, type) {
  shape.set(path, (shape.get(path) ?? new Set()).add(type));
}

/** Adds the fields of the document that begins at the offset `at`. @param {Shape} shape @param {Buffer} bytes */
export function addDocument(shape, bytes, at = 0, parent = '', isArray = false) {
  const commonName = isArray ? '[]' : KEYED_BY_NAME.test(parent) ? '*' : null;
  for (const field of fields(bytes, at)) {
    if (TEST_SWITCH.test(field.name)) continue;
    const name = commonName ?? field.name.replace(/[^\w$<>-]/g, '_'), type = TYPE_NAMES[field.type];
    const path = (parent ? `${parent}.${name}` : name).replace(CHILD_STAGE, '');
    addType(shape, path, type);
    if ((type === 'object' || type === 'array') && !OPAQUE.test(path)) addDocument(shape, bytes, field.at, path, type === 'array');
  }
}

/** Returns an observer that merges each document into the shape of its case. @param {Map<string, Shape>} shapes @returns {import('./probe.mjs').Observer} */
export const collectInto = shapes => (name, document) => {
  const shape = shapes.get(name) ?? new Map();
  addDocument(shape, document);
  shapes.set(name, shape);
};
