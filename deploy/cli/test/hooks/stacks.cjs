// Captures stacks, and describes them for the router as common/tools/tracker/sites.h specifies.
'use strict';
const path = require('node:path');
const { packageOf } = require('./loading.cjs');
const { locate, memoized, pathOf, root } = require('./positions.cjs');

const MAX_POSITIONS = 6;
const DRIVER_PACKAGES = ['mongodb', 'mongoose', 'mquery', 'kareem'];
// These packages pass a caller's query on, and build none of their own.
const MAPPERS = /^(mongodb|mongoose|mquery|kareem|mongodb-legacy|monk|mongoist|mongojs|papr|typeorm|@mikro-orm\/.*|@typegoose\/.*|.*emulate-mongo-.*)$/;
const UTILITIES = /^(@?jest.*|@?vitest.*|tinyspy|expect|sinon|chai.*|mocha|tslib|@babel\/.*|regenerator-runtime|bluebird|lodash.*|async)$/;

/**
 * Returns the frames of the callers of a running function.
 * @param {Function} callee
 * @param {number} limit
 * @returns {NodeJS.CallSite[]}
 */
function callersOf(callee, limit) {
  const { prepareStackTrace, stackTraceLimit } = Error, holder = { stack: [] };
  try {
    Error.prepareStackTrace = (_, frames) => frames;
    Error.stackTraceLimit = limit;
    Error.captureStackTrace(holder, callee);
    return holder.stack;
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Returns the relative path of a package's file and whether it is a mapper, or undefined if it builds no queries. */
const libraryFile = memoized(name => {
  const file = pathOf(name), owner = packageOf(file);
  if (!file.includes('/node_modules/') || owner === 'mongodb' || UTILITIES.test(owner) || /[\t\n]/.test(file)) return undefined;
  return { file: path.relative(root, file), isMapper: MAPPERS.test(owner) };
});

/**
 * Returns the file of a library that may have built an operation, or ''. An asynchronous stack lacks the functions that
 * have returned a promise, so even a mapper may have been called by other code than the project's innermost frame.
 * @param {NodeJS.CallSite[]} frames
 * @param {number} innermost the index of that frame
 */
function libraryOf(frames, innermost) {
  const libraries = frames.slice(0, innermost).map(frame => libraryFile(frame.getFileName() ?? ''));
  return libraries.findLast(library => library && (!library.isMapper || frames[innermost].isAsync()))?.file ?? '';
}

/**
 * Returns whether the project's code has made a call itself. A spy or another utility may have passed the call on.
 * @param {NodeJS.CallSite[]} frames
 */
function isDirectCall(frames) {
  const caller = frames.find(frame => {
    const file = frame.getFileName();
    return file && !UTILITIES.test(packageOf(file));
  });
  return caller !== undefined && !caller.isAsync() && locate(caller, '') !== undefined;
}

/**
 * Returns the name of a frame's function, without the name of its object.
 * @param {Pick<NodeJS.CallSite, 'getFunctionName'> | undefined} frame
 */
const nameOf = frame => /[\w$]*$/.exec(frame?.getFunctionName() ?? '')?.[0] ?? '';

/**
 * Returns the positions of the project's two innermost frames, and of the first frame in each further file.
 * @param {NodeJS.CallSite[]} frames
 */
function positionsOf(frames) {
  /** @type {(import('./positions.cjs').Position & {mark: string})[]} */
  const kept = [];
  for (const frame of frames) {
    const position = locate(frame, '');
    if (!position || kept.length === MAX_POSITIONS) continue;
    if (kept.every(({ file, line }) => file !== position.file || (kept.length === 1 && line !== position.line)))
      kept.push({ ...position, mark: `${frame.isAsync() ? '*' : ''}:${nameOf(frame)}` });
  }
  return kept.map(({ file, line, mark }) => `\t${line}${mark} ${file}`).join('');
}

/**
 * Returns the name of the project's innermost function.
 * @param {NodeJS.CallSite[]} frames
 */
const functionOf = frames => nameOf(frames.find(frame => locate(frame, '')));

module.exports = { DRIVER_PACKAGES, UTILITIES, callersOf, functionOf, isDirectCall, libraryOf, nameOf, positionsOf };
