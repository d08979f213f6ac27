package suite

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"hearsay/cmd/internal/worker"
	"hearsay/node/kv/profile"
)

// ttl is the query of a put whose value expires.
const ttl = "expiration_ttl=3600"

// The following handlers are the parts from which the tests build the routes of a Worker.

// do runs f, and responds with 200.
func do(f func(*client)) handler {
	return func(c *client) int {
		f(c)
		return 200
	}
}

func respond(status int) handler { return func(*client) int { return status } }

// set puts a value, or a random one if value is empty.
func set(key, value string, query ...string) handler {
	return do(func(c *client) { c.put(key, cmp.Or(value, rand.Text()), query...) })
}

func unset(key string) handler { return do(func(c *client) { c.remove(key) }) }

func redirect(status int, to string) handler {
	return sequence(do(func(c *client) { c.location = to }), respond(status))
}

var toLoginPage = redirect(302, "/login?next=/")

// insert writes to a database, and query reads from it.
var (
	insert = do(func(c *client) { c.reportEffect("D1 INSERT INTO payouts", true) })
	query  = do(func(c *client) { c.reportEffect("D1 SELECT FROM products", false) })
)

// sequence runs all handlers, and responds with the status of the last.
func sequence(handlers ...handler) handler {
	return func(c *client) (status int) {
		for _, h := range handlers {
			status = h(c)
		}
		return status
	}
}

// branch gets a key, and continues with one of two handlers.
func branch(key string, present, absent handler) handler {
	return func(c *client) int {
		if c.get(key) == missing {
			return absent(c)
		}
		return present(c)
	}
}

// check gets a key, and responds with one of two statuses. It does not use branch, so that its get
// has a site of its own.
func check(key string, present, absent int) handler {
	return func(c *client) int {
		if c.get(key) == missing {
			return absent
		}
		return present
	}
}

// claim creates a key, or responds with the status taken if the key exists.
func claim(key string, taken int) handler { return branch(key, respond(taken), set(key, "")) }

// increment adds 1 to a counter that expires, as a rate limiter does.
func increment(key string, status int) handler {
	return func(c *client) int {
		n, _ := strconv.Atoi(c.get(key))
		c.put(key, fmt.Sprint(n+1), ttl)
		return status
	}
}

func TestHarm(t *testing.T) {
	ok := respond(200)
	cache := branch("new", ok, set("new", "", ttl))
	readThrough := branch("new", ok, sequence(query, set("new", "", ttl)))
	invoice := do(func(c *client) { c.put("invoice:"+rand.Text(), c.get("old")) })
	preview := func(seconds string) handler {
		return do(func(c *client) { c.put("preview", c.get("old"), "expiration_ttl="+seconds) })
	}
	badge := branch("new", ok, set("new", "passing", ttl))
	purge := do(func(c *client) {
		if c.list("new") != "[]" {
			c.remove("new")
		}
	})
	firstKey := do(func(c *client) {
		if c.list("jwk:") == "[]" {
			c.put("jwk:"+rand.Text(), "x")
		}
	})
	index := func(query ...string) handler {
		return do(func(c *client) { c.put("index", c.list("new"), query...) })
	}
	page := func(cacheTTLs ...string) handler {
		return do(func(c *client) {
			for _, seconds := range cacheTTLs {
				c.get("new", "cache_ttl="+seconds)
			}
		})
	}
	// Parallel RPC calls reach KV in one order in the control run, and in the other one afterwards.
	listsFirst := false
	parallel := func(c *client) int {
		listsFirst = !listsFirst
		devices := do(func(c *client) { c.list("device:") })
		if listsFirst {
			devices(c)
		} else {
			defer devices(c)
		}
		return check("old", 200, 401)(c)
	}
	word := ""
	newWord := do(func(c *client) {
		word += "x"
		c.put(word+":meta", "value")
	})

	// The key "old" exists at the start, and "new" does not. The writes of the first request lag.
	cases := map[string]struct {
		first, second handler // second defaults to first
		method        string  // of the second request; POST by default
		fails         bool    // whether the test notices
		want          []symptom
		keys          string // the key that each symptom blames, if there is a choice
	}{
		// Lasting damage.
		"takeover":              {first: claim("new", 409), want: []symptom{replacedKey, letIn, extraWrite}},
		"takeover inside a 200": {first: claim("new", 200), want: []symptom{replacedKey, extraWrite}},
		"lock with a fixed value": {
			first: branch("new", respond(409), set("new", "held", ttl)), want: []symptom{replacedKey, letIn, extraWrite},
		},
		"limiter of failed logins": {first: increment("new", 401), want: []symptom{lostUpdate}},
		"same item twice":          {first: do(func(c *client) { c.put("new", c.get("new")+"x") }), want: []symptom{lostUpdate}},
		"sliding session": {
			first: unset("old"), second: branch("old", set("old", "", ttl), respond(401)), want: []symptom{revivedKey, letIn, extraWrite},
		},
		"voucher":          {first: branch("old", sequence(unset("old"), insert), ok), want: []symptom{extraWrite}},
		"code for one use": {first: branch("old", unset("old"), respond(400)), want: []symptom{extraWrite}},
		"idempotency key": {
			first: branch("new", ok, sequence(insert, set("new", "done", ttl))), want: []symptom{filledCache, extraWrite},
		},
		"log out everywhere":  {first: set("new", ""), second: purge, want: []symptom{skippedWrite}},
		"revocation with 204": {first: set("new", ""), second: branch("new", unset("new"), respond(204)), want: []symptom{skippedWrite}},
		"wrong key is deleted": {
			first: sequence(set("old", "2"), set("session:2", "")), second: do(func(c *client) { c.remove("session:" + c.get("old")) }),
			want: []symptom{skippedWrite},
		},
		"price behind a limiter": {
			first: sequence(increment("new", 200), set("old", "2")), second: sequence(increment("new", 200), invoice), fails: true,
			want: []symptom{lostUpdate, copiedValue}, keys: "new old",
		},
		"two extra writes": {
			first: sequence(set("new", ""), unset("old")), second: sequence(branch("new", ok, insert), branch("old", insert, ok)),
			want: []symptom{extraWrite, extraWrite}, keys: "new old",
		},
		"voucher before a counter": {
			first: func(c *client) int {
				valid := c.get("old") != missing
				increment("new", 200)(c)
				if valid {
					sequence(unset("old"), insert)(c)
				}
				return 200
			},
			want: []symptom{lostUpdate, extraWrite}, keys: "new old",
		},
		"paid twice, then a crash": {
			first: sequence(insert, set("new", "")), second: branch("new", ok, sequence(insert, respond(500))), want: []symptom{extraWrite},
		},
		"checkout": {first: set("old", "2"), second: sequence(invoice, unset("old")), want: []symptom{copiedValue}},
		"two suspects": {
			first: sequence(unset("old"), set("new", "")), second: sequence(branch("new", ok, ok), check("old", 200, 401)),
			want: []symptom{letIn, letIn}, keys: "new old",
		},
		"signing key":                {first: firstKey, want: []symptom{duplicateKey}},
		"stale price":                {first: set("old", "2"), second: invoice, fails: true, want: []symptom{copiedValue}},
		"index without its own item": {first: sequence(set("new", ""), index()), second: ok, want: []symptom{copiedValue}},
		"cached for an hour":         {first: set("new", ""), second: page("3600"), fails: true, want: []symptom{cachedLong}},
		"read after the skipped write": {
			first: sequence(set("new", ""), set("old", "")), second: sequence(branch("new", unset("new"), ok), check("old", 200, 200)),
			want: []symptom{skippedWrite}, keys: "new",
		},
		"secret":           {first: cache, fails: true, want: []symptom{replacedKey, extraWrite}},
		"secret in a GET":  {first: cache, method: "GET", fails: true, want: []symptom{replacedKey, extraWrite}},
		"nonce in a POST":  {first: badge, fails: true, want: []symptom{replacedKey, extraWrite}},
		"copy for an hour": {first: set("old", "2"), second: preview("3600"), fails: true, want: []symptom{copiedValue}},
		"brief copy after a permanent one": {
			first: set("old", "2"), second: sequence(invoice, preview("60")), fails: true, want: []symptom{copiedValue},
		},

		// Requests that are let in.
		"logout":                 {first: unset("old"), second: check("old", 200, 401), want: []symptom{letIn}},
		"logout with a redirect": {first: unset("old"), second: branch("old", ok, toLoginPage), want: []symptom{letIn}},
		"ban":                    {first: set("new", ""), second: check("new", 403, 200), want: []symptom{letIn}},
		"parallel calls":         {first: unset("old"), second: parallel, want: []symptom{letIn}},
		"logout behind a limiter": {
			first: sequence(increment("new", 200), unset("old")), second: sequence(increment("new", 200), check("old", 200, 401)),
			want: []symptom{lostUpdate, letIn}, keys: "new old",
		},

		// Notes.
		"login":               {first: set("new", ""), second: check("new", 200, 401), fails: true, want: []symptom{lateRead}},
		"work is refused":     {first: set("new", ""), second: branch("new", insert, respond(401)), fails: true, want: []symptom{lateRead}},
		"work is redirected":  {first: set("new", ""), second: branch("new", insert, toLoginPage), fails: true, want: []symptom{lateRead}},
		"cache":               {first: cache, want: []symptom{filledCache}},
		"cache without a TTL": {first: branch("new", ok, sequence(query, set("new", ""))), want: []symptom{filledCache}},
		"default value":       {first: branch("new", ok, set("new", "default")), want: []symptom{filledCache}},
		"cache of a list": {
			first: branch("new", ok, sequence(do(func(c *client) { c.list("old") }), set("new", "", ttl))), fails: true,
			want: []symptom{filledCache},
		},
		"access log": {
			first: set("new", ""), second: branch("new", insert, insert), method: "GET", fails: true, want: []symptom{unnoticedCopy},
		},
		"index with a TTL":             {first: sequence(set("new", ""), index(ttl)), second: ok, want: []symptom{unnoticedCopy}},
		"index without another's item": {first: set("new", ""), second: index(), want: []symptom{unnoticedCopy}},
		"cached for less":              {first: set("new", ""), second: page("3599"), fails: true, want: []symptom{lateRead}},
		"long cacheTtl is cured":       {first: set("new", ""), second: page("3600", "60"), fails: true, want: []symptom{lateRead}},
		"brief read beside a long one": {
			first: sequence(set("new", ""), set("old", "")), second: sequence(page("3600"), check("old", 200, 200)),
			fails: true, want: []symptom{lateRead},
		},
		"random id after a list": {
			first: sequence(set("new", ""), do(func(c *client) { c.list("new") }), set("audit", "")), second: ok,
			want: []symptom{unnoticedCopy},
		},
		"delete of a missing item": {
			first: set("new", ""), second: check("new", 403, 200), method: "DELETE", fails: true, want: []symptom{lateRead},
		},
		"cache that must hit": {first: readThrough, fails: true, want: []symptom{filledCache}},
		"unnoticed price":     {first: set("old", "2"), second: invoice, want: []symptom{unnoticedCopy}},
		"badge that must hit": {first: badge, method: "GET", fails: true, want: []symptom{filledCache}},
		"brief copy":          {first: set("old", "2"), second: preview("3599"), fails: true, want: []symptom{unnoticedCopy}},

		// No finding.
		"failure is counted":         {first: set("new", ""), second: branch("new", ok, increment("failures", 401))},
		"long cacheTtl is tolerated": {first: set("new", ""), second: page("3600")},
		"purged cache":               {first: unset("old"), second: branch("old", ok, set("old", "", ttl))},
		"deleted twice":              {first: branch("old", unset("old"), respond(404)), method: "DELETE"},
		"whole replacement":          {first: set("old", "2"), second: branch("old", set("old", "3"), respond(404))},
		"id that looks like a word":  {first: set("new", ""), second: sequence(check("new", 200, 200), newWord)},
		"fallback page": {
			first:  set("new", ""),
			second: branch("new", sequence(insert, redirect(303, "/page")), redirect(303, "/")),
		},
		"crash is logged": {first: set("new", ""), second: branch("new", ok, sequence(insert, respond(500)))},
		"tolerated":       {first: set("new", ""), second: check("new", 200, 200)},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if c.second == nil {
				c.second = c.first
			}
			control := newRun(plan{}, sameName)
			lagged := newRun(lagging(1, profile.Adversarial), sameName)
			for _, r := range []*run{control, lagged} {
				test := connect(t, r, worker.Limits{})
				test.put("old", "1")
				test.fetch("POST /"+rand.Text(), c.first)
				test.fetch(cmp.Or(c.method, "POST")+" /"+rand.Text(), c.second)
			}
			if c.fails {
				lagged.failures = []Failure{{}}
			}

			comparisons := lagged.comparisons(control)
			if len(comparisons) != 1 {
				t.Fatalf("%d requests have missed a write, want 1", len(comparisons))
			}
			var got []symptom
			var keys []string
			for _, f := range comparisons[0].findings() {
				got = append(got, f.symptom)
				keys = append(keys, f.key())
				t.Log(titles[f.symptom], comparisons[0].evidence(f), f.advice())
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got the symptoms %v of the keys %v, want %v", got, keys, c.want)
			}
			if c.keys != "" {
				want(t, "the blamed keys", strings.Join(keys, " "), c.keys)
			}
		})
	}
}

// A test that is told that its order is missing places it again, so the extra write is the test's
// own choice.
func TestOnlyOverwritesCountAfterATestDiverges(t *testing.T) {
	control := newRun(plan{}, sameName)
	lagged := newRun(lagging(1, profile.Adversarial), sameName)
	for _, r := range []*run{control, lagged} {
		test := connect(t, r, worker.Limits{})
		test.fetch("POST /order", sequence(set("order", ""), increment("hits", 200)))
		work := respond(200)
		if test.fetch("GET /order", check("order", 200, 404)) == 404 {
			work = insert
		}
		test.fetch("POST /sync", sequence(increment("hits", 200), work))
	}
	var got []symptom
	for _, c := range lagged.comparisons(control) {
		for _, f := range c.findings() {
			got = append(got, f.symptom)
		}
	}
	if !slices.Equal(got, []symptom{lostUpdate}) {
		t.Errorf("got the symptoms %v, want only the lost update", got)
	}
}

func TestProposeGlob(t *testing.T) {
	for _, c := range []struct{ key, twin, sibling, want string }{
		{key: "config:admin", sibling: "session:abc", want: "config:admin"},
		{key: "user:ann:cart", sibling: "user:bob:name", want: "user:*:cart"},
		{key: "login_attempts:192.0.2.1", want: "login_attempts:*"},
		{key: "cache/v2/ann@example.com", want: "cache/v2/*"},
		{key: "session_8f3a", want: "session_*"},
		{key: "cart-ann", sibling: "cart-bob", want: "cart-*"},
		{key: "deadbeef-4f1c-4c1e", want: "*"},
		{key: "xkqp:meta:ab", twin: "mzzt:meta:cd", want: "*:meta:*"},
		{key: "ann", sibling: "bob", want: "*"},
		{key: `a?b\c::ü`, want: "*::*"},
	} {
		got := proposeGlob(c.key, c.twin, []string{c.sibling})
		if got != c.want {
			t.Errorf("the glob for %q is %q, want %q", c.key, got, c.want)
		}
		if !matches(got, c.key) {
			t.Errorf("the glob %q does not match its key %q", got, c.key)
		}
	}
}
