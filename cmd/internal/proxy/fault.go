package proxy

import (
	"errors"
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// The errors with which faults end a request. They are also the texts in the history.
var (
	errReset        = errors.New("the connection was reset by client.reset")
	errLostResponse = errors.New("the response was dropped by client.lost_response")
)

// A silence is the error of a request that client.timeout dropped. until is the end of that fault.
type silence struct{ until time.Duration }

func (silence) Error() string { return "the request was dropped by client.timeout" }

// failure returns the combined effect of the faults on r, which is the request with the given
// number, and the names of the faults that act before r is sent. Delays add up. Of several faults
// that drop the request, the first in the scenario applies.
func (c *Config) failure(r *request, number uint64) (all Failure, names []string) {
	for i := range c.Faults {
		f := &c.Faults[i]
		active := f.At <= r.Invoked && r.Invoked < f.At+f.For
		if !active || !slices.Contains(f.On, int(r.Node)) {
			continue
		}
		happens := func(p fault.Fraction) bool {
			return sim.Happens(sim.Rand(c.Seed, "client fault", f.ID, number), p.Permille())
		}
		before := all
		switch spec := f.Spec.(type) {
		case fault.ClientDelay:
			if happens(spec.Probability) {
				all.Delay += spec.By
			}
		case fault.ClientTimeout:
			if all.Before == nil && happens(spec.Probability) {
				all.Before = silence{until: f.At + f.For}
			}
		case fault.ClientReset:
			if all.Before == nil && happens(spec.Probability) {
				all.Before = errReset
			}
		case fault.ClientLostResponse:
			if r.Kind.IsWrite() && happens(spec.Probability) {
				all.After = errLostResponse
			}
			continue // the fault counts only if the write succeeds
		}
		if name := f.Spec.Kind().Name; all != before && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return all, names
}
