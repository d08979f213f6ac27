package worker

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"hearsay/cmd/internal/proxy"
	"hearsay/node/fault"
	"hearsay/node/kv"
)

// slowCall is how long client.delay holds a call back. That is long enough to trigger a short
// timeout in a Worker, but below Vitest's limit of 5 s for a test.
const slowCall = 2 * time.Second

// Faults returns the faults that a gateway can inject into an op.
func Faults(op Op) []fault.Spec {
	faults := []fault.Spec{fault.ClientReset{Probability: 1}, fault.ClientDelay{By: slowCall, Probability: 1}}
	if op.Writes() {
		faults = append(faults, fault.ClientLostResponse{Probability: 1})
	}
	return faults
}

// errInjected takes the place of a broken connection, because a Worker sees only that its call
// throws.
var errInjected = &kv.Error{Status: http.StatusInternalServerError, Reason: http.StatusText(http.StatusInternalServerError)}

// failureOf returns the effect of f on a call. A nil f has none.
func failureOf(f fault.Spec) proxy.Failure {
	switch f := f.(type) {
	case fault.ClientReset:
		return proxy.Failure{Before: errInjected}
	case fault.ClientDelay:
		return proxy.Failure{Delay: f.By}
	case fault.ClientLostResponse:
		return proxy.Failure{After: errInjected}
	}
	return proxy.Failure{}
}

// describeFault says what the injected fault did to c.
func (c *Call) describeFault() string {
	switch f := c.fault.(type) {
	case fault.ClientDelay:
		return fmt.Sprintf("%v took %v", c, f.By)
	case fault.ClientLostResponse:
		return fmt.Sprintf("%v failed with 500 although it was applied", c)
	}
	return fmt.Sprintf("%v failed with 500", c)
}

// RandomFaults returns an Options.Observe that injects a random fault into each call with the given
// probability. The same seed and the same order of calls give the same faults.
func RandomFaults(probability float64, seed uint64) func(*Call) fault.Spec {
	var calls atomic.Uint64
	return func(c *Call) fault.Spec {
		draw := rand.New(rand.NewPCG(seed, calls.Add(1)))
		faults := Faults(c.Op)
		if draw.Float64() < probability {
			return faults[draw.IntN(len(faults))]
		}
		return nil
	}
}
