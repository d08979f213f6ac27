// Gives access to the exports of the modules that Node.js loads.
const Module = require("node:module");

// afterRequire calls `visit` with the exports of each CommonJS module whose path matches.
function afterRequire(pattern, visit) {
  const compile = Module.prototype._compile;
  Module.prototype._compile = function (code, file, ...rest) {
    const result = compile.call(this, code, file, ...rest);
    if (pattern.test(file)) visit(this.exports);
    return result;
  };
}

// afterImport does the same for ES modules, each of which imports itself in an added last line.
function afterImport(pattern, visit) {
  if (!Module.registerHooks) return; // the project runs on a Node.js before 22.15
  globalThis[Symbol.for("hearsay.imported")] = visit;
  Module.registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      if (!loaded.format?.startsWith("module") || !url.startsWith("file:") || !pattern.test(url)) return loaded;
      const source = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
      const added = `import * as __hearsay from ${JSON.stringify(url)}; globalThis[globalThis.Symbol.for("hearsay.imported")](__hearsay);`;
      return /\bexport\b/.test(source) ? { ...loaded, source: `${source}\n;${added}` } : loaded;
    },
  });
}

module.exports = { afterRequire, afterImport };
