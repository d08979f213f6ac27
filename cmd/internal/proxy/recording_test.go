package proxy

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/application"
	"hearsay/store"
)

const collectAfter = time.Minute

// Indexes into application.Result.Findings.
const (
	lostUpdateFinding   = 0
	firstSessionFinding = 3 // the remaining findings are the session guarantees
)

func twoNodes() *consistency.History {
	h := &consistency.History{}
	h.Node("a-1", "a")
	h.Node("b-1", "b")
	return h
}

func analyze(requests []request) *application.Result {
	p := &Proxy{cfg: Config{CollectAfter: collectAfter}, requests: requests, total: uint64(len(requests))}
	return p.Recording(twoNodes()).Result
}

// anomalies names the violated and the undecided ones among findings.
func anomalies(findings []consistency.Finding) (names []string) {
	short := map[consistency.Property]string{consistency.NoLostUpdates: "lost_update", consistency.BoundedStaleness: "stale_read"}
	for _, f := range findings {
		name := cmp.Or(short[f.Property], string(f.Property))
		if !f.Holds() {
			names = append(names, name)
		}
		if f.Undecided > 0 {
			names = append(names, "possible_"+name)
		}
	}
	return names
}

// checkNoThinAir checks that every version that the application read has a write in the history.
func checkNoThinAir(t *testing.T, name string, r *application.Result) {
	t.Helper()
	if f := r.History.Index(application.Options()).ThinAir(); !f.Holds() {
		t.Errorf("%s: %s", name, f.Message)
	}
}

// parse reads requests for one key that follow each other, such as "A get 1; B put 2 lost". Each
// has a session ("-" for none), an operation, a version (0 for none), and any of these words: lost
// (the response), refused, missing (a get found nothing), b (sent to the second node), overlaps,
// and later (after collectAfter).
func parse(t *testing.T, text string) (all []request) {
	t.Helper()
	var now time.Duration
	for step := range strings.SplitSeq(text, ";") {
		words := strings.Fields(step)
		has := func(word string) bool { return slices.Contains(words[3:], word) }
		number, err := strconv.Atoi(words[2])
		if err != nil {
			t.Fatal(err)
		}
		now += time.Second
		if has("later") {
			now += collectAfter
		}
		kind, bulk := strings.CutPrefix(words[1], "bulk_")
		r := request{Op: consistency.Op{Key: "k", Invoked: now, Returned: now + time.Second/2}, session: strings.Trim(words[0], "-")}
		r.Kind, _ = consistency.ParseKind(kind)
		if bulk {
			r.Key = ""
			r.target = manyKeys
		}
		if number > 0 {
			r.Version = version(number)
			r.Tombstone = has("missing")
		}
		switch {
		case has("lost"):
			r.Outcome = consistency.Info
		case has("refused"):
			r.Outcome = consistency.Fail
		case has("overlaps"):
			r.Invoked -= time.Second * 3 / 4
		case has("b"):
			r.Node = 1
		}
		all = append(all, r)
	}
	return all
}

func version(n int) store.Version {
	return store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(n)}, Origin: store.Origin{Node: "n"}}
}

func TestAnomalies(t *testing.T) {
	for _, tt := range []struct{ name, requests, want string }{
		{"turns", "A get 0; A put 1; B get 1; B put 2; A get 2; A put 3", ""},
		{"race", "A put 1; A get 1; B get 1; A put 2; B put 3", "lost_update"},
		{"race for a new key", "A get 0; B get 0; A put 1; B put 2", "lost_update"},
		{"race won by the earlier write", "A get 0; B get 0; A put 2; B put 1", "lost_update no_lww_inversion"},
		{"blind writes", "A put 1; B put 2; A put 3", ""},
		{"a read is used once", "A get 0; A put 1; B put 2; A put 3", ""},
		{"the last read counts", "A get 0; B put 1; A get 1; A put 2", ""},
		{"a deletion loses nothing", "A get 0; B put 1; A delete 2", ""},
		{"revived key", "A put 1; A get 1; B delete 2; A put 3", "lost_update"},
		{"deleted before and after", "A get 0; B delete 1; A put 2", ""},
		{"refused write", "A get 0; B put 0 refused; A put 1", ""},
		{"retry", "A get 0; A put 1 lost; A put 2", ""},
		{"retry over a later write", "A get 0; A put 1 lost; B get 1; B put 2; A put 3", "lost_update"},
		{"retry with a request id", "A get 0; A put 1 lost; B get 1; B put 2; A put 1", ""},
		{"own write without a version", "A get 0; A put 0 lost; B get 1; A put 2", "possible_lost_update"},
		{"own write missed", "A put 1; A get 0 b; A put 2", "lost_update stale_read read_your_writes"},
		{"race without sessions", "- get 0; - get 0; - put 1; - put 2", "possible_lost_update"},
		{"partition without sessions", "- get 0 b; - get 0; - put 1; - get 1; - put 2 b", "possible_lost_update"},
		{"turns without sessions", "- get 0; - put 1; - get 1; - put 2", ""},
		{"stale without sessions", "- put 1; - get 0", "stale_read"},
		{"back in time", "B put 1; B put 2 lost; A get 2; A get 1", "monotonic_reads"},
		{"overlapping requests", "B put 1 lost; A get 1; A get 0 overlaps", ""},
		{"race after overlapping reads", "A get 0; A get 0 overlaps; B put 1; A put 2", "lost_update"},
		{"seeded in bulk", "A bulk_put 0; A get 1; B get 1; A put 2; B put 3; B get 1", "lost_update stale_read read_your_writes"},
		{"read again in bulk", "A get 0; B put 1; A bulk_get 0; A put 2", ""},
		{"deleted in bulk", "A put 1; A bulk_put 0; A get 2 missing; A put 3", ""},
		{"collected tombstone", "A put 1; A delete 2; A get 0 later; A put 3", ""},
		{"collected after a bulk delete", "A put 1; A bulk_put 0; A get 0 later; A put 3", ""},
		{"too early to be collected", "A put 1; A delete 2; A put 3; B get 0", "stale_read"},
	} {
		r := analyze(parse(t, tt.requests))
		checkNoThinAir(t, tt.name, r)
		got := anomalies(r.Findings)
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: %q has the anomalies %q, want %q:\n%v", tt.name, tt.requests, got, tt.want, r)
		}
	}
}

func TestLostUpdateNamesItsRequests(t *testing.T) {
	r := analyze(parse(t, "A put 1; A get 1; B get 1 b; A put 2 lost; B put 3 b"))
	want := fmt.Sprintf(`The first lost update is of the key "k":
  read          at 3.000 s session "B" read the key on b-1
                  version %v
  lost write    at 4.000 s session "A" wrote the key on a-1 without learning that the write was applied
                  version %v
  overwrite     at 5.000 s session "B" wrote the key on b-1
                  version %v
`, version(1), version(2), version(3))
	if !strings.Contains(r.String(), want) {
		t.Errorf("the result is\n%v\nwant\n%s", r, want)
	}
	if r.Failed != 1 || r.Applied != 1 {
		t.Errorf("%d requests failed, of which %d took effect; want 1 and 1", r.Failed, r.Applied)
	}
}

func TestSessionPropertiesNeedTheHeader(t *testing.T) {
	r := analyze(parse(t, "- put 1; - get 0"))
	for _, a := range r.Findings[firstSessionFinding:] {
		if a.Checked > 0 || !strings.Contains(a.Message, application.HeaderSession) {
			t.Errorf("%s has %d cases (%s), want not checked because of the header", a.Property, a.Checked, a.Message)
		}
	}
}

func TestLostUpdatesAreBounded(t *testing.T) {
	const limit = application.MaxLostUpdates
	// Each round loses an update. The first half has no session, so its lost updates are only
	// possible.
	var steps []string
	for i := range 2 * limit {
		session := "A"
		if i < limit {
			session = "-"
		}
		read := 2 * i // the last version of the previous round
		steps = append(steps, fmt.Sprintf("%s get %d; B put %d; %s put %d", session, read, read+1, session, read+2))
	}
	r := analyze(parse(t, strings.Join(steps, ";")))
	if f := r.Findings[lostUpdateFinding]; f.Violations != limit || f.Undecided != limit {
		t.Errorf("the counts are %+v, want %d certain and as many possible lost updates", f, limit)
	}
	if len(r.LostUpdates) != limit || slices.ContainsFunc(r.LostUpdates, func(l application.Example) bool { return l.Possible }) {
		t.Errorf("%d lost updates are described, want the %d certain ones", len(r.LostUpdates), limit)
	}
}

// An SDK repeats a put whose response was lost, and sends no session.
func TestRetryWithoutASessionIsNotCertain(t *testing.T) {
	got := analyze(parse(t, "- put 1; - get 1; - put 2 lost; - put 3")).String()
	if !strings.Contains(got, "may have been based on the read") || strings.Contains(got, "observed      lost updates") {
		t.Errorf("the result is\n%swant only a possible lost update", got)
	}
}
