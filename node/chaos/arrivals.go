package chaos

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"hearsay/node"
)

// Arrivals are the last entries that a node received from its peers. They have
// numbers in their order.
type Arrivals struct {
	mu    sync.Mutex
	ring  []Arrival // grows up to maxArrivals
	count uint64    // of all; the latest is ring[(count-1)%maxArrivals]
}

const (
	maxArrivals     = 1 << 14
	maxArrivalsPage = 1 << 11
)

// An Arrival is an entry that won its key.
type Arrival struct {
	Namespace string    `json:"namespace"` // id
	Key       string    `json:"key"`
	Version   string    `json:"version"`
	Tombstone bool      `json:"tombstone,omitempty"`
	At        time.Time `json:"at"` // true time, also where the node's clock is wrong
}

// Add adds an entry that arrives now.
func (a *Arrivals) Add(n node.Arrival) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.ring) < maxArrivals {
		a.ring = append(a.ring, Arrival{})
	}
	a.ring[a.count%maxArrivals] = Arrival{n.Key.Namespace, n.Key.Name, n.Version.String(), n.Tombstone, time.Now()}
	a.count++
}

// ArrivalsPath is where an admin port serves Arrivals: GET ?from= returns an
// ArrivalsPage.
const ArrivalsPath = "/admin/v1/chaos/arrivals"

// An ArrivalsPage has arrivals in their order.
type ArrivalsPage struct {
	// From is the number of the first. It is above the requested one if the node
	// has forgotten some, and below it if the node has started again.
	From     uint64    `json:"from"`
	Next     uint64    `json:"next"` // to ask for next
	Arrivals []Arrival `json:"arrivals"`
}

// ServeHTTP returns arrivals from a number on.
func (a *Arrivals) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	from, err := strconv.ParseUint(r.URL.Query().Get("from"), 10, 64)
	if err != nil {
		answer(w, http.StatusBadRequest, map[string]string{"error": fmt.Sprintf("from is %q, want the next of the last answer, or 0", r.URL.Query().Get("from"))})
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if from > a.count {
		from = 0
	}
	p := ArrivalsPage{From: max(from, a.count-min(a.count, maxArrivals)), Arrivals: []Arrival{}}
	p.Next = min(p.From+maxArrivalsPage, a.count)
	for n := p.From; n < p.Next; n++ {
		p.Arrivals = append(p.Arrivals, a.ring[n%maxArrivals])
	}
	answer(w, http.StatusOK, p)
}
