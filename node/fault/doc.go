// Package fault defines every fault that hearsay can inject, with its name and its parameters.
// Scenarios, plans, reports, the admin API and `hearsay chaos` all get their vocabulary from this
// package, so a fault is spelled the same way in each of them.
//
// A [Spec], such as [NetLoss], says what goes wrong. A [Fault] adds where and when:
//
//	fault.Fault{For: time.Minute, On: []string{"eu-west"}, Spec: fault.NetLoss{Probability: 0.05}}
//
// The package only describes faults. Package sim/engine implements them for the simulator, and
// package node/server/chaos implements those that real nodes can emulate. The faults between an
// application and a node are the exception (see [Kind.IsClient]): cmd/internal/proxy implements
// them, and cmd/internal/worker injects some of them into the KV calls of a Worker.
//
// # Adding a fault
//
// Declare a struct with a Kind method in spec.go, and add it to [Specs]. Each field of the struct
// is a parameter. The type of the field selects its [Unit], and its tags give the rest:
//
//	param    the name in files, in JSON and on the command line
//	range    the smallest and the largest value, such as 1ms..1h; a bool has none
//	default  the value if none is given; without this tag a parameter is required, unless it is a bool
//	help     a description for --help and for the reference
//
// Then implement the fault in sim/engine and, if possible, in node/server/chaos. A test of
// node/server/chaos regenerates the tables in docs/faults.md and sim/DESIGN.md when it is run with
// -update.
package fault
