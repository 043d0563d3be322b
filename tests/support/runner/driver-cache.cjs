// The runner preloads this file into each JavaScript test. It loads the driver's 160 files from one cache of their compiled
// code, which halves the time of that import. Programs that a test starts load the driver in the ordinary way.
const fs = require('node:fs');
const Module = /** @type {any} */ (require('node:module'));
const path = require('node:path');
const v8 = require('node:v8');
const vm = require('node:vm');

/** @typedef {{source: string, targets: Record<string, string>, code?: Buffer}} Entry `targets` has the results of require.resolve() */

// `npm ci` removes this file together with the packages. The entries have absolute paths, so a copied checkout needs another file.
const packages = path.resolve(__dirname, '../../node_modules');
const cacheFile = path.join(packages, `.driver-${v8.cachedDataVersionTag()}-${encodeURIComponent(packages).slice(-150)}`);
const driver = require.resolve('mongodb'), loadNormally = Module._extensions['.js'];

/** The cached files, while the driver is being loaded. @type {Record<string, Entry> | undefined} */
let entries;
/** The scripts that had no compiled code. @type {Map<Entry, vm.Script>} */
const compiled = new Map();

/** @param {any} module @param {string} file @param {Record<string, Entry>} cache */
function loadCached(module, file, cache) {
  const entry = cache[file] ??= { source: Module.wrap(fs.readFileSync(file, 'utf8')), targets: {} };
  if (/\bimport\(/.test(entry.source)) return loadNormally(module, file); // a vm.Script cannot import
  const script = new vm.Script(entry.source, { filename: file, cachedData: entry.code });
  if (!entry.code) compiled.set(entry, script);
  /** @param {string} name */
  const requireFast = name => {
    const target = entry.targets[name] ??= Module._resolveFilename(name, module);
    if (!cache[target]) return module.require(target);
    if (!require.cache[target]) (require.cache[target] = new Module(target, module)).load(target);
    return require.cache[target]?.exports;
  };
  script.runInThisContext().call(module.exports, module.exports, requireFast, module, file, path.dirname(file));
}

/** Saves the code after the files have run, so that it includes the functions that they have called. */
function save() {
  for (const [entry, script] of compiled) entry.code = script.createCachedData();
  fs.writeFileSync(`${cacheFile}.${process.pid}`, v8.serialize(entries));
  fs.renameSync(`${cacheFile}.${process.pid}`, cacheFile);
}

Module._extensions['.js'] = (/** @type {any} */ module, /** @type {string} */ file) => {
  if (entries) return loadCached(module, file, entries);
  if (file !== driver) return loadNormally(module, file);
  const exists = fs.existsSync(cacheFile);
  loadCached(module, file, entries = exists ? v8.deserialize(fs.readFileSync(cacheFile)) : {});
  if (!exists) save();
  entries = undefined;
};
