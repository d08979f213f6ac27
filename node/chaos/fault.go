// Package chaos emulates the faults of real machines and networks: for tests
// and experiments with hearsay node and hearsay dev.
//
// A Controller keeps the faults that last, and ends each in time. A Machine has
// the clock and the disk of one node. A Process is a node that can be killed.
package chaos

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/wan"
)

// A Kind names a fault as scenario files do.
type Kind string

// The faults, and the fields that each one needs. The first four strike what nodes
// From send to nodes To; see wan.Fault. All others strike the nodes On.
const (
	Cut       Kind = "net.cut"
	Delay     Kind = "net.delay"     // By, Jitter
	Loss      Kind = "net.loss"      // Share
	Bandwidth Kind = "net.bandwidth" // Rate, of each node

	Isolate Kind = "net.isolate" // cut off from all others, in both directions

	Step  Kind = "clock.step"  // By: the wall clock is ahead by that much
	Drift Kind = "clock.drift" // PPM: both clocks are fast by that much

	SlowDisk    Kind = "disk.slow"       // By: longer for each sync
	StalledDisk Kind = "disk.stall"      // no sync ends
	FailedSync  Kind = "disk.fsync_fail" // the next sync fails and stops the node, which starts again at the end
	FullDisk    Kind = "disk.full"

	Kill  Kind = "proc.crash" // without a goodbye; the node starts again at the end
	Pause Kind = "proc.pause"
	Wipe  Kind = "proc.wipe" // as Kill, and the node loses its data

	Leave Kind = "member.leave" // a node that is drained meanwhile starts again at the end, as a new member
)

var kinds = []Kind{Cut, Delay, Loss, Bandwidth, Isolate, Step, Drift, SlowDisk, StalledDisk, FailedSync, FullDisk, Kill, Pause, Wipe, Leave}

// A Fault is something that goes wrong for a while.
type Fault struct {
	ID   string   `json:"id"`
	Do   Kind     `json:"do"`
	From []string `json:"from,omitempty"`
	To   []string `json:"to,omitempty"`
	On   []string `json:"on,omitempty"` // names of regions and nodes
	// For is how long the fault lasts from its start.
	For    Duration `json:"for"`
	By     Duration `json:"by,omitzero"`
	Jitter Duration `json:"jitter,omitzero"`
	Share  float64  `json:"share,omitempty"`  // from 0 to 1
	Rate   int64    `json:"rate,omitempty"`   // bytes a second
	PPM    int64    `json:"ppm,omitempty"`    // microseconds in a second
	Ends   Time     `json:"ends_in,omitzero"` // set by the Controller
}

// Bounds of a fault.
const (
	MaxFor   = 24 * time.Hour
	maxClock = 24 * time.Hour // of By for Step
	maxDelay = time.Minute
	maxPPM   = 100_000
	maxNames = 1024
	maxID    = 64 // bytes
)

// Validate returns an error that says how to mend the first wrong field.
func (f *Fault) Validate() error {
	by := time.Duration(f.By)
	bad := func(field string, value any, want string) error {
		return fmt.Errorf("%s: %s is %v, want %s", f.Do, field, value, want)
	}
	switch {
	case !slices.Contains(kinds, f.Do):
		return fmt.Errorf("do is %q, want one of %s", f.Do, list(kinds))
	case len(f.ID) > maxID:
		return bad("id", f.ID, fmt.Sprintf("at most %d bytes", maxID))
	case f.For <= 0 || time.Duration(f.For) > MaxFor:
		return bad("for", f.For, "more than 0 and at most "+MaxFor.String())
	case len(f.From)+len(f.To)+len(f.On) > maxNames:
		return fmt.Errorf("%s names %d nodes, want at most %d", f.Do, len(f.From)+len(f.To)+len(f.On), maxNames)
	case f.hasPath() && len(f.On) > 0:
		return fmt.Errorf("%s strikes a path: name nodes or regions in from and to, not in on", f.Do)
	case !f.hasPath() && (len(f.On) == 0 || len(f.From)+len(f.To) > 0):
		return fmt.Errorf("%s strikes nodes: name them or regions in on, not in from or to", f.Do)
	case (f.Do == Delay || f.Do == SlowDisk) && (by <= 0 || by > maxDelay):
		return bad("by", f.By, "more than 0 and at most "+maxDelay.String())
	case f.Do == Delay && (f.Jitter < 0 || f.Jitter > f.By):
		return bad("jitter", f.Jitter, "from 0 to by")
	case f.Do == Step && (by == 0 || by.Abs() > maxClock):
		return bad("by", f.By, "up to "+maxClock.String()+" ahead or, with a minus, behind")
	case f.Do == Drift && (f.PPM == 0 || max(f.PPM, -f.PPM) > maxPPM):
		return bad("ppm", f.PPM, fmt.Sprintf("up to %d fast or, with a minus, slow", maxPPM))
	case f.Do == Loss && !(f.Share > 0 && f.Share <= 1):
		return bad("share", f.Share, "more than 0 and at most 1")
	case f.Do == Bandwidth && f.Rate < 1000:
		return bad("rate", f.Rate, "at least 1000 bytes a second")
	}
	return nil
}

func list(kinds []Kind) string {
	var all []string
	for _, k := range kinds {
		all = append(all, string(k))
	}
	return strings.Join(all, ", ")
}

// hasPath reports whether f has From and To.
func (f *Fault) hasPath() bool { return slices.Contains([]Kind{Cut, Delay, Loss, Bandwidth}, f.Do) }

// Strikes reports whether f strikes a node that On names.
func (f *Fault) Strikes(n wan.Node) bool {
	return slices.Contains(f.On, n.Name) || slices.Contains(f.On, n.Region)
}

// NetFaults returns the net faults among all.
func NetFaults(all []Fault) []wan.Fault {
	var net []wan.Fault
	for _, f := range all {
		path := wan.Fault{ID: f.ID, From: f.From, To: f.To}
		switch f.Do {
		case Cut:
			path.Cut = true
		case Delay:
			path.Delay, path.Jitter = time.Duration(f.By), time.Duration(f.Jitter)
		case Loss:
			path.Loss = f.Share
		case Bandwidth:
			path.Rate = f.Rate
		case Isolate:
			net = append(net, wan.Fault{ID: f.ID, From: f.On, Cut: true})
			path = wan.Fault{ID: f.ID, To: f.On, Cut: true}
		default:
			continue
		}
		net = append(net, path)
	}
	return net
}

// A Duration is text such as 1.5s in JSON.
type Duration time.Duration

func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	*d = Duration(v)
	return err
}

// A Time is a moment. JSON shows how far off it is, because the clocks of two
// machines may differ.
type Time struct{ time.Time }

// MarshalJSON implements json.Marshaler.
func (t Time) MarshalJSON() ([]byte, error) {
	return json.Marshal(Duration(time.Until(t.Time).Round(time.Millisecond)))
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Time) UnmarshalJSON(b []byte) error {
	var in Duration
	err := json.Unmarshal(b, &in)
	t.Time = time.Now().Add(time.Duration(in))
	return err
}
