// Observes the modules that Node.js, Jest and Vitest compile. Their loaders share nothing but the module `vm`.
'use strict';
const { readFileSync } = require('node:fs');
const Module = require('node:module');
const vm = require('node:vm');
const { keepSourceMaps } = require('./source-maps.cjs');

const PACKAGE_FILE = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)\/(.*)$/;

/** @type {Map<string, (exports: any) => void>} */
const observers = new Map();
/** @type {Set<string>} the paths of those files in their packages */
const observedPaths = new Set();
/** @type {Map<string, {code: string, lineOffset: number, map?: string}>} the code that runs under the name of a file, after any transformation */
const compiled = new Map();

/** @type {Map<string, {name?: string, version?: string}>} by the package's folder */
const manifests = new Map();

/**
 * Returns the name and the version of the package that contains a file. Both are missing for any other file.
 * @param {string} file
 */
function manifestOf(file) {
  const folder = PACKAGE_FILE.exec(file)?.[1] ?? '';
  try {
    if (folder && !manifests.has(folder)) manifests.set(folder, JSON.parse(readFileSync(`${folder}/package.json`, 'utf8')));
  } catch {
    manifests.set(folder, {});
  }
  return manifests.get(folder) ?? {};
}

/**
 * Returns the name of the package that contains a file, or '' for any other file. A package may be installed under an alias.
 * @param {string} file
 */
const packageOf = file => manifestOf(file).name ?? '';

/**
 * Calls a function with the exports of a package's file, each time that the file has been evaluated.
 * @param {Record<string, (exports: any) => void>} files by the package's name and the path in it
 */
function onLoad(files) {
  for (const [file, observer] of Object.entries(files)) {
    observers.set(file, observer);
    observedPaths.add(file.slice(file.indexOf('/') + 1));
  }
}

/**
 * Remembers the code of an application's file, and returns the observer of a package's file.
 * @param {unknown} code
 * @param {any} options the options of `vm`, or a file name
 */
function noteCode(code, options) {
  const file = typeof options === 'string' ? options : options?.filename;
  if (typeof file !== 'string' || typeof code !== 'string') return undefined;
  const inPackage = PACKAGE_FILE.exec(file)?.[2];
  if (inPackage === undefined) compiled.set(file, { code, lineOffset: options.lineOffset ?? 0 });
  return inPackage && observedPaths.has(inPackage) ? observers.get(`${packageOf(file)}/${inPackage}`) : undefined;
}

/**
 * Remembers the source map of a script that is about to run, because Vitest 5 keeps the map outside the code.
 * @param {any} context the script's global object
 * @param {any} options the options of `vm`
 */
function noteMap(context, options) {
  const script = compiled.get(options?.filename);
  if (script) script.map = context?.__vitest_worker__?.evaluatedModules?.getModuleById?.(options.filename)?.meta?.sourceMap;
}

/**
 * @param {((exports: any) => void) | undefined} observer
 * @param {any} module
 */
function notify(observer, module) {
  try {
    observer?.(module.exports);
  } catch { /* The commands of an unknown version of a package have no sites. */ }
}

/**
 * Wraps the function into which Jest compiles a module. Its first parameter is the module.
 * @param {Function} body
 * @param {(exports: any) => void} observer
 */
const observed = (body, observer) => /** @this {any} */ function (/** @type {any[]} */ ...args) {
  const result = Reflect.apply(body, this, args);
  notify(observer, args[0]);
  return result;
};

const prototype = /** @type {any} */ (Module.prototype), { _compile } = prototype;
prototype._compile = function (/** @type {any[]} */ ...args) {
  const observer = noteCode(args[0], args[1]), result = Reflect.apply(_compile, this, args);
  notify(observer, this);
  return result;
};

vm.compileFunction = new Proxy(vm.compileFunction, {
  apply(target, receiver, args) {
    const observer = noteCode(args[0], args[2]), body = Reflect.apply(target, receiver, args);
    return observer ? observed(body, observer) : body;
  },
});

vm.runInThisContext = new Proxy(vm.runInThisContext, {
  apply(target, receiver, args) {
    noteCode(args[0], args[1]);
    noteMap(globalThis, args[1]);
    return Reflect.apply(target, receiver, args);
  },
});

// Before version 30, Jest evaluates a script whose value is an object that holds the module's function.
vm.Script = new Proxy(vm.Script, {
  construct(target, args, newTarget) {
    const observer = noteCode(args[0], args[1]), script = Reflect.construct(target, args, newTarget);
    const key = 'Object.<anonymous>', { runInContext } = script;
    if (!observer && !compiled.has(args[1]?.filename)) return script;
    script.runInContext = (/** @type {any[]} */ ...context) => {
      noteMap(context[0], args[1]);
      const value = Reflect.apply(runInContext, script, context);
      if (observer && typeof value?.[key] === 'function') value[key] = observed(value[key], observer);
      return value;
    };
    return script;
  },
});

// Jest compiles ES modules with this class, which exists only under --experimental-vm-modules.
vm.SourceTextModule &&= new Proxy(vm.SourceTextModule, {
  construct(target, args, newTarget) {
    noteCode(args[0], { filename: args[1]?.identifier, lineOffset: args[1]?.lineOffset });
    return Reflect.construct(target, args, newTarget);
  },
});

// Only Node.js sees the output of a loader of ES modules, and it keeps the source maps only on request.
if (/--(experimental[-_])?loader\b/.test(`${process.execArgv} ${process.env.NODE_OPTIONS}`)) keepSourceMaps();
for (const name of ['register', 'registerHooks']) {
  const functions = /** @type {any} */ (Module);
  functions[name] &&= new Proxy(functions[name], {
    apply(target, receiver, args) {
      keepSourceMaps();
      return Reflect.apply(target, receiver, args);
    },
  });
}

Module.syncBuiltinESMExports();

module.exports = { compiled, manifestOf, onLoad, packageOf };
