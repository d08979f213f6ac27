package suite

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node"
	"hearsay/node/kv/profile"
	"hearsay/store"
)

// A client makes KV calls as the hook's runtime does. Without a request, they are the calls of a test.
type client struct {
	hook     hook.Settings
	storage  string
	test     string
	request  *worker.Request
	calls    int
	location string
}

// lastID is the last number that was used for the id of a request or for a ticket.
var lastID int

// at returns a client for a new request in a region, which may be empty.
func (c *client) at(region string) *client {
	lastID++
	r := &worker.Request{ID: fmt.Sprint(lastID), Label: "GET /", Region: region, Test: c.test}
	return &client{hook: c.hook, storage: c.storage, test: c.test, request: r}
}

// anywhere returns a client for a new request that names no region.
func (c *client) anywhere() *client { return c.at("") }

// A handler is a route of a Worker. It returns the status.
type handler func(*client) int

// call sends a request to a handler. The status 302 stands for a redirect to the login page, and 303
// for one to client.location.
func (c *client) call(label string, h handler) int {
	r := c.anywhere()
	r.request.Label = label
	outcome := worker.Outcome{Status: h(r)}
	outcome.Location = r.location
	if outcome.Status == http.StatusFound {
		outcome.Location = "/login?next=/"
	}
	r.tell(map[string]any{"end": map[string]any{"request": r.request, "outcome": outcome}})
	return outcome.Status
}

func (c *client) effect(shape string, writes bool) {
	c.tell(map[string]any{"effects": []worker.Effect{{Request: c.request, Shape: shape, Writes: writes}}})
}

// send returns the body of the response, "null" for a missing key, or the status of an error.
func (c *client) send(method, path, body string) string {
	r, err := http.NewRequest(method, "http://"+c.hook.Gateway+path, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	r.Header = http.Header{"X-Kv-Namespace": {"notes"}, "Hearsay-Storage": {cmp.Or(c.storage, "none")}}
	r.Header.Set("Authorization", "Bearer "+c.hook.Secret)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err.Error()
	case response.StatusCode == http.StatusNotFound:
		return "null"
	case response.StatusCode != http.StatusOK:
		return response.Status
	}
	return string(text)
}

func (c *client) tell(message map[string]any) string {
	text, _ := json.Marshal(message)
	return c.send(http.MethodPut, "/"+url.PathEscape(c.hook.Reserved), string(text))
}

func (c *client) apply(a worker.Action) string { return c.tell(map[string]any{"action": a}) }

func (c *client) ticket(key string) string {
	lastID++
	c.calls++
	ticket := fmt.Sprint(c.hook.Reserved, lastID)
	_, file, line, _ := runtime.Caller(2)
	c.tell(map[string]any{"call": map[string]any{
		"ticket": ticket, "key": key, "binding": "KV", "request": c.request, "number": c.calls, "test": c.test,
		"stack": hook.Stack{{File: file, Line: line}},
	}})
	return url.PathEscape(ticket)
}

func (c *client) get(key string, query ...string) string {
	return c.send(http.MethodGet, "/"+c.ticket(key)+"?"+strings.Join(query, "&"), "")
}

func (c *client) put(key, value string, query ...string) string {
	return c.send(http.MethodPut, "/"+c.ticket(key)+"?"+strings.Join(query, "&"), value)
}

func (c *client) remove(key string) string { return c.send(http.MethodDelete, "/"+c.ticket(key), "") }

func (c *client) list(prefix string) string {
	var page struct{ Keys []struct{ Name string } }
	if text := c.send(http.MethodGet, "/?prefix="+c.ticket(prefix), ""); json.Unmarshal([]byte(text), &page) != nil {
		return text
	}
	return fmt.Sprint(page.Keys)
}

// open starts a gateway on a store in which the first writing request lags under a profile.
func open(t *testing.T, lag profile.Profile, limits worker.Limits) (*client, *run) {
	t.Helper()
	r := newRun(lagging(1, lag), sameName)
	return connect(t, r, limits), r
}

func sameName(name string) string { return name }

func lagging(number int, p profile.Profile) plan {
	target := Target{Number: number}
	return plan{trials: map[Target]trial{target: {Lag: Lag{Target: target}, profile: p}}}
}

func connect(t *testing.T, r *run, limits worker.Limits) *client {
	t.Helper()
	g, err := worker.NewGateway(r.options(limits))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	return &client{hook: g.HookSettings()}
}

func want(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %.200q, want %.200q", what, got, want)
	}
}

func kinds(r *run) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for _, a := range r.anomalies {
		if a.Kind != worker.WriteRate {
			all = append(all, string(a.Kind))
		}
	}
	return strings.Join(all, " ")
}

func TestWhoMissesALaggingWrite(t *testing.T) {
	for lag, firstRead := range map[profile.Profile]string{profile.WorkersKV: "new", profile.Adversarial: "old"} {
		t.Run(lag.String(), func(t *testing.T) {
			test, _ := open(t, lag, worker.Limits{})
			test.put("key", "old")
			want(t, "a seed", test.at("cached").get("key"), "old")
			writer := test.at("home")
			writer.put("key", "new")
			writer.put("added", "new")

			want(t, "the writer's get", writer.get("key"), "new")
			want(t, "a get in its region", test.at("home").get("key"), "new")
			want(t, "an assertion", test.get("key")+test.list(""), "new[{added} {key}]")
			want(t, "a cached get", test.at("cached").get("key"), "old")
			want(t, "a first get", test.at("other").get("key"), firstRead)
			want(t, "the writer's list", writer.list(""), "[{key}]")

			test.apply(worker.Settle)
			reads := test.at("cached").get("key") + test.at("other").get("key") + test.anywhere().list("")
			want(t, "after settle", reads, "newnew[{added} {key}]")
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
	test.at("long").get("key", threeMinutes)
	test.at("shortened").get("key", threeMinutes)
	test.anywhere().put("key", "new")
	test.put("brief", "here", "expiration_ttl=150")
	for minute, state := range []string{"null here", "null here", "new null"} {
		test.apply(worker.Settle)
		want(t, fmt.Sprint("the state after minute ", minute+1), test.at("long").get("key", threeMinutes)+" "+test.get("brief"), state)
		want(t, "a get with the default cacheTtl", test.at("shortened").get("key"), "new")
	}
	want(t, "an absolute expiration", test.put("later", "here", fmt.Sprint("expiration=", time.Now().Unix()+100))+test.get("later"), "here")
	want(t, "a write after settle", test.anywhere().put("key", "newer"), "")
}

func TestIsolation(t *testing.T) {
	test, _ := open(t, profile.Adversarial, worker.Limits{})
	test.put("shared", "seed", "expiration_ttl=60")
	test.apply(worker.Push)
	test.anywhere().put("own", "x")
	test.apply(worker.Settle)
	test.apply(worker.Pop)
	want(t, "the keys after pop", test.list(""), "[{shared}]")
	want(t, "a pop too many", test.apply(worker.Pop), `503 hearsay: cannot apply the action "pop" to the storage directory`)
	want(t, "another storage", (&client{hook: test.hook, storage: "other"}).list(""), "[]")
	test.apply(worker.Reset)
	want(t, "the keys after reset", test.list(""), "[]")
}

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
		want(t, "a seed", test.put("key", "seed")+test.list(""), "[{key}]")
	}
	request := test.anywhere()
	want(t, "a write after a seed", request.put("key", "1"), "")
	want(t, "the first list", request.list(""), "[{key}]")
	want(t, "the second list", request.list(""), "429 KV list() limit exceeded for the day.")
	want(t, "the fourth call", request.get("key"), "429 Too many API requests by single worker invocation.")
	want(t, "the next request", test.anywhere().get("key"), "1")
	want(t, "the anomalies", kinds(r), "quota operation-limit")

	// On a slow machine, two writes may be more than a second apart.
	for refusal := ""; refusal != "429 Too Many Requests"; refusal = test.anywhere().put("key", "2") {
		want(t, "a write", refusal, "")
	}
}

func TestLargeValues(t *testing.T) {
	test, r := open(t, profile.Adversarial, worker.Limits{})
	large := strings.Repeat("large ", 1<<20)
	test.put("key", large)
	test.anywhere().put("key", "small")
	want(t, "the old value", test.anywhere().get("key"), large)
	tooLarge := strings.Repeat("x", 25<<20+5)
	want(t, "a value above the limit", test.put("key", tooLarge), "413 Value length of 26214405 exceeds limit of 26214400.")

	r.store.mu.Lock()
	r.store.bytes = maxBytes - versionOverhead - len("keylast")
	r.store.mu.Unlock()
	want(t, "the last write", test.put("key", "last"), "")
	if got := test.put("key", "x"); got == "" || r.store.err == nil || test.get("key") != "last" {
		t.Errorf("a write beyond the bound gives %q and the error %v, want it refused", got, r.store.err)
	}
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

// fakeSuites are run by the test binary in place of a test runner. A test returns whether it has passed.
var fakeSuites = map[string][]struct {
	name string
	run  func(*client) bool
}{
	"chain": {
		{"three steps", func(c *client) bool {
			return !slices.ContainsFunc([]string{"a", "b", "c"}, func(key string) bool {
				c.anywhere().put(key, "new")
				return c.anywhere().get(key) != "new"
			})
		}},
		{"uses the last step", func(c *client) bool {
			c.anywhere().get("unrelated")
			return c.get("c") == "new" && c.anywhere().put("d", "new")+c.anywhere().get("d") == "new"
		}},
		{"writes only", func(c *client) bool { return c.anywhere().put("log", "x") == "" }},
	},
	"torn": {
		// This passes if both keys lag, and fails if only the cached one does.
		{"two keys", func(c *client) bool {
			c.anywhere().get("a")
			writer, reader := c.anywhere(), c.anywhere()
			writer.put("a", "new")
			writer.put("b", "new")
			return reader.get("a") == reader.get("b")
		}},
	},
	"shared": {
		{"first", func(c *client) bool { return c.anywhere().put("a", "x") == "" }},
		// The list misses both keys if both tests lag, but only one of them matters.
		{"second", func(c *client) bool { return strings.Contains(c.anywhere().put("b", "x")+c.anywhere().list(""), "{b}") }},
	},
	"cancelling": {
		{"signs in", func(c *client) bool { return c.anywhere().put("session", "user")+c.anywhere().get("session") != "" }},
		// If both tests lag, the get misses both writes, and so seems to be right.
		{"signs out", func(c *client) bool { return c.anywhere().remove("session")+c.anywhere().get("session") == "null" }},
	},
	"unnoticed": {
		{"counts", func(c *client) bool {
			for _, writer := range []*client{c.anywhere(), c.anywhere()} {
				writer.put("letters", writer.get("letters")+writer.request.ID)
			}
			return true
		}},
	},
	"masked": {
		// The harmless stale read ends the test before it sends the request that does the damage.
		{"one admin", func(c *client) bool {
			return c.call("POST /register", claim("admin", 409)) == 200 &&
				c.call("GET /admin", check("admin", 200, 404)) == 200 &&
				c.call("POST /register", claim("admin", 409)) == 409
		}},
	},
	"loop": {
		{"many attempts", func(c *client) bool {
			for range 20 {
				c.call("POST /login", increment("attempts:192.0.2.1", 401))
			}
			return true
		}},
		{"two attempts", func(c *client) bool {
			c.call("POST /login", increment("attempts:192.0.2.2", 401))
			return c.call("POST /login", increment("attempts:192.0.2.2", 401)) == 401
		}},
		{"another route", func(c *client) bool {
			c.call("POST /log/1", set("log", ""))
			return c.call("POST /login", increment("attempts:3", 401)) == c.call("POST /reset", increment("attempts:3", 401))
		}},
		{"calls KV itself", func(c *client) bool { return c.put("key", "x") == "" }},
		{"has no use for KV", func(*client) bool { return true }},
	},
	"rewrites": {
		{"checked", func(c *client) bool {
			first := c.call("POST /hit", count1)
			return c.call("POST /hit", count1) == first
		}},
		{"the same key elsewhere", func(c *client) bool {
			return c.call("POST /bonus", do(func(c *client) { c.put("hits:2", c.get("hits:2")+"0") })) == 200
		}},
		{"harmless", func(c *client) bool {
			return c.call("GET /rate", branch("rate", respond(200), set("rate", "1.5", ttl))) == c.call("PUT /theme", set("theme", ""))
		}},
	},
	// The second run writes in the other order, as overlapping requests may.
	"overlapping": {
		{"two writers", func(c *client) bool {
			keys := []string{"a", "b"}
			if os.Mkdir("first", 0o700) != nil && os.Mkdir("second", 0o700) == nil {
				slices.Reverse(keys)
			}
			for _, key := range keys {
				c.call("PUT /"+key, set(key+":1", ""))
			}
			return c.call("GET /a", check("a:1", 200, 404))+c.call("GET /b", check("b:1", 200, 404)) == 400
		}},
	},
	"flaky": {
		{"passes once", func(c *client) bool {
			c.anywhere().get("key")
			return os.Mkdir("ran", 0o700) == nil
		}},
		{"tolerant", func(c *client) bool { return c.anywhere().put("key", "new")+c.anywhere().get("key") != "" }},
	},
}

var count1 = increment("hits:1", 200)

const fakeSuiteEnv = "FAKE_SUITE"

func TestMain(m *testing.M) {
	if name := os.Getenv(fakeSuiteEnv); name != "" {
		if err := runFakeSuite(name); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		return
	}
	m.Run()
}

func runFakeSuite(name string) (failure error) {
	options := strings.Split(os.Getenv("NODE_OPTIONS"), `"`)
	dir := filepath.Dir(options[len(options)-2])
	var settings hook.Settings
	text, err := os.ReadFile(filepath.Join(dir, "settings.json"))
	if err := cmp.Or(err, json.Unmarshal(text, &settings)); err != nil {
		return err
	}
	log := `{"miniflare": "4.0.0"}` + "\n"
	for _, test := range fakeSuites[name] {
		state := hook.Passed
		if !test.run(&client{hook: settings, test: "file > " + test.name}) {
			state = hook.Failed
			failure = fmt.Errorf("%s has failed", test.name)
		}
		log += fmt.Sprintf(`{"result": {"test": "file > %s", "state": %q}}`+"\n", test.name, state)
	}
	return cmp.Or(os.WriteFile(filepath.Join(dir, "events.jsonl"), []byte(log), 0o600), failure)
}

// search runs a Search on one of fakeSuites, after change has adjusted it.
func search(t *testing.T, suite string, change func(*Search)) (*Report, error) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	s := Search{
		Command:  command.Line{Args: []string{self}, Env: []string{fakeSuiteEnv + "=" + suite}},
		Profiles: []profile.Profile{profile.WorkersKV, profile.Adversarial},
		Budget:   time.Hour,
		Repeat:   func(flags ...string) string { return strings.Join(flags, " ") },
		Progress: func(line string) { t.Log(line) },
		Output:   io.Discard,
	}
	change(&s)
	return s.Run(t.Context())
}

// findings is like search, and also returns one line for each cause.
func findings(t *testing.T, suite string, change func(*Search)) (*Report, string) {
	t.Helper()
	r, err := search(t, suite, change)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, c := range r.Causes {
		all = append(all, strings.ReplaceAll(fmt.Sprintf("%s %s: %s\n", c.Harm, c.Key, c.Example.Repeat), "file > ", ""))
	}
	return r, strings.Join(all, "")
}

func TestSearchLagsEachRequest(t *testing.T) {
	r, got := findings(t, "chain", func(*Search) {})
	// The second test reaches its own request only in the third run.
	const all = `note *: --profile adversarial --lag three steps#1
note d: --profile adversarial --lag uses the last step#1
`
	if got != all || *r.Coverage != (Coverage{Checked: 4, Unread: 1, Runs: 3}) || r.Err() != nil || len(r.Unexplained) > 0 {
		t.Errorf("got\n%s%+v\nwant\n%s", got, r.Coverage, all)
	}
}

func TestSearchEndsWithItsBudget(t *testing.T) {
	r, _ := findings(t, "chain", func(s *Search) { s.Budget = time.Nanosecond })
	if *r.Coverage != (Coverage{Checked: 1, Left: 3, Unread: 1, Runs: 1, OutOfTime: true}) ||
		!strings.Contains(r.String(), "The search is incomplete, with 3 left") {
		t.Errorf("got %+v\n%v\nwant an incomplete search with 3 requests left", r.Coverage, r)
	}
}

func TestIncompleteSearchDoesNotReassure(t *testing.T) {
	r := &Report{Coverage: &Coverage{Checked: 1, Left: 1, Runs: 1}}
	if strings.Contains(r.String(), "No lasting damage") || !strings.HasPrefix(r.Annotations(), "::warning") {
		t.Errorf("got %v\n%s\nwant a warning, and no claim that there is no damage", r, r.Annotations())
	}
}

func TestSearchCoversCachedReads(t *testing.T) {
	_, got := findings(t, "torn", func(*Search) {})
	want(t, "the finding", got, "note *: --profile workers-kv --lag two keys#1\n")
}

func TestSearchRepeatsOneFinding(t *testing.T) {
	_, got := findings(t, "chain", func(s *Search) { s.Only = []Lag{{Target: Target{"file > three steps", 3}}} })
	want(t, "the finding", got, "note *: --profile adversarial --lag three steps#3\n")
	if _, err := search(t, "chain", func(s *Search) { s.Only = []Lag{{Target: Target{"file > three steps", 4}}} }); err == nil {
		t.Error("a request that does not exist was accepted")
	}
}

func TestSearchDoesNotBlameLagForAFlakyTest(t *testing.T) {
	r, got := findings(t, "flaky", func(*Search) {})
	if got != "" || len(r.Unexplained) != 1 || r.Unexplained[0].Test != "file > passes once" || r.Err() != nil {
		t.Errorf("got %v\nwant no cause, and only the flaky test as unexplained", r)
	}
}

func TestSearchSeparatesTestsThatShareData(t *testing.T) {
	r, got := findings(t, "shared", func(*Search) {})
	want(t, "the finding", got, "note *: --profile workers-kv --lag second#1\n")
	if r.Coverage.Checked != 2 {
		t.Errorf("the coverage is %+v, want 2 requests checked", r.Coverage)
	}
}

func TestSearchSeparatesLagsThatCancel(t *testing.T) {
	_, got := findings(t, "cancelling", func(*Search) {})
	want(t, "the finding", got, "note session: --profile workers-kv --lag signs out#1\n")
}

func TestSearchTrustsTheResultsOverTheExitCode(t *testing.T) {
	_, got := findings(t, "torn", func(s *Search) { s.Command.Args = append([]string{"sh", "-c", `"$0"; true`}, s.Command.Args...) })
	want(t, "the finding", got, "note *: --profile workers-kv --lag two keys#1\n")
}

func TestUnnoticedDamageFailsTheRun(t *testing.T) {
	r, got := findings(t, "unnoticed", func(*Search) {})
	want(t, "the cause", got, "lasting letters: --profile workers-kv --lag counts#1\n")
	if r.Err() == nil || !strings.Contains(r.String(), "counts (which does not notice)") {
		t.Errorf("got %v\n%v\nwant a failure that says that the test does not notice", r.Err(), r)
	}
}

func TestSearchLooksBehindAHarmlessFailure(t *testing.T) {
	const takeover = "lasting admin: --profile workers-kv --lag one admin#1+1\n"
	_, got := findings(t, "masked", func(*Search) {})
	want(t, "the causes", got, takeover+"note admin: --profile workers-kv --lag one admin#1\n")

	lag, err := ParseLag("file > one admin#1+1")
	if err != nil {
		t.Fatal(err)
	}
	_, got = findings(t, "masked", func(s *Search) {
		s.Only = []Lag{lag}
		s.Profiles = []profile.Profile{profile.WorkersKV}
	})
	want(t, "the repeated cause", got, takeover)
}

func TestLoopIsOneCause(t *testing.T) {
	r, got := findings(t, "loop", func(s *Search) { s.WarnOfWriteRate = true })
	want(t, "the cause", got, "lasting attempts:*: --profile workers-kv --lag many attempts#1\n")
	want(t, "its tests", fmt.Sprint(r.Causes[0].Tests), "[file > another route file > many attempts file > two attempts]")
	want(t, "its other routes", fmt.Sprint(regexp.MustCompile("Also in.*").FindAllString(r.String(), -1)), "[Also in  POST /reset]")
	want(t, "the tests that are not checked", fmt.Sprint(r.NotChecked), "[file > calls KV itself]")
	if *r.Coverage != (Coverage{Checked: 4, Repeated: 17, Unread: 4, Runs: 2}) || strings.Count(r.String(), "429") != 1 {
		t.Errorf("got %+v\n%v\nwant 17 repetitions skipped, and one warning about 429", r.Coverage, r)
	}
}

func TestUncheckedRewritesAreListed(t *testing.T) {
	r, _ := findings(t, "rewrites", func(*Search) {})
	if len(r.Rewrites) != 1 || !strings.Contains(r.String(), `KV "hits:*" in POST /bonus`) {
		t.Errorf("want only the rewrite of POST /bonus, got %+v\n%v", r.Rewrites, r)
	}
	if !strings.Contains(r.String(), `harm: lasting, route: "POST /hit"`) || strings.Contains(r.String(), "429") {
		t.Errorf("want an entry with a route, and no warning about 429:\n%v", r)
	}
}

func TestEachOverlappingRequestLags(t *testing.T) {
	_, got := findings(t, "overlapping", func(*Search) {})
	const all = `note a:*: --profile adversarial --lag two writers#1
note b:*: --profile adversarial --lag two writers#2
`
	want(t, "the findings", got, all)
}

func TestRunIsSortedByFileAndStart(t *testing.T) {
	r := newRun(plan{}, sameName)
	test := connect(t, r, worker.Limits{})
	for _, request := range []worker.Request{
		{ID: "4", Test: "b > test", Started: 1},
		{ID: "3", Test: "a > test", Started: 3},
		{ID: "2", Test: "a > test", Started: 1, Runtime: "another"},
		{ID: "1", Test: "a > test", Started: 2},
	} {
		(&client{hook: test.hook, request: &request}).put("key", "value")
	}
	r.sort()
	r.numberWriters()
	var got []string
	for _, w := range r.store.order {
		got = append(got, w.request+" is "+w.Lag.String())
	}
	want(t, "the order", strings.Join(got, ", "), "1 is a > test#1, 2 is a > test#2, 3 is a > test#3, 4 is b > test#1")
}

func TestAcceptingOneHarmHidesNoOther(t *testing.T) {
	entry := func(harm Harm, route string) Acceptance {
		return Acceptance{Binding: "KV", Key: "adm*", Harm: harm, Route: route, Reason: "a reason"}
	}
	for name, c := range map[string]struct {
		accepted []Acceptance
		left     []Harm
		unused   int
	}{
		"note":          {accepted: []Acceptance{entry(Note, "")}, left: []Harm{Lasting}},
		"let in":        {accepted: []Acceptance{entry(LetIn, "")}, left: []Harm{Lasting, Note}},
		"lasting":       {accepted: []Acceptance{entry(Lasting, "")}, left: []Harm{LetIn, Note}},
		"both":          {accepted: []Acceptance{entry(Lasting, "POST /reg*"), entry(LetIn, "/register")}, left: []Harm{Note}},
		"other route":   {accepted: []Acceptance{entry(Lasting, "GET *")}, left: []Harm{Lasting, Note}, unused: 1},
		"other binding": {accepted: []Acceptance{{Binding: "CACHE", Key: "*", Harm: Lasting}}, left: []Harm{Lasting, Note}, unused: 1},
		"other key":     {accepted: []Acceptance{{Binding: "KV", Key: "admi?", Harm: Lasting}}, left: []Harm{Lasting, Note}, unused: 1},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := findings(t, "masked", func(s *Search) { s.Accepted = c.accepted })
			var left []Harm
			for _, cause := range r.Causes {
				left = append(left, cause.Harm)
			}
			passes := r.Err() == nil
			unused := strings.Count(r.String(), "matches nothing")
			if !slices.Equal(left, c.left) || passes != (left[0] == Note) || unused != c.unused {
				t.Errorf("want %v and %d unused entries, got %v\n%v", c.left, c.unused, r.Err(), r)
			}
		})
	}
}

func TestPastedEntriesAcceptEverything(t *testing.T) {
	r, _ := findings(t, "masked", func(s *Search) { s.Strict = true })
	lines := slices.DeleteFunc(strings.Split(r.String(), "\n"), func(line string) bool { return !strings.HasPrefix(line, "- ") })
	accepted, err := readAcceptances(t, strings.Join(lines, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	r, _ = findings(t, "masked", func(s *Search) {
		s.Strict = true
		s.Accepted = accepted
	})
	if r.Err() != nil || strings.Count(r.String(), "Accepted: ") != 3 {
		t.Errorf("got %v\n%v\nwant no failure, and 3 accepted causes", r.Err(), r)
	}
}

func TestRunBoundsItsTraces(t *testing.T) {
	test, r := open(t, profile.Adversarial, worker.Limits{})
	test.anywhere().put("key", "new")
	r.mu.Lock()
	r.traces.steps = maxSteps - 1
	r.mu.Unlock()
	for _, fits := range []bool{true, false} {
		test.anywhere().get("key")
		r.mu.Lock()
		if err := r.traces.err(); (err == nil) != fits || len(r.traces.byID) != 2 {
			t.Errorf("%d steps give %d traces and the error %v", r.traces.steps, len(r.traces.byID), err)
		}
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
	readers := len(r.store.order[0].readers)
	keys := len(r.traces.keysAt(siteOf(call(0))))
	if readers != maxReaders || keys != maxSiblings {
		t.Errorf("the run keeps %d readers and %d keys, want %d and %d", readers, keys, maxReaders, maxSiblings)
	}
}
