package sim_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// has returns the response of a node whose version has the given time. Its bookmark names that
// time.
func has(machine uint32, wall clock.Time) sim.Response {
	version := store.Version{Timestamp: clock.Timestamp{Wall: wall}}
	return sim.Response{Op: consistency.Op{Node: machine, Version: version, Region: true, Staleness: 1}, Next: fmt.Sprint("b", wall)}
}

func refuses(machine uint32, why error) sim.Response {
	return sim.Response{Op: consistency.Op{Node: machine, Outcome: consistency.Fail, Refusal: node.RefusalOf(why)}}
}

// Otherwise the checks would take the read for one that has missed the deletion.
func TestQuorumKnowsOfACollectedTombstoneFromAnyResponse(t *testing.T) {
	collected := has(1, 0)
	collected.CollectedThrough = clock.Timestamp{Wall: 9}
	call := sim.Quorum{Read: 2}.Begin(consistency.Get, 3)
	call.Receive(has(0, 0))
	call.Receive(collected)
	if got := call.Result(0).CollectedThrough; got != collected.CollectedThrough {
		t.Errorf("the read has found nothing through %v, want %v", got, collected.CollectedThrough)
	}
}

func TestQuorumCall(t *testing.T) {
	const get, put, from = consistency.Get, consistency.Put, 2
	plain := sim.Quorum{Read: 2, Write: 2}
	abd := sim.Quorum{Read: 2, Write: 2, WriteBack: true, ReadFirst: true}
	behind := node.ErrBookmarkBehind
	type responses = []sim.Response
	for _, tt := range []struct {
		name      string
		quorum    sim.Quorum
		kind      consistency.Kind
		responses responses
		rounds    string // the phase, the machines and the bookmark of each
		outcome   consistency.Outcome
		version   clock.Time
		refusal   error
	}{{
		name: "a get returns the newest version", quorum: plain, kind: get,
		responses: responses{has(2, 5), has(0, 7)},
		rounds:    "query[0 1 2]", version: 7,
	}, {
		name: "responses that differ are written back", quorum: abd, kind: get,
		responses: responses{has(2, 5), has(0, 7), has(0, 7), has(1, 9)},
		rounds:    "query[0 1 2] confirm[0 1 2]b7", version: 7,
	}, {
		name: "responses that agree are not", quorum: abd, kind: get,
		responses: responses{has(2, 7), has(0, 7)},
		rounds:    "query[0 1 2]", version: 7,
	}, {
		name: "nor is a key that nobody has", quorum: sim.Quorum{Read: 1, Write: 3, WriteBack: true}, kind: get,
		responses: responses{has(2, 0)},
		rounds:    "query[0 1 2]",
	}, {
		name: "a write goes to the node that is ready first", quorum: plain, kind: put,
		responses: responses{refuses(2, node.ErrDiskFull), has(1, 0), has(1, 8), has(1, 8), has(0, 8)},
		rounds:    "probe[0 1 2] store[1] confirm[0 1 2]b8", version: 8,
	}, {
		name: "a write that reads first follows the newest version", quorum: abd, kind: put,
		responses: responses{has(1, 0), has(2, 5), has(0, 7), has(1, 8), has(1, 8), has(0, 8)},
		rounds:    "probe[0 1 2] query[0 1 2] store[1]b7 confirm[0 1 2]b8", version: 8,
	}, {
		name: "a write for one node needs no confirmation", quorum: sim.Quorum{Write: 1}, kind: put,
		responses: responses{has(2, 5), has(2, 8)},
		rounds:    "probe[0 1 2] store[2]", version: 8,
	}, {
		name: "a get without a quorum fails", quorum: plain, kind: get,
		responses: responses{has(2, 5)},
		rounds:    "query[0 1 2]", outcome: consistency.Fail, refusal: sim.ErrNoQuorum,
	}, {
		name: "so does a write that was never sent", quorum: abd, kind: put,
		responses: responses{has(2, 0), has(2, 5)},
		rounds:    "probe[0 1 2] query[0 1 2]", outcome: consistency.Fail, refusal: sim.ErrNoQuorum,
	}, {
		name: "or that no node was ready for", quorum: plain, kind: put,
		responses: responses{refuses(2, node.ErrDiskFull)},
		rounds:    "probe[0 1 2]", outcome: consistency.Fail, refusal: node.ErrDiskFull,
	}, {
		name: "a write without a response is unknown", quorum: plain, kind: put,
		responses: responses{has(2, 5)},
		rounds:    "probe[0 1 2] store[2]", outcome: consistency.Info, refusal: node.ErrNoResponse,
	}, {
		name: "a write fails if its node lacks what was read", quorum: abd, kind: put,
		responses: responses{has(2, 0), has(2, 5), has(0, 7), refuses(2, behind)},
		rounds:    "probe[0 1 2] query[0 1 2] store[2]b7", outcome: consistency.Fail, refusal: sim.ErrQuorumBehind,
	}, {
		name: "a node that is catching up is to blame if it would have sufficed", quorum: plain, kind: put,
		responses: responses{has(2, 5), has(2, 8), has(2, 8), refuses(0, behind)},
		rounds:    "probe[0 1 2] store[2] confirm[0 1 2]b8", outcome: consistency.Info, version: 8, refusal: sim.ErrQuorumBehind,
	}, {
		name: "and not if a silent one was needed too", quorum: sim.Quorum{Write: 3}, kind: put,
		responses: responses{has(2, 5), has(2, 8), has(2, 8), refuses(0, behind)},
		rounds:    "probe[0 1 2] store[2] confirm[0 1 2]b8", outcome: consistency.Info, version: 8, refusal: sim.ErrNoQuorum,
	}} {
		t.Run(tt.name, func(t *testing.T) {
			call := tt.quorum.Begin(tt.kind, 3)
			for _, r := range tt.responses {
				if call.Done() {
					t.Fatalf("the call is done before the response %+v", r)
				}
				call.Receive(r)
			}
			var rounds []string
			for _, r := range call.Rounds() {
				rounds = append(rounds, fmt.Sprint(r.Phase, "", r.To, r.Bookmark))
			}
			if got := strings.Join(rounds, " "); got != tt.rounds {
				t.Errorf("the rounds are %q, want %q", got, tt.rounds)
			}
			got := call.Result(from)
			if got.Outcome != tt.outcome || got.Version.Timestamp.Wall != tt.version || got.Refusal != node.RefusalOf(tt.refusal) {
				t.Errorf("the result is %+v, want %v with version %d and the reason %v", got, tt.outcome, tt.version, tt.refusal)
			}
			if tt.kind == get && (got.Region || got.Staleness != 0) {
				t.Errorf("the result %+v repeats the claims of one node", got)
			}
		})
	}
}
