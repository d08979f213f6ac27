// Describes the calls that a request makes to anything other than KV, as worker.Effect. This file is copied into
// workerd, under the rule at the top of runtime.cjs.

// sqlEffects returns one effect for each statement. D1's exec also ends a statement at the end of a line.
function sqlEffects(sql, separator = ";") {
  const quotedOrComment = /("[^"]*"|`[^`]*`)|'[^']*'|--.*|\/\*[^]*?\*\//g;
  const triggerBody = /(\bCREATE\s+(?:\w+\s+)?TRIGGER\b[^]*?)\bBEGIN\b[^]*?;\s*END\b/gi;
  const definition = /^(CREATE|DROP|ALTER)\s+(?:\w+\s+)??(TABLE|INDEX|VIEW|TRIGGER)\s+(?:IF\s+(NOT\s+)?EXISTS\s+)?([^\s(]*)/i;
  // A write begins its statement, or follows the closing parenthesis of a WITH clause.
  const write = /(?:^|\))\s*(INSERT|REPLACE|UPDATE|DELETE)\s+(?:OR\s+\w+\s+)?(INTO|FROM)?\s*([^\s(]+)/i;
  const updatedColumn = /(?:^|\))\s*UPDATE\b[^]*?\bSET\s+([^\s=]+)/i;
  const read = /\b(FROM)\s+([^\s(),]+)/i;

  function effect(keywords, table, writes) {
    const words = ["D1", ...keywords.map((word) => word?.toUpperCase()), table?.replace(/["`[\]]/g, "")];
    return { shape: words.filter(Boolean).join(" "), writes };
  }

  function effectOf(statement) {
    const defined = definition.exec(statement);
    if (defined) {
      const [, verb, kind, ifNotExists, name] = defined;
      return effect([verb, kind], name, !ifNotExists); // IF NOT EXISTS is safe to repeat
    }
    const written = write.exec(statement);
    if (written) {
      const [, verb, preposition, table] = written;
      const column = updatedColumn.exec(statement)?.[1]; // tells a payout from a count of attempts
      return effect([verb, preposition], column ? `${table} SET ${column}` : table, true);
    }
    const [verb] = /^\w*/.exec(statement);
    const [, from, table] = read.exec(statement) ?? [];
    return effect([verb, from], table, false);
  }

  // Strings, comments and the bodies of triggers may contain separators and keywords, so they are removed first.
  const code = String(sql)
    .replace(quotedOrComment, (_, quotedName) => quotedName ?? " ")
    .replace(triggerBody, "$1");
  const statements = code.split(separator).map((statement) => statement.trim());
  return statements.filter(Boolean).map(effectOf);
}

// createEffects returns the functions that watch bindings and fetch.
//
//   report     takes a list of effects of the current request
//   intercept  takes an object, the names of some of its methods, and a function around(method, args, proceed). It
//              returns the object or a stand-in, on which those methods and all RPC methods go through `around`.
function createEffects({ report, intercept, sqlEffects }) {
  const statements = new WeakMap();
  const watchedFetches = new WeakSet();
  let fetching = false;

  function watchStatement(statement, sql) {
    const watched = intercept(statement, ["bind", "run", "first", "all", "raw"], (method, args, proceed) => {
      if (method === "bind") return watchStatement(proceed(args), sql);
      report(sqlEffects(sql));
      return proceed(args);
    });
    statements.set(watched, sql);
    return watched;
  }

  const watchDatabase = (database) => intercept(database, ["prepare", "withSession", "batch", "exec"], (method, args, proceed) => {
    if (method === "prepare") return watchStatement(proceed(args), args[0]);
    if (method === "withSession") return watchDatabase(proceed(args));
    if (method === "exec") report(sqlEffects(args[0], /[;\n]/));
    else if (Array.isArray(args[0])) report(args[0].flatMap((statement) => sqlEffects(statements.get(statement) ?? "")));
    return proceed(args);
  });

  const watchMethods = (product, writing, reading = []) => (binding, name) =>
    intercept(binding, [...writing, ...reading], (method, args, proceed) => {
      report([{ shape: `${product} ${name}.${method}()`, writes: writing.includes(method) }]);
      return proceed(args);
    });

  const watchObjects = (namespace, name) => intercept(namespace, ["get", "getByName"], (_, args, proceed) =>
    watchMethods("Durable Object", [], ["fetch"])(proceed(args), name));

  function reportFetch([input, init], service) {
    try {
      const method = (init?.method ?? input.method ?? "GET").toUpperCase();
      report([{ shape: `${method} ${service ?? new URL(input.url ?? input).hostname}`, writes: !["GET", "HEAD"].includes(method) }]);
    } catch {
      // The arguments are invalid, and fetch will say so.
    }
  }

  // These are the kinds that kindOf in bindings.cjs returns.
  const watchers = {
    d1: watchDatabase,
    r2: watchMethods("R2", ["put", "delete", "createMultipartUpload", "resumeMultipartUpload"], ["get", "head", "list"]),
    queue: watchMethods("queue", ["send", "sendBatch"]),
    email: watchMethods("email", ["send"]),
    workflow: watchMethods("Workflow", ["create", "createBatch"], ["get"]),
    ai: watchMethods("AI", [], ["run"]),
    objects: watchObjects,
    external: (binding, name) => intercept(binding, ["fetch"], (method, args, proceed) => {
      if (method === "fetch") reportFetch(args, name);
      return proceed(args);
    }),
  };

  // watchFetch is called for each request, because tests replace fetch. A proxy keeps the properties of a mock.
  function watchFetch() {
    if (typeof globalThis.fetch !== "function" || watchedFetches.has(globalThis.fetch)) return;
    const watched = new Proxy(globalThis.fetch, {
      apply(fetch, self, args) {
        if (fetching) return Reflect.apply(fetch, self, args); // A spy is calling the original.
        reportFetch(args);
        fetching = true;
        try {
          return Reflect.apply(fetch, self, args);
        } finally {
          fetching = false;
        }
      },
    });
    watchedFetches.add(watched);
    Reflect.defineProperty(globalThis, "fetch", { value: watched, writable: true, configurable: true });
  }

  return { watch: (kind, name, binding) => watchers[kind](binding, name), watchFetch };
}

module.exports = { sqlEffects, createEffects };
