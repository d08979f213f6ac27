package clonecheck

import "errors"

// ErrOtherDisk means that a node's disk is not the one that the cluster knows under the node's ID,
// but a copy or an old state of it. The node must not run.
var ErrOtherDisk = errors.New("clonecheck: this is not the disk that the cluster knows for this node ID")

// Remedy says what an operator can do about ErrOtherDisk. The node that stops adds it to the error,
// so that the reason which a peer sends stays short.
const Remedy = "to replace the node, move its data directory away, and start it on an empty directory with the same --name and --join; " +
	"if another copy is running, stop one of the two and remove the node with 'hearsay cluster forget'"

// MaxBoots is how many boots a History remembers.
const MaxBoots = 32

// A History lists the boots of a node on one disk. The zero History is that of a new disk.
type History struct {
	Boots uint64 // the number of the last boot, counting from 1
	// Nonces has the nonces of the last MaxBoots boots. That of boot n is at index n % MaxBoots.
	Nonces [MaxBoots]uint64
	// Cluster is the identity of the cluster that the disk belongs to, or 0 if it belongs to none
	// yet.
	Cluster uint64
}

// A Boot is one start of a node.
type Boot struct{ Number, Nonce uint64 }

// HasCluster reports whether the disk belongs to a cluster.
func (h History) HasCluster() bool { return h.Cluster != 0 }

// Next returns the history with one more boot.
func (h History) Next(nonce uint64) History {
	h.Boots++
	h.Nonces[h.Boots%MaxBoots] = nonce
	return h
}

// Last returns the last boot.
func (h History) Last() Boot { return Boot{Number: h.Boots, Nonce: h.Nonces[h.Boots%MaxBoots]} }

// Contains reports whether boot happened on this disk. It assumes so for a boot that is too old to
// be remembered.
func (h History) Contains(boot Boot) bool {
	if boot.Number > h.Boots {
		return false
	}
	forgotten := h.Boots-boot.Number >= MaxBoots
	return forgotten || h.Nonces[boot.Number%MaxBoots] == boot.Nonce
}
