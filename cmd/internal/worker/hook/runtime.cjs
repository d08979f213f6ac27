// The code that runs beside a Worker. It tracks which request is being handled, and tells hearsay's gateway about
// every KV call. preload.cjs uses these functions in Node.js and copies their source text into workerd, so none of
// them may refer to anything outside its own body.
//
// An invocation is the part of a request that one handler serves. A request has several if it crosses service bindings.

// createRuntime returns the part that workerd and Node.js have in common.
//
//   settings       hook.Settings, and an `instance` that is unique among all runtimes
//   current        an AsyncLocalStorage for the request that is being handled
//   currentTest    returns {test, attempt, setup, concurrent}, or undefined if no test is known
//   runsTests      whether test code shares this runtime with the Worker
//   stacks         the result of createStacks
//   onRequest      is called before each request
function createRuntime({ settings, current, currentTest, runsTests, stacks, onRequest }) {
  const wrappers = new WeakSet();
  const testQueues = new Map();
  const MAX_KEY_BYTES = 512;
  const MAX_LABEL_PATH = 100;
  // allCalls is the name of the only queue that an invocation has in a test run. Its calls and effects then reach the
  // gateway and return in the order of its code, however busy the machine is. A Durable Object has a queue for each key
  // instead, because blockConcurrencyWhile keeps its earlier calls from completing.
  const allCalls = "";
  let lastID = 0;
  let inFlight = 0;
  let lastTest;
  let send;
  const newID = () => `${settings.instance}.${++lastID}`;
  const identify = () => ({ id: newID(), runtime: settings.instance, started: lastID });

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
      const isInvalid = ["", ".", ".."].includes(key) || new TextEncoder().encode(key).length > MAX_KEY_BYTES;
      if (isInvalid) return native(op, args); // workerd refuses the key
      args = [ticket, ...args.slice(1)];
    }
    const invocation = current.getStore();
    const call = invocation
      ? { request: invocation.request, number: ++invocation.calls }
      : { ...currentTest(), untraced: !runsTests || inFlight > 0 };
    const { stack, scripts = [] } = settings.trace ? stacks.capture() : {};
    const tell = (message) => native("put", [settings.reserved, JSON.stringify(message)]);
    const perform = async () => {
      const announced = tell({ call: { ticket, binding, key, stack, ...call } });
      const described = scripts.map((script) => tell({ script }).catch(() => {})); // A map may be too large.
      const [result] = await Promise.all([native(op, args), announced, ...described]);
      return result;
    };
    // Miniflare's own KV performs overlapping calls for one key in their order, and completes a write that the
    // Worker does not wait for. A value that is a stream might itself wait for a later call.
    const queues = invocation?.queues ?? (runsTests && inFlight === 0 ? testQueues : new Map());
    const isOrdered = invocation && settings.trace && !invocation.request.object;
    const hasOneKey = key !== undefined && op !== "list";
    const ownQueue = hasOneKey ? `${binding} ${key}` : ticket;
    const queue = isOrdered ? allCalls : ownQueue;
    if (invocation) flush(invocation);
    if (queues.has(queue)) args = args.map(copyArgument);
    const putsStream = Boolean(args[1]?.getReader);
    const result = enqueue(queues, queue, perform, { holdsUp: !putsStream });
    if (op === "put" || op === "delete") invocation?.waitUntil(result.catch(() => {}));
    return rethrow(result);
  }

  // enqueue runs a task after the earlier ones of its queue, and returns its result. Later tasks wait for it
  // only if `holdsUp` is true.
  function enqueue(queues, queue, task, { holdsUp = true } = {}) {
    const result = queues.has(queue) ? queues.get(queue).then(task) : task();
    if (holdsUp) {
      const done = result.catch(() => {}).then(() => queues.get(queue) === done && queues.delete(queue));
      queues.set(queue, done);
    }
    return result;
  }

  // copyArgument copies a buffer or the options of a call that has to wait, because the Worker may change them.
  function copyArgument(argument) {
    if (argument instanceof ArrayBuffer) return argument.slice(0);
    if (ArrayBuffer.isView(argument)) return new Uint8Array(argument.buffer, argument.byteOffset, argument.byteLength).slice();
    if (argument?.constructor?.name !== "Object") return argument;
    try {
      return argument.metadata ? { ...argument, metadata: JSON.parse(JSON.stringify(argument.metadata)) } : { ...argument };
    } catch {
      return argument; // workerd will say what is wrong with it
    }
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

  // reportEffects adds effects to the current request. While its handler runs, they wait for the next KV call or for
  // the end, so that they do not change the Worker's timing.
  function reportEffects(effects) {
    const invocation = current.getStore();
    if (!invocation) return;
    for (const effect of effects) invocation.effects.push(effect);
    if (!invocation.running && effects.length > 0) invocation.waitUntil(flush(invocation));
  }

  // flush sends the effects of an invocation. It returns a promise if the gateway does not have all of them yet.
  function flush(invocation) {
    const effects = invocation.effects.splice(0).map((effect) => ({ request: invocation.request, ...effect }));
    if (effects.length > 0) enqueue(invocation.queues, allCalls, async () => send?.({ effects }));
    return invocation.queues.get(allCalls);
  }

  // newInvocation takes additional fields, such as `nested` for an invocation behind a service binding.
  function newInvocation(request, fields) {
    onRequest();
    return { request, calls: 0, effects: [], queues: new Map(), waitUntil() {}, ...fields };
  }

  // begin returns the invocation for an event. `header` returns a header of its HTTP request, if it has one.
  function begin(label, { header = () => undefined, object, test = currentTest() }) {
    const parent = header("hearsay-parent");
    const named = header("hearsay-test");
    // Events without a sender, such as a queue's messages, belong to the test that sent the last request.
    lastTest = named ? { test: decode(named), attempt: Number(header("hearsay-attempt") ?? 0) } : test ?? lastTest;
    const request = parent
      ? JSON.parse(decode(parent))
      : { ...identify(), label, object, region: object ? undefined : header("hearsay-region") ?? undefined, ...lastTest };
    return newInvocation(request, { nested: Boolean(parent) });
  }

  function decode(text) {
    try { return decodeURIComponent(text); } catch { return text; }
  }

  function shorten(path) {
    return path.length > MAX_LABEL_PATH ? `${path.slice(0, MAX_LABEL_PATH)}…` : path;
  }

  // localize removes hearsay's headers from a request, and moves request.cf to the region.
  function localize(request, region) {
    const ours = ["hearsay-region", "hearsay-test", "hearsay-attempt", "hearsay-parent"];
    if (!(request instanceof Request) || !ours.some((name) => request.headers.has(name))) return request;
    const headers = new Headers(request.headers);
    const location = request.headers.has("hearsay-region") && settings.locations[region];
    for (const name of ours) headers.delete(name);
    return new Request(request, location ? { headers, cf: { ...request.cf, ...location } } : { headers });
  }

  // run calls a handler within an invocation, tells the gateway how it ended, and returns its result.
  function run(invocation, handler) {
    async function end(outcome) {
      inFlight--;
      invocation.running = false;
      await flush(invocation);
      if (settings.outcomes && !invocation.nested) await send?.({ end: { request: invocation.request, outcome } }).catch(() => {});
      await flush(invocation); // the put of a get in the background, which would race with the next request
    }
    const isResponse = (value) => Number.isInteger(value?.status) && value.headers;
    const returned = (value) => end(isResponse(value) ? { status: value.status, location: value.headers.get?.("location") } : {});
    const threw = (error) => end({ error: `${error}` });
    // Waiting lets other calls into a Durable Object, which could change a result before workerd has copied it.
    async function wait(ended) {
      const endsInBackground = invocation.rpc && !invocation.nested && invocation.calls === 0;
      return endsInBackground ? invocation.waitUntil(ended) : ended;
    }

    inFlight++;
    invocation.running = true;
    let result;
    try {
      result = current.run(invocation, handler);
    } catch (error) {
      invocation.waitUntil(threw(error));
      throw error;
    }
    if (!(result instanceof Promise)) {
      invocation.waitUntil(returned(result));
      return result;
    }
    return result.then(
      (value) => wait(returned(value)).then(() => value),
      (error) => wait(threw(error)).then(() => Promise.reject(error)),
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
        const isEvent = method !== "fetch" || (http?.headers?.get && /^\w+:\/\//.test(http.url));
        if (current.getStore() || !isEvent) return Reflect.apply(handler, self, args);
        const waitUntil = onEvent?.(self, args);
        const path = http && new URL(http.url).pathname;
        if (path?.startsWith("/__vite_plugin_cloudflare")) return Reflect.apply(handler, self, args);
        if (path === settings.settlePath) return control("settle").then(() => new Response("settled\n"));

        const event = http ? `${http.method} ${shorten(path)}` : `${method}()`;
        const invocation = begin(objectClass ? `${event} in ${objectClass}` : event, {
          header: http?.headers.get.bind(http.headers),
          object: objectClass && `${objectClass} ${(self.ctx ?? self.state)?.id}`,
        });
        if (waitUntil) invocation.waitUntil = waitUntil;
        if (http) args = [localize(http, invocation.request.region), ...args.slice(1)];
        return run(invocation, () => Reflect.apply(handler, self, args));
      },
    });
    wrappers.add(wrapper);
    const attributes = Object.hasOwn(target, method) ? {} : { writable: true, configurable: true };
    Reflect.defineProperty(target, method, { value: wrapper, ...attributes });
  }

  // wrapExport wraps the event handlers of an exported object or class. RPC methods are left to rpc.cjs.
  function wrapExport(value, options = {}) {
    const target = typeof value === "function" ? value.prototype : value;
    if (typeof target !== "object" || !target) return;
    for (const method of ["fetch", "scheduled", "queue", "email", "tail", "alarm", "webSocketMessage", "webSocketClose"]) {
      if (method in target) wrapHandler(target, method, options);
    }
  }

  const callingTest = () => (runsTests ? currentTest() : undefined);

  return { intercept, connect, control, identify, newInvocation, begin, run, callingTest, reportEffects, flush, wrapExport };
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
  const file = task.file?.filepath ?? task.filepath;
  const names = [];
  // Vitest does not say which of several concurrent tests is running, so they count as their group.
  if (concurrent && task.type !== "suite") task = task.suite;
  for (; task?.name && !task.filepath; task = task.suite) names.unshift(uniqueName(task, (task.suite ?? task.file)?.tasks));
  const maxRetries = 100; // each retry of each repetition gets a number of its own
  const attempt = (result?.repeatCount ?? 0) * maxRetries + (result?.retryCount ?? 0);
  return { test: [file, ...names].join(" > "), attempt, setup, concurrent };
}

module.exports = { createRuntime, uniqueName, vitestTest };
