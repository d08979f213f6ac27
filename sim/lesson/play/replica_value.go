package play

import (
	"fmt"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A ReplicaValue is the value that a node has for a key, from At until that value or its
// explanation changes.
type ReplicaValue struct {
	At    Millis `json:"at"`
	Node  int    `json:"node"`
	Key   string `json:"key"`
	Value string `json:"value"` // empty if the key has no value
	Write int    `json:"write"` // the operation that wrote the value, or -1
	Stale bool   `json:"stale"` // whether another node has a newer version
	Why   string `json:"why"`
	Path  []int  `json:"path"` // the messages that carried the value here
	// Collected is set if Write is a deletion whose tombstone the node has removed.
	Collected bool `json:"collected,omitempty"`
}

// A replica is the state of one key on one node.
type replica struct {
	version       store.Version
	path          []int                 // the messages that carried that version here
	rolledBack    store.Version         // the newer version that a crash lost, if any
	collected     bool                  // version is a deletion whose tombstone the node has collected
	lastConflict  node.ConflictResolved // the last conflict that the node reported for this key
	why           string                // the explanation last shown for this key on this node
	conflictShown bool                  // that explanation mentions the conflict
}

func (r *recorder) StepEnded(m sim.Machine, published bool) {
	r.Observer.StepEnded(m, published)
	if published {
		r.noteChanges(m, m.ReadView().Entries.Get)
	}
}

func (r *recorder) Crashed(m sim.Machine) {
	r.Observer.Crashed(m)
	r.endAlarm(m.Index())
	r.noteChanges(m, m.Disk().Get)
}

// noteChanges records the changes of m's values, which it reads with get.
func (r *recorder) noteChanges(m sim.Machine, get func(store.Key) (*store.Entry, error)) {
	if r.now >= r.cfg.For {
		return
	}
	for _, key := range r.keys {
		var held store.Version
		if e, err := get(key); err == nil {
			held = e.Version
		}
		state := &r.replicas[key.Name][m.Index()]
		collected := held == store.Version{} && r.isCollected(state.version, m)
		if held != state.version && !collected {
			r.replace(key.Name, m.Index(), held)
		} else if state.lastConflict.Key == key || collected != state.collected {
			state.collected = collected
			r.recordValue(key.Name, m.Index())
		}
	}
}

// isCollected reports whether m, which has no entry for the key of v, lacks it because it has
// collected the tombstone. A node that has no power keeps its earlier state.
func (r *recorder) isCollected(v store.Version, m sim.Machine) bool {
	ordinal, written := r.writers[v]
	if !written || r.cfg.Script[ordinal].Operation != consistency.Delete {
		return false
	}
	if view := m.ReadView(); view != nil && v.Timestamp.Compare(view.Stable) <= 0 {
		return true
	}
	return r.replicas[r.cfg.Script[ordinal].Key][m.Index()].collected
}

// replace records that node now has the version v of key.
func (r *recorder) replace(key string, node int, v store.Version) {
	state := &r.replicas[key][node]
	next := replica{version: v, path: r.path(route{version: v, to: node}, r.since(r.now)), lastConflict: state.lastConflict}
	if v.Compare(state.version) < 0 {
		next.rolledBack = state.version
	}
	newest := r.newest(key)
	*state = next
	if r.newest(key) == newest {
		r.recordValue(key, node) // the other nodes lack the same version as before
		return
	}
	for n := range r.replicas[key] {
		r.recordValue(key, n)
	}
}

// newest returns the highest version of key that any node has.
func (r *recorder) newest(key string) (v store.Version) {
	for i := range r.replicas[key] {
		if other := r.replicas[key][i].version; other.Compare(v) > 0 {
			v = other
		}
	}
	return v
}

// path returns the chain of messages that had carried a write to a node by the given time.
func (r *recorder) path(way route, by Millis) []int {
	last := -1
	for _, i := range r.routes[way] {
		if m := r.out.Messages[i]; !m.Lost && m.Arrives <= by && (last < 0 || m.Arrives > r.out.Messages[last].Arrives) {
			last = i
		}
	}
	if last < 0 || r.results[r.writers[way.version]].origin == way.to {
		return nil
	}
	m := r.out.Messages[last]
	return append(r.path(route{version: way.version, to: m.From}, m.Sent), last)
}

// recordValue records the node's value for key, if that value or the reason for it has changed.
func (r *recorder) recordValue(key string, node int) {
	state := &r.replicas[key][node]
	shown := ReplicaValue{
		At:    r.since(r.now),
		Node:  node,
		Key:   key,
		Write: -1,
		Why:   r.whyPresent(key, state, node),
		Path:  append([]int{}, state.path...),
	}
	if ordinal, written := r.writers[state.version]; written {
		shown.Write = ordinal
		shown.Value = r.value(ordinal)
	}
	if lost, ok := r.writers[state.rolledBack]; ok {
		shown.Why = fmt.Sprintf("The power failed before %s was on the disk. %s", r.mention(lost), shown.Why)
	}
	if state.collected {
		shown.Collected = true
		shown.Why += fmt.Sprintf(" Every node has the deletion, so %s has removed its tombstone.", r.name(node))
	}
	state.conflictShown = shown.Write >= 0 && state.lastConflict.Winner == state.version
	if state.conflictShown {
		shown.Why += r.whyWon(state.lastConflict)
	}
	newest := r.newest(key)
	shown.Stale = newest != state.version
	if shown.Stale {
		shown.Why = r.whyMissing(route{version: newest, to: node}) + " " + shown.Why
	}
	if shown.Why != state.why {
		state.why = shown.Why
		r.addValue(shown)
	}
}

// whyWon explains a conflict. It shows timestamps relative to time 0, like all other times in a
// lesson, so that a wrong clock stands out.
func (r *recorder) whyWon(conflict node.ConflictResolved) string {
	stamp := func(v store.Version) string {
		return fmt.Sprintf("%s stamped %s with %.0f ms",
			r.name(r.results[r.writers[v]].origin), r.quoteVersion(v), r.stamp(v.Timestamp.Wall))
	}
	text := " The later timestamp wins: " + stamp(conflict.Winner) + ", and " + stamp(conflict.Loser) + "."
	if conflict.Winner.Timestamp == conflict.Loser.Timestamp {
		text += " In a tie, the IDs of the nodes decide."
	}
	return text
}

// addValue records v. It replaces an earlier value for the same node, key and time, because nobody
// could have seen that one.
func (r *recorder) addValue(v ReplicaValue) {
	all := r.out.Values
	for i := len(all) - 1; i >= 0 && all[i].At == v.At; i-- {
		if all[i].Node == v.Node && all[i].Key == v.Key {
			all[i] = v
			return
		}
	}
	r.out.Values = append(r.out.Values, v)
}

// whyPresent explains where the value of key at node has come from.
func (r *recorder) whyPresent(key string, state *replica, node int) string {
	ordinal, written := r.writers[state.version]
	if !written {
		return r.name(node) + " has no value for the key " + quote(key) + "."
	}
	if r.results[ordinal].setUp {
		return fmt.Sprintf("%s still has %s, which %s wrote earlier.", r.name(node), r.mention(ordinal), r.person(ordinal))
	}
	text := fmt.Sprintf("%s in %s.", r.wrote(ordinal), r.name(r.results[ordinal].origin))
	if len(state.path) == 0 {
		return text
	}
	first := r.out.Messages[state.path[0]]
	last := r.out.Messages[state.path[len(state.path)-1]]
	text += fmt.Sprintf(" The write travelled to %s in %v", r.name(node), last.Arrives-first.Sent)
	if len(state.path) > 1 {
		text += ", by way of " + r.name(last.From)
	}
	return text + "."
}

// whyMissing explains why a node lacks a write.
func (r *recorder) whyMissing(way route) string {
	value := r.mention(r.writers[way.version])
	here := r.name(way.to)
	messages := r.routes[way]
	if len(messages) == 0 {
		return fmt.Sprintf("No node has sent %s to %s yet.", value, here)
	}
	m := r.out.Messages[messages[len(messages)-1]]
	if m.Lost {
		return fmt.Sprintf("%s has sent %s, but the message was lost.", r.name(m.From), value)
	}
	return fmt.Sprintf("%s has sent %s, but %s does not have it yet.", r.name(m.From), value, here)
}
