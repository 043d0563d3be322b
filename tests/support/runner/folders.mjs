// The jobs' temporary directories. A directory in memory saves the processor time of the daemons' writes and syncs.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

// Both prefixes give paths of the same length, because the path of a launcher's control socket is limited.
const DISK_PREFIX = 'shardlet-job.', MEMORY_PREFIX = 'shardjob.';
// The reserve includes the 500 MB that a query must leave free if it spills to disk. Large jobs store about half of JOB_BYTES.
const RESERVE_BYTES = 2 ** 30, JOB_BYTES = 2 ** 28;
const ABANDONED_MS = 3600e3; // exceeds the time limit of every job

/** Creates a job's directory on disk, or in `memory` if that is given. @param {string} [memory] */
export function makeFolder(memory) {
  const folder = fs.mkdtempSync(memory ? path.join(memory, MEMORY_PREFIX) : path.join(os.tmpdir(), DISK_PREFIX));
  fs.chmodSync(folder, 0o755); // some tests run a daemon as another user
  return folder;
}

/** Moves a job's directory to disk if it is in memory. Returns the path that has the files afterwards. @param {string} folder */
export function keepFolder(folder) {
  if (!path.basename(folder).startsWith(MEMORY_PREFIX)) return folder;
  const kept = makeFolder();
  // Unlike fs.cpSync(), mv copies sockets, pipes and sparse files. It removes nothing from the source until the copy is complete.
  const { status } = spawnSync('mv', ['-T', folder, kept]);
  if (status === 0 || !fs.existsSync(path.join(folder, 'output.txt'))) return kept;
  spawnSync('rm', ['-rf', kept]);
  return folder;
}

/** Removes the directories that a killed runner has left in memory. @param {string} memory */
function removeAbandoned(memory) {
  for (const name of fs.readdirSync(memory).filter(entry => entry.startsWith(MEMORY_PREFIX))) {
    const folder = path.join(memory, name), about = fs.lstatSync(folder, { throwIfNoEntry: false });
    if (about && about.uid === process.getuid?.() && Date.now() - about.mtimeMs > ABANDONED_MS) fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** Throws if the file system is read-only or forbids programs, which some tests write. @param {string} memory */
function checkPrograms(memory) {
  const folder = makeFolder(memory), program = path.join(folder, 'program');
  try {
    fs.writeFileSync(program, '', { mode: 0o700 });
    fs.accessSync(program, fs.constants.X_OK);
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

/**
 * Prepares a file system in memory for a number of concurrent jobs. Returns its path, or undefined if they must use the disk.
 * @param {number} jobs @param {string} memory
 */
export function prepareMemory(jobs, memory = '/dev/shm') {
  try {
    removeAbandoned(memory);
    checkPrograms(memory);
    const { bavail, bsize } = fs.statfsSync(memory);
    // availableMemory() observes a container's limit. Half of the memory is left to the jobs' processes.
    const bytes = Math.min(bavail * bsize, os.freemem() / 2, process.availableMemory() / 2);
    return bytes >= RESERVE_BYTES + jobs * JOB_BYTES ? fs.realpathSync(memory) : undefined;
  } catch {
    return undefined;
  }
}
