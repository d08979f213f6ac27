// Finds the handlers that tests call directly, such as `worker.fetch` and `app.request`, in the modules that they load.
// This file is copied into workerd, under the rule at the top of runtime.cjs.

function createModules({ wrapExport }) {
  const honoClasses = new WeakSet();

  // isWorker tells the default export of a Worker from other objects that happen to have a method such as `queue`.
  function isWorker(value) {
    const target = typeof value === "function" ? value.prototype : value;
    if ("fetch" in target || "scheduled" in target) return true;
    return Object.keys(target).length > 0 && Object.keys(target).every((name) => /^(queue|email|tail)$/.test(name));
  }

  // wrapPagesFunction returns a replacement for a handler such as onRequestGet, which gets its request in a context.
  function wrapPagesFunction(handler) {
    const adapter = { fetch: (request, context) => handler(request === context.request ? context : { ...context, request }) };
    wrapExport(adapter);
    return new Proxy(handler, {
      apply: (_, self, args) => (args[0]?.request ? adapter.fetch(args[0].request, args[0]) : Reflect.apply(handler, self, args)),
    });
  }

  // wrapHono wraps every future app of a Hono class. Each app has its own `fetch`, so the base class is replaced, which
  // also reaches subclasses and factories. Only basePath creates an app from the base class itself.
  function wrapHono(type) {
    const base = Object.getPrototypeOf(type);
    if (!base.prototype?.basePath || honoClasses.has(type)) return;
    honoClasses.add(type);
    if (Object.getPrototypeOf(base).prototype?.basePath) return wrapHono(base);
    const wrapping = (create) => (...args) => {
      const app = create(...args);
      wrapExport(app);
      return app;
    };
    Object.setPrototypeOf(type, new Proxy(base, { construct: wrapping(Reflect.construct) }));
    base.prototype.basePath = new Proxy(base.prototype.basePath, { apply: wrapping(Reflect.apply) });
  }

  function forEachExport(exports, visit) {
    for (const name of Object.getOwnPropertyNames(exports ?? {})) {
      try {
        visit(name);
      } catch {
        // The export is null, cannot be replaced, or is not initialized yet in a cycle of imports.
      }
    }
  }

  // wrapHonoPackage takes the exports of a module of Hono or of one of its extensions.
  const wrapHonoPackage = (exports) => forEachExport(exports, (name) => {
    if (name.endsWith("Hono")) wrapHono(exports[name]);
    if (name === "Factory") wrapHono(new exports.Factory().createApp().constructor);
  });

  // wrapExports takes a module that has run, and wraps its default export, its routers and its Pages Functions.
  const wrapExports = (exports) => forEachExport(exports, (name) => {
    const value = exports[name];
    // hasOwn, because reading a property of an RPC stub is a remote call.
    if (name === "default" ? isWorker(value) : Object.hasOwn(value, "routes")) wrapExport(value);
    if (name === "Hono") wrapHono(value);
    if (/^onRequest/.test(name) && typeof value === "function") {
      Object.defineProperty(exports, name, { value: wrapPagesFunction(value) });
    }
  });

  // watchImports returns a replacement for Vite's import function that wraps the modules of Hono.
  function watchImports(load) {
    return (id, ...rest) => {
      if (typeof id !== "string" || !id.includes("hono")) return load(id, ...rest);
      return load(id, ...rest).then((exports) => {
        wrapHonoPackage(exports);
        return exports;
      });
    };
  }

  // wrapCompiled takes the code of a module and the function that Vitest has compiled from it.
  function wrapCompiled(code, body) {
    if (typeof body !== "function" || !String(code).includes("__vite_ssr_exports__")) return body;
    const parameters = /\(([^)]*)\)/.exec(code)?.[1].split(",") ?? [];
    const isImport = (parameter) => /__vite_ssr_(dynamic_)?import__/.test(parameter);
    return async (...args) => {
      const result = await body(...args.map((arg, i) => (isImport(parameters[i]) ? watchImports(arg) : arg)));
      wrapExports(args.find((arg) => Object.prototype.toString.call(arg) === "[object Module]"));
      return result;
    };
  }

  return { wrapExports, wrapCompiled };
}

module.exports = { createModules };
