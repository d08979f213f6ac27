// Finds the code that makes a KV call. This file is copied into workerd, under the rule at the top of runtime.cjs.

// createStacks takes a function that returns the hook.Script for the name and the call site of a script that Vite has
// not compiled, or undefined if it has none.
function createStacks(describe) {
  const NativeError = Error;
  const MAX_FRAMES = 24;
  const compiled = new Map();
  const preludes = new Map();
  const described = new Set();
  const nameOf = (site) => site.getScriptNameOrSourceURL() ?? site.getFileName();

  // callSites defines the properties of Error instead of assigning them, because some libraries install setters.
  function callSites() {
    const ours = { stackTraceLimit: MAX_FRAMES, prepareStackTrace: (_, sites) => sites };
    const theirs = Object.getOwnPropertyDescriptors(NativeError);
    for (const [name, value] of Object.entries(ours)) Reflect.defineProperty(NativeError, name, { value, configurable: true });
    const { stack } = new NativeError();
    for (const name of Object.keys(ours)) {
      if (theirs[name]) Reflect.defineProperty(NativeError, name, theirs[name]);
      else Reflect.deleteProperty(NativeError, name);
    }
    return Array.isArray(stack) ? stack : [];
  }

  function scriptOf(name, site) {
    try {
      if (!compiled.has(name)) return describe(name, site);
      const [, encoded] = [...compiled.get(name).matchAll(/^\/\/# sourceMappingURL=data:.*?base64,(.*)/gm)].at(-1);
      const map = JSON.parse(new TextDecoder().decode(Uint8Array.from(atob(encoded), (char) => char.charCodeAt(0))));
      return { name, file: name, map: { ...map, sourcesContent: undefined } };
    } catch {
      return undefined; // The script has no usable map.
    }
  }

  return {
    // capture returns the current hook.Stack, and the scripts in it that no earlier stack has had.
    capture() {
      const stack = [];
      const scripts = [];
      for (const site of callSites()) {
        const file = nameOf(site);
        const line = site.getLineNumber();
        const column = site.getColumnNumber() - (line === 1 ? preludes.get(file) ?? 0 : 0);
        if (!file || column < 1 || /^(node|cloudflare)(-internal)?:|hearsay-runtime\.mjs$|hearsay-hook-\d+/.test(file)) continue;
        stack.push({ file, line, column });
        if (!described.has(file)) scripts.push(scriptOf(file, site));
        described.add(file);
      }
      return { stack, scripts: scripts.filter(Boolean) };
    },
    // addCompiled takes a module from Vite. `prelude` is the number of columns before the code that its map describes.
    addCompiled(file, code, prelude) {
      const name = /^\/\/# sourceURL=(\S+)$/m.exec(code)?.[1] ?? file;
      if (compiled.get(name) !== code) described.delete(name);
      compiled.set(name, code);
      preludes.set(name, prelude);
    },
    // setOwnPrelude says that hearsay's code takes the first columns of the Worker's own script.
    setOwnPrelude: (columns) => preludes.set(nameOf(callSites()[0]), columns),
  };
}

module.exports = { createStacks };
