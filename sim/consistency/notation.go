package consistency

import (
	"fmt"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Notation writes timestamps and versions for people, such as 2.5s@us-east-1 for a version that
// us-east-1 made 2.5 seconds after Start. A logical counter other than 0 follows the time, as in
// 2.5s+1.
type Notation struct {
	Start int64 // a wall time, in nanoseconds since the Unix epoch
}

// Timestamp returns the text of t, which is "never" for the zero Timestamp.
func (n Notation) Timestamp(t clock.Timestamp) string {
	if t.IsZero() {
		return "never"
	}
	text := time.Duration(int64(t.Wall) - n.Start).String()
	if t.Logical > 0 {
		text += fmt.Sprint("+", t.Logical)
	}
	return text
}

// Version returns the text of v, which is "nothing" for the zero Version.
func (n Notation) Version(v store.Version) string {
	if v == (store.Version{}) {
		return "nothing"
	}
	return n.Timestamp(v.Timestamp) + "@" + string(v.Origin.Node)
}

// Sprintf is like fmt.Sprintf, but writes the timestamps and versions among args in this notation,
// and origins as the names of their nodes.
func (n Notation) Sprintf(format string, args ...any) string {
	args = slices.Clone(args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case clock.Timestamp:
			args[i] = n.Timestamp(arg)
		case store.Version:
			args[i] = n.Version(arg)
		case store.Origin:
			args[i] = arg.Node
		}
	}
	return fmt.Sprintf(format, args...)
}
