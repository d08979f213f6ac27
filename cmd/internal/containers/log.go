package containers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// tolerance is how far the times of real faults may be off without mattering to a run.
const tolerance = time.Second

// A log records what an Injector did.
type log struct {
	faults  []*activeFault
	slowest time.Duration // the longest time until a real fault was in force

	mu      sync.Mutex        // guards packets, which all containers update at once
	packets map[string]uint64 // by the name of a fault's counter
}

func (l *log) addFault(f *activeFault, took time.Duration) {
	l.faults = append(l.faults, f)
	if f.isReal() {
		l.slowest = max(l.slowest, took)
	}
}

func (l *log) addPackets(counters map[string]uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.packets == nil {
		l.packets = map[string]uint64{}
	}
	for name, n := range counters {
		l.packets[name] += n
	}
}

// notes implements Injector.Notes.
func (l *log) notes() []string {
	var kinds, actual, emulated []string
	byKind := map[string][]*activeFault{}
	for _, f := range l.faults {
		kind := f.Spec.Kind().Name
		if byKind[kind] == nil {
			kinds = append(kinds, kind)
		}
		byKind[kind] = append(byKind[kind], f)
	}
	for _, kind := range kinds {
		if how := Mechanism(byKind[kind][0].Spec); how == "" {
			emulated = append(emulated, kind)
		} else {
			actual = append(actual, fmt.Sprintf("%s (%s%s)", kind, how, l.matches(byKind[kind])))
		}
	}

	notes := []string{
		"real faults: " + cmp.Or(strings.Join(actual, ", "), "none"),
		"emulated by the nodes: " + strings.Join(append(emulated, "the delays between regions"), ", "),
	}
	if slices.ContainsFunc(l.faults, l.isOneWay) {
		notes = append(notes, "a real one-way partition stalls TCP in both directions, "+
			"because it also drops acknowledgements; only UDP still flows the other way")
	}
	if l.slowest > tolerance {
		notes = append(notes, fmt.Sprintf("real faults took up to %v to come into force: this machine is too busy for exact times",
			l.slowest.Round(100*time.Millisecond)))
	}
	return notes
}

// matches says how many packets the rules of some faults matched, or returns "" if they have no
// rules.
func (l *log) matches(faults []*activeFault) string {
	if !faults[0].needsRules() {
		return ""
	}
	var packets, idle uint64
	for _, f := range faults {
		packets += l.packets[f.counter]
		if l.packets[f.counter] == 0 {
			idle++
		}
	}
	text := fmt.Sprintf(" stopped %d packets", packets)
	if idle > 0 && packets > 0 {
		text += fmt.Sprintf(", but none for %d of %d faults", idle, len(faults))
	}
	return text
}

// isOneWay reports whether f blocks a link, and no simultaneous fault blocks the opposite
// direction.
func (l *log) isOneWay(f *activeFault) bool {
	if !f.blocks() || f.From == nil {
		return false
	}
	return !slices.ContainsFunc(l.faults, func(g *activeFault) bool {
		simultaneous := g.ends.Sub(f.ends).Abs() < tolerance
		opposite := slices.Equal(g.From, f.To) && slices.Equal(g.To, f.From)
		return g.blocks() && simultaneous && opposite
	})
}
