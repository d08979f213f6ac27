# A Worker whose binding reaches a node over TLS, with a token. The test replaces SECRET, and the node's
# address comes from the command line.
using Workerd = import "/workerd/workerd.capnp";

const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [(name = "worker.mjs", esModule = embed "worker.mjs")],
      compatibilityDate = "2026-04-20",
      bindings = [(name = "KV", kvNamespace = "kv")])),
    (name = "kv", external = (https = (
      certificateHost = "peer.hearsay.internal",
      tlsOptions = (trustedCertificates = [embed "ca.crt"]),
      options = (injectRequestHeaders = [
        (name = "X-KV-Namespace", value = "workers"),
        (name = "Authorization", value = "Bearer SECRET"),
      ])))),
  ],
  sockets = [(name = "main", address = "127.0.0.1:0", http = (), service = "main")],
);
