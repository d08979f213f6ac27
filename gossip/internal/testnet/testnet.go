// Package testnet is the network in the tests of gossip and its subpackages. It carries messages of
// any type in virtual time, and lets a test lose, delay and duplicate them. Each test supplies its
// own nodes.
//
// The network has no connections or bandwidth. Tests that need those use the simulator.
package testnet

import "time"

// A Packet is a message of type M between two nodes with addresses of type A.
type Packet[A, M any] struct {
	From, To A
	Message  M
	Arrives  time.Duration // set while the packet is in flight
}

// A Network holds packets until they are due. The zero value loses nothing and has no delay.
type Network[A, M any] struct {
	// Delays, if set, returns the delay of each copy of a packet. An empty result loses the packet,
	// and more than one delay duplicates it.
	Delays func(Packet[A, M]) []time.Duration
	// InFlight has the packets that have not arrived yet. A test may change it between calls of
	// Deliver.
	InFlight []Packet[A, M]

	spare []Packet[A, M] // a buffer that Deliver reuses
}

// Send puts a message in flight at the time now.
func (n *Network[A, M]) Send(now time.Duration, from, to A, message M) {
	p := Packet[A, M]{From: from, To: to, Message: message}
	delays := []time.Duration{0}
	if n.Delays != nil {
		delays = n.Delays(p)
	}
	for _, delay := range delays {
		p.Arrives = now + delay
		n.InFlight = append(n.InFlight, p)
	}
}

// Deliver passes the packets that are due at now to receive, and reports whether there were any.
// The packets that receive sends wait for a later call.
func (n *Network[A, M]) Deliver(now time.Duration, receive func(Packet[A, M])) (delivered bool) {
	packets := n.InFlight
	n.InFlight = n.spare[:0]
	n.spare = nil
	for _, p := range packets {
		if p.Arrives > now {
			n.InFlight = append(n.InFlight, p)
			continue
		}
		receive(p)
		delivered = true
	}
	n.spare = packets
	return delivered
}
