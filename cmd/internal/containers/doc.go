// Package containers injects real faults into the Docker containers of compose.yaml, for `hearsay
// chaos run --real-faults`.
//
// Partitions, packet loss and resets become nftables rules, and crashes and pauses become `docker
// kill` and `docker pause`. The rules are written from the host with nsenter, into a table of our
// own in each container's network namespace, so the image needs no programs and no capabilities.
//
// An [Injector] keeps a list of active faults, and repeatedly changes the containers to match that
// list. Overlapping faults, the end of a fault, and a container that restarts with an empty
// namespace and another address therefore need no special cases.
//
// # Invariants
//
//   - Rules match only the peer port, so clients, operators and monitoring can reach every running
//     node.
//   - Rules drop packets at the receiver. The sender's kernel would otherwise tell the node at
//     once.
//   - A process is entered only if it belongs to the container, which rules out a remote engine.
//   - A rule stops matching shortly after its fault should have ended, even if this process dies.
//   - [Open] removes what an earlier process left behind: rules, and paused and killed containers.
//   - At most one Injector uses a cluster at a time.
//
// # Decisions
//
// nftables is used instead of iptables because one transaction replaces all rules of a container,
// and because deleting our table cannot disturb the rules that Docker keeps in the same namespace.
// The docker command is used instead of the engine's API because it knows the user's contexts and
// environment.
package containers
