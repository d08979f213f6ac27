// Package jsonl reads and checks histories in JSON Lines, which the clients of any key-value store can
// record. docs/histories.md defines the format.
//
// Two properties can be checked from values alone: that every value read was written, and that each key
// is linearizable. The second is a search, which Porcupine does within limits on time and memory. If the
// operations have versions, package consistency also checks the properties that depend on the order of
// writes.
//
// # Invariants
//
//   - An order of writes is never inferred from values or times. Without versions, the properties that
//     need one are not checked.
//   - A write with an unknown outcome may take effect at any time after its start, or never.
//   - A search that reaches a limit is undecided, which is neither a pass nor a violation.
//
// This package is separate from package consistency because Porcupine uses goroutines and timers, and
// because the browser's lessons should not have to download it.
package jsonl
