package suite

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/worker"
	"hearsay/node"
	"hearsay/node/kv/profile"
	"hearsay/store"
)

func TestWhoMissesALaggingWrite(t *testing.T) {
	for lag, firstRead := range map[profile.Profile]string{profile.WorkersKV: "new", profile.Adversarial: "old"} {
		t.Run(lag.String(), func(t *testing.T) {
			test, _ := open(t, lag, worker.Limits{})
			test.put("key", "old")
			want(t, "a seed", test.requestIn("cached").get("key"), "old")
			writer := test.requestIn("home")
			writer.put("key", "new")
			writer.put("added", "new")

			want(t, "the writer's get", writer.get("key"), "new")
			want(t, "a get in its region", test.requestIn("home").get("key"), "new")
			want(t, "the test's own get", test.get("key"), "new")
			want(t, "the test's own list", test.list(""), "[{added} {key}]")
			want(t, "a cached get", test.requestIn("cached").get("key"), "old")
			want(t, "a first get", test.requestIn("other").get("key"), firstRead)
			want(t, "the writer's list", writer.list(""), "[{key}]")

			test.runAction(worker.Settle)
			want(t, "a cached get after settle", test.requestIn("cached").get("key"), "new")
			want(t, "another get after settle", test.requestIn("other").get("key"), "new")
			want(t, "a list after settle", test.anywhere().list(""), "[{added} {key}]")
		})
	}
}

func TestALaterWriteOvertakesALaggingOne(t *testing.T) {
	test, r := open(t, profile.Adversarial, worker.Limits{})
	test.anywhere().put("key", "first")
	test.anywhere().put("key", "second")
	want(t, "the value", test.anywhere().get("key"), "second")
	want(t, "the anomalies of blind writes", kinds(r), "")
}

func TestSettleAgesByAMinute(t *testing.T) {
	test, _ := open(t, profile.WorkersKV, worker.Limits{EnforceWriteRate: true})
	const threeMinutes = "cache_ttl=180"
	test.requestIn("long").get("key", threeMinutes)
	test.requestIn("shortened").get("key", threeMinutes)
	test.anywhere().put("key", "new")
	test.put("brief", "here", "expiration_ttl=150")
	for _, c := range []struct{ after, cached, brief string }{
		{after: "1 minute", cached: missing, brief: "here"},
		{after: "2 minutes", cached: missing, brief: "here"},
		{after: "3 minutes", cached: "new", brief: missing},
	} {
		test.runAction(worker.Settle)
		want(t, "the cached key after "+c.after, test.requestIn("long").get("key", threeMinutes), c.cached)
		want(t, "the expiring key after "+c.after, test.get("brief"), c.brief)
		want(t, "a get with the default cacheTtl after "+c.after, test.requestIn("shortened").get("key"), "new")
	}

	// The three minutes that have passed do not count against a later write.
	in100Seconds := fmt.Sprint("expiration=", time.Now().Unix()+100)
	want(t, "a put with an absolute expiration", test.put("later", "here", in100Seconds), "")
	want(t, "the value with an absolute expiration", test.get("later"), "here")
	want(t, "a write after settle", test.anywhere().put("key", "newer"), "")
}

func TestIsolation(t *testing.T) {
	test, _ := open(t, profile.Adversarial, worker.Limits{})
	test.put("shared", "seed", "expiration_ttl=60")
	test.runAction(worker.Push)
	test.anywhere().put("own", "x")
	test.runAction(worker.Settle)
	test.runAction(worker.Pop)
	want(t, "the keys after pop", test.list(""), "[{shared}]")
	want(t, "a pop too many", test.runAction(worker.Pop), `503 hearsay: cannot apply the action "pop" to the storage directory`)
	want(t, "another storage", (&client{hook: test.hook, fatal: t.Fatal, storage: "other"}).list(""), "[]")
	test.runAction(worker.Reset)
	want(t, "the keys after reset", test.list(""), "[]")
}

// The test seeds a key, and two requests each get it and then write it. An empty value stands for a
// deletion.
func TestPermanentDamage(t *testing.T) {
	for name, c := range map[string]struct{ seed, first, second, want string }{
		"lost update":                        {"1", "2", "3", "stale-read lost-update"},
		"counter":                            {"1", "2", "2", "stale-read lost-update"},
		"new counter":                        {"", "1", "1", "stale-read lost-update"},
		"cache that fills twice":             {"", "page", "page", "stale-read"},
		"revived key":                        {"user", "", "user", "stale-read revived-key"},
		"deletion":                           {"1", "2", "", "stale-read"},
		"a first write that changes nothing": {"1", "1", "2", ""},
	} {
		t.Run(name, func(t *testing.T) {
			test, r := open(t, profile.Adversarial, worker.Limits{})
			for i, value := range []string{c.seed, c.first, c.second} {
				writer := test
				if i > 0 {
					writer = test.anywhere()
					writer.get("key")
				}
				if value == "" {
					writer.remove("key")
				} else {
					writer.put("key", value)
				}
			}
			want(t, "the anomalies", kinds(r), c.want)
		})
	}
}

func TestLimitsSpareSeedsAndAssertions(t *testing.T) {
	test, r := open(t, profile.Fast, worker.Limits{MaxOperations: 3, Quota: profile.Quota{profile.Lists: 1}, EnforceWriteRate: true})
	for range 4 {
		want(t, "a seed", test.put("key", "seed"), "")
		want(t, "the test's own list", test.list(""), "[{key}]")
	}
	request := test.anywhere()
	want(t, "a write after a seed", request.put("key", "1"), "")
	want(t, "the first list", request.list(""), "[{key}]")
	want(t, "the second list", request.list(""), "429 KV list() limit exceeded for the day.")
	want(t, "the fourth call", request.get("key"), "429 Too many API requests by single worker invocation.")
	want(t, "the next request", test.anywhere().get("key"), "1")
	want(t, "the anomalies", kinds(r), "quota operation-limit")

	// On a slow machine, two writes may be more than a second apart.
	for {
		refusal := test.anywhere().put("key", "2")
		if refusal != "" {
			want(t, "a second write within a second", refusal, "429 Too Many Requests")
			break
		}
	}
}

func TestLargeValues(t *testing.T) {
	test, _ := open(t, profile.Adversarial, worker.Limits{})
	large := strings.Repeat("large ", 1<<20)
	test.put("key", large)
	test.anywhere().put("key", "small")
	want(t, "the old value", test.anywhere().get("key"), large)
	tooLarge := strings.Repeat("x", 25<<20+5)
	want(t, "a value above the limit", test.put("key", tooLarge), "413 Value length of 26214405 exceeds limit of 26214400.")
}

func TestRunBoundsItsBytes(t *testing.T) {
	test, r := open(t, profile.Adversarial, worker.Limits{})
	// Leave room for exactly one more write.
	r.store.mu.Lock()
	r.store.bytes = maxBytes - versionOverhead - len("key") - len("last")
	r.store.mu.Unlock()
	want(t, "the last write", test.put("key", "last"), "")
	if test.put("key", "x") == "" {
		t.Error("a write beyond the bound was accepted")
	}
	if r.store.err == nil {
		t.Error("the run has no error after a write beyond the bound")
	}
	want(t, "the value", test.get("key"), "last")
}

func TestRunBoundsItsAnomalies(t *testing.T) {
	test, r := open(t, profile.Adversarial, worker.Limits{})
	test.anywhere().put("key", "new")
	for range maxOfKind + 1 {
		test.anywhere().get("key")
	}
	test.anywhere().put("other", "new")
	want(t, "the anomalies", kinds(r), strings.TrimSpace(strings.Repeat("stale-read ", maxOfKind)))
}

func TestRunBoundsItsTraces(t *testing.T) {
	test, r := open(t, profile.Adversarial, worker.Limits{})
	test.anywhere().put("key", "new")
	r.mu.Lock()
	r.traces.stepCount = maxSteps - 1
	r.mu.Unlock()
	for _, fits := range []bool{true, false} {
		test.anywhere().get("key")
		r.mu.Lock()
		if err := r.traces.err(); (err == nil) != fits {
			t.Errorf("%d steps give the error %v, and the bound is %d", r.traces.stepCount, err, maxSteps)
		}
		want(t, "the number of traces", len(r.traces.byID), 2)
		r.mu.Unlock()
	}
}

func TestRunBoundsItsSamples(t *testing.T) {
	r := newRun(plan{}, sameName)
	call := func(id int) *worker.Call {
		return &worker.Call{Op: worker.Get, Request: &worker.Request{ID: fmt.Sprint(id)}}
	}
	if _, err := r.store.write(call(-1), node.Write{Key: store.Key{Name: "key"}}); err != nil {
		t.Fatal(err)
	}
	for i := range maxReaders + 1 {
		r.store.get(call(i), "key")
		r.traces.addReads(call(i), []worker.Read{{Key: fmt.Sprint(i)}})
	}
	want(t, "the number of readers", len(r.store.order[0].readers), maxReaders)
	want(t, "the number of sampled keys", len(r.traces.keysAt(siteOf(call(0)))), maxSiblings)
}
