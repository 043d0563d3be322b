// Observes through the debugger where errors are thrown. The debugger also supplies the code that a script really runs.
'use strict';
const { compiled } = require('./loading.cjs');
const { pathOf } = require('./positions.cjs');

/**
 * The methods of a call site that the hook needs.
 * @typedef {Pick<NodeJS.CallSite, 'getFileName' | 'getLineNumber' | 'getColumnNumber' | 'getFunctionName'>} Frame
 */
/**
 * @typedef {object} Throw
 * @property {string} text describes the thrown value
 * @property {Frame[]} frames
 * @property {string} [emitter] the class of an object that has emitted the error without a listener
 */

const WINDOW_NS = 500_000_000n, KEPT_THROWS = 200;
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

/**
 * Returns the name that a script has in call sites. The debugger turns each path into a URL.
 * @param {string} url
 */
const nameOf = url => (compiled.has(pathOf(url)) ? pathOf(url) : url);

/**
 * @param {import('node:inspector').Debugger.CallFrame} frame
 * @returns {Frame}
 */
const frameOf = ({ location, functionName }) => ({
  getFileName: () => nameOf(names.get(location.scriptId) ?? ''),
  getLineNumber: () => location.lineNumber + 1,
  getColumnNumber: () => (location.columnNumber ?? 0) + 1,
  getFunctionName: () => functionName,
});

/**
 * The session is in the same thread, so the program continues when this function returns. The first exception after the
 * period ends the observation, because a timer would be visible to the tests.
 * @param {import('node:inspector').Debugger.PausedEventDataType} pause
 */
function notePause({ data, callFrames }) {
  const value = /** @type {any} */ (data), [top] = callFrames;
  const emits = top?.functionName === 'emit' && names.get(top.location.scriptId) === 'node:events';
  if (value) throws.push({ text: String(value.description ?? value.value), frames: callFrames.map(frameOf), emitter: emits ? top.this.className : undefined });
  if (throws.length > KEPT_THROWS) throws.shift();
  if (now() > observedUntil) session?.post('Debugger.setPauseOnExceptions', { state: 'none' });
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

/**
 * Returns the recorded throws whose description contains one of the texts, the latest first.
 * @param {string[]} texts
 */
const throwsWith = texts => throws.filter(each => texts.some(text => text && each.text.includes(text))).reverse();

/**
 * Returns the code of a frame's script after any transformation, and the frame's offset in it.
 * @param {Frame} frame
 */
function codeAt(frame) {
  const name = frame.getFileName() ?? '', debug = connectDebugger();
  const script = scripts.get(name) ?? scripts.get(require('node:url').pathToFileURL(name).href) ?? scripts.get(`file://${name}`);
  let code = '', offset = 0;
  if (!script) return undefined;
  debug.post('Debugger.getScriptSource', { scriptId: script.scriptId }, (_, result) => { code = result?.scriptSource ?? ''; });
  const line = (frame.getLineNumber() ?? 1) - 1 - script.startLine;
  for (let i = 0; i < line; i++) offset = code.indexOf('\n', offset) + 1;
  return { code, offset: offset + (frame.getColumnNumber() ?? 1) - 1 - (line ? 0 : script.startColumn) };
}

module.exports = { codeAt, connectDebugger, observeThrows, throwsWith };
