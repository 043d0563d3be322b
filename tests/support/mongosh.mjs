// Settings for the tests that run mongosh.
import fs from 'node:fs';
import path from 'node:path';
import { newFolder } from './outcome.mjs';

/** Creates a home directory with which mongosh sends no telemetry and looks for no updates. */
export function mongoshHome() {
  const home = newFolder('home'), settings = path.join(home, '.mongodb/mongosh');
  fs.mkdirSync(settings, { recursive: true });
  fs.writeFileSync(path.join(settings, 'config'), JSON.stringify({ enableTelemetry: false, updateURL: '', snippetIndexSourceURLs: '' }));
  return home;
}
