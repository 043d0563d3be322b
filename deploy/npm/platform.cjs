// Checks that the package's program can run on this operating system.
'use strict';

/** @type {Record<string, string>} */
const names = { darwin: 'macOS', win32: 'Windows' };

/** Throws an error that names the alternative, unless the system is Linux. */
function checkPlatform() {
  if (process.platform === 'linux') return;
  throw new Error(`shardlet runs only on Linux. On ${names[process.platform] ?? process.platform}, use its Docker image instead: ` +
    '"docker run --rm -p 127.0.0.1:27017:27017 shardlet", or MongoDBContainer of @testcontainers/mongodb. ' +
    'deploy/docs/install.md in the shardlet repository explains how to build the image.');
}

/** Prints that error, and sets the exit code. */
function reportPlatform() {
  try {
    checkPlatform();
  } catch (error) {
    console.error(/** @type {Error} */ (error).message);
    process.exitCode = 1;
  }
}

module.exports = { checkPlatform, reportPlatform };
