// Observes the uncaught errors in every run of `shardlet test --errors`, and lists them as common/workload/error_journal.h specifies.
// The hook installs no listener and suppresses nothing, so the test runner behaves as usual.
'use strict';
const { closeSync, openSync, writeSync } = require('node:fs');
const path = require('node:path');

/**
 * @callback Observer
 * @param {unknown} error
 * @param {any} detail the promise of a rejection, or the origin of an exception
 * @returns {void}
 */

const STACK_LINE = /^ +at (?:.*? \()?((?:file:\/\/)?\/.*):(\d+):(\d+)\)?$/, SIGNATURE_FRAMES = 2;
const journal = path.join(__dirname, 'errors.journal'), { stringify } = JSON;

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

/**
 * Shows the arguments of each call of a method to an observer, whose errors are ignored. The method may be inherited.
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

/**
 * Returns the name of a thrown value's class.
 * @param {any} error
 */
const classOf = error => String(error?.name ?? error?.constructor?.name ?? 'value');

/**
 * Returns the frames in an error's own stack, without those of the runtime and of the hook. Its message may quote another stack.
 * @param {any} error
 * @returns {string[][]} the path or URL, the line and the column of each frame
 */
const stackOf = error => String(error?.stack).replace(error?.message, '').split('\n').filter(line => !line.includes(__dirname))
  .map(line => STACK_LINE.exec(line)?.slice(1) ?? []).filter(parts => parts.length);

/**
 * Returns a string that is equal if the same code throws the same kind of error in another run. Messages often contain ids.
 * @param {any} error
 */
const signatureOf = error => [classOf(error), ...stackOf(error).slice(0, SIGNATURE_FRAMES)].join(' ');

/** @type {Observer} */
let observer = error => record({ uncaught: signatureOf(error) });

/**
 * Passes the uncaught errors to a function instead of listing them.
 * @param {Observer} replacement
 */
function onUncaught(replacement) {
  observer = replacement;
}

observeCalls(process, 'emit', (name, error, detail) => {
  if (name === 'unhandledRejection' || name === 'uncaughtExceptionMonitor') observer(error, detail);
});

module.exports = { classOf, observeCalls, onUncaught, record, signatureOf, stackOf };
