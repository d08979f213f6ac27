// Package chaos injects the faults of package [hearsay/node/fault] into real nodes. It is used by
// `hearsay node --chaos` and `hearsay dev`.
//
// A [Controller] serves the admin API, stores the active faults, and ends each one when its time is
// up. After every change it passes the complete list to the parts that implement the faults, so a
// node that starts in the middle of an experiment needs no history:
//
//   - wan.Network delays, drops and blocks traffic; [NetFaults] converts the list for it.
//   - [Machine] shifts the node's clocks and makes its disk slow, stalled, failing or full.
//   - [Process] kills, pauses and wipes a node that runs as a child process.
//
// A client sends each fault to all nodes, and every node applies the part that concerns it. Network
// faults are applied by the sender. A [Fleet] does that for `hearsay console`, and repeats it for a
// node that has restarted.
//
// # Invariants
//
//   - A fault ends by itself after at most [MaxFor], whatever happens to the client that injected
//     it.
//   - At most [MaxFaults] faults are active at once.
//   - A node that is asked to stop keeps the faults of the network. It heals all others first,
//     because it cannot stop while it is paused or its disk is stalled.
//   - The monotonic clock never runs backwards, and the wall clock is correct again after a fault.
//   - The delay that a fault adds ends with the fault, even for messages that are already in
//     flight.
//
// # Differences from the simulator
//
// Real nodes use TCP, which retransmits lost packets and hides duplication, corruption and
// reordering. So packet loss only delays streams, although memberlist's UDP packets are really
// lost. [Supports] refuses every fault that the nodes could only approximate by another one.
package chaos
