// Follows the test runner of this process: it finds out which test is running, adds its name to the test's requests,
// and records the results. Each function below handles one runner, and returns a function that gives the running
// test as {test, attempt, setup}.
const { createHook, executionAsyncResource } = require("node:async_hooks");
const diagnostics = require("node:diagnostics_channel");
const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");
const vm = require("node:vm");
const { isMainThread } = require("node:worker_threads");

const { uniqueName, vitestTest } = require("./runtime.cjs");

const REPORTER = path.join(__dirname, "reporter.mjs");
const script = isMainThread ? process.argv[1] ?? "" : "";
const given = (pattern) => process.argv.slice(2).some((arg) => pattern.test(arg));
const addArguments = (args) => process.argv.splice(process.argv.includes("--") ? process.argv.indexOf("--") : process.argv.length, 0, ...args);

function followVitest({ runtime }) {
  // The main process must run once, in the same order every time, and report to hearsay.
  if (/[/\\]vitest(\.mjs)?$/.test(script) && !["list", "bench", "init"].includes(process.argv[2])) {
    addArguments([`--reporter=${REPORTER}`]);
    if (!given(/^--reporter/)) addArguments(["--reporter=default"]);
    if (!given(/^--(no-)?cache/)) addArguments(["--no-cache"]);
    if (!given(/^(--)?run$/)) addArguments(["--run"]);
  }
  const evaluate = vm.runInThisContext;
  vm.runInThisContext = (code, ...rest) => (globalThis.__vitest_worker__ ? runtime.wrapModule(code, evaluate(code, ...rest)) : evaluate(code, ...rest));
  return () => vitestTest(uniqueName);
}

// Jest runs each file in a context of its own, and loads modules itself.
function followJest({ withAttach }) {
  if (/[/\\]jest(\.js)?$/.test(script)) addArguments([`--reporters=${REPORTER}`, ...(given(/^--reporters/) ? [] : ["--reporters=default"])]);
  const { readFileSync } = fs, { createContext } = vm;
  fs.readFileSync = (file, ...rest) => withAttach(file, readFileSync(file, ...rest));
  const contexts = [];
  vm.createContext = (...args) => {
    const context = createContext(...args);
    if (args.length === 0) contexts[0] = Object.assign(context, { hearsay: globalThis.hearsay });
    return context;
  };
  return () => {
    const { testPath, currentTestName } = contexts[0]?.[Symbol.for("$$jest-matchers-object")]?.state ?? {};
    return testPath && { test: currentTestName ? `${testPath} > ${currentTestName}` : testPath, setup: !currentTestName };
  };
}

function followMocha({ record }) {
  let running;
  const groupName = (suite) => (suite.root ? "" : `${groupName(suite.parent)} > ${suite.title}`);
  const nameOf = (task) => {
    const siblings = task.parent.tests.map((test) => ({ name: test.title, test }));
    const own = siblings.find(({ test }) => test === task);
    return `${task.file ?? ""}${groupName(task.parent)} > ${own ? uniqueName(own, siblings) : task.title}`;
  };
  const compile = Module.prototype._compile;
  Module.prototype._compile = function (code, file, ...rest) {
    const result = compile.call(this, code, file, ...rest);
    if (!/[/\\]mocha[/\\]lib[/\\]runner\.c?js$/.test(file)) return result;
    const { prototype } = this.exports.Runner ?? this.exports, { emit } = prototype;
    prototype.emit = function (event, task, error, ...more) {
      if (event === "test") running = { test: nameOf(task), attempt: task.currentRetry() };
      if (event === "hook" && running) running.setup = true;
      if (event === "hook end" && running) running.setup = false;
      if (event === "suite" || event === "suite end") running = task.file ? { test: task.file + groupName(task), setup: true } : undefined;
      if (event === "pass" || event === "fail") record({ result: { test: nameOf(task), state: event === "pass" ? "passed" : "failed", error: error?.message } });
      return emit.call(this, event, task, error, ...more);
    };
    return result;
  };
  return () => running;
}

// node:test does not export the running test, but each test is an async resource.
function followNodeTest({ record }) {
  const tests = [], running = new WeakMap();
  createHook({
    init(id, type, trigger, resource) {
      if (type === "Test") tests.push(resource);
      const test = type === "Test" ? resource : running.get(executionAsyncResource());
      if (test) running.set(resource, test);
    },
  }).enable();
  const isTest = (test) => test.parent && test.constructor.name === "Test"; // and not a hook, a group or a file
  const nameOf = (test) => {
    if (test?.constructor.name === "TestHook") return nameOf(test.parent ?? test.parentTest);
    return test?.parent ? `${nameOf(test.parent)} > ${uniqueName(test, test.parent.subtests)}` : script;
  };
  process.on("exit", () => {
    for (const test of tests.filter(isTest)) {
      const idle = test.skipped || test.isTodo || test.filtered || /subtestsFailed|cancelledByParent/.test(test.error?.failureType);
      const error = test.error?.cause ?? test.error;
      record({ result: { test: nameOf(test), state: idle ? "skipped" : test.passed ? "passed" : "failed", error: error && String(error.message ?? error) } });
    }
  });
  return () => {
    const test = running.get(executionAsyncResource());
    return test && { test: nameOf(test), setup: !isTest(test) };
  };
}

// follow returns the function that gives the running test.
exports.follow = (hook) => {
  process[Symbol.for("hearsay.reporter")] = { record: hook.record, uniqueName };
  let follower = followVitest;
  if (/[/\\](jest(\.js)?$|jest-worker[/\\])/.test(script)) follower = followJest;
  else if (/[/\\](_?mocha(\.js)?$|mocha[/\\]lib[/\\])/.test(script)) follower = followMocha;
  // An async hook slows promises down, so it stays out of npm, wrangler and other tools.
  else if (/\.[cm]?[jt]sx?$/.test(script) && !script.includes("node_modules")) follower = followNodeTest;
  const currentTest = follower(hook);

  // This reaches fetch, and also the copies of undici in wrangler and Miniflare.
  diagnostics.subscribe("undici:request:create", ({ request }) => {
    const running = currentTest();
    if (!running || !/^https?:\/\/(localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):/.test(request.origin) || /hearsay-test/i.test(request.headers)) return;
    request.addHeader("Hearsay-Test", encodeURIComponent(Buffer.from(running.test).toString()));
    if (running.attempt) request.addHeader("Hearsay-Attempt", String(running.attempt));
  });
  return currentTest;
};
