package sim

import (
	"time"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// Hooks are the functions that a run calls, and its other options that do not change it. Each may
// be left out.
type Hooks struct {
	// Record is called for every operation that has ended. Op.Node is the index of the machine. The
	// random client that belongs to each machine has no session.
	Record func(consistency.Op)
	// History is the history to which Record adds the operations, if there is one. The observer
	// then refers to them instead of keeping copies.
	History *consistency.History
	// Applied is called when a machine's version vector first includes a write. If the write
	// overtakes earlier ones and becomes visible before that, Applied is called then too. A machine
	// that loses a write with its disk receives it again.
	Applied func(machine int, key store.Key, v store.Version, at time.Duration)
	// Trace is called for every event and effect, in order.
	Trace func(Step)
	// NewPebble must be pebbledisk.New if Config.Disk is PebbleDisk. The engine does not import
	// Pebble itself, because it also runs in the browser.
	NewPebble func() Disk

	// TrustEncodings makes a run faster by decoding only a sample of its messages and bookmarks. A
	// receiver then gets the sender's own message, so all nodes share one copy of each entry. Every
	// message is still encoded, which gives its size. A search for bugs must not set this.
	TrustEncodings bool
	// SkipReceipts saves the memory for following each write to each machine. Result.Writes is then
	// empty, and Spread.Redundant is 0.
	SkipReceipts bool
}
