// Marks the phases of `node --test` and Mocha for `pseudo-cluster explore`. Each Node.js process of the command loads this file at its start.
const { createHook } = require("async_hooks");
const { appendFileSync } = require("fs");
const Module = require("module");

let inTest = false;

/** Marks the start of a test or of a hook. A test lasts until the next of them starts.
 * @param {boolean} isTest */
function begin(isTest) {
  try {
    appendFileSync(process.env.PSEUDO_CLUSTER_MARKS ?? "", (inTest ? "teardown\n" : "") + (isTest ? "test\n" : "setup\n"));
  } catch {
    // The summary reports a test without marks.
  }
  inTest = isTest;
}

process.on("exit", () => inTest && begin(false));

/** node:test runs the function of each test and each hook in the scope of an AsyncResource.
 * @param {any} resource */
function markScopes(resource) {
  const { runInAsyncScope } = resource;
  if (typeof runInAsyncScope !== "function") return;

  resource.runInAsyncScope = function (/** @type {any[]} */ ...args) {
    const kind = this.fn === args[0] && this.constructor.name;
    if ((kind === "Test" && this.parent) || kind === "TestHook") begin(kind === "Test");
    return runInAsyncScope.apply(this, args);
  };
}

// Each test has its own runInAsyncScope().
createHook({ trackPromises: false, init: (_id, type, _trigger, resource) => type === "Test" && markScopes(resource) }).enable();

// Mocha runs them with Runnable.run(), and its main module exports that class. Any other structure stays unchanged, and the summary reports a test without
// marks.
const modules = /** @type {any} */ (Module.prototype), { load } = modules;
modules.load = function (/** @type {any[]} */ ...args) {
  const loaded = load.apply(this, args);
  const runnable = /\/mocha\/lib\/mocha\.c?js$/.test(args[0]) && this.exports?.Runnable?.prototype, run = runnable?.run;
  if (typeof run !== "function") return loaded;

  runnable.run = function (/** @type {any[]} */ ...rest) {
    begin(this.type === "test");
    return run.apply(this, rest);
  };
  return loaded;
};
