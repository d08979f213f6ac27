// A plugin for Miniflare 5 that lets workerd send the calls of a KV binding straight to a node. Unlike the hook of
// 'hearsay worker', it leaves Miniflare's own KV in place, so that one Worker can compare the two.
import { ProxyNodeBinding } from "miniflare";

// direct returns an entry for Miniflare's `unsafeBindings`. The namespace has the name of the binding.
export const direct = (name, api) => ({ name, type: "kv_namespace", plugin: { package: import.meta.filename, name: "direct" }, options: { api } });

const bindings = (worker) => Object.entries(worker.config.env ?? {}).filter(([, binding]) => binding.dev?.plugin?.name === "direct");

export const plugins = {
  direct: {
    getBindings: (worker) => bindings(worker).map(([name]) => ({ name, kvNamespace: { name: `direct:${name}` } })),
    getNodeBindings: (worker) => Object.fromEntries(bindings(worker).map(([name]) => [name, new ProxyNodeBinding()])),
    getServices: ({ options }) => bindings(options).map(([name, binding]) => ({
      name: `direct:${name}`,
      external: { address: new URL(binding.dev.options.api).host, http: { injectRequestHeaders: [{ name: "X-KV-Namespace", value: name }] } },
    })),
  },
};
