package chaos

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"hearsay/node"
	"hearsay/node/client"
)

// Arrivals records the most recent entries that a node received from its peers, so that an
// experiment can measure propagation. The entries are numbered from 0 in order of arrival.
type Arrivals struct {
	mu    sync.Mutex
	ring  []client.Arrival // grows up to maxArrivals
	count uint64           // number of arrivals so far; the latest is ring[(count-1)%maxArrivals]
}

const (
	maxArrivals     = 1 << 14
	maxArrivalsPage = 1 << 11
)

// Add records an entry that has just arrived.
func (a *Arrivals) Add(n node.Arrival) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.ring) < maxArrivals {
		a.ring = append(a.ring, client.Arrival{})
	}
	a.ring[a.count%maxArrivals] = client.Arrival{Namespace: n.Key.Namespace, Key: n.Key.Name, Version: n.Version.String(), Tombstone: n.Tombstone, At: time.Now()}
	a.count++
}

// ServeHTTP serves client.ArrivalsPath.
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
	p := client.ArrivalsPage{From: max(from, a.count-min(a.count, maxArrivals)), Arrivals: []client.Arrival{}}
	p.Next = min(p.From+maxArrivalsPage, a.count)
	for n := p.From; n < p.Next; n++ {
		p.Arrivals = append(p.Arrivals, a.ring[n%maxArrivals])
	}
	respond(w, http.StatusOK, p)
}
