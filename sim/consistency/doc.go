// Package consistency checks the history of a key-value store: the operations that its clients
// invoked, and the results that they saw. It reports which consistency properties hold, how stale
// reads were, and how quickly writes became visible. Like Jepsen's checkers, it needs no access to
// the store itself, so it works on simulated clusters, real clusters and other stores alike.
//
// Every operation must carry the version that it wrote or read. The checker therefore knows which
// write a read returned and which of two writes wins, and it does not have to search for an order.
// Nearly every property takes a single pass over the sorted operations, and a million operations
// take about two seconds.
//
// Record operations with [History.Add] and pass the history to [Check]. To check convergence and
// measure propagation, also record the state of the replicas with [History.AddApplied],
// [History.AddFinalNode] and [History.AddFinalVersion]. DESIGN.md defines the properties.
//
// To read the code, start at [Index], which numbers the versions of each key. All checks compare
// those numbers, which are called slots.
package consistency
