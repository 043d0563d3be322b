// Rewrites package.json and its lock file in the current directory, so that `npm ci` downloads less.
//
//   node prepare-lock.cjs NODE_PACKAGE REGISTRY
//
// The lock file has Node.js for each processor, and only NODE_PACKAGE is kept. It has no URLs, so that it works with any
// registry. Without a URL, npm would download the list of all versions of each package. npm still verifies the checksums.
const fs = require('node:fs');

const [nodePackage, registry] = process.argv.slice(2);
/** @type {{ dependencies: Record<string, string> }} */
const manifest = JSON.parse(fs.readFileSync('package.json', 'utf8'));
/** @type {{ packages: Record<string, { name?: string, version: string, resolved?: string, dependencies?: object }> }} */
const lock = JSON.parse(fs.readFileSync('package-lock.json', 'utf8'));

for (const [path, entry] of Object.entries(lock.packages)) {
  const name = entry.name ?? path.replace(/.*node_modules\//, '');
  if (name.startsWith('node-linux-') && name !== nodePackage) {
    delete lock.packages[path];
    delete manifest.dependencies[name];
  } else if (path) {
    entry.resolved = `${registry.replace(/\/$/, '')}/${name}/-/${name.replace(/.*\//, '')}-${entry.version}.tgz`;
  }
}
lock.packages[''].dependencies = manifest.dependencies;

fs.writeFileSync('package.json', JSON.stringify(manifest));
fs.writeFileSync('package-lock.json', JSON.stringify(lock));
