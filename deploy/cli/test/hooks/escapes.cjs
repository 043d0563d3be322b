// Reports the errors of `shardlet test --errors` that reach no handler, as common/workload/error_journal.h specifies.
// The hook installs no listener and suppresses nothing, so the test runner behaves as usual.
'use strict';
const { createHook, executionAsyncResource } = require('node:async_hooks');
const { closeSync, openSync, writeSync } = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { Readable } = require('node:stream');
const { isProxy } = require('node:util').types;
const { promiseHooks } = require('node:v8');
const { onLoad, packageOf } = require('./loading.cjs');
const { linesOf, locate, pathOf, root } = require('./positions.cjs');
const { returnsResult } = require('./returns.cjs');
const { DRIVER_PACKAGES, UTILITIES, nameOf } = require('./stacks.cjs');
const { codeAt, connectDebugger, observeThrows, throwsWith } = require('./throws.cjs');

/** @typedef {import('./throws.cjs').Frame} Frame */
/** @typedef {{file: string, line: number, function: string, code: string}} Place */
/** @typedef {{kind: string, site?: Place, dependency?: Place, emitter?: string, returned?: boolean, through: string[]}} Escape */

const MARKER = /\(shardlet error (\d+-\d+)\)/;
const OP_REPLY = 1, OP_COMPRESSED = 2012, OP_MSG = 2013, HEADER_BYTES = 16, ERROR_REPLY_BYTES = 2000;
const BIRTH_FRAMES = 12, KEPT_PIPES = 100, SEARCHED_VALUES = 500, CODE_CHARACTERS = 200;
const TEST_TOOLS = /^(@?jest.*|@?vitest.*|expect|chai.*|should|mocha|jasmine.*|ava|tape?)$/;
const journal = path.join(__dirname, 'errors.journal'), RealError = Error, { captureStackTrace } = Error, { stringify } = JSON;

/**
 * Appends a line to the journal. appendFileSync would call fs.writeFileSync, which a test may have replaced.
 * @param {object} entry
 */
function record(entry) {
  const fd = openSync(journal, 'a');
  try {
    writeSync(fd, `${stringify(entry)}\n`);
  } finally {
    closeSync(fd);
  }
}

// --- frames ---

/** @param {Frame} frame */
const fileOf = frame => pathOf(frame.getFileName() ?? '');
/** @param {Frame} frame */
const isRuntime = frame => fileOf(frame).startsWith('node:');
/** @param {Frame} frame */
const isOfHook = frame => path.dirname(fileOf(frame)) === __dirname || /^node:.*(async_hooks|promise_hooks|async_local_storage)/.test(fileOf(frame));
/** @param {Frame} frame */
const isOfDriver = frame => DRIVER_PACKAGES.includes(packageOf(fileOf(frame)));
/** @param {Frame} frame */
const isOfTestTool = frame => TEST_TOOLS.test(packageOf(fileOf(frame))) || fileOf(frame).startsWith('node:internal/test_runner/');

/**
 * @param {Frame} frame
 * @param {import('./positions.cjs').Position} position
 * @returns {Place}
 */
function placeOf(frame, { file, line }) {
  const code = (linesOf(path.resolve(root, file))[line - 1] ?? '').trim().slice(0, CODE_CHARACTERS);
  return { file, line, function: nameOf(frame), code: Buffer.from(code).toString() }; // the cut may divide a character
}

/**
 * Returns the places of the frames that are in the project's files.
 * @param {Frame[]} frames
 */
const projectPlaces = frames => frames.flatMap(frame => {
  const position = locate(frame, '');
  return position?.file ? [placeOf(frame, position)] : [];
});

/**
 * Returns the place of a frame if it is in a dependency.
 * @param {Frame | undefined} frame
 */
function dependencyPlace(frame) {
  if (!frame || !packageOf(fileOf(frame)) || locate(frame, '')) return undefined;
  return placeOf(frame, { file: path.relative(root, fileOf(frame)), line: frame.getLineNumber() ?? 0 });
}

// --- dropped promises ---

/** @typedef {{stack?: any, timer?: Birth}} Birth `timer` is that of the timer whose callback was running */

/** @type {WeakMap<object, Birth>} the stack at which each promise was created */
const births = new WeakMap();
/** @type {WeakMap<object, Birth>} the same for each timer */
const timers = new WeakMap();
let followsPromises = false;

/**
 * Captures the stack of a function's caller.
 * @param {Function} callee
 */
function capture(callee) {
  /** @type {Birth} */
  const birth = {};
  const limit = RealError.stackTraceLimit;
  if (!Reflect.set(RealError, 'stackTraceLimit', BIRTH_FRAMES)) return birth;
  try {
    captureStackTrace(birth, callee);
  } catch { /* The stack is exhausted. */ }
  RealError.stackTraceLimit = limit;
  return birth;
}

/** @param {Promise<unknown>} promise */
function noteBirth(promise) {
  births.set(promise, Object.assign(capture(noteBirth), { timer: timers.get(executionAsyncResource()) }));
}

/**
 * @param {number} id
 * @param {string} type
 * @param {number} trigger
 * @param {object} resource
 */
function noteTimer(id, type, trigger, resource) {
  if (type === 'Timeout' || type === 'Immediate') timers.set(resource, capture(noteTimer));
}

// This slows down every promise, so processes without a driver do without it.
function followPromises() {
  if (followsPromises) return;
  followsPromises = true;
  promiseHooks.onInit(noteBirth);
  createHook({ init: noteTimer }).enable();
}

/**
 * Returns the synchronous frames of a captured stack. V8 formats a stack when it is first read.
 * @param {Birth | undefined} birth
 * @returns {NodeJS.CallSite[]}
 */
function framesOf(birth) {
  const { prepareStackTrace } = RealError;
  try {
    RealError.prepareStackTrace = (_, frames) => frames;
    return birth?.stack?.filter((/** @type {NodeJS.CallSite} */ frame) => !frame.isAsync() && !isOfHook(frame)) ?? [];
  } finally {
    RealError.prepareStackTrace = prepareStackTrace;
  }
}

/** @param {object} promise */
const birthOf = promise => framesOf(births.get(promise));

/**
 * Returns the file that has passed a function to a timer, if that function has returned the promise to the timer.
 * @param {object} promise
 * @param {Frame[]} passed the frames through which the promise was returned
 */
function schedulersOf(promise, passed) {
  const birth = birthOf(promise), caller = birth[birth.findIndex(frame => frame === passed.at(-1)) + 1];
  if (!caller || fileOf(caller) !== 'node:internal/timers') return [];
  return projectPlaces(framesOf(births.get(promise)?.timer)).slice(0, 1).map(place => place.file);
}

/**
 * Returns the frames through which a promise was passed. The last one has dropped it, or has returned it to the runtime.
 * @param {NodeJS.CallSite[]} birth
 */
function pathOfPromise(birth) {
  /** @type {Frame[]} */
  const passed = [];
  let isDiscarded = false;
  for (const [i, frame] of birth.entries()) {
    if (isRuntime(frame) && passed.length) break;
    isDiscarded ||= !fileOf(frame) && frame.getFunctionName() === 'forEach';
    if (!fileOf(frame) || isRuntime(frame) || isOfDriver(frame) || UTILITIES.test(packageOf(fileOf(frame)))) continue;
    passed.push(frame);
    // Any other promise comes from a built-in function, so the first frame is the `async` function that has made it.
    if (i === 0) continue;
    const source = codeAt(frame);
    if (isDiscarded || !source || !returnsResult(source.code, source.offset)) return { passed, returned: false };
  }
  return { passed, returned: true };
}

// --- piped streams ---

/** @type {{stream: WeakRef<Readable>, call: Birth}[]} the latest calls of pipe() */
const pipes = [];

/** @this {Readable} */
function notePipe() {
  if (followsPromises) pipes.push({ stream: new WeakRef(this), call: capture(notePipe) });
  if (pipes.length > KEPT_PIPES) pipes.shift();
}

/**
 * Returns the frames that have piped a stream which has failed with an error. Its listeners are all in the runtime.
 * @param {string} marker identifies the error, which Node.js wraps if it comes from another context, as under Jest
 */
const pipersOf = marker => framesOf(pipes.find(({ stream }) => markerOf(stream.deref()?.errored) === marker)?.call);

// --- escapes ---

/**
 * Searches an error, its causes and its other properties. It calls no getter.
 * @param {unknown} error
 */
function markerOf(error) {
  const values = new Set([error]);
  for (const value of values) {
    const marker = typeof value === 'string' && MARKER.exec(value)?.[1];
    if (marker) return marker;
    if (typeof value !== 'object' || !value || isProxy(value) || ArrayBuffer.isView(value)) continue;
    for (const name of Object.getOwnPropertyNames(value))
      if (name !== 'stack' && values.size < SEARCHED_VALUES) values.add(Object.getOwnPropertyDescriptor(value, name)?.value);
  }
  return undefined;
}

/**
 * Describes how an error has escaped. Returns undefined if a test framework has thrown or dropped it.
 * @param {string} marker
 * @param {any} error
 * @param {object | undefined} promise
 * @returns {Escape | undefined}
 */
function describeEscape(marker, error, promise) {
  const message = typeof error === 'string' ? error : Object.getOwnPropertyDescriptor(Object(error), 'message')?.value;
  // A wrapping error may have the marker only in its cause.
  const throws = throwsWith([`(shardlet error ${marker})`, typeof message === 'string' && !MARKER.test(message) ? message : '']);
  const throwers = throws.map(({ frames }) => frames.find(frame => isOfTestTool(frame) || (!isRuntime(frame) && !isOfHook(frame))));
  // If a library throws while a line of the project calls it, as an assertion does, the error has reached that line.
  const sites = throws.map(({ frames }) => projectPlaces(frames)[0]), through = sites.flatMap(site => site?.file ?? []);
  if (throwers.some((frame, i) => frame && isOfTestTool(frame) && !sites[i])) return undefined;
  const birth = promise ? birthOf(promise) : [], { passed, returned } = pathOfPromise(birth), places = projectPlaces(passed);
  if (!passed.length && birth.some(isOfTestTool)) return undefined;
  through.push(...places.map(place => place.file));
  const emit = throws.findIndex(each => each.emitter), caller = throwers[emit];
  if (emit >= 0) {
    // The project may have returned a dependency's stream to a test. The file with the first listener has then had the stream.
    const { emitter, listeners } = throws[emit], [site] = projectPlaces(caller ? [caller] : []), [reader] = site ? [] : projectPlaces([...listeners, ...pipersOf(marker)]);
    return { kind: 'event', emitter, site, dependency: dependencyPlace(caller), through: reader ? [...through, reader.file] : through };
  }
  if (promise && returned) through.push(...schedulersOf(promise, passed));
  if (promise) return { kind: 'rejection', site: places.at(-1), dependency: dependencyPlace(passed.at(-1)), returned, through };
  // Older drivers catch the exception of a callback, and throw it again.
  const site = sites.find(Boolean), thrower = throwers.find(frame => frame && !isOfDriver(frame)) ?? throwers[0];
  return { kind: 'exception', site, dependency: site ? undefined : dependencyPlace(thrower), through };
}

/** @type {Set<string>} the markers of the errors that have escaped */
const escaped = new Set();

/**
 * Describes a rejection that Node.js has raised as an exception, without the event that has its promise.
 * @param {string} marker
 * @param {unknown} error
 * @returns {Escape | undefined}
 */
function describeRaisedRejection(marker, error) {
  // Under --unhandled-rejections=strict, the promise is the current resource if Node.js uses async hooks.
  const resource = executionAsyncResource();
  if (projectPlaces(pathOfPromise(birthOf(resource)).passed).length) return describeEscape(marker, error, resource);
  // Otherwise a top-level `await` has failed, so the main script has dropped its promise.
  return { kind: 'rejection', through: process.argv[1] ? [path.relative(root, process.argv[1])] : [] };
}

/**
 * @param {unknown} name the event of the process
 * @param {unknown} error
 * @param {any} detail the promise of a rejection, or the origin of an exception
 */
function noteEvent(name, error, detail) {
  const isRejection = name === 'unhandledRejection', marker = isRejection || name === 'uncaughtExceptionMonitor' ? markerOf(error) : undefined;
  // Node.js and some runners throw an error again after it has escaped.
  if (!marker || (!isRejection && escaped.has(marker))) return;
  escaped.add(marker);
  const escape = detail === 'unhandledRejection' ? describeRaisedRejection(marker, error) : describeEscape(marker, error, isRejection ? detail : undefined);
  if (escape) record({ escape: marker, ...escape });
}

/** @param {unknown} data */
function noteReply(data) {
  if (!Buffer.isBuffer(data) || data.length < HEADER_BYTES || data.length > ERROR_REPLY_BYTES) return;
  const opcode = data.readInt32LE(12), marker = opcode === OP_MSG && MARKER.exec(data.toString('latin1'))?.[1];
  if ((opcode === OP_REPLY || opcode === OP_MSG) && data.readInt32LE(0) === data.length) {
    followPromises(); // the driver may be part of a bundle
    connectDebugger(); // this takes a while, and it would otherwise delay the driver's retry
  }
  if (marker) record({ received: marker });
  if (marker || opcode === OP_COMPRESSED) observeThrows();
}

/**
 * Shows the arguments of each call of an inherited method to an observer, whose errors are ignored.
 * @param {any} object
 * @param {string} name
 * @param {(...args: any[]) => void} observer
 */
function observeCalls(object, name, observer) {
  const own = Object.getOwnPropertyDescriptor(object, name)?.value, parent = Object.getPrototypeOf(object);
  const { [name]: value } = { [name](/** @type {any[]} */ ...args) {
    try {
      Reflect.apply(observer, this, args);
    } catch { /* The finding is then missing. */ }
    return Reflect.apply(own ?? parent[name], this, args);
  } };
  Object.defineProperty(object, name, { value, writable: true, configurable: true }); // an own method stays enumerable
}

onLoad({ 'mongodb/lib/utils.js': followPromises });
observeCalls(net.Socket.prototype, 'push', noteReply);
observeCalls(Readable.prototype, 'pipe', notePipe);
observeCalls(process, 'emit', noteEvent);
