// Observes through the debugger where errors are thrown. The debugger also supplies the code that a script really runs.
'use strict';
const { EventEmitter } = require('node:events');
const { compiled } = require('./loading.cjs');
const { pathOf } = require('./positions.cjs');

/**
 * The methods of a call site that the hook needs.
 * @typedef {Pick<NodeJS.CallSite, 'getFileName' | 'getLineNumber' | 'getColumnNumber' | 'getFunctionName'>} Frame
 */
/**
 * @typedef {object} Throw
 * @property {string} text describes the thrown value
 * @property {number} [id] identifies the thrown value if it is an extensible object
 * @property {Frame[]} frames
 * @property {string} [emitter] the class of an object that has emitted the error without a listener
 * @property {object} [source] that object
 */

const WINDOW_NS = 500_000_000n, KEPT_THROWS = 200;
const ID = 'shardlet.thrown', REVEAL = 'shardlet.reveal'; // the keys of global symbols
const now = process.hrtime.bigint; // tests may replace the clocks

/** @type {import('node:inspector').Session | undefined} */
let session;
let observedUntil = 0n;
/** @type {Map<string, string>} the name of each script, by its id */
const names = new Map();
/** @type {Map<string, {scriptId: string, startLine: number, startColumn: number}>} by name */
const scripts = new Map();
/** @type {Throw[]} */
const throws = [];
let lastId = 0;
/** @type {object | undefined} */
let lastEmitter;

/**
 * Returns the name that a script has in call sites. The debugger turns each path into a URL.
 * @param {string} url
 */
const nameOf = url => (compiled.has(pathOf(url)) ? pathOf(url) : url);

/**
 * @param {Pick<import('node:inspector').Debugger.CallFrame, 'location' | 'functionName'>} frame
 * @returns {Frame}
 */
const frameOf = ({ location, functionName }) => ({
  getFileName: () => nameOf(names.get(location.scriptId) ?? ''),
  getLineNumber: () => location.lineNumber + 1,
  getColumnNumber: () => (location.columnNumber ?? 0) + 1,
  getFunctionName: () => functionName,
});

/**
 * Sends a command to the debugger. The session is in the same thread, so the reply arrives at once.
 * @param {string} method
 * @param {object} parameters
 * @returns {any} the reply, or undefined after an error
 */
function ask(method, parameters) {
  let reply;
  connectDebugger().post(method, parameters, (_, result) => { reply = result; });
  return reply;
}

/**
 * Gives a thrown object a hidden id, and returns it. The debugger cannot pass an object from Jest's context to this module.
 * @param {import('node:inspector').Runtime.RemoteObject} value
 * @returns {number | undefined}
 */
function identify({ objectId, subtype }) {
  if (!objectId || subtype === 'proxy') return undefined;
  const functionDeclaration = `function (value) { const key = Symbol.for('${ID}'); Reflect.defineProperty(this, key, { value }); return this[key]; }`;
  return ask('Runtime.callFunctionOn', { objectId, functionDeclaration, arguments: [{ value: ++lastId }], silent: true })?.result.value;
}

// All contexts share this prototype, so the debugger can pass any emitter to this module.
Object.defineProperty(EventEmitter.prototype, Symbol.for(REVEAL), { value() { lastEmitter = this; } });

/**
 * Returns the emitter that has an id of the debugger.
 * @param {string | undefined} objectId
 * @returns {object | undefined}
 */
function emitterOf(objectId) {
  lastEmitter = undefined;
  ask('Runtime.callFunctionOn', { objectId, functionDeclaration: `function () { this[Symbol.for('${REVEAL}')](); }`, silent: true });
  return lastEmitter;
}

/**
 * The session is in the same thread, so the program continues when this function returns. The first exception after the
 * period ends the observation of caught exceptions, because a timer would be visible to the tests.
 * @param {import('node:inspector').Debugger.PausedEventDataType} pause
 */
function notePause({ data, callFrames }) {
  const value = /** @type {any} */ (data), [top] = callFrames;
  const emits = top?.functionName === 'emit' && names.get(top.location.scriptId) === 'node:events';
  const event = emits ? { emitter: top.this.className, source: emitterOf(top.this.objectId) } : {};
  if (value) throws.push({ text: String(value.description ?? value.value), id: identify(value), frames: callFrames.map(frameOf), ...event });
  if (throws.length > KEPT_THROWS) throws.shift();
  if (now() > observedUntil) session?.post('Debugger.setPauseOnExceptions', { state: 'uncaught' });
}

function connectDebugger() {
  if (session) return session;
  session = new (require('node:inspector').Session)();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params: { scriptId, url, startLine, startColumn } }) => {
    names.set(scriptId, url);
    scripts.set(url, { scriptId, startLine, startColumn });
  });
  session.on('Debugger.paused', ({ params }) => notePause(params));
  session.post('Debugger.enable');
  return session;
}

/** Records the exceptions of the next half second. Each one then takes about a millisecond. */
function observeThrows() {
  connectDebugger().post('Debugger.setPauseOnExceptions', { state: 'all' });
  observedUntil = now() + WINDOW_NS;
}

/** Records the exceptions that no caller catches. */
function observeUncaughtThrows() {
  connectDebugger().post('Debugger.setPauseOnExceptions', { state: 'uncaught' });
}

/**
 * Returns the recorded throws of an error and of its parts, the latest first. Descriptions alone would not suffice, because
 * some assertion libraries compute their messages late.
 * @param {unknown[]} values the error, followed by the values that it contains; none may be a proxy
 * @param {string | undefined} label a string in the description of each related error
 */
function throwsOf(values, label) {
  /** @type {(value: unknown, key: PropertyKey) => any} */
  const own = (value, key) => Object.getOwnPropertyDescriptor(Object(value), key)?.value;
  const ids = new Set(values.map(value => own(value, Symbol.for(ID)))), [error] = values;
  const message = typeof error === 'string' ? error : own(error, 'message');
  return throws.filter(({ id, text }) => (label && text.includes(label)) || (id ? ids.has(id) : message && text.includes(message))).reverse();
}

/**
 * Returns the code of a frame's script after any transformation, and the frame's offset in it.
 * @param {Frame} frame
 */
function codeAt(frame) {
  const name = frame.getFileName() ?? '';
  connectDebugger(); // reports the scripts
  const script = scripts.get(name) ?? scripts.get(require('node:url').pathToFileURL(name).href) ?? scripts.get(`file://${name}`);
  if (!script) return undefined;
  const code = ask('Debugger.getScriptSource', { scriptId: script.scriptId })?.scriptSource ?? '';
  let offset = 0;
  const line = (frame.getLineNumber() ?? 1) - 1 - script.startLine;
  for (let i = 0; i < line; i++) offset = code.indexOf('\n', offset) + 1;
  return { code, offset: offset + (frame.getColumnNumber() ?? 1) - 1 - (line ? 0 : script.startColumn) };
}

module.exports = { codeAt, connectDebugger, observeThrows, observeUncaughtThrows, throwsOf };
