// The part of the runtime that only workerd needs. This file is copied there, under the rule at the top of runtime.cjs.

// attachToWorkerd connects a runtime to the bindings and globals of one Worker. It runs before the Worker's code.
//
//   parts    the exports of all files that are copied into workerd
//   worker   the names of the Worker's KV `namespaces`, of its `services`, of the bindings that lead to `facades`, of its
//            exported `classes`, of its Durable Object classes (`objects`) and of the class that runs Vitest (`runner`),
//            and the `kinds` of its other bindings
//   workers  the module cloudflare:workers, except in service-worker syntax
//   unsafe   the module workerd:unsafe in a runner of Vitest, and otherwise undefined
function attachToWorkerd({ parts, settings, current, worker, workers, unsafe }) {
  const runsTests = Boolean(unsafe);
  const intercept = parts.createIntercept();
  // The Vitest pool loads packages unchanged, and names them after their paths.
  const stacks = parts.createStacks((name) =>
    runsTests && name.includes("/node_modules/") && { name, file: name.replace(/^(?!file:|\/)/, "/") });
  const currentTest = () => parts.vitestTest(parts.uniqueName);
  const onRequest = () => settings.trace && effects.watchFetch();
  const runtime = parts.createRuntime({ settings, current, currentTest, runsTests, stacks, onRequest });
  const effects = parts.createEffects({ report: runtime.reportEffects, intercept, sqlEffects: parts.sqlEffects });
  const modules = parts.createModules(runtime);
  const rpc = parts.createRPC({ settings, runtime, current, intercept, workers });
  if (settings.trace) effects.watchFetch(); // A library may keep the fetch that it finds when it is loaded.

  const bindings = new WeakMap();
  const services = new WeakSet();
  const patched = new WeakSet();
  const unwatched = new Set([...worker.services, ...worker.facades, ...Object.keys(worker.kinds)]);
  let loopback;

  // patchClassOf applies `patch` to the native class of a binding, once. It returns false if the binding does not have
  // that class, because tests and Workers replace bindings by their own objects.
  function patchClassOf(binding, className, patch) {
    const prototype = binding && Object.getPrototypeOf(binding);
    const type = prototype?.constructor;
    const isNative = type?.name === className && String(type).includes("[native code]");
    if (!isNative) return false;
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
            await runtime.flush(invocation);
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

  function patchEval(prototype) {
    prototype.eval = new Proxy(prototype.eval, {
      apply(evaluate, self, args) {
        const [code, file] = args;
        const body = Reflect.apply(evaluate, self, args);
        if (settings.trace) stacks.addCompiled(file, code, /^.*?\)\s*=>\s*\{\{?/.exec(code)?.[0].length);
        return runsTests ? modules.wrapCompiled(code, body) : body;
      },
    });
  }

  // attach is called with every `env` that the Worker gets, because older versions of workerd cannot import it.
  function attach(env) {
    if (typeof env !== "object" || !env) return;
    for (const name of worker.namespaces) {
      if (patchClassOf(env[name], "KvNamespace", patchKV) && !bindings.has(env[name])) bindings.set(env[name], name);
    }
    // Only the first value of each binding is watched. A later one is a test's mock.
    for (const name of [...unwatched].filter((name) => env[name])) {
      unwatched.delete(name);
      if (worker.services.includes(name) && patchClassOf(env[name], "Fetcher", patchFetcher)) services.add(env[name]);
      if (worker.facades.includes(name)) rpc.followCalls(env[name]);
      if (worker.kinds[name]) effects.watch(worker.kinds[name], name, env[name]);
    }
    patchClassOf(env.__VITEST_POOL_WORKERS_UNSAFE_EVAL ?? env.__VITE_UNSAFE_EVAL__, "UnsafeEval", patchEval);
    loopback ??= env.__VITEST_POOL_WORKERS_LOOPBACK_SERVICE;
    patchClassOf(loopback, "Fetcher", patchFetcher);
  }

  // attachExports takes ctx.exports, which has a binding to each export of the Worker itself.
  function attachExports(exports) {
    for (const name of worker.classes) {
      const stub = exports?.[name];
      const type = stub?.constructor?.name;
      if (type === "LoopbackDurableObjectNamespace" && settings.trace) effects.watch("objects", name, stub);
      if (type !== "LoopbackServiceStub" || services.has(stub)) continue;
      patchClassOf(Object.getPrototypeOf(stub), "Fetcher", patchFetcher);
      services.add(rpc.followCalls(stub));
    }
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
      const invocation = current.getStore();
      const source = args[0];
      if (invocation && typeof source?.pull === "function") {
        const methods = ["start", "pull", "cancel"].filter((name) => typeof source[name] === "function");
        const kept = Object.fromEntries(methods.map((name) => [name, within(() => invocation, source[name].bind(source))]));
        const { autoAllocateChunkSize, expectedLength } = source;
        args = [{ type: source.type, autoAllocateChunkSize, expectedLength, ...kept }, ...args.slice(1)];
      }
      return Reflect.construct(type, args, target === globalThis.ReadableStream ? type : target);
    },
  });
  Object.defineProperty(ReadableStream.prototype, "constructor", { value: globalThis.ReadableStream });
  const { addEventListener, removeEventListener } = EventTarget.prototype;
  const listeners = new WeakMap();
  function keepContext(socket, type, listener) {
    const invocation = current.getStore();
    if (!listeners.has(socket)) listeners.set(socket, new Map());
    const kept = listeners.get(socket);
    if (invocation && typeof listener === "function" && !kept.has(listener)) {
      // Each message is a request of its own, in the region of the connection.
      const message = () => runtime.newInvocation({ ...invocation.request, ...runtime.identify() });
      kept.set(listener, within(message, listener));
    }
    return kept.get(listener) ?? listener;
  }
  WebSocket.prototype.addEventListener = function (type, listener, ...rest) {
    return addEventListener.call(this, type, keepContext(this, type, listener), ...rest);
  };
  for (const type of ["message", "close"]) {
    const native = Object.getOwnPropertyDescriptor(WebSocket.prototype, `on${type}`);
    const handlers = new WeakMap();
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
    const context = self?.ctx ?? args[2];
    attachExports(context?.exports);
    return (promise) => { try { context?.waitUntil?.(promise); } catch { /* The event is over. */ } };
  }

  // Older versions of the Vitest pool export the project's classes with a prefix.
  const ownName = (name) => name.replace("__VITEST_POOL_WORKERS_USER_OBJECT", "");
  const optionsOf = (name) => ({ onEvent, objectClass: worker.objects.includes(name) ? ownName(name) : undefined });

  // deliver passes an event to a listener, as if that were a handler which returns its response.
  function deliver(type, event, listener) {
    function handler(request) {
      if (type !== "fetch") return void listener(event);
      let response;
      Object.defineProperties(event, {
        request: { value: request, configurable: true },
        respondWith: { value: (given) => { response = Promise.resolve(given); }, configurable: true, writable: true },
      });
      try {
        listener(event);
      } finally {
        delete event.respondWith;
      }
      return response;
    }
    const handlers = { [type]: handler };
    runtime.wrapExport(handlers, { onEvent: () => onEvent({ ctx: event }, []) });
    current.run(undefined, () => {}); // forgets the last request, so that this event begins a new one
    const response = handlers[type](event.request);
    if (response) event.respondWith(response);
  }

  return {
    attach,
    attachExports,
    facade: (module, name) => rpc.facade(module[name], ownName(name), optionsOf(name)) ?? {},
    // wrapExports takes the main module. Names that begin with two underscores belong to the Vite plugin.
    wrapExports(module) {
      for (const [name, value] of Object.entries(module)) {
        if (!ownName(name).startsWith("__") && name !== worker.runner) runtime.wrapExport(value, optionsOf(name));
      }
    },
    // wrapListeners does the same for a script in service-worker syntax, whose bindings are globals.
    wrapListeners(prelude) {
      stacks.setOwnPrelude(prelude);
      attach(globalThis);
      const add = globalThis.addEventListener.bind(globalThis);
      globalThis.addEventListener = (type, listener, ...rest) =>
        add(type, typeof listener === "function" ? (event) => deliver(type, event, listener) : listener, ...rest);
    },
  };
}

// lastRequest stands in for AsyncLocalStorage in service-worker syntax, which cannot import it. Every call belongs
// to the request that arrived last, which is right as long as requests do not overlap.
function lastRequest() {
  let last;
  return { getStore: () => last, run: (invocation, f) => { last = invocation; return f(); } };
}

module.exports = { attachToWorkerd, lastRequest };
