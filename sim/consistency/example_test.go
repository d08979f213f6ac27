package consistency_test

import (
	"fmt"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A client writes a key in one region. It then reads the key in another region, which the write has
// not reached yet.
func Example() {
	var h consistency.History
	us, eu := h.Node("us-1", "us-east"), h.Node("eu-1", "eu-west")
	const key = "greeting"
	version := store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(2 * time.Millisecond)}, Origin: store.Origin{Node: "us-1"}}
	const ms = time.Millisecond

	h.Add(consistency.Op{Session: 0, Node: us, Key: key, Kind: consistency.Put, Invoked: 0, Returned: 5 * ms, Version: version})
	// The first read has no version, because it found nothing.
	h.Add(consistency.Op{Session: 0, Node: eu, Key: key, Kind: consistency.Get, Invoked: 20 * ms, Returned: 21 * ms})
	h.Add(consistency.Op{Session: 0, Node: eu, Key: key, Kind: consistency.Get, Invoked: 90 * ms, Returned: 91 * ms, Version: version})

	report := consistency.Check(&h, consistency.Options{})
	fmt.Printf("%d of %d reads were stale\n", report.Staleness.Stale, report.Staleness.Reads)
	fmt.Println("monotonic reads:", report.Finding(consistency.MonotonicReads).Holds())
	finding := report.Finding(consistency.ReadYourWrites)
	fmt.Println("read your writes:", finding.Holds())
	fmt.Println(finding.Message)
	// Output:
	// 1 of 2 reads were stale
	// monotonic reads: true
	// read your writes: false
	// session 0 read greeting at eu-1 (operation 1) and found nothing, but its session had already written 2ms@us-1 (operation 0)
}
