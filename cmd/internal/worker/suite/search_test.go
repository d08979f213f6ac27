package suite

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/kv/profile"
)

// fakeSuites are run by the test binary in place of a test runner. A test returns whether it has
// passed.
var fakeSuites = map[string][]struct {
	name string
	run  func(*client) bool
}{
	"chain": {
		{"three steps", func(c *client) bool {
			for _, key := range []string{"a", "b", "c"} {
				c.anywhere().put(key, "new")
				if c.anywhere().get(key) != "new" {
					return false
				}
			}
			return true
		}},
		{"uses the last step", func(c *client) bool {
			c.anywhere().get("unrelated")
			return c.get("c") == "new" && c.anywhere().put("d", "new") == "" && c.anywhere().get("d") == "new"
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
		{"second", func(c *client) bool {
			c.anywhere().put("b", "x")
			return strings.Contains(c.anywhere().list(""), "{b}")
		}},
	},
	"cancelling": {
		{"signs in", func(c *client) bool {
			c.anywhere().put("session", "user")
			c.anywhere().get("session")
			return true
		}},
		// If both tests lag, the get misses both writes, and so seems to be right.
		{"signs out", func(c *client) bool {
			c.anywhere().remove("session")
			return c.anywhere().get("session") == missing
		}},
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
			return c.fetch("POST /register", claim("admin", 409)) == 200 &&
				c.fetch("GET /admin", check("admin", 200, 404)) == 200 &&
				c.fetch("POST /register", claim("admin", 409)) == 409
		}},
	},
	"loop": {
		{"many attempts", func(c *client) bool {
			for range 20 {
				c.fetch("POST /login", increment("attempts:192.0.2.1", 401))
			}
			return true
		}},
		{"two attempts", func(c *client) bool {
			c.fetch("POST /login", increment("attempts:192.0.2.2", 401))
			return c.fetch("POST /login", increment("attempts:192.0.2.2", 401)) == 401
		}},
		{"another route", func(c *client) bool {
			c.fetch("POST /log/1", set("log", ""))
			return c.fetch("POST /login", increment("attempts:3", 401)) == c.fetch("POST /reset", increment("attempts:3", 401))
		}},
		{"calls KV itself", func(c *client) bool { return c.put("key", "x") == "" }},
		{"has no use for KV", func(*client) bool { return true }},
	},
	"rewrites": {
		{"checked", func(c *client) bool {
			first := c.fetch("POST /hit", countHit)
			return c.fetch("POST /hit", countHit) == first
		}},
		{"the same key elsewhere", func(c *client) bool {
			return c.fetch("POST /bonus", do(func(c *client) { c.put("hits:2", c.get("hits:2")+"0") })) == 200
		}},
		{"harmless", func(c *client) bool {
			cache := branch("rate", respond(200), set("rate", "1.5", ttl))
			return c.fetch("GET /rate", cache) == 200 && c.fetch("PUT /theme", set("theme", "")) == 200
		}},
	},
	"sent twice": {
		{"same tag", func(c *client) bool {
			addTag := do(func(c *client) {
				c.get("tags")
				c.put("tags", "red")
			})
			first := c.fetch("POST /tags", addTag)
			return c.fetch("POST /tags", addTag) == first
		}},
		{"two titles", func(c *client) bool {
			c.put("title", "first")
			rename := func(title string) handler { return branch("title", set("title", title), respond(404)) }
			return c.fetch("PUT /title", rename("second")) == c.fetch("PUT /title", rename("third"))
		}},
	},
	// Each put has a site of its own, as when several routes call one function.
	"shared counter": {
		{"home", func(c *client) bool {
			return c.fetch("GET /home", do(func(c *client) { c.put("visits:1", c.get("visits:1")+"x") })) == 200
		}},
		{"about", func(c *client) bool {
			return c.fetch("GET /about", do(func(c *client) { c.put("visits:2", c.get("visits:2")+"x") })) == 200
		}},
		{"pay", func(c *client) bool {
			return c.fetch("POST /pay", do(func(c *client) { c.put("balance", c.get("balance")+"x") })) == 200
		}},
	},
	// The second run writes in the other order, as overlapping requests may.
	"overlapping": {
		{"two writers", func(c *client) bool {
			keys := []string{"a", "b"}
			if !firstTime("run") && firstTime("rerun") {
				slices.Reverse(keys)
			}
			for _, key := range keys {
				c.fetch("PUT /"+key, set(key+":1", ""))
			}
			a := c.fetch("GET /a", check("a:1", 200, 404))
			b := c.fetch("GET /b", check("b:1", 200, 404))
			return a == 200 && b == 200
		}},
	},
	"flaky": {
		{"passes once", func(c *client) bool {
			c.anywhere().get("key")
			return firstTime("run")
		}},
		{"tolerant", func(c *client) bool {
			c.anywhere().put("key", "new")
			c.anywhere().get("key")
			return true
		}},
	},
}

var countHit = increment("hits:1", 200)

// firstTime reports whether an event happens for the first time in a search. Each run is a process
// of its own, so the event is recorded in the working directory.
func firstTime(event string) bool { return os.Mkdir(event, 0o700) == nil }

// fakeSuiteEnv is the environment variable that makes the test binary run one of fakeSuites.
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

// runFakeSuite plays the parts of the hook and of a test runner: it reads the hook's settings, and
// writes its log.
func runFakeSuite(name string) (failure error) {
	// The last quoted option is the path of the hook's preload script.
	options := strings.Split(os.Getenv("NODE_OPTIONS"), `"`)
	dir := filepath.Dir(options[len(options)-2])
	var settings hook.Settings
	text, err := os.ReadFile(filepath.Join(dir, "settings.json"))
	if err := cmp.Or(err, json.Unmarshal(text, &settings)); err != nil {
		return err
	}
	events := `{"miniflare": "4.0.0"}` + "\n"
	for _, test := range fakeSuites[name] {
		state := hook.Passed
		if !test.run(&client{hook: settings, fatal: log.Fatal, test: "file > " + test.name}) {
			state = hook.Failed
			failure = fmt.Errorf("%s has failed", test.name)
		}
		events += fmt.Sprintf(`{"result": {"test": "file > %s", "state": %q}}`+"\n", test.name, state)
	}
	return cmp.Or(os.WriteFile(filepath.Join(dir, "events.jsonl"), []byte(events), 0o600), failure)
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
	want(t, "the findings", got, all)
	want(t, "the coverage", *r.Coverage, Coverage{Checked: 4, Unread: 1, Runs: 3})
	want(t, "the number of unexplained failures", len(r.Unexplained), 0)
	wantFailure(t, r, false)
}

func TestSearchEndsWithItsBudget(t *testing.T) {
	r, _ := findings(t, "chain", func(s *Search) { s.Budget = time.Nanosecond })
	want(t, "the coverage", *r.Coverage, Coverage{Checked: 1, Left: 3, Unread: 1, Runs: 1, OutOfTime: true})
	wantText(t, "the report", r.String(), "The search is incomplete, with 3 left")
}

func TestIncompleteSearchDoesNotReassure(t *testing.T) {
	r := &Report{Coverage: &Coverage{Checked: 1, Left: 1, Runs: 1}}
	if strings.Contains(r.String(), "No lasting damage") {
		t.Errorf("the report claims that there is no damage:\n%v", r)
	}
	if got := r.Annotations(); !strings.HasPrefix(got, "::warning") {
		t.Errorf("the annotations are %q, want a warning", got)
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
	want(t, "the findings", got, "")
	wantFailure(t, r, false)
	if len(r.Unexplained) != 1 {
		t.Fatalf("the unexplained failures are %+v, want one", r.Unexplained)
	}
	want(t, "the unexplained test", r.Unexplained[0].Test, "file > passes once")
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
	ignoreExitCode := []string{"sh", "-c", `"$0"; true`}
	_, got := findings(t, "torn", func(s *Search) { s.Command.Args = append(ignoreExitCode, s.Command.Args...) })
	want(t, "the finding", got, "note *: --profile workers-kv --lag two keys#1\n")
}

func TestUnnoticedDamageFailsTheRun(t *testing.T) {
	r, got := findings(t, "unnoticed", func(*Search) {})
	want(t, "the cause", got, "lasting letters: --profile workers-kv --lag counts#1\n")
	wantFailure(t, r, true)
	wantText(t, "the report", r.String(), "counts (which does not notice)")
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
	want(t, "the coverage", *r.Coverage, Coverage{Checked: 4, Repeated: 17, Unread: 4, Runs: 2})
	want(t, "the number of warnings about 429", strings.Count(r.String(), "429"), 1)
}

func TestUncheckedRewritesAreListed(t *testing.T) {
	r, _ := findings(t, "rewrites", func(*Search) {})
	want(t, "the number of rewrites", len(r.Rewrites), 1)
	wantText(t, "the report", r.String(), `KV "hits:*" in POST /bonus`)
	wantText(t, "the report", r.String(), `harm: lasting, route: "POST /hit"`)
	want(t, "the number of warnings about 429", strings.Count(r.String(), "429"), 0)
}

func TestSameUpdateTwiceChecksNothing(t *testing.T) {
	r, _ := findings(t, "sent twice", func(*Search) {})
	want(t, "the number of rewrites", len(r.Rewrites), 1)
	wantText(t, "the report", r.String(), `KV "tags" in POST /tags`)
}

func TestRewriteOfSeveralRoutesIsListedOnce(t *testing.T) {
	r, _ := findings(t, "shared counter", func(*Search) {})
	want(t, "the number of rewrites", len(r.Rewrites), 2)
	wantText(t, "the report", r.String(), `KV "balance" in POST /pay`)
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
		(&client{hook: test.hook, fatal: t.Fatal, request: &request}).put("key", "value")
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
			if !slices.Equal(left, c.left) {
				t.Errorf("the harms %v are left, want %v\n%v", left, c.left, r)
			}
			wantFailure(t, r, c.left[0] != Note)
			want(t, "the number of unused entries", strings.Count(r.String(), "matches nothing"), c.unused)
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
	wantFailure(t, r, false)
	want(t, "the number of accepted causes", strings.Count(r.String(), "Accepted: "), 3)
}
