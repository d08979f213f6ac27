package worker

import (
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/fault"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// The gateway must decide during a call, and package consistency decides after a run, but the two
// have one definition. In these cases the writes are numbered from 1, a get names the write that it
// returns, and a put names its value. "A get 0" means that the request A finds no value. An
// unanswered put is applied, but its request gets an error.
func TestLostUpdates(t *testing.T) {
	for _, c := range []struct {
		name, steps string
		lost        []int64 // the writes that are lost updates
	}{
		{"turns", "A get 0; A put a; B get 1; B put b; A get 2; A put c", nil},
		{"race", "A put a; A get 1; B get 1; A put b; B put c", []int64{3}},
		{"race of three for a new key", "A get 0; B get 0; C get 0; A put a; B put b; C put c", []int64{2, 3}},
		{"stale read", "A put a; A put b; A put c; B get 1; B put d", []int64{4}},
		{"blind writes", "A put a; B put b; A put c", nil},
		{"a read is used once", "A get 0; A put a; B put b; A put c", nil},
		{"a delete uses the read", "A get 0; A delete; B put b; A put c", nil},
		{"the last read counts", "A get 0; B put a; A get 1; A put b", nil},
		{"a delete loses nothing", "A get 0; B put a; A delete", nil},
		{"revived key", "A put a; A get 1; B delete; A put b", []int64{3}},
		{"missing before and after", "A get 0; B put a; B delete; A put b", nil},
		{"unchanged value", "A put a; A get 1; B put a; A put b", nil},
		{"cache fill", "A get 0; B get 0; A put page; B put page", nil},
		{"cache fill after a delete", "A delete; A get 1; B get 1; A put page; B put page", nil},
		{"new counter", "A get 0; B get 0; A put 1; B put 1", []int64{2}},
		{"same change twice", "A put x; A get 1; B get 1; A put xx; B put xx", []int64{3}},
		{"own write missed", "A put a; A get 0; A put b", []int64{2}},
		{"retry", "A get 0; A put 1 unanswered; A put 1", nil},
		{"retry over a later write", "A get 0; A put a unanswered; B get 1; B put b; A put a", []int64{3}},
		{"unanswered race", "A get 0; B get 0; A put a unanswered; B put b unanswered", []int64{2}},
	} {
		online, offline := findLostUpdates(c.steps)
		if !slices.Equal(online, c.lost) {
			t.Errorf("%s: the gateway finds %v, want %v", c.name, online, c.lost)
		}
		if !slices.Equal(offline, c.lost) {
			t.Errorf("%s: package consistency finds %v, want %v", c.name, offline, c.lost)
		}
	}
}

// findLostUpdates returns the numbers of the lost updates that the gateway and package consistency
// find in steps.
func findLostUpdates(steps string) (online, offline []int64) {
	entries := []*store.Entry{nil} // by the number of the write
	gateway := newHistory(func(a Anomaly) {
		if a.Kind == LostUpdate || a.Kind == RevivedKey {
			online = append(online, int64(len(entries)))
		}
	})
	var recorded consistency.History
	for i, step := range strings.Split(steps, ";") {
		words := append(strings.Fields(step), "") // a delete has no argument
		request, method, argument := words[0], words[1], words[2]
		call := &Call{Op: Op(method), Keys: []string{"k"}, Request: &Request{ID: request}}
		op := consistency.Op{Session: int(request[0] - 'A'), Node: recorded.Node("n", "r"), Key: "k", Invoked: time.Duration(i)}
		op.Kind, _ = consistency.ParseKind(method)
		if slices.Contains(words, "unanswered") {
			op.Outcome = consistency.Info
			gateway.inject(call, fault.ClientLostResponse{})
		}

		var e *store.Entry
		if newest := entries[len(entries)-1]; call.Op == Get {
			n, _ := strconv.Atoi(argument)
			e = entries[n]
			gateway.read(call, []Read{{Key: "k", Shown: e, Newest: newest}}, false)
		} else {
			version := store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(len(entries))}}
			e = &store.Entry{Version: version, Value: []byte(argument), Tombstone: call.Op == Delete}
			gateway.write(call, newest, e)
			entries = append(entries, e)
		}

		if e != nil {
			op.Version = e.Version
			op.Tombstone = e.Tombstone
			op.Hash = uint64(crc32.ChecksumIEEE(e.Value))
			op.Integer = consistency.IsInteger(e.Value)
		}
		recorded.Add(op)
	}

	lost, _ := recorded.Index(consistency.Options{}).LostUpdates()
	for _, l := range lost {
		offline = append(offline, int64(recorded.Op(l.Put).Version.Timestamp.Wall))
	}
	return online, offline
}
