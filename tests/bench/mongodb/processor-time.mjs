// Measures a server's processor time for one request. The ticks of /proc/PID/stat are too coarse for that, so the times of its threads are added.
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** @type {Map<string, number>} The files stay open, because opening one for each of MongoDB's threads takes longer than most requests. */
const descriptors = new Map();
const buffer = Buffer.alloc(4096);

/**
 * Returns the result of `action`, or undefined if the thread or process that it reads has exited.
 * @template T
 * @param {() => T} action
 */
function unlessExited(action) {
  try {
    return action();
  } catch (error) {
    if (!['ENOENT', 'ESRCH'].includes(error.code)) throw error;
    return undefined;
  }
}

/** @param {string} file */
function read(file) {
  if (!descriptors.has(file)) descriptors.set(file, fs.openSync(file));
  return buffer.toString('latin1', 0, fs.readSync(descriptors.get(file), buffer, 0, buffer.length, 0));
}

/**
 * Returns the milliseconds that each thread of a process and of its children has run.
 * @param {number | string} pid
 * @param {Map<string, number>} times
 */
function threadTimes(pid, times = new Map()) {
  const folder = `/proc/${pid}/task`;
  for (const thread of fs.readdirSync(folder)) unlessExited(() => times.set(thread, parseInt(read(`${folder}/${thread}/schedstat`)) / 1e6));
  for (const child of unlessExited(() => read(`${folder}/${pid}/children`).match(/\d+/g)) ?? []) unlessExited(() => threadTimes(child, times));
  return times;
}

/**
 * Returns a function that returns the milliseconds of processor time that the process has used since this call.
 * @param {number} pid
 */
export function startStopwatch(pid) {
  const before = threadTimes(pid);
  return async () => {
    // The kernel updates the time of a running thread only at a tick, so the server must first become idle.
    await sleep(1);
    return [...threadTimes(pid)].reduce((sum, [thread, ms]) => sum + ms - (before.get(thread) ?? 0), 0);
  };
}
