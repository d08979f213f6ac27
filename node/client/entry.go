package client

import (
	"cmp"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/store"
)

// A Provenance is a node's entry for a key, and how the entry arrived there.
type Provenance struct {
	Node   store.NodeID `json:"node"`
	Name   string       `json:"name"`
	Region string       `json:"region"`
	// Namespace is the id of the key's namespace, or empty if the node does not know the namespace.
	Namespace string `json:"namespace"`
	Key       string `json:"key"`
	// Profile is the name of the namespace's profile. It is empty for the profile "fast".
	Profile string `json:"profile,omitempty"`
	// Entry is nil if the node has no entry for the key.
	Entry *HeldEntry `json:"holds"`
	// Hidden says that the profile hides Entry, so that a get without a bookmark would return the
	// older entry Shown. Shown is nil if that get would find no entry.
	Hidden bool       `json:"hidden,omitempty"`
	Shown  *HeldEntry `json:"shows,omitempty"`
}

// A HeldEntry is the entry that one node stores for a key.
type HeldEntry struct {
	Write   Write     `json:"write"`
	State   string    `json:"state"`  // live, deleted or expired
	Bytes   int64     `json:"bytes"`  // length of the value
	Begins  string    `json:"begins"` // first bytes of the value
	Expires time.Time `json:"expires,omitzero"`
	Request string    `json:"request,omitempty"` // the write's RequestID
	// MetadataBytes is the length of the metadata.
	MetadataBytes int `json:"metadata_bytes,omitempty"`
	// Original is the write of a client that the entry repeats, if the entry was restored from a
	// backup.
	Original *Write `json:"original,omitempty"`
	// Replaced lists the earlier versions that the writer had seen, with the latest from each
	// origin.
	Replaced []Write `json:"replaced"`
	// Through is a timestamp such that the writer had seen every version of the key up to it, in
	// addition to those in Replaced. It is empty if there is no such timestamp.
	Through string `json:"replaced_through"`
	// ThroughAt is the date of Through. Nodes of release 0.2 leave it zero.
	ThroughAt time.Time `json:"replaced_through_at,omitzero"`
	// Doubtful is true if the writer may have seen more versions than Replaced and Through account
	// for.
	Doubtful bool `json:"replaced_doubtful"`
	// Path is how the entry arrived: WrittenHere, "fresh" (sent by its writer), "relay" (forwarded
	// within the region), "pull" (requested by this node) or "snapshot". It is empty if the node no
	// longer remembers.
	Path string `json:"path"`
	// OutOfOrder is true if the entry arrived before earlier writes of the same node.
	OutOfOrder bool      `json:"ahead"`
	From       string    `json:"from,omitempty"`   // name of the sender
	Arrived    time.Time `json:"arrived,omitzero"` // time of arrival; never before Write.At
}

// WrittenHere is the HeldEntry.Path of the node's own writes.
const WrittenHere = "written here"

// Conflicts are the conflicts that one node has detected, oldest first.
type Conflicts struct {
	Node      string     `json:"name"` // the node's name
	Conflicts []Conflict `json:"conflicts"`
}

// A Conflict is two writes to a key, each made at a node that did not have the other write.
//
// The loser has the lower version, unless it is the write of a removed node that a restore has
// skipped. Its clock may have been wrong then, and Loser.At is at most Winner.At.
type Conflict struct {
	Namespace string `json:"namespace"` // the namespace's id
	Title     string `json:"title"`     // the namespace's title, or empty if unknown
	Key       string `json:"key"`
	Loser     Update `json:"loser"`
	Winner    Update `json:"winner"`
	// Doubtful is true if the winner's writer may have seen the loser, in which case nothing was
	// lost.
	Doubtful bool `json:"doubtful"`
}

// An Update is a write and the beginning of its value.
type Update struct {
	Write
	node.Excerpt
}

// A Write identifies a write and the node that accepted it.
type Write struct {
	Version string       `json:"version"`
	Node    store.NodeID `json:"node"`
	Name    string       `json:"name"` // the node's name, or empty if unknown
	Region  string       `json:"region"`
	At      time.Time    `json:"at"` // time of the write, as the responding node dates its version
}

// Writer returns the name of the node that accepted the write, or its id if the name is unknown.
func (w Write) Writer() string { return cmp.Or(w.Name, string(w.Node)) }

// A MergedConflict is a Conflict with the names of the nodes that detected it.
type MergedConflict struct {
	Conflict
	DetectedAt []string `json:"detected_at"`
}

// MergeConflicts combines the lists of several nodes. It returns each conflict once, ordered by the
// loser's version. A conflict is doubtful only if every node that detected it says so.
func MergeConflicts(lists []Conflicts) []MergedConflict {
	all := []MergedConflict{}
	for _, list := range lists {
		for _, c := range list.Conflicts {
			all = append(all, MergedConflict{Conflict: c, DetectedAt: []string{list.Node}})
		}
	}
	order := func(a, b MergedConflict) int {
		return cmp.Or(
			cmp.Compare(a.Loser.Version, b.Loser.Version),
			cmp.Compare(a.Winner.Version, b.Winner.Version),
			cmp.Compare(a.Namespace, b.Namespace),
			cmp.Compare(a.Key, b.Key),
		)
	}
	slices.SortStableFunc(all, order)

	unique := all[:0]
	for _, c := range all {
		last := len(unique) - 1
		if last < 0 || order(unique[last], c) != 0 {
			unique = append(unique, c)
			continue
		}
		unique[last].Doubtful = unique[last].Doubtful && c.Doubtful
		unique[last].DetectedAt = append(unique[last].DetectedAt, c.DetectedAt...)
	}
	return unique
}
