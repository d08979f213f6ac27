// The code that runs beside a Worker. It tracks which request is being handled, and tells hearsay's gateway about
// every KV call. preload.cjs uses these functions in Node.js and copies their source text into workerd, so none of
// them may refer to anything outside its own body.

// createRuntime returns the part that workerd and Node.js have in common.
//
//   settings       hook.Settings, and an `instance` that is unique among all runtimes
//   current        an AsyncLocalStorage for the request that is being handled
//   currentTest    returns {test, attempt, setup, concurrent}, or undefined if no test is known
//   runsTests      whether test code shares this runtime with the Worker
function createRuntime({ settings, current, currentTest, runsTests }) {
  const wrappers = new WeakSet(), testQueues = new Map();
  let lastID = 0, inFlight = 0, lastTest, send;
  const newID = () => `${settings.instance}.${++lastID}`;

  // A native KV call cannot carry a header. It therefore goes out with a ticket in place of its key, and a second
  // call, a put to a reserved key, tells the gateway the real key and the request that the ticket belongs to.
  // workerd still checks the arguments and decodes the result.
  function intercept(binding, op, args, native) {
    const ticket = settings.reserved + newID();
    let key;
    if (op === "list") {
      if (args[0] != null && typeof args[0] !== "object") return native(op, args);
      const { prefix, limit, cursor } = args[0] ?? {};
      key = `${prefix ?? ""}`;
      args = [{ prefix: ticket, limit, cursor }];
    } else if (op.startsWith("get") && Array.isArray(args[0])) {
      args = [[ticket, ...args[0]], ...args.slice(1)];
    } else {
      key = args.length > 0 && typeof args[0] !== "symbol" ? String(args[0]) : "";
      if (/^\.{0,2}$/.test(key) || new TextEncoder().encode(key).length > 512) return native(op, args); // workerd refuses it
      args = [ticket, ...args.slice(1)];
    }
    const invocation = current.getStore();
    const call = invocation
      ? { request: invocation.request, number: ++invocation.calls }
      : { ...currentTest(), untraced: !runsTests || inFlight > 0 };
    const perform = async () => {
      const announced = native("put", [settings.reserved, JSON.stringify({ call: { ticket, binding, key, ...call } })]);
      return (await Promise.all([native(op, args), announced]))[0];
    };
    // Miniflare's own KV performs overlapping calls for one key in their order, and completes a write that the
    // Worker does not wait for. A value that is a stream might itself wait for a later call.
    const queues = invocation ? (invocation.queues ??= new Map()) : runsTests && inFlight === 0 ? testQueues : undefined;
    const id = key !== undefined && op !== "list" && !args[1]?.getReader && `${binding} ${key}`;
    const result = queues?.has(id) ? queues.get(id).then(perform) : perform();
    const done = result.catch(() => {}).then(() => queues?.get(id) === done && queues.delete(id));
    if (id) queues?.set(id, done);
    if (op === "put" || op === "delete") invocation?.waitUntil(done);
    return rethrow(result);
  }

  // rethrow creates the error again, so that its stack leads to the Worker's code.
  async function rethrow(result) {
    try {
      return await result;
    } catch (error) {
      // In production, the runtime raises the errors of limits itself, and they have no status.
      const limit = /^KV \w+ failed: 429 (KV \w+\(\) limit exceeded.*|Too many API requests.*)/.exec(error?.message);
      throw /^KV \w+ failed: /.test(error?.message) ? new Error(limit?.[1] ?? error.message) : error;
    }
  }

  // connect provides the native methods of some KV binding, through which the other messages travel.
  function connect(native) {
    send ??= (message) => native("put", [settings.reserved, JSON.stringify(message)]);
  }

  async function control(action) {
    if (!send) throw new Error(`hearsay: cannot ${action}, because this Worker has no KV namespace`);
    await send({ action });
  }

  // begin returns a new invocation. `header` returns a header of its HTTP request, if it has one.
  function begin(label, header = () => undefined, object) {
    const parent = header("hearsay-parent"), named = header("hearsay-test");
    // Events without a sender, such as a queue's messages, belong to the test that sent the last request.
    lastTest = named ? { test: decode(named), attempt: Number(header("hearsay-attempt") ?? 0) } : currentTest() ?? lastTest;
    const request = parent
      ? JSON.parse(decode(parent))
      : { id: newID(), label, object, region: object ? undefined : header("hearsay-region") ?? undefined, ...lastTest };
    return { request, calls: 0, nested: Boolean(parent), waitUntil() {} };
  }

  function decode(text) {
    try { return decodeURIComponent(text); } catch { return text; }
  }

  // localize removes hearsay's headers from a request, and moves request.cf to the region.
  function localize(request, region) {
    const ours = ["hearsay-region", "hearsay-test", "hearsay-attempt", "hearsay-parent"];
    if (!(request instanceof Request) || !ours.some((name) => request.headers.has(name))) return request;
    const headers = new Headers(request.headers), location = request.headers.has("hearsay-region") && settings.locations[region];
    for (const name of ours) headers.delete(name);
    return new Request(request, location ? { headers, cf: { ...request.cf, ...location } } : { headers });
  }

  // finish tells the gateway how a request ended, and returns the handler's result.
  function finish(invocation, result) {
    const report = async (outcome) => {
      inFlight--;
      if (settings.outcomes && !invocation.nested) await send?.({ end: { request: invocation.request, outcome } }).catch(() => {});
    };
    const returned = (value) => report(value?.status ? `responded with ${value.status}` : "returned");
    if (!(result instanceof Promise)) {
      invocation.waitUntil(returned(result));
      return result;
    }
    return result.then(
      (value) => returned(value).then(() => value),
      (error) => report(`threw ${error}`).then(() => Promise.reject(error)),
    );
  }

  // wrapHandler makes each call of target[method] an invocation, unless it is made from within one.
  function wrapHandler(target, method, { objectClass, onEvent }) {
    const handler = target[method];
    // A proxy that binds its methods anew on each access would call the wrapper from within the handler.
    if (typeof handler !== "function" || wrappers.has(handler) || target[method] !== handler) return;
    const wrapper = new Proxy(handler, {
      apply(handler, self, args) {
        const http = method === "fetch" ? args[0] : undefined;
        if (current.getStore() || (method === "fetch" && !(http?.headers?.get && /^\w+:\/\//.test(http.url)))) return Reflect.apply(handler, self, args);
        const waitUntil = onEvent?.(self, args);
        const path = http && new URL(http.url).pathname;
        if (path === settings.settlePath) return control("settle").then(() => new Response("settled\n"));

        const event = http ? `${http.method} ${path.length > 100 ? `${path.slice(0, 100)}…` : path}` : `${method}()`;
        const invocation = objectClass
          ? begin(`${event} in ${objectClass}`, http?.headers.get.bind(http.headers), `${objectClass} ${(self.ctx ?? self.state)?.id}`)
          : begin(event, http?.headers.get.bind(http.headers));
        if (waitUntil) invocation.waitUntil = waitUntil;
        if (http) args = [localize(http, invocation.request.region), ...args.slice(1)];
        inFlight++;
        try {
          return finish(invocation, current.run(invocation, () => Reflect.apply(handler, self, args)));
        } catch (error) {
          finish(invocation, Promise.reject(error)).catch(() => {});
          throw error;
        }
      },
    });
    wrappers.add(wrapper);
    Reflect.defineProperty(target, method, Object.hasOwn(target, method) ? { value: wrapper } : { value: wrapper, writable: true, configurable: true });
  }

  // wrapExport wraps the event handlers of an exported object or class. RPC methods stay as they are, because
  // libraries such as `agents` inspect which methods a class overrides.
  function wrapExport(value, options = {}) {
    const target = typeof value === "function" ? value.prototype : value;
    if (typeof target !== "object" || !target) return;
    for (const method of ["fetch", "scheduled", "queue", "email", "tail", "alarm", "webSocketMessage", "webSocketClose"]) {
      if (method in target) wrapHandler(target, method, options);
    }
  }

  // isWorker tells the default export of a Worker from other objects that happen to have a method such as `queue`.
  function isWorker(value) {
    const target = typeof value === "function" ? value.prototype : value;
    return "fetch" in target || "scheduled" in target || (Object.keys(target).length > 0 && Object.keys(target).every((name) => /^(queue|email|tail)$/.test(name)));
  }

  // wrapPagesFunction returns a replacement for a handler such as onRequestGet, which gets its request in a context.
  function wrapPagesFunction(handler) {
    const adapter = { fetch: (request, context) => handler(request === context.request ? context : { ...context, request }) };
    wrapExport(adapter);
    return new Proxy(handler, { apply: (_, self, args) => (args[0]?.request ? adapter.fetch(args[0].request, args[0]) : Reflect.apply(handler, self, args)) });
  }

  // wrapModule takes the function that Vitest has compiled from a module. Tests call `worker.fetch` and
  // `app.request` directly, so the default export, any exported router and any Pages Function are wrapped once the
  // module has run.
  function wrapModule(code, body) {
    if (typeof body !== "function" || !String(code).includes("__vite_ssr_exports__")) return body;
    return async (...args) => {
      const result = await body(...args);
      const exports = args.find((arg) => Object.prototype.toString.call(arg) === "[object Module]") ?? {};
      for (const name of Object.keys(exports)) {
        try {
          // hasOwn, because reading a property of an RPC stub is a remote call.
          if (name === "default" ? isWorker(exports[name]) : Object.hasOwn(exports[name], "routes")) wrapExport(exports[name]);
          if (name.startsWith("onRequest") && typeof exports[name] === "function") Object.defineProperty(exports, name, { value: wrapPagesFunction(exports[name]) });
        } catch {
          // The export is null, or not initialized yet in a cycle of imports.
        }
      }
      return result;
    };
  }

  return { intercept, connect, control, begin, wrapExport, wrapModule };
}

// uniqueName returns the name of a test or a group. If earlier siblings have the same name, it adds a number.
function uniqueName(task, siblings = []) {
  const earlier = siblings.filter((sibling) => sibling.name === task.name).indexOf(task);
  return earlier > 0 ? `${task.name} (${earlier + 1})` : task.name;
}

// vitestTest returns the running test of Vitest. In beforeAll and afterAll, that is the file or the group.
function vitestTest(uniqueName) {
  let task = globalThis.__vitest_worker__?.current;
  if (!task) return undefined;
  const { result, concurrent } = task;
  const setup = task.type === "suite" || result?.hooks?.beforeEach === "run" || result?.hooks?.afterEach === "run";
  const file = task.file?.filepath ?? task.filepath, names = [];
  // Vitest does not say which of several concurrent tests is running, so they count as their group.
  if (concurrent && task.type !== "suite") task = task.suite;
  for (; task?.name && !task.filepath; task = task.suite) names.unshift(uniqueName(task, (task.suite ?? task.file)?.tasks));
  return { test: [file, ...names].join(" > "), attempt: (result?.retryCount ?? 0) + 100 * (result?.repeatCount ?? 0), setup, concurrent };
}

// attachToWorkerd connects a runtime to the bindings and globals of one Worker. It runs before the Worker's code.
//
//   worker   the names of the Worker's KV `namespaces`, of its `services`, of its Durable Object classes (`objects`),
//            and of the class that runs Vitest (`runner`)
//   unsafe   the module workerd:unsafe in a runner of Vitest, and otherwise undefined
function attachToWorkerd({ runtime, current, worker, unsafe }) {
  const bindings = new WeakMap(), services = new WeakSet(), patched = new WeakSet();
  let loopback;

  // patchClassOf reports whether a binding has the given native class. Tests and Workers replace bindings by their own objects.
  function patchClassOf(binding, className, patch) {
    const prototype = binding && Object.getPrototypeOf(binding);
    if (!prototype || prototype.constructor?.name !== className || !String(prototype.constructor).includes("[native code]")) return false;
    if (!patched.has(prototype)) {
      patched.add(prototype);
      patch(prototype, binding);
    }
    return true;
  }

  // The methods of the class are replaced, not the bindings. env.KV stays the native object, whether the Worker
  // gets it as an argument, by an import or from a global variable.
  function patchKV(prototype, first) {
    const natives = {};
    const native = (kv) => (op, args) => Reflect.apply(natives[op], kv, args);
    for (const op of ["get", "getWithMetadata", "list", "put", "delete"]) {
      natives[op] = prototype[op];
      prototype[op] = new Proxy(natives[op], {
        apply: (_, kv, args) => (bindings.has(kv) ? runtime.intercept(bindings.get(kv), op, args, native(kv)) : native(kv)(op, args)),
      });
    }
    runtime.connect(native(first));
  }

  function patchFetcher(prototype) {
    prototype.fetch = new Proxy(prototype.fetch, {
      apply(fetch, self, args) {
        const invocation = current.getStore();
        if (invocation && services.has(self)) {
          // A call over a service binding stays in the caller's region.
          return (async () => {
            const request = new Request(...args);
            request.headers.set("Hearsay-Parent", encodeURIComponent(JSON.stringify(invocation.request)));
            return fetch.call(self, request);
          })();
        }
        if (self === loopback && args[0] === "http://placeholder/storage") {
          // The isolatedStorage of vitest-pool-workers saves and restores Miniflare's storage around each test.
          return runtime.control(args[1].method === "DELETE" ? "pop" : "push").then(() => Reflect.apply(fetch, self, args));
        }
        return Reflect.apply(fetch, self, args);
      },
    });
  }

  // attach is called with every `env` that the Worker gets, because older versions of workerd cannot import it.
  function attach(env) {
    if (typeof env !== "object" || !env) return;
    for (const name of worker.namespaces) if (patchClassOf(env[name], "KvNamespace", patchKV) && !bindings.has(env[name])) bindings.set(env[name], name);
    for (const name of worker.services) if (patchClassOf(env[name], "Fetcher", patchFetcher)) services.add(env[name]);
    if (!unsafe) return;
    loopback ??= env.__VITEST_POOL_WORKERS_LOOPBACK_SERVICE;
    patchClassOf(loopback, "Fetcher", patchFetcher);
    patchClassOf(env.__VITEST_POOL_WORKERS_UNSAFE_EVAL, "UnsafeEval", (prototype) => {
      prototype.eval = new Proxy(prototype.eval, { apply: (evaluate, self, args) => runtime.wrapModule(args[0], Reflect.apply(evaluate, self, args)) });
    });
  }

  // reset() of cloudflare:test empties Miniflare's storage with this call.
  if (unsafe?.deleteAllDurableObjects) {
    const deleteAll = unsafe.deleteAllDurableObjects.bind(unsafe);
    unsafe.deleteAllDurableObjects = (...args) => runtime.control("reset").then(() => deleteAll(...args));
  }

  // workerd loses the async context in the callbacks of a stream and of a WebSocket.
  const within = (invocation, f) => function (...args) { return current.run(invocation(), () => Reflect.apply(f, this, args)); };
  globalThis.ReadableStream = new Proxy(ReadableStream, {
    construct(type, args, target) {
      const invocation = current.getStore(), source = args[0];
      if (invocation && typeof source?.pull === "function") {
        const methods = ["start", "pull", "cancel"].filter((name) => typeof source[name] === "function");
        const kept = Object.fromEntries(methods.map((name) => [name, within(() => invocation, source[name].bind(source))]));
        args = [{ type: source.type, autoAllocateChunkSize: source.autoAllocateChunkSize, expectedLength: source.expectedLength, ...kept }, ...args.slice(1)];
      }
      return Reflect.construct(type, args, target === globalThis.ReadableStream ? type : target);
    },
  });
  Object.defineProperty(ReadableStream.prototype, "constructor", { value: globalThis.ReadableStream });
  const { addEventListener, removeEventListener } = EventTarget.prototype, listeners = new WeakMap();
  function keepContext(socket, type, listener) {
    const invocation = current.getStore();
    if (!listeners.has(socket)) listeners.set(socket, new Map());
    const kept = listeners.get(socket);
    if (invocation && typeof listener === "function" && !kept.has(listener)) {
      // Each message is a request of its own, in the region of the connection.
      let messages = 0;
      const message = () => ({ calls: 0, waitUntil() {}, request: { ...invocation.request, id: `${invocation.request.id}.${type}${++messages}` } });
      kept.set(listener, within(message, listener));
    }
    return kept.get(listener) ?? listener;
  }
  WebSocket.prototype.addEventListener = function (type, listener, ...rest) {
    return addEventListener.call(this, type, keepContext(this, type, listener), ...rest);
  };
  for (const type of ["message", "close"]) {
    const native = Object.getOwnPropertyDescriptor(WebSocket.prototype, `on${type}`), handlers = new WeakMap();
    Object.defineProperty(WebSocket.prototype, `on${type}`, {
      configurable: true,
      get() { return native?.get ? native.get.call(this) : handlers.get(this); },
      set(listener) {
        const kept = keepContext(this, type, listener);
        native?.set ? native.set.call(this, kept) : handlers.set(this, kept);
      },
    });
  }
  WebSocket.prototype.removeEventListener = function (type, listener, ...rest) {
    return removeEventListener.call(this, type, listeners.get(this)?.get(listener) ?? listener, ...rest);
  };

  Object.defineProperty(globalThis, "hearsay", { value: { settle: () => runtime.control("settle") }, configurable: true, writable: true });

  // onEvent returns the waitUntil of an event that workerd delivers.
  function onEvent(self, args) {
    attach(self?.env ?? args[1]);
    const context = args[2] ?? self?.ctx;
    return (promise) => { try { context?.waitUntil?.(promise); } catch { /* The event is over. */ } };
  }

  return {
    attach,
    // wrapExports takes the main module. Names that begin with two underscores belong to the Vite plugin.
    wrapExports(module) {
      for (const [name, value] of Object.entries(module)) {
        if (!name.startsWith("__") && name !== worker.runner) runtime.wrapExport(value, { onEvent, objectClass: worker.objects.includes(name) ? name : undefined });
      }
    },
    // wrapListeners does the same for a script in service-worker syntax, whose bindings are globals.
    wrapListeners() {
      attach(globalThis);
      const add = globalThis.addEventListener.bind(globalThis);
      globalThis.addEventListener = (type, listener, ...rest) => add(type, typeof listener !== "function" ? listener : (event) => {
        const handlers = {
          [type]: (request) => {
            if (type === "fetch") Object.defineProperty(event, "request", { value: request, configurable: true });
            listener(event);
          },
        };
        runtime.wrapExport(handlers, { onEvent: () => (promise) => { try { event.waitUntil(promise); } catch { /* The event is over. */ } } });
        current.run(undefined, () => {});
        const settled = handlers[type](event.request);
        if (settled) event.respondWith(settled);
      }, ...rest);
    },
  };
}

// lastRequest stands in for AsyncLocalStorage in service-worker syntax, which cannot import it. Every call belongs
// to the request that arrived last, which is right as long as requests do not overlap.
function lastRequest() {
  let last;
  return { getStore: () => last, run: (invocation, f) => { last = invocation; return f(); } };
}

module.exports = { createRuntime, uniqueName, vitestTest, attachToWorkerd, lastRequest };
