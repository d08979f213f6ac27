// A plugin for Miniflare 4 and 5. workerd sends the calls of a KV binding straight to a node.
import { createRequire } from "node:module";
import path from "node:path";

const plugin = { package: "hearsay-miniflare", name: "hearsay" };

/**
 * Returns an entry for Miniflare's `unsafeBindings`.
 *
 * @param {string} name of the binding
 * @param {{namespace?: string, api?: string}} options `namespace` is a title or an id, by default
 *   `name`. `api` is the client port of a node, by default HEARSAY_API or 127.0.0.1:8701.
 */
export function kvNamespace(name, options = {}) {
  return { name, type: "kv_namespace", plugin, options };
}

export const plugins = {
  [plugin.name]: {
    getBindings: (worker) => bindings(worker).map((b) => ({ name: b.name, kvNamespace: { name: service(b).name } })),
    getServices: ({ options: worker }) => bindings(worker).map(service),
    getNodeBindings(worker) {
      const { ProxyNodeBinding } = callingMiniflare();
      return Object.fromEntries(bindings(worker).map((b) => [b.name, new ProxyNodeBinding()]));
    },
  },
};

// Miniflare 4 passes the bindings of this plugin. Miniflare 5 passes all options of the Worker.
function bindings(worker = []) {
  if (Array.isArray(worker)) return worker;
  return Object.entries(worker.config.env ?? {})
    .filter(([, binding]) => binding.dev?.plugin?.name === plugin.name)
    .map(([name, binding]) => ({ name, options: { ...binding, ...binding.dev.options } }));
}

function service({ name, options }) {
  const namespace = options.namespace ?? options.namespace_id ?? name;
  const api = options.api || process.env.HEARSAY_API || "127.0.0.1:8701";
  const address = /^(?:http:\/\/)?([^/\s]+:\d+)\/?$/.exec(api)?.[1];
  if (!address) throw new Error(`hearsay: the api of ${name} is "${api}", want an address like 127.0.0.1:8701`);
  return {
    // Two Workers may bind one name to different nodes, and Miniflare merges services by name.
    name: `hearsay:${address}:${namespace}`,
    external: { address, http: { injectRequestHeaders: [{ name: "X-KV-Namespace", value: namespace }] } },
  };
}

// Miniflare recognizes only its own classes. An import could find another copy, or none from a linked folder.
function callingMiniflare() {
  const { stack } = new Error();
  const copies = Object.values(createRequire(import.meta.url).cache).filter((m) => Object.hasOwn(m.exports ?? {}, "ProxyNodeBinding"));
  return (copies.find((m) => stack.includes(path.join(m.path, "../../"))) ?? copies[0]).exports;
}
