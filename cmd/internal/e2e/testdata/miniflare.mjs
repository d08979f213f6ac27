// Serves the Worker of the first argument on Miniflare, and prints its URL. The binding LOCAL is
// Miniflare's own KV. The second argument has further bindings and the URLs of their nodes, as JSON.
// A third one names a namespace for KV, as a remote binding.
import * as miniflare from "miniflare";
import { direct } from "./direct.mjs";

const [scriptPath, bindings, remote] = process.argv.slice(2);
const options = {
  modules: true,
  scriptPath,
  compatibilityDate: "2026-04-20",
  cf: false,
  kvNamespaces: { LOCAL: "local" },
  unsafeBindings: Object.entries(JSON.parse(bindings)).map(([name, api]) => direct(name, api)),
  // Miniflare's entry Worker would add its own time to every measurement.
  unsafeDirectSockets: [{ port: 0 }],
};
if (remote) {
  const remoteProxyConnectionString = new URL(`/mf/${encodeURIComponent(remote)}`, process.env.HEARSAY_API);
  options.kvNamespaces.KV = { id: "remote", remoteProxyConnectionString };
}
const mf = new miniflare.Miniflare(miniflare.convertV4MiniflareOptions?.(options) ?? options);
console.log(String(await mf.unsafeGetDirectURL()));
