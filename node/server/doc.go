// Package server runs one node on a real machine, by giving a [node.Node] a clock, a disk and
// network ports.
//
// A single goroutine, the loop, owns the node. Writes and messages from peers reach the loop
// through a queue, the inbox. Reads bypass the loop and use the latest read view.
//
//	clients ─▶ rest, binding ─▶ api ─ writes ─▶ inbox ─▶ loop ─ node.Step ─▶ Pebble
//	                             │                ▲        ├─▶ 1. read view
//	                             └─ reads ─▶ read view     ├─▶ 2. messages ─▶ transport ─▶ peers
//	peers ───▶ transport ─────────────────────────┘        └─▶ 3. replies
//
// Start reading at [Open] in server.go and at loop.step in loop.go. Shutdown is in stop.go. Every
// HTTP request first passes the checks in gate.go. The keys of deleted namespaces are removed in
// reaper.go.
//
// # Terms
//
// The glossary in docs has the words that users meet. The code also uses these:
//
//   - A ticket is the number by which the node's reply refers to a request.
//   - An upload is the bytes of one large value on disk. Writing them there is called staging, and
//     deleting them is called dropping.
//   - A mark is a message that a peer sends after some data, to learn when that data has arrived;
//     see gossip.Mark.
//   - The boot history of a disk lists the node's starts on it, so that peers can tell a restart
//     from a copy of the disk; see package clonecheck.
//   - A foreign node belongs to a cluster that this node's seeds do not lead to. Rivals are several
//     clusters that the seeds all lead to. See package transport for both.
//   - The terms of admission control, such as slot, call and shed, are defined in package budget.
//
// # Related packages
//
//   - binding and rest implement the two protocols of Workers KV.
//   - api has what they share: headers, bookmarks, waits and bodies.
//   - auth checks the tokens of requests.
//   - guard keeps web pages of other sites away from every port.
//   - admin serves status and commands for operators.
//   - monitor serves probes and metrics.
//   - backup reads and writes backup files.
//   - node/server/internal/budget divides memory and connections among clients.
//   - node/server/internal/transport runs memberlist and the streams to peers.
//
// # Invariants
//
//   - Only the loop calls the running node. Inputs that arrive during a step are batched into the
//     next step, so they share one commit.
//   - A step publishes its read view before its replies, so a client can read a write from this
//     node as soon as it is acknowledged.
//   - Reads never wait for the loop's queue.
//   - The inbox has separate limits for bulk writes, other writes and peers. A write is rejected if
//     there is no space for it within two seconds, or a bulk write within 30.
//   - A failed step delivers no output and stops the node. The outcome of the pending writes is
//     then unknown.
//   - The store is closed only after the last read view.
package server
