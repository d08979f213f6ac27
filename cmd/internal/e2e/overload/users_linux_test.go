package overload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"hearsay/node/client"
)

const (
	userInterval = 500 * time.Millisecond
	userTimeout  = 10 * time.Second // a request that takes longer has failed
)

// A user repeats one small request, which must never fail.
type user struct {
	name string
	try  func() error
	done func() // closes its connection; may be nil

	took     []time.Duration
	failures []error
}

// users returns the well-behaved clients, whose namespace has the path ns. They have the same
// address as the attackers, so only their tokens tell them apart.
func (c *cluster) users(t *testing.T, ns string) (users []*user) {
	const value = "a small value"
	fill := put(ns+"/bulk", "["+series(10, `{"key":"small-%d","value":"`+value+`"}`, ",")+"]")
	for _, u := range []struct {
		name    string
		port    port
		token   string
		request request
		want    string // part of the response
	}{
		{name: "bulk put", port: api, token: c.app, request: fill},
		{name: "put", port: api, token: c.app, request: put(ns+"/values/small-0", value)},
		{name: "get", port: api, token: c.app, request: get(ns + "/values/small-0"), want: value},
		{name: "binding get", port: api, token: c.app, request: get("/small-0").with("X-KV-Namespace: app"), want: value},
		{name: "list", port: api, token: c.app, request: get(ns + "/keys?prefix=small"), want: "small-9"},
		{name: "bulk get", port: api, token: c.app, request: post(ns+"/bulk/get", `{"keys":["small-1","small-2"]}`), want: value},
		{name: "liveness", port: monitor, request: get("/healthz")},
		{name: "readiness", port: monitor, request: get("/readyz?write")},
		{name: "scrape", port: monitor, token: c.prometheus, request: get("/metrics"), want: "hearsay_members"},
		{name: "status", port: admin, token: c.operator, request: get(client.StatusPath), want: c.target.name},
	} {
		try := func(via *caller) error {
			body, err := via.call(u.request)
			if err == nil && !strings.Contains(body, u.want) {
				return fmt.Errorf("got %.200q, want it to contain %q", body, u.want)
			}
			return err
		}
		kept := caller{node: c.target, port: u.port, token: u.token, timeout: userTimeout}
		fresh := kept
		tryFresh := func() error {
			defer fresh.close()
			return try(&fresh)
		}
		if err := tryFresh(); err != nil {
			t.Fatalf("before the attacks: %s: %v", u.name, err)
		}
		users = append(users, &user{name: u.name + ", fresh", try: tryFresh})
		if u.token != "" { // a node may close the idle connection of an unauthenticated client
			users = append(users, &user{name: u.name + ", kept alive", try: func() error { return try(&kept) }, done: kept.close})
		}
	}
	for _, n := range c.nodes[1:] {
		users = append(users, &user{name: "peers of " + n.name, try: func() error { return c.connected(n) }})
	}
	return users
}

func (u *user) run(ctx context.Context) {
	if u.done != nil {
		defer u.done()
	}
	start := time.Now()
	every(ctx, userInterval, func() {
		sent := time.Now()
		if err := u.try(); err != nil {
			u.failures = append(u.failures, fmt.Errorf("at %.1f s: %w", sent.Sub(start).Seconds(), err))
		}
		u.took = append(u.took, time.Since(sent).Round(100*time.Microsecond))
	})
}

func reportUsers(t *testing.T, users []*user) {
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "USER\tREQUESTS\tFAILED\tMEDIAN\tP99\tSLOWEST")
	for _, u := range users {
		n := len(u.took)
		if n == 0 {
			t.Errorf("%s: made no request", u.name)
			continue
		}
		slices.Sort(u.took)
		fmt.Fprintf(table, "%s\t%d\t%d\t%v\t%v\t%v\n", u.name, n, len(u.failures), u.took[n/2], u.took[n*99/100], u.took[n-1])
		const failuresShown = 3
		for _, err := range u.failures[:min(len(u.failures), failuresShown)] {
			t.Errorf("%s: %v", u.name, err)
		}
	}
}
