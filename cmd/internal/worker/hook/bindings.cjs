// Reads from workerd's configuration what a Worker's bindings lead to, and what it exports.
const path = require("node:path");

// The files of Workers Sites are not the Worker's data.
const isKV = (binding) => binding.kvNamespace && !binding.name.endsWith("__STATIC_CONTENT");
const leadsToWorker = (binding) => /^core:user:|rpc-proxy/.test(binding.service?.name);

// kindOf returns the name of a watcher in effects.cjs, or undefined. Names with two underscores belong to the tools.
function kindOf(binding) {
  if (binding.name.startsWith("__") || leadsToWorker(binding)) return undefined;
  if (binding.r2Bucket) return "r2";
  if (binding.queue) return "queue";
  if (binding.durableObjectNamespace) return "objects";
  const provider = binding.wrapped?.moduleName ?? binding.service?.name.split(":")[0] ?? "";
  const product = /(?:\b|_)(d1|ai|email|workflow)s?(?:\b|_)/.exec(provider.toLowerCase())?.[1];
  return product ?? (binding.service && "external");
}

// kindsOf returns the kind of each binding that has one, by its name.
function kindsOf(worker) {
  const watched = (worker.bindings ?? []).filter(kindOf);
  return Object.fromEntries(watched.map((binding) => [binding.name, kindOf(binding)]));
}

// classNames returns the exports of a Worker that may be classes. The entry module must name the exports that it
// replaces, so they are needed before the code runs.
function classNames({ modules }) {
  if (modules?.[0]?.esModule === undefined) return [];
  // The three forms are `export class A`, `export { a, b as B }` and `export * from "./other.js"`.
  const exports = /(?:^|(?<=[;}]))[ \t]*export\b\s*(?:(?:const|class)\s+([\w$]+)|\{([^}]*)\}|\*\s*from\s*["']([^"']+))/gm;
  const exportedName = (item) => item.trim().split(/\s+/).at(-1);
  const names = [];
  const reached = new Set([modules[0]]); // the loop also visits the modules that it adds
  for (const { esModule: code = "" } of reached) {
    for (const [, declared, list, from] of code.matchAll(exports)) {
      if (from) reached.add(modules.find(({ name }) => path.basename(name) === path.basename(from)) ?? modules[0]);
      else names.push(...(declared ?? list).split(",").map(exportedName));
    }
  }
  const looksLikeClass = (name) => /^(__VITEST_POOL_WORKERS_USER_OBJECT)?[A-Z][\w$]*$/.test(name);
  return ["default", ...new Set(names.filter(looksLikeClass))];
}

// leadsToFacade reports whether a binding leads to an export that rpc.cjs wraps. `classes` has the result of classNames
// for each service. A Worker with assets is behind a proxy, which passes calls on unchanged.
function leadsToFacade({ service }, classes) {
  return classes.get(service?.name.replace(/^assets:rpc-proxy:/, "core:user:"))?.includes(service.entrypoint ?? "default");
}

module.exports = { isKV, leadsToWorker, kindsOf, classNames, leadsToFacade };
