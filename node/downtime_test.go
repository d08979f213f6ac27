package node_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store/memstore"
)

// An uptime is one run of a node, in seconds of true time. Its clock is ahead by the given number of
// seconds during the first half of the run, and behind throughout. If stalledUntil is set, the node ran on
// until then without committing a step.
type uptime struct{ from, until, ahead, behind, stalledUntil int64 }

// obeysRecovery runs a partitioned member for the given uptimes, and reports whether it then obeys a
// recovery that was made at the given second.
func obeysRecovery(t *testing.T, recoveredAt int64, uptimes ...uptime) bool {
	t.Helper()
	disk := memstore.New()
	var n *node.Node
	var now clock.Reading
	var ranUntil int64
	for i, up := range uptimes {
		disk.Crash()
		n = open(t, "a", disk, func(cfg *node.Config) { cfg.RanUntil = ranUntil })
		ranUntil = up.stalledUntil * second
		for s := up.from; s <= up.until; s++ {
			now = clock.Reading{Wall: (s - up.behind) * second, Mono: time.Duration(1+s-up.from) * time.Second}
			if 2*s < up.from+up.until {
				now.Wall += up.ahead * second
			}
			if i == 0 && s == up.from+1 {
				installEpoch(n, now, nil, "a", "b", "c")
			}
			n.Prepare(now, nil)
			flush(t, n)
		}
	}
	successor := membership.Epoch{
		Number:  3,
		Cluster: n.Epoch().Cluster + 1,
		Members: []membership.Member{{Node: "b", Region: "r"}},
		Recovery: membership.Recovery{
			Replaces:  []uint64{n.Epoch().Cluster},
			Epoch:     3,
			Timestamp: clock.Timestamp{Wall: recoveredAt * second},
		},
	}
	announcement := &gossip.MembershipMessage{Message: membership.Message{
		Step:        membership.Decided,
		Value:       successor,
		Timestamp:   clock.Timestamp{Wall: now.Wall},
		RecoveryAge: time.Duration(now.Wall - recoveredAt*second),
	}}
	n.Prepare(now, []node.Input{node.Received{From: "b", Message: announcement}})
	flush(t, n)
	state, _ := n.State(now)
	return state == node.Replaced
}

func TestNodeObeysRecoveryOnlyIfItWasOff(t *testing.T) {
	for _, tt := range []struct {
		name    string
		uptimes []uptime
		want    bool
	}{
		{"it never stopped", []uptime{{from: 100, until: 200}}, false},
		{"its disk is new", []uptime{{from: 160, until: 200}}, false},
		{"it restarted before", []uptime{{from: 100, until: 110}, {from: 130, until: 200}}, false},
		{"it restarted before and after", []uptime{{from: 100, until: 110}, {from: 130, until: 160}, {from: 190, until: 200}}, false},
		{"it started with its clock ahead", []uptime{{from: 100, until: 110}, {from: 130, until: 200, ahead: 86400}}, false},
		{"its disk was stalled", []uptime{{from: 100, until: 140, stalledUntil: 155}, {from: 160, until: 200}}, false},
		{"it ran with its clock behind", []uptime{{from: 100, until: 110}, {from: 140, until: 155, behind: 100}, {from: 160, until: 200}}, false},
		{"its disk was stalled before it was off", []uptime{{from: 100, until: 130, stalledUntil: 140}, {from: 160, until: 200}}, true},
		{"it was off, but had once run with its clock behind", []uptime{
			{from: 100, until: 110}, {from: 120, until: 125, behind: 100}, {from: 130, until: 140}, {from: 160, until: 200},
		}, true},
		{"it was off", []uptime{{from: 100, until: 140}, {from: 160, until: 200}}, true},
		{"it was off, and started with its clock ahead", []uptime{{from: 100, until: 140}, {from: 160, until: 200, ahead: 86400}}, true},
		{"it was off, and has restarted since", []uptime{{from: 100, until: 140}, {from: 160, until: 170}, {from: 190, until: 200}}, true},
	} {
		if got := obeysRecovery(t, 150, tt.uptimes...); got != tt.want {
			t.Errorf("%s: the node obeys: %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestDowntimesAreBounded(t *testing.T) {
	const remembered = 32
	uptimes := []uptime{{from: 100, until: 140}}
	for i := range int64(remembered + 1) {
		uptimes = append(uptimes, uptime{from: 160 + 10*i, until: 161 + 10*i})
	}
	if !obeysRecovery(t, 150, uptimes[:1+remembered]...) {
		t.Errorf("the node has forgotten the first of %d downtimes", remembered)
	}
	if obeysRecovery(t, 150, uptimes...) {
		t.Errorf("the node remembers more than %d downtimes", remembered)
	}
}
