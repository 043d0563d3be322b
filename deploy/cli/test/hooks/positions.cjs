// Translates stack frames into positions in the application's source files.
'use strict';
const { readFileSync } = require('node:fs');
const { findSourceMap, SourceMap } = require('node:module');
const path = require('node:path');
const { unescape } = require('node:querystring');
const { fileURLToPath } = require('node:url');
const { compiled } = require('./loading.cjs');

/**
 * @typedef {object} Position
 * @property {string} file relative to the working directory of `shardlet test`; empty if it is unknown
 * @property {number} line starts at 1; 0 if only the file is certain
 */
/** @typedef {{map: import('node:module').SourceMap, folder: string}} Mapping */

const root = process.env.SHARDLET_SOURCES ?? process.cwd();
const stripsTypes = /** @type {any} */ (process.features).typescript === 'strip'; // Node.js then keeps all positions
const MAP_COMMENT = '//# source' + 'MappingURL='; // divided, so that no tool takes it for the map of this file

/**
 * Returns a function that calls `compute` once for each key.
 * @template T
 * @param {(key: string) => T} compute
 * @returns {(key: string) => T}
 */
function memoized(compute) {
  const results = new Map();
  return key => (results.has(key) ? results.get(key) : results.set(key, compute(key)).get(key));
}

/** @param {string} name a path or a URL */
const pathOf = name => (name.startsWith('file:') ? fileURLToPath(name) : name);
/** @param {string} file */
const isDependency = file => path.isAbsolute(file) && /(^|\/)node_modules\//.test(path.relative(root, file));

/** Returns the lines of a file, or no lines if it cannot be read. */
const linesOf = memoized(file => {
  try {
    return readFileSync(file, 'utf8').split(/\r?\n/);
  } catch {
    return [];
  }
});

/** Returns whether a script may belong to the application. tsx runs some files as `data:` URLs. */
const mayBeApplication = memoized(name => {
  const file = pathOf(name);
  return name.startsWith('data:') || (path.isAbsolute(file) && !isDependency(file) && path.dirname(file) !== __dirname);
});

/** Returns the source map of a script. Only Node.js has seen the output of a loader of ES modules. */
const mappingOf = memoized(/** @returns {Mapping | undefined} */ name => {
  const file = pathOf(name), folder = path.dirname(file);
  const script = compiled.get(name), code = name.startsWith('data:') ? unescape(name) : script?.code;
  if (typeof script?.map === 'string') return { map: new SourceMap(JSON.parse(script.map)), folder };
  const known = code?.includes(MAP_COMMENT) || (code && !/\.[cm]?ts$/.test(file)) ? undefined : findSourceMap(name);
  if (known) return { map: known, folder };
  const text = code ?? linesOf(file).join('\n'), start = text.lastIndexOf(MAP_COMMENT);
  const url = start < 0 ? '' : text.slice(start + MAP_COMMENT.length).split(/\s/, 1)[0];
  try {
    if (url.startsWith('data:')) return { map: new SourceMap(JSON.parse(Buffer.from(url.slice(url.indexOf(',') + 1), 'base64').toString())), folder };
    const mapFile = path.resolve(folder, decodeURIComponent(url));
    return url ? { map: new SourceMap(JSON.parse(readFileSync(mapFile, 'utf8'))), folder: path.dirname(mapFile) } : undefined;
  } catch {
    return undefined;
  }
});

/**
 * Returns whether a script without a source map runs with the line numbers of its file.
 * @param {string} name
 * @param {number} line
 */
function keepsLines(name, line) {
  const script = compiled.get(name), written = linesOf(pathOf(name))[line - 1];
  if (written === undefined) return false;
  if (script) return script.code.split(/\r?\n/, line + 1)[line - 1 - script.lineOffset]?.includes(written) ?? false;
  return (stripsTypes ? /\.[cm]?[jt]s$/ : /\.[cm]?js$/).test(pathOf(name));
}

/**
 * Returns the absolute path and the line that a generated position stands for.
 * @param {string} name
 * @param {number} line
 * @param {number} column
 */
function originalOf(name, line, column) {
  const mapping = mappingOf(name), generated = line - 1 - (compiled.get(name)?.lineOffset ?? 0);
  if (!mapping) return { file: pathOf(name), line: keepsLines(name, line) ? line : 0 };
  const entry = /** @type {Partial<import('node:module').SourceMapping>} */ (mapping.map.findEntry(generated, column - 1));
  if (entry.originalSource === undefined || entry.generatedLine !== generated) return undefined; // a compiler's helper
  const sourceRoot = pathOf(mapping.map.payload.sourceRoot ?? ''), source = pathOf(entry.originalSource);
  const candidates = [path.resolve(mapping.folder, sourceRoot, source), path.resolve(mapping.folder, source)];
  const file = candidates.find(each => isDependency(each) || linesOf(each).length);
  return file ? { file, line: (entry.originalLine ?? -1) + 1 } : { file: pathOf(name), line: 0 };
}

/** @type {Map<string, Position | undefined>} */
const positions = new Map();

/**
 * Returns the position of a frame, or undefined if the frame is in a dependency or in the runtime.
 * @param {Pick<NodeJS.CallSite, 'getFileName' | 'getLineNumber' | 'getColumnNumber'>} frame
 * @param {string} method the method that the frame calls, or '' if that is unknown. A line that does not name it is not trusted.
 * @returns {Position | undefined}
 */
function locate(frame, method) {
  const name = frame.getFileName();
  if (!name || !mayBeApplication(name)) return undefined;
  const line = frame.getLineNumber() ?? 0, column = frame.getColumnNumber() ?? 0, key = `${line}:${column}:${name}`;
  if (positions.has(key)) return positions.get(key);
  const original = originalOf(name, line, column);
  let position;
  if (original && !isDependency(original.file) && !/[\t\n]/.test(original.file)) {
    const text = linesOf(original.file)[original.line - 1] ?? '', trusted = text.includes(method) || text.includes('](');
    position = { file: path.isAbsolute(original.file) ? path.relative(root, original.file) : '', line: text && trusted ? original.line : 0 };
  }
  positions.set(key, position);
  return position;
}

module.exports = { linesOf, locate, memoized, pathOf, root };
