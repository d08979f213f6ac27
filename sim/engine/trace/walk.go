package trace

import (
	"errors"
	"math"
	"strconv"
	"time"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
)

// A Limit is the last virtual time and the last event number that Walk reports.
type Limit struct {
	At    time.Duration
	Event uint64
}

// ParseLimit parses a duration such as "4.12s" or an event number. The empty string means no limit.
func ParseLimit(text string) (Limit, error) {
	limit := Limit{At: math.MaxInt64, Event: math.MaxUint64}
	if event, err := strconv.ParseUint(text, 10, 64); err == nil {
		limit.Event = event
	} else if at, err := time.ParseDuration(text); err == nil {
		limit.At = at
	} else if text != "" {
		return limit, errors.New("want a time such as 4.12s, or an event number")
	}
	return limit, nil
}

// Walk runs cfg, which must be the config that t was created for, and calls visit for each selected
// step up to limit. It ends early once stop returns true.
//
// It reports whether the run stayed within limit, and returns the violation that happened within
// limit, if any.
func (t *Tracer) Walk(
	cfg sim.Config, hooks sim.Hooks, limit Limit, visit func(Line), stop func() bool,
) (within bool, violation *sim.Violation) {
	within = true
	var reached time.Duration
	hooks.Trace = func(s sim.Step) {
		within = within && s.At <= limit.At && s.Number <= limit.Event
		if !within {
			return
		}
		reached = s.At
		if line, selected := t.Line(s); selected {
			visit(line)
		}
	}
	w := engine.New(cfg, invariant.All(), hooks)
	defer w.Close()
	for within && !stop() && w.Step() {
	}
	w.Stop()
	if v := w.Result().Violation; v != nil && (within || v.At < reached) {
		return within, v
	}
	return within, nil
}
