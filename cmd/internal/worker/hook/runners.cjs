// Follows the test runner of this process: it finds out which test is running, adds its name to the test's requests,
// and records the results. Each function below handles one runner, and returns a function that gives the running
// test as {test, attempt, setup}.
const { createHook, executionAsyncResource } = require("node:async_hooks");
const diagnostics = require("node:diagnostics_channel");
const fs = require("node:fs");
const path = require("node:path");
const vm = require("node:vm");
const { isMainThread } = require("node:worker_threads");

const { afterImport, afterRequire } = require("./loader.cjs");
const { uniqueName, vitestTest } = require("./runtime.cjs");

const REPORTER = path.join(__dirname, "reporter.mjs");
const script = isMainThread ? process.argv[1] ?? "" : "";
const given = (pattern) => process.argv.slice(2).some((arg) => pattern.test(arg));

function addArguments(args) {
  process.argv.splice(process.argv.includes("--") ? process.argv.indexOf("--") : process.argv.length, 0, ...args);
}

// wrapHandlers finds the handlers in the project's modules, for a runner that leaves the loading to Node.js.
function wrapHandlers({ wrapExports }) {
  const files = /^(?!.*node_modules)|[/\\]hono[/\\]dist[/\\].*\b(hono|tiny|quick)\.js$/;
  afterRequire(files, wrapExports);
  afterImport(files, wrapExports);
}

function followVitest({ modules, stacks }) {
  // The main process must run once, in the same order every time, and report to hearsay.
  if (/[/\\]vitest(\.mjs)?$/.test(script) && !["list", "bench", "init"].includes(process.argv[2])) {
    // Tests fail on purpose in these runs, so GitHub must not hear of them. --reporter overrides the configuration.
    for (let i = process.argv.length - 1; i >= 2; i--) {
      if (process.argv[i] === "--reporter=github-actions") process.argv.splice(i, 1);
      else if (process.argv[i] === "--reporter" && process.argv[i + 1] === "github-actions") process.argv.splice(i, 2);
    }
    if (!given(/^--reporter/)) addArguments(["--reporter=default"]);
    addArguments([`--reporter=${REPORTER}`]);
    if (!given(/^--(no-)?cache/)) addArguments(["--no-cache"]);
    if (!given(/^(--)?run$/)) addArguments(["--run"]);
  }
  const evaluate = vm.runInThisContext;
  vm.runInThisContext = (code, options) => {
    if (!globalThis.__vitest_worker__) return evaluate(code, options);
    stacks.addCompiled(options?.filename, code, 0); // Vitest passes a columnOffset for its prelude.
    return modules.wrapCompiled(code, evaluate(code, options));
  };
  return () => vitestTest(uniqueName);
}

// Jest runs each file in a context of its own, and loads modules itself.
function followJest({ withAttach }) {
  if (/[/\\]jest(\.js)?$/.test(script)) {
    addArguments([`--reporters=${REPORTER}`, ...(given(/^--reporters/) ? [] : ["--reporters=default"])]);
  }
  const { readFileSync } = fs;
  const { createContext } = vm;
  fs.readFileSync = (file, ...rest) => withAttach(file, readFileSync(file, ...rest));
  // The newest context may be one that a test has created.
  let newest, previous;
  const stateOf = (context) => context?.[Symbol.for("$$jest-matchers-object")]?.state;
  vm.createContext = (...args) => {
    if (stateOf(newest)) previous = newest;
    newest = createContext(...args);
    if (args.length === 0) newest.hearsay = globalThis.hearsay; // Jest 30 passes an object, and copies the globals itself.
    return newest;
  };
  return () => {
    const { testPath, currentTestName } = stateOf(newest) ?? stateOf(previous) ?? {};
    return testPath && { test: currentTestName ? `${testPath} > ${currentTestName}` : testPath, setup: !currentTestName };
  };
}

function followMocha({ record, modules }) {
  wrapHandlers(modules);
  let running;
  const groupName = (suite) => (suite.root ? "" : `${groupName(suite.parent)} > ${suite.title}`);
  const nameOf = (task) => {
    const siblings = task.parent.tests.map((test) => ({ name: test.title, test }));
    const own = siblings.find(({ test }) => test === task);
    return `${task.file ?? ""}${groupName(task.parent)} > ${own ? uniqueName(own, siblings) : task.title}`;
  };
  afterRequire(/[/\\]mocha[/\\]lib[/\\]runner\.c?js$/, (exports) => {
    const { prototype } = exports.Runner ?? exports;
    const { emit } = prototype;
    prototype.emit = function (event, task, error, ...more) {
      if (event === "test") running = { test: nameOf(task), attempt: task.currentRetry() };
      if (event === "hook" && running) running.setup = true;
      if (event === "hook end" && running) running.setup = false;
      if (event === "suite" || event === "suite end") running = task.file ? { test: task.file + groupName(task), setup: true } : undefined;
      if (event === "pass" || event === "fail") record({ result: { test: nameOf(task), state: `${event}ed`, error: error?.message } });
      return emit.call(this, event, task, error, ...more);
    };
  });
  return () => running;
}

// node:test does not export the running test, but each test is an async resource.
function followNodeTest({ record, modules }) {
  wrapHandlers(modules);
  const tests = [];
  const running = new WeakMap();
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
      const failedByOthers = /subtestsFailed|cancelledByParent/.test(test.error?.failureType);
      const skipped = test.skipped || test.isTodo || test.filtered || failedByOthers;
      const error = test.error?.cause ?? test.error;
      const verdict = test.passed ? "passed" : "failed";
      const state = skipped ? "skipped" : verdict;
      record({ result: { test: nameOf(test), state, error: error && String(error.message ?? error) } });
    }
  });
  return () => {
    const test = running.get(executionAsyncResource());
    return test && { test: nameOf(test), setup: !isTest(test) };
  };
}

// chooseFollower recognizes the test runner by the main script of this process.
function chooseFollower() {
  if (/[/\\](jest(\.js)?$|jest-worker[/\\])/.test(script)) return followJest;
  if (/[/\\](_?mocha(\.js)?$|mocha[/\\]lib[/\\])/.test(script)) return followMocha;
  if (/node_modules[/\\](\.bin[/\\]playwright$|@?playwright[/\\])/.test(script)) return require("./playwright.cjs").follow;
  // An async hook slows promises down, so it stays out of npm, wrangler and other tools.
  if (/\.[cm]?[jt]sx?$/.test(script) && !script.includes("node_modules")) return followNodeTest;
  return followVitest;
}

// follow returns the function that gives the running test.
exports.follow = (hook) => {
  process[Symbol.for("hearsay.reporter")] = { record: hook.record, recordViteScripts: hook.recordViteScripts, uniqueName };
  const follower = chooseFollower();
  const currentTest = follower({ ...hook, headersFor });

  // headersFor returns the headers that name the running test, if there is one and the host is this machine.
  function headersFor(host) {
    const running = currentTest();
    if (!running || !/^(localhost|127\.0\.0\.1|0\.0\.0\.0|\[?::1?\]?)$/.test(host)) return undefined;
    const headers = { "Hearsay-Test": encodeURIComponent(Buffer.from(running.test).toString()) };
    return running.attempt ? { ...headers, "Hearsay-Attempt": String(running.attempt) } : headers;
  }

  // This reaches fetch, and also the copies of undici in wrangler and Miniflare.
  diagnostics.subscribe("undici:request:create", ({ request }) => {
    if (/hearsay-test/i.test(request.headers)) return;
    const host = /^https?:\/\/(.*):\d+/.exec(request.origin)?.[1];
    for (const [name, value] of Object.entries(headersFor(host) ?? {})) request.addHeader(name, value);
  });
  return currentTest;
};
