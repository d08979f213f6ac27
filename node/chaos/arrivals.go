package chaos

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"hearsay/node"
)

// Arrivals records the most recent entries that a node received from its peers, so that an
// experiment can measure propagation. The entries are numbered from 0 in order of arrival.
type Arrivals struct {
	mu    sync.Mutex
	ring  []Arrival // grows up to maxArrivals
	count uint64    // of all arrivals so far; the latest is ring[(count-1)%maxArrivals]
}

const (
	maxArrivals     = 1 << 14
	maxArrivalsPage = 1 << 11
)

// An Arrival is an entry that became the current version of its key.
type Arrival struct {
	Namespace string    `json:"namespace"` // id
	Key       string    `json:"key"`
	Version   string    `json:"version"`
	Tombstone bool      `json:"tombstone,omitempty"`
	At        time.Time `json:"at"` // real time, which clock faults do not affect
}

// Add records an entry that has just arrived.
func (a *Arrivals) Add(n node.Arrival) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.ring) < maxArrivals {
		a.ring = append(a.ring, Arrival{})
	}
	a.ring[a.count%maxArrivals] = Arrival{n.Key.Namespace, n.Key.Name, n.Version.String(), n.Tombstone, time.Now()}
	a.count++
}

// ArrivalsPath is where the admin API serves Arrivals. GET ?from=N returns an ArrivalsPage.
const ArrivalsPath = "/admin/v1/chaos/arrivals"

// An ArrivalsPage is a sequence of consecutive arrivals.
type ArrivalsPage struct {
	// From is the number of the first arrival. It is greater than the requested number if the node
	// has discarded old arrivals, and smaller if the node has restarted.
	From     uint64    `json:"from"`
	Next     uint64    `json:"next"` // the number to request next
	Arrivals []Arrival `json:"arrivals"`
}

// ServeHTTP serves ArrivalsPath.
func (a *Arrivals) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	from, err := strconv.ParseUint(r.URL.Query().Get("from"), 10, 64)
	if err != nil {
		respond(w, http.StatusBadRequest, map[string]string{"error": fmt.Sprintf("from is %q, want 0 or the field next of the previous response", r.URL.Query().Get("from"))})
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
	respond(w, http.StatusOK, p)
}
