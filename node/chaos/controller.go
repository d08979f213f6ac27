package chaos

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

// MaxFaults is how many faults may last at once.
const MaxFaults = 256

// A Controller keeps the faults that last. Each ends by itself, whatever happens
// to the client that began it.
type Controller struct {
	nodes, regions []string
	// apply gets all faults that last, one call at a time.
	apply func([]Fault)
	// supports returns why a fault is impossible here, or nil.
	supports func(Fault) error

	mu     sync.Mutex
	faults []Fault
	timers map[string]*time.Timer // by id
	closed bool
}

// NewController returns a Controller for these nodes and their regions. It calls apply
// after each change, with all faults that last. An error of supports rejects a fault.
func NewController(nodes, regions []string, supports func(Fault) error, apply func([]Fault)) *Controller {
	return &Controller{nodes: nodes, regions: regions, apply: apply, supports: supports, timers: make(map[string]*time.Timer)}
}

// Close ends all faults, and rejects later ones.
func (c *Controller) Close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.Heal()
}

// Begin begins a fault, and gives it an id unless it has one. It replaces a
// fault with the same id.
func (c *Controller) Begin(f Fault) (Fault, error) {
	if err := f.Validate(); err != nil {
		return f, err
	}
	if err := c.supports(f); err != nil {
		return f, err
	}
	if f.ID == "" {
		f.ID = rand.Text()[:8]
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return f, errors.New("the node stops")
	}
	c.remove(f.ID)
	if len(c.faults) == MaxFaults {
		return f, fmt.Errorf("%d faults last already, the maximum: heal some first", MaxFaults)
	}
	f.Ends.Time = time.Now().Add(time.Duration(f.For))
	c.faults = append(c.faults, f)
	var timer *time.Timer
	timer = time.AfterFunc(time.Duration(f.For), func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.timers[f.ID] == timer { // else it was replaced
			c.remove(f.ID)
			c.apply(slices.Clone(c.faults))
		}
	})
	c.timers[f.ID] = timer
	c.apply(slices.Clone(c.faults))
	return f, nil
}

// Heal ends the faults with these ids, or all if none is given.
func (c *Controller) Heal(ids ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range slices.Clone(c.faults) {
		if len(ids) == 0 || slices.Contains(ids, f.ID) {
			c.remove(f.ID)
		}
	}
	c.apply(slices.Clone(c.faults))
}

// remove needs mu.
func (c *Controller) remove(id string) {
	if timer := c.timers[id]; timer != nil {
		timer.Stop()
		delete(c.timers, id)
		c.faults = slices.DeleteFunc(c.faults, func(f Fault) bool { return f.ID == id })
	}
}

// Faults returns those that last, the oldest first.
func (c *Controller) Faults() []Fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.faults)
}

// Path is where an admin port serves a Controller: GET lists the faults that
// last, POST begins one, and DELETE heals those of ?id=, or all.
const Path = "/admin/v1/chaos/faults"

const maxBody = 64 << 10

// A List answers each request at Path.
type List struct {
	Nodes   []string `json:"nodes,omitempty"`   // that the port serves
	Regions []string `json:"regions,omitempty"` // of Nodes; a paused node cannot name its own
	Faults  []Fault  `json:"faults"`            // that last, the oldest first
}

// ServeHTTP serves Path.
func (c *Controller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.Method {
	case http.MethodGet:
	case http.MethodPost:
		var f Fault
		in := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody))
		in.DisallowUnknownFields()
		err := in.Decode(&f)
		if err == nil {
			_, err = c.Begin(f)
		}
		if err != nil {
			answer(w, http.StatusBadRequest, map[string]string{"error": err.Error()})
			return
		}
	case http.MethodDelete:
		c.Heal(r.URL.Query()["id"]...)
	default:
		w.Header().Set("Allow", "GET, POST, DELETE")
		answer(w, http.StatusMethodNotAllowed, map[string]string{"error": r.Method + " is not allowed"})
		return
	}
	answer(w, http.StatusOK, List{c.nodes, c.regions, append([]Fault{}, c.Faults()...)})
}

func answer(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // too late to report an error
}
