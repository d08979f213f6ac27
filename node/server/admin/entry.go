package admin

import (
	"time"

	"hearsay/node"
	"hearsay/store"
)

// A Provenance is a node's entry of a key and how it arrived.
type Provenance struct {
	Node      store.NodeID `json:"node"`
	Name      string       `json:"name"`
	Region    string       `json:"region"`
	Namespace string       `json:"namespace"` // id, empty if unknown
	Key       string       `json:"key"`
	Profile   string       `json:"profile,omitempty"` // of the namespace, empty for fast
	Entry     *HeldEntry   `json:"holds"`             // nil for none
}

// A HeldEntry is the entry of a key at one node.
type HeldEntry struct {
	Write   Write     `json:"write"`
	State   string    `json:"state"` // live, deleted or expired
	Bytes   int64     `json:"bytes"`
	Begins  string    `json:"begins"`
	Expires time.Time `json:"expires,omitzero"`
	Request string    `json:"request,omitempty"`
	// Replaced has the earlier versions that the writer knew, the last one of
	// each origin. It also knew all up to Through, and if Doubtful perhaps
	// others.
	Replaced []Write `json:"replaced"`
	Through  string  `json:"replaced_through"` // empty for none
	Doubtful bool    `json:"replaced_doubtful"`
	// Path is WrittenHere, fresh, relay or pull; empty if forgotten.
	Path string `json:"path"`
	// OutOfOrder: earlier writes of the same node arrived later.
	OutOfOrder bool      `json:"ahead"`
	From       string    `json:"from,omitempty"`   // name of the sender
	Arrived    time.Time `json:"arrived,omitzero"` // by this node's clock
}

// WrittenHere is the Path of the node's own writes.
const WrittenHere = "written here"

// A Conflict is a lost update: a write that was overwritten by a concurrent
// one.
type Conflict struct {
	Namespace string `json:"namespace"` // id
	Title     string `json:"title"`     // of the namespace; empty if unknown
	Key       string `json:"key"`
	Loser     Update `json:"loser"`
	Winner    Update `json:"winner"`
	// Doubtful: the winner's writer may have known the loser.
	Doubtful bool `json:"doubtful"`
}

// An Update is a write and the beginning of its value.
type Update struct {
	Write
	node.Excerpt
}

// A Write identifies a write.
type Write struct {
	Version string       `json:"version"`
	Node    store.NodeID `json:"node"` // that accepted it
	Name    string       `json:"name"` // of Node, empty if unknown
	Region  string       `json:"region"`
	At      time.Time    `json:"at"` // by the clock of Node
}
