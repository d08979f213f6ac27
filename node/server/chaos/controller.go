package chaos

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
)

// MaxFaults is how many faults may be active at once.
const MaxFaults = 256

// maxActiveNames limits the names in all active faults together, because every response lists them.
const maxActiveNames = 4096

// generatedIDLength is the number of characters in an ID that Begin assigns.
const generatedIDLength = 8

// A Controller stores the active faults of some nodes and ends each one when its time is up. It is
// safe for concurrent use.
type Controller struct {
	nodes, regions []string
	apply          func([]fault.Fault)
	supports       func(fault.Fault) error
	// forward passes a change on before the request that made it gets its response; see Fleet. Its
	// argument is the fault that has begun, or nil after a heal.
	forward func(begun *activeFault)
	// describe adds to a response what a Fleet knows about its nodes.
	describe func(*client.FaultList)

	mu       sync.Mutex
	active   []*activeFault // oldest first
	stopping bool
	closed   bool
	instance string // see client.FaultList.Instance
}

type activeFault struct {
	fault.Fault
	ends  time.Time
	timer *time.Timer
}

// NewController returns a Controller for the given nodes and regions. It rejects a fault if
// supports returns an error for it. After each change it calls apply with all active faults; these
// calls do not overlap.
func NewController(nodes, regions []string, supports func(fault.Fault) error, apply func([]fault.Fault)) *Controller {
	return &Controller{
		nodes:    nodes,
		regions:  regions,
		apply:    apply,
		supports: supports,
		instance: rand.Text(),
		forward:  func(*activeFault) {},
		describe: func(*client.FaultList) {},
	}
}

// Close ends all faults and rejects new ones.
func (c *Controller) Close() {
	c.mu.Lock()
	c.closed = true
	c.instance = rand.Text() // nobody has healed the faults that end now
	c.mu.Unlock()
	c.Heal()
}

// prepareStop takes the effect from all faults that could keep a node from stopping, including
// later ones. The faults of the network still apply, because the node would otherwise send its last
// writes across a partition.
func (c *Controller) prepareStop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopping = true
	c.apply(c.effective())
}

// Begin injects f, replacing any active fault with the same ID. If f has no ID, Begin assigns one
// and returns f with that ID.
func (c *Controller) Begin(f fault.Fault) (fault.Fault, error) {
	begun, err := c.begin(f)
	if err != nil {
		return f, err
	}
	return begun.Fault, nil
}

func (c *Controller) begin(f fault.Fault) (*activeFault, error) {
	if err := Validate(f); err != nil {
		return nil, err
	}
	if err := c.supports(f); err != nil {
		return nil, err
	}
	if f.ID == "" {
		f.ID = rand.Text()[:generatedIDLength]
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errors.New("the node is shutting down")
	}
	names := len(f.Names())
	for _, old := range c.active {
		if old.ID != f.ID {
			names += len(old.Names())
		}
	}
	if names > maxActiveNames {
		return nil, fmt.Errorf("the active faults would name %d nodes, and the maximum is %d; heal some first", names, maxActiveNames)
	}
	c.remove(func(old *activeFault) bool { return old.ID == f.ID })
	if len(c.active) == MaxFaults {
		return nil, fmt.Errorf("%d faults are already active, which is the maximum; heal some first", MaxFaults)
	}

	added := &activeFault{Fault: f, ends: time.Now().Add(f.For)}
	added.timer = time.AfterFunc(f.For, func() { c.end(func(a *activeFault) bool { return a == added }) })
	c.active = append(c.active, added)
	c.apply(c.effective())
	return added, nil
}

// Heal ends the faults with the given IDs, or all faults if there are no IDs.
func (c *Controller) Heal(ids ...string) {
	c.end(func(a *activeFault) bool { return len(ids) == 0 || slices.Contains(ids, a.ID) })
}

func (c *Controller) end(matches func(*activeFault) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(matches)
	c.apply(c.effective())
}

// remove drops the matching faults and stops their timers. The caller holds mu.
func (c *Controller) remove(matches func(*activeFault) bool) {
	for _, a := range c.active {
		if matches(a) {
			a.timer.Stop()
		}
	}
	c.active = slices.DeleteFunc(c.active, matches)
}

// Faults returns the active faults, oldest first, with their remaining time in EndsIn.
func (c *Controller) Faults() []fault.Fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.list()
}

// current returns the active faults, oldest first.
func (c *Controller) current() []*activeFault {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.active)
}

// list is Faults for a caller that holds mu.
func (c *Controller) list() []fault.Fault {
	faults := make([]fault.Fault, len(c.active))
	for i, a := range c.active {
		faults[i] = a.Fault
		faults[i].EndsIn = time.Until(a.ends).Round(time.Millisecond)
	}
	return faults
}

// effective is like list, but leaves out the faults that have no effect after prepareStop.
func (c *Controller) effective() []fault.Fault {
	return slices.DeleteFunc(c.list(), func(f fault.Fault) bool { return c.stopping && !f.Spec.Kind().IsNetwork() })
}

const (
	maxBody = 64 << 10 // bytes
	// maxBrackets limits the objects and arrays in a body. Each becomes a map or a slice, and each
	// level of nesting takes more than 1 KiB of stack.
	maxBrackets = 256
)

func readFault(body io.Reader) (f fault.Fault, err error) {
	var text json.RawMessage
	if err := json.NewDecoder(body).Decode(&text); err != nil {
		return f, err
	}
	if bytes.Count(text, []byte("{"))+bytes.Count(text, []byte("[")) > maxBrackets {
		return f, fmt.Errorf("the fault has more than %d opening brackets, want one object with lists of names", maxBrackets)
	}
	err = json.Unmarshal(text, &f)
	return f, err
}

// ServeHTTP serves client.FaultsPath.
func (c *Controller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.Method {
	case http.MethodGet:
	case http.MethodPost:
		f, err := readFault(http.MaxBytesReader(w, r.Body, maxBody))
		var begun *activeFault
		if err == nil {
			begun, err = c.begin(f)
		}
		if err != nil {
			respondError(w, http.StatusBadRequest, fmt.Sprintf("%.1024v", err))
			return
		}
		c.forward(begun)
	case http.MethodDelete:
		c.Heal(r.URL.Query()["id"]...)
		c.forward(nil)
	default:
		w.Header().Set("Allow", "GET, POST, DELETE")
		respondError(w, http.StatusMethodNotAllowed, fmt.Sprintf("%.16s is not allowed", r.Method))
		return
	}
	c.mu.Lock()
	list := client.FaultList{Instance: c.instance, Nodes: c.nodes, Regions: c.regions, Faults: c.list()}
	c.mu.Unlock()
	c.describe(&list)
	respond(w, http.StatusOK, list)
}

func respondError(w http.ResponseWriter, status int, message string) {
	respond(w, status, map[string]string{"error": message})
}

func respond(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // too late to report an error
}
