// Package gossip replicates writes between the nodes of a cluster.
//
// An [Engine] runs the protocol for one node. It is a deterministic state machine that does no I/O:
// its owner passes it connections, messages, local writes and the time, commits the resulting
// changes to the store, and then sends the messages that [Engine.TakeMessages] returns. One such
// round is called a step. DESIGN.md describes the protocol.
//
// # Structure
//
// The Engine is a router. Its methods, in the files named engine*.go, pass each input to the parts
// that it concerns and decide the order in which the parts run. Start reading at engine_step.go.
//
// Each part is a type in a file of its own, and its state changes only through its own methods.
// Methods with capitalized names are meant for the Engine and for other parts. No part refers to the
// Engine. If something that happens in one part affects several others, the part reports it in a
// return value, and the Engine tells the others (see engine_effects.go).
//
//	sending writes     relays, forwarder, rumors, streams, windows, batchReader
//	receiving writes   appliedRows, gaps, imports, snapshots
//	large values       downloads, offers
//	tracking peers     peerSet, routes, statuses, confirmations, foreignPeers
//	timestamps         progressTracker, collector, coverage, clocks, stops
//	finding damage     comparisons
//	membership         leases, cutoffs, boots, epochRepeats
package gossip
