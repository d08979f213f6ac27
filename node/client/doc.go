// Package client is the Go client for hearsay. It also defines the paths and JSON types of the
// admin API, which the server shares. It depends on neither Pebble nor memberlist.
//
// There are three entry points:
//
//   - A [Client] reads and writes keys at the client port of one node. It speaks the protocol of a
//     Worker's KV binding, so it accepts either the title or the id of a namespace.
//   - An [Account] manages namespaces and profiles and does bulk operations. It speaks the REST API
//     of Workers KV, so it also works with Cloudflare.
//   - An [Admin] inspects and operates one node through its admin port.
//
// A client talks to a single node and never retries, because only the caller knows whether a write
// may be repeated. To read your own writes at another node, let both clients share a [Session].
//
// For a secured cluster, set the Token of a client, and give it a Transport that uses [TLSConfig].
//
// A request that the node rejects returns an [*Error], which matches sentinels such as
// [ErrNotFound] under [errors.Is]. A request without a response returns a [*NoResponseError], which
// says whether a write may still take effect.
//
// Package hearsay/node/nodetest starts a cluster to try these on.
package client
