// Provides the Node.js driver 6.21 for the clients with timeoutMS, because the driver 7.9 ignores that option.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const modified = file => fs.statSync(path.join(import.meta.dirname, file), { throwIfNoEntry: false })?.mtimeMs ?? 0;

// npm writes .package-lock.json last, so an installation without that file was interrupted.
if (modified('node_modules/.package-lock.json') < modified('package-lock.json')) {
  const options = ['--omit=optional', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  execFileSync('npm', ['ci', ...options], { cwd: import.meta.dirname, stdio: 'inherit' });
}

export const { MongoClient } = await import('mongodb');
