// Node.js loads this file before every script of the user's command. It edits the configuration that Miniflare
// gives to workerd, so that KV bindings lead to hearsay's gateway and runtime.cjs runs before each Worker. Under a
// test runner, it also adds the name of the running test to each request, and records the results of the tests.
const { AsyncLocalStorage, createHook, executionAsyncResource } = require("node:async_hooks");
const { createHash, randomBytes } = require("node:crypto");
const diagnostics = require("node:diagnostics_channel");
const fs = require("node:fs");
const http = require("node:http");
const Module = require("node:module");
const path = require("node:path");
const vm = require("node:vm");
const { isMainThread } = require("node:worker_threads");

const { attachToWorkerd, createRuntime, lastRequest, uniqueName, vitestTest } = require("./runtime.cjs");
const settings = require("./settings.json");

const { appendFileSync } = fs; // tests may mock the module later
const newInstance = () => randomBytes(6).toString("hex");

// record appends a hook.Event to the file that hearsay reads.
function record(event) {
  try {
    appendFileSync(path.join(__dirname, "events.jsonl"), JSON.stringify(event) + "\n");
  } catch (error) {
    if (error.code !== "ENOENT") throw error; // otherwise this process has outlived hearsay
  }
}

function fail(reason) {
  record({ failure: reason });
  throw new Error(`hearsay: ${reason}`);
}

// ---- The configuration of workerd

const USER = "core:user:", VITEST_EVAL = "__VITEST_POOL_WORKERS_UNSAFE_EVAL";
const namespaceNames = new Set(), storages = new Set();

// The files of Workers Sites are not the Worker's data.
const isKV = (binding) => binding.kvNamespace && !binding.name.endsWith("__STATIC_CONTENT");
// wrangler, the Vite plugin and the Vitest pool run Workers of their own beside those of the user.
const isUserWorker = ({ name, worker }) => worker && name.startsWith(USER) && !/^(\w*ProxyWorker|__.*|vitest-pool-workers.abort-all)$/.test(name.slice(USER.length));

// namespaceID finds the id in the props (Miniflare 5, and late versions of 4) or in the name of the service.
function namespaceID({ name, kvNamespace }) {
  const props = JSON.parse(kvNamespace.props?.json ?? "{}");
  return (props.userProps ?? props).MINIFLARE_NAMESPACE ?? /^kv:ns:(?!entry$|remote)(.+)$/.exec(kvNamespace.name)?.[1] ?? name.split(":").pop();
}

function rewrite(config, version) {
  const workers = config.services.filter(isUserWorker);
  const bound = workers.flatMap((s) => s.worker.bindings?.filter(isKV) ?? []);
  if (!config.services.some((s) => s.name.startsWith(USER))) fail(`the configuration of Miniflare ${version} has a form that hearsay does not know`);
  if (workers.length === 0) return config;
  record({ miniflare: version, namespaces: Object.fromEntries(bound.map((b) => [b.name, namespaceID(b)])) });
  for (const binding of bound) namespaceNames.add(binding.name);

  // Two instances of Miniflare share their data exactly if they share this directory.
  const storage = config.services.find((s) => s.name === "kv:storage")?.disk.path ?? "";
  if (bound.length > 0) storages.add(storage);
  const gateways = new Map();
  const redirect = (binding) => {
    if (!isKV(binding)) return binding;
    const id = namespaceID(binding), name = `hearsay:${id}`;
    const injectRequestHeaders = [["X-KV-Namespace", id], ["Hearsay-Storage", storage]].map(([name, text]) => ({ name, value: encodeURIComponent(text) }));
    gateways.set(name, { name, external: { address: settings.gateway, http: { injectRequestHeaders } } });
    return { name: binding.name, kvNamespace: { name } };
  };
  const services = config.services.map((service) => {
    if (service.disk) return { ...service, disk: isolate(service.disk) };
    // core:entry has the bindings that Node.js gets, for example from getPlatformProxy.
    if (service.name !== "core:entry" && !workers.includes(service)) return service;
    let bindings = service.worker.bindings ?? [];
    // A Worker without a namespace needs one for its messages to the gateway.
    if (service.name !== "core:entry" && bound.length > 0 && !bindings.some(isKV)) bindings = [...bindings, { ...bound[0], name: "__HEARSAY" }];
    const worker = { ...service.worker, bindings: bindings.map(redirect) };
    return { ...service, worker: service.name === "core:entry" ? worker : addRuntime(worker) };
  });
  return { ...config, services: [...services, ...gateways.values()] };
}

// isolate replaces a directory of the project's local state by a copy, so that every test run starts from the same data.
function isolate(disk) {
  if (!settings.copyState || !disk.writable || !disk.path?.includes("/.wrangler/state/")) return disk;
  const copy = path.join(__dirname, createHash("sha256").update(disk.path).digest("hex"));
  if (!fs.existsSync(copy)) fs.cpSync(disk.path, copy, { recursive: true });
  return { ...disk, path: copy };
}

function addRuntime(worker) {
  const runsTests = worker.bindings.some((b) => b.name === VITEST_EVAL);
  const runner = worker.bindings.find((b) => b.name === "__VITEST_POOL_WORKERS_RUNNER_OBJECT")?.durableObjectNamespace?.className;
  if (runsTests && !runner) fail("the Vitest integration has a form that hearsay does not know");
  const names = {
    namespaces: worker.bindings.filter(isKV).map((b) => b.name),
    services: worker.bindings.filter((b) => /^core:user:|rpc-proxy/.test(b.service?.name) && !b.name.startsWith("__")).map((b) => b.name),
    objects: (worker.durableObjectNamespaces ?? []).map((namespace) => namespace.className),
    runner,
  };
  const setUp = (current, unsafe) => `((current) => (${attachToWorkerd})({
    current, unsafe: ${unsafe}, worker: ${JSON.stringify(names)},
    runtime: (${createRuntime})({ current, currentTest: () => (${vitestTest})(${uniqueName}), runsTests: ${runsTests}, settings: ${JSON.stringify({ ...settings, instance: newInstance() })} }),
  }))(${current})`;

  if (worker.serviceWorkerScript !== undefined) {
    record({ gap: "A Worker uses the service-worker syntax, so a KV call counts for the request that arrived last. Send one request at a time." });
    // The prelude takes no line of its own, so that the lines of stack traces stay right.
    const prelude = `${setUp(`(${lastRequest})()`)}.wrapListeners();`.replace(/^\s*\/\/.*$|\s\/\/ .*$/gm, "").replaceAll("\n", " ");
    const strict = /^\s*["']use strict["'];/.exec(worker.serviceWorkerScript)?.[0].trim() ?? "";
    return { ...worker, serviceWorkerScript: strict + prelude + worker.serviceWorkerScript };
  }
  if (worker.modules?.[0]?.esModule === undefined) {
    record({ gap: "A Worker is not written in JavaScript, so hearsay cannot tell its requests apart. Its KV calls all go to one region." });
    return worker;
  }
  const { dir, base } = path.posix.parse(worker.modules[0].name), main = JSON.stringify(`./${base}`);
  // Older versions of workerd give the test runner its `env` only in the constructor.
  const entry = `import hearsay from "./hearsay-runtime.mjs"; import * as main from ${main}; export * from ${main};
    hearsay.wrapExports(main);
    ${runner ? `export class ${runner} extends main.${runner} { constructor(state, env) { hearsay.attach(env); super(state, env); } }` : ""}
    export default main.default ?? {};`;
  const runtime = `import { AsyncLocalStorage } from "node:async_hooks"; import * as workers from "cloudflare:workers";
    ${runsTests ? 'import unsafe from "workerd:unsafe";' : "const unsafe = undefined;"}
    const hearsay = ${setUp("new AsyncLocalStorage()", "unsafe")};
    hearsay.attach(workers.env);
    export default hearsay;`;
  const flags = worker.compatibilityFlags ?? [];
  return {
    ...worker,
    compatibilityFlags: flags.some((flag) => /^nodejs_(als|compat)$/.test(flag)) ? flags : [...flags.filter((flag) => flag !== "no_nodejs_als"), "nodejs_als"],
    modules: [{ name: path.posix.join(dir, "hearsay-entry.mjs"), esModule: entry }, { name: path.posix.join(dir, "hearsay-runtime.mjs"), esModule: runtime }, ...worker.modules],
  };
}

// ---- KV calls that Node.js makes through Miniflare's proxies

const current = new AsyncLocalStorage();
let currentTest = () => vitestTest(uniqueName);
const runtime = createRuntime({ settings: { ...settings, instance: newInstance() }, current, currentTest: () => currentTest(), runsTests: true });

function wrapNamespace(name, namespace) {
  if (!namespaceNames.has(name) || !namespace || typeof namespace !== "object") return namespace;
  const native = (op, args) => namespace[op](...args);
  const methods = new Map(["get", "getWithMetadata", "list", "put", "delete"].map((op) => [op, (...args) => runtime.intercept(name, op, args, native)]));
  return new Proxy(namespace, { get: (target, key) => methods.get(key) ?? target[key] });
}

// post sends a message to the gateway. It avoids fetch, which tests often mock.
function post(message) {
  return new Promise((resolve, reject) => {
    const request = http.request(`http://${settings.gateway}/${encodeURIComponent(settings.reserved)}`, { method: "PUT", agent: false }, (response) => {
      response.resume();
      response.statusCode === 200 ? resolve() : reject(new Error(`hearsay: ${response.statusMessage}`));
    });
    request.on("error", reject).end(JSON.stringify({ ...message, storages: [...storages] }));
  });
}
runtime.connect((_, [, message]) => post(JSON.parse(message)));
Object.defineProperty(globalThis, "hearsay", { value: { settle: () => runtime.control("settle") }, configurable: true, writable: true });

// The development servers of some frameworks run the application in Node.js.
diagnostics.subscribe("http.server.request.start", ({ request }) => {
  if (request.headers["hearsay-region"] || request.headers["hearsay-test"]) {
    current.enterWith(runtime.begin(`${request.method} ${request.url.split("?")[0]}`, (name) => request.headers[name]));
  } else if (current.getStore()) {
    current.enterWith(undefined); // a connection keeps the context of its last request
  }
});

// ---- Loading Miniflare

// attach runs at the end of Miniflare's main module, and returns the replacement of its function serializeConfig.
function attach(file, serialize, Miniflare) {
  const { version } = JSON.parse(fs.readFileSync(path.join(file, "../../../package.json"), "utf8"));
  if (!serialize || !Miniflare) fail(`Miniflare ${version} lacks the function that hearsay attaches to`);
  const { getBindings, getKVNamespace } = Miniflare.prototype;
  Miniflare.prototype.getBindings = async function (...args) {
    return Object.fromEntries(Object.entries(await getBindings.apply(this, args)).map(([name, value]) => [name, wrapNamespace(name, value)]));
  };
  Miniflare.prototype.getKVNamespace = async function (name, ...rest) {
    return wrapNamespace(name, await getKVNamespace.call(this, name, ...rest));
  };
  return (config) => serialize(rewrite(config, version));
}

const MINIFLARE = path.join("miniflare", "dist", "src", "index.js");
process[Symbol.for("hearsay.attach")] = attach;
const compile = Module.prototype._compile;
Module.prototype._compile = function (code, file, ...rest) {
  if (file.endsWith(MINIFLARE)) {
    code += `\n;serializeConfig = process[Symbol.for("hearsay.attach")](__filename,
      typeof serializeConfig === "function" && serializeConfig, module.exports.Miniflare);`;
  }
  return compile.call(this, code, file, ...rest);
};

// ---- Test runners

// nameRequests adds the running test to every local request of fetch, and of the copies of undici in wrangler and Miniflare.
function nameRequests() {
  diagnostics.subscribe("undici:request:create", ({ request }) => {
    const running = currentTest();
    if (!running || !/^https?:\/\/(localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):/.test(request.origin)) return;
    if (/hearsay-test/i.test(request.headers)) return;
    request.addHeader("Hearsay-Test", encodeURIComponent(Buffer.from(running.test).toString()));
    if (running.attempt) request.addHeader("Hearsay-Attempt", String(running.attempt));
  });
}

// addVitestReporter makes Vitest run once, in the same order every time, and report to hearsay.
function addVitestReporter() {
  const args = process.argv.slice(2), end = process.argv.includes("--") ? process.argv.indexOf("--") : process.argv.length;
  if (["list", "bench", "init"].includes(args[0])) return;
  const added = [`--reporter=${path.join(__dirname, "reporter.mjs")}`];
  if (!args.some((arg) => arg.startsWith("--reporter"))) added.push("--reporter=default");
  if (!args.some((arg) => /^--(no-)?cache/.test(arg))) added.push("--no-cache");
  if (!args.includes("run") && !args.includes("--run")) added.push("--run");
  process.argv.splice(end, 0, ...added);
  process[Symbol.for("hearsay.reporter")] = { record, uniqueName };
}

// followNodeTest finds the tests of node:test. That module does not export the running test, but each test is an async resource.
function followNodeTest() {
  const tests = [], running = new WeakMap();
  createHook({
    init(id, type, trigger, resource) {
      if (type === "Test") tests.push(resource);
      const test = type === "Test" ? resource : running.get(executionAsyncResource());
      if (test) running.set(resource, test);
    },
  }).enable();
  const isHook = (test) => test.constructor.name === "TestHook";
  const nameOf = (test) => {
    if (test && isHook(test)) return nameOf(test.parent ?? test.parentTest);
    return test?.parent ? `${nameOf(test.parent)} > ${uniqueName(test, test.parent.subtests)}` : process.argv[1];
  };
  const isTest = (test) => test.parent && test.constructor.name === "Test"; // and not a hook, a group or a file
  currentTest = () => {
    const test = running.get(executionAsyncResource());
    return test && { test: nameOf(test), setup: !isTest(test) };
  };
  process.on("exit", () => {
    for (const test of tests.filter(isTest)) {
      const idle = test.skipped || test.isTodo || test.filtered || /subtestsFailed|cancelledByParent/.test(test.error?.failureType);
      const error = test.error?.cause ?? test.error;
      record({ result: { test: nameOf(test), state: idle ? "skipped" : test.passed ? "passed" : "failed", error: error && String(error.message ?? error) } });
    }
  });
}

if (settings.tests) {
  const script = process.argv[1] ?? "";
  nameRequests();
  const evaluate = vm.runInThisContext;
  vm.runInThisContext = (code, ...rest) => (globalThis.__vitest_worker__ ? runtime.wrapModule(code, evaluate(code, ...rest)) : evaluate(code, ...rest));
  if (isMainThread && /[/\\]vitest(\.mjs)?$/.test(script)) addVitestReporter();
  // An async hook slows promises down, so it stays out of npm, wrangler and other tools.
  else if (isMainThread && /\.[cm]?[jt]sx?$/.test(script) && !script.includes("node_modules")) followNodeTest();
}
