package containers

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/fault"
)

const (
	tableName = "hearsay"
	table     = "ip " + tableName
	// peerPort is the port on which the nodes of compose.yaml talk to each other, by TCP and UDP.
	peerPort = 8702
	// grace is how long a rule outlasts its fault if nobody removes it.
	grace = 2 * time.Second

	// removeTable deletes our table. Adding it first makes that succeed if it does not exist.
	removeTable = "add table " + table + "\ndelete table " + table + "\n"
)

// Mechanism returns what makes faults of this kind real, or "" if the nodes have to emulate them.
func Mechanism(s fault.Spec) string {
	switch s.(type) {
	case fault.NetCut, fault.NetIsolate, fault.NetPartition, fault.NetLoss, fault.NetReset:
		return "nftables"
	case fault.ProcCrash:
		return "docker kill"
	case fault.ProcPause:
		return "docker pause"
	}
	return ""
}

func (f *activeFault) isReal() bool     { return Mechanism(f.Spec) != "" }
func (f *activeFault) needsRules() bool { return f.isReal() && f.Spec.Kind().IsNetwork() }

// blocks reports whether the rules of f stop every packet on its links.
func (f *activeFault) blocks() bool { return f.needsRules() && !fault.Is[fault.NetLoss](f.Spec) }

// links returns the addresses whose packets to the container self f affects. It also reports
// whether f affects any link of that container, in either direction.
func (f *activeFault) links(self int, addresses [][]string) (senders []string, involved bool) {
	for other := range addresses {
		if other == self {
			continue
		}
		inbound := f.AffectsLink(other, self)
		if inbound {
			senders = append(senders, addresses[other]...)
		}
		if inbound || f.AffectsLink(self, other) {
			involved = true
		}
	}
	return senders, involved
}

// script returns the nft commands that replace the rules of one container. addresses has the
// addresses of all containers, and none for those that are down. The counters of earlier faults are
// kept.
func script(faults []*activeFault, self int, addresses [][]string) string {
	counters := []string{"unknown"} // counts the packets from addresses that no known container has
	var drops, resets []string
	for _, f := range faults {
		if !f.needsRules() {
			continue
		}
		senders, involved := f.links(self, addresses)
		until := fmt.Sprintf("meta time < %d", f.ends.Add(grace).Unix())
		if involved && f.blocks() {
			// A container that has just restarted has no rules yet, and may have another address.
			// Ignore it until it has its rules, or writes would cross the partition in the
			// meantime.
			drops = append(drops, fmt.Sprintf("%s ip saddr != %s counter name unknown drop", until, set(slices.Concat(addresses...))))
		}
		if senders == nil {
			continue
		}

		counters = append(counters, f.counter)
		match := until + " ip saddr " + set(senders)
		count := "counter name " + f.counter
		switch s := f.Spec.(type) {
		case fault.NetLoss:
			const million = 1_000_000
			highestLost := float64(s.Probability)*million - 1
			drops = append(drops, fmt.Sprintf("%s numgen random mod %d <= %.0f %s drop", match, million, highestLost, count))
		case fault.NetReset: // the resets of the other side must get through
			resets = append(resets, match+" tcp flags & rst == 0 "+count+" reject with tcp reset",
				match+" meta l4proto udp "+count+" reject")
		default:
			drops = append(drops, match+" "+count+" drop")
		}
	}

	var b strings.Builder
	fmt.Fprintf(&b, `add table %[1]s
add chain %[1]s peers
add chain %[1]s input { type filter hook input priority filter; }
flush table %[1]s
add rule %[1]s input meta l4proto { tcp, udp } th dport %[2]d goto peers
add rule %[1]s input meta l4proto { tcp, udp } th sport %[2]d goto peers
`, table, peerPort)
	for _, name := range counters {
		fmt.Fprintf(&b, "add counter %s %s\n", table, name)
	}
	for _, rule := range slices.Concat(drops, resets) { // a packet that is lost cannot cause a reset
		fmt.Fprintf(&b, "add rule %s peers %s\n", table, rule)
	}
	return b.String()
}

// set returns addresses in the notation of nft for a set.
func set(addresses []string) string { return "{ " + strings.Join(addresses, ", ") + " }" }
