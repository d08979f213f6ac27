// Finds the source maps that only Node.js can reach. Each function describes scripts as hook.Script.
const { readFileSync } = require("node:fs");
const { findSourceMap } = require("node:module");
const { fileURLToPath, pathToFileURL } = require("node:url");

const lastComment = (code, word) => [...code.matchAll(new RegExp(`^//# ${word}=(.+)`, "gm"))].at(-1)?.[1].trim();

// A longer map might not fit into a line of the log; see maxEvent in hook.go.
const MAX_MAP_BYTES = 32 << 20;

// withMap describes a script without the text of its sources, and leaves out a map that is too long.
function withMap(name, file, { sourcesContent, ...map }) {
  return Buffer.byteLength(JSON.stringify(map)) > MAX_MAP_BYTES ? { name } : { name, file, map };
}

// workerScript takes a module of a Worker. Its map must be read now, because wrangler deletes it on exit.
function workerScript(moduleName, code) {
  const name = lastComment(code, "sourceURL") ?? moduleName;
  const link = lastComment(code, "sourceMappingURL");
  try {
    const file = name.startsWith("file:") ? new URL(name) : pathToFileURL(name);
    if (!link) return code.startsWith(readFileSync(file, "utf8")) ? { name, file } : { name };
    if (link.startsWith("data:")) return withMap(name, file, JSON.parse(Buffer.from(link.split(",")[1], "base64")));
    return withMap(name, new URL(link, file), JSON.parse(readFileSync(new URL(link, file))));
  } catch {
    return { name }; // The module is not a file, or its map is missing.
  }
}

// nodeScript takes a call site in a script that Node.js has loaded.
function nodeScript(name, site) {
  const map = findSourceMap(name)?.payload;
  if (map) return withMap(name, name, map);
  // If a loader such as Jest's has compiled the file, the call has another offset there than on disk.
  const lines = readFileSync(name.startsWith("file:") ? fileURLToPath(name) : name, "utf8").split("\n");
  const offset = lines.slice(0, site.getLineNumber() - 1).reduce((sum, line) => sum + line.length + 1, site.getColumnNumber() - 1);
  const fits = site.getColumnNumber() <= lines[site.getLineNumber() - 1].length;
  return fits && offset === site.getPosition() ? { name, file: name } : undefined;
}

// viteScripts yields the modules that a Vite server has compiled without an inline map, as it does for Vitest 5.
function* viteScripts(server) {
  for (const { moduleGraph } of Object.values(server?.environments ?? {})) {
    for (const [id, { transformResult }] of moduleGraph.idToModuleMap) {
      const { code, map } = transformResult ?? {};
      if (map?.mappings && code.includes("__vite_ssr_") && !lastComment(code, "sourceMappingSource")) yield withMap(id, id, map);
    }
  }
}

module.exports = { workerScript, nodeScript, viteScripts };
