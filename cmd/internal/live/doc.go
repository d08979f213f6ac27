// Package live runs scenarios on real nodes, for `hearsay chaos run`.
//
// A [Cluster] is a scenario.Target, like the simulator: [Cluster.Run] takes a sim.Config, sends the
// clients' operations over HTTP, injects the faults through the admin API, and returns what it
// observed to the same checkers. [Start] runs each node of a scenario as a process on this machine,
// with the scenario's delays, and [Connect] uses nodes that are already running. A [Target] chooses
// between the two, and can also inject real faults into containers.
//
// The clients are those of the simulator (sim.Client), so they use the same keys at the same times.
// The checkers require that a session has only one operation in flight, so the operations that
// become due in the meantime wait in a queue, and their latency includes that. Timestamps are
// shifted to the start of a simulated run, so that reports show seconds since the start.
//
// As in the simulator, a machine is a node of the scenario, identified by its index. [Cluster.Fit]
// assigns a real node to each machine. An arrival is the moment at which a node applied a write,
// and a run polls all nodes for their arrivals to measure propagation.
//
// A run may also have an [Application], which is a user's command that reaches the nodes through
// package proxy. If the scenario has no clients, the application's requests take their place in the
// checks and in the report.
//
// # Invariants
//
//   - No process of an Application outlives its run.
//   - [Check] rejects an unsupported scenario, with the reason, before anything starts. It also
//     lists what real nodes do differently from the simulator.
//   - A running cluster supplies the settings that a scenario leaves out, and must have those that
//     it states; see [Survey].
//   - A run begins without faults, and heals only its own. If its nodes lose one of those or get
//     another, the run counts as not checked; see audit.go.
//   - Each fault ends by itself, even if this process dies. The exceptions are real crashes and
//     pauses, which the next run ends.
//   - Each run has its own namespace, with the profile of the scenario.
//   - After a failed run, the data and logs of started nodes are kept, and a running cluster keeps
//     the namespace.
package live
