// Package store defines the state of one replica and the interface through which a node reads and
// changes it. Package memstore implements that interface in memory for the simulator, and package
// pebblestore implements it on disk. Package storetest checks both against a model.
//
// A replica consists of:
//
//   - the entries, which map each key to its winning write or to a tombstone;
//   - a log for each [Origin], which maps sequence numbers to the keys that they changed;
//   - a [VersionVector], which says up to which sequence number each log is complete;
//   - a digest of the entries, which replicas compare to detect differences;
//   - a [Staging] for values that are too large to be stored in their entries; and
//   - a few named values for the node's own state.
//
// The store makes no decisions. The layers above it choose which write wins and when the version
// vector advances.
//
// One record of a log is called a row. A version vector covers a write if its sequence number for
// the write's origin is at least that of the write; for example, {a: 5} covers the writes 1 to 5 of
// origin a. A row that has arrived before an earlier one of its log is above a gap, and is not
// covered yet. To trim a log is to delete its oldest rows.
//
// Two timestamps from the upper layers appear in this package. A replica's resolved timestamp is
// the time up to which it has every write. The stable timestamp is the time up to which all members
// have every write, so older tombstones can be garbage collected.
//
// DESIGN.md describes the invariants and the reasons for the design.
package store
