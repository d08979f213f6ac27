// Follows RPC calls. This file is copied into workerd, under the rule at the top of runtime.cjs.

// createIntercept returns the `intercept` of createEffects for workerd. It changes objects in place, because a Worker
// can reach a binding in many ways, and native functions do not accept a stand-in.
function createIntercept() {
  const arounds = new WeakMap();
  const patched = new WeakSet();

  function patchMethod(holder, method) {
    if (patched.has(holder[method])) return;
    const wrapper = new Proxy(holder[method], {
      apply(native, self, args) {
        const proceed = (args) => Reflect.apply(native, self, args);
        const around = arounds.get(self)?.get(wrapper);
        return around ? around(method, args, proceed) : proceed(args);
      },
    });
    patched.add(wrapper);
    Reflect.set(holder, method, wrapper);
  }

  // A stub makes up an RPC method for any name that its prototypes lack. A proxy among them is asked first, and steps
  // aside for a moment to get that method.
  function patchStub(stub, prototype, around) {
    function natively(operation, key) {
      Object.setPrototypeOf(stub, prototype);
      try {
        return operation(stub, key);
      } finally {
        Object.setPrototypeOf(stub, proxy);
      }
    }
    const proxy = new Proxy(Object.create(prototype), {
      has: (_, key) => natively(Reflect.has, key),
      get(target, key) {
        if (isDeclared(target, key)) return Reflect.get(target, key, stub);
        const remote = natively(Reflect.get, key);
        return typeof remote !== "function" ? remote : new Proxy(remote, {
          apply: (_, __, args) => around(key, args, (args) => Reflect.apply(remote, stub, args)),
          get: (_, name) => (["then", "catch", "finally"].includes(name) ? remote[name].bind(remote) : remote[name]),
        });
      },
    });
    Object.setPrototypeOf(stub, proxy);
  }

  // isDeclared differs from `in`, which is true for every name on a stub.
  function isDeclared(object, key) {
    return object !== null && (Reflect.ownKeys(object).includes(key) || isDeclared(Object.getPrototypeOf(object), key));
  }

  return (object, methods, around) => {
    if (arounds.has(object)) return object;
    const prototype = Object.getPrototypeOf(object);
    const declared = methods.filter((method) => isDeclared(prototype, method));
    for (const method of declared) patchMethod(prototype, method);
    arounds.set(object, new Map(declared.map((method) => [prototype[method], around])));
    if (isDeclared(prototype, "connect")) patchStub(object, prototype, around);
    return object;
  };
}

// createRPC returns the two ends of an RPC call. Such a call has no headers, so the caller puts its first argument into
// an envelope together with its request, and a facade in front of the callee takes it out again.
//
//   workers   the module cloudflare:workers
function createRPC({ settings, runtime, current, intercept, workers }) {
  const EVENTS = /^(fetch|connect|scheduled|queue|email|tail|tailStream|trace|test|alarm|webSocket(Message|Close|Error))$/;

  // followCalls takes a stub, which must lead to a result of `facade`.
  const followCalls = (stub) => intercept(stub, [], (_, args, proceed) => {
    const caller = current.getStore();
    const effects = caller?.effects.splice(0);
    const envelope = { request: caller?.request, test: runtime.callingTest(), effects, first: args.slice(0, 1) };
    return proceed([{ [settings.reserved]: envelope }, ...args.slice(1)]);
  });

  // wrapMethod returns a function that calls a method of `self` as part of a request.
  function wrapMethod(self, method, key, name, { objectClass, onEvent }) {
    return new Proxy(method, {
      apply(_, __, args) {
        const envelope = args[0]?.constructor === Object ? args[0][settings.reserved] : undefined;
        if (envelope) args = [...envelope.first, ...args.slice(1)];
        const call = () => Reflect.apply(method, self, args);
        // A call from an unknown caller is not followed. As a request of its own, it would miss the caller's writes.
        // Each RPC call to a Durable Object is a request, and its other events are left to runtime.cjs.
        const isFollowed = objectClass ? !EVENTS.test(key) : envelope?.request || envelope?.test;
        if (!isFollowed) return call();
        const invocation = envelope?.request
          ? runtime.newInvocation(envelope.request, { nested: true, effects: envelope.effects })
          : runtime.begin(`${name}.${key}()`, { object: objectClass && `${objectClass} ${self.ctx?.id}`, test: envelope?.test });
        return runtime.run(Object.assign(invocation, { waitUntil: onEvent(self, args), rpc: true }), call);
      },
    });
  }

  // facade returns the replacement of an export. Only workerd sees it: the class, its methods and `this` stay as they
  // are, because private fields need the real instance, and libraries such as `agents` compare methods.
  function facade(exported, name, options) {
    const isStub = (value) => /Rpc/.test(Object.prototype.toString.call(value));
    const isMethod = (value, key) => typeof value === "function" && typeof key === "string" && !(key in {}) && !isStub(value);
    if (exported?.constructor === Object) {
      const methods = Object.entries(exported).filter(([key, value]) => isMethod(value, key) && key !== "fetch");
      for (const [key, method] of methods) Reflect.set(exported, key, wrapMethod(exported, method, key, name, options));
    }
    if (![workers.WorkerEntrypoint, workers.DurableObject].some((base) => base?.isPrototypeOf(exported))) return exported;
    function get(instance, key) {
      const value = instance[key];
      return isMethod(value, key) ? wrapMethod(instance, value, key, name, options) : value;
    }
    return class extends exported {
      constructor(...args) {
        return new Proxy(new exported(...args), { get });
      }
    };
  }

  return { followCalls, facade };
}

module.exports = { createIntercept, createRPC };
