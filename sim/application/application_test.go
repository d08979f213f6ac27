package application

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

var options = Options{Nodes: []Node{{"a-1", "a"}, {"b-1", "b"}}, CollectAfter: time.Minute}

// parse reads requests for one key that follow each other, such as "A get 1; B put 2 lost". Each has a
// session ("-" for none), an operation, a version (0 for none), and any of these words: lost (the
// response), refused, missing (a get found nothing), b (sent to the second node), overlaps, and later
// (after CollectAfter).
func parse(t *testing.T, text string) (all []Request) {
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
			now += options.CollectAfter
		}
		r := Request{Session: strings.Trim(words[0], "-"), Op: Op(strings.ReplaceAll(words[1], "_", " ")), Invoked: now, Returned: now + time.Second/2}
		if !strings.HasPrefix(words[1], "bulk") {
			r.Key = "k"
		}
		if number > 0 {
			r.Version, r.Found = version(number), r.Op == Get && !has("missing")
		}
		switch {
		case has("lost"):
			r.Outcome = consistency.Info
		case has("refused"):
			r.Outcome = consistency.Fail
		case has("overlaps"):
			r.Invoked -= time.Second * 3 / 4
		case has("b"):
			r.Machine = 1
		}
		all = append(all, r)
	}
	return all
}

func version(n int) store.Version {
	return store.Version{Timestamp: clock.Timestamp{Wall: int64(n)}, Origin: store.Origin{Node: "n"}}
}

func TestAnomalies(t *testing.T) {
	for _, c := range []struct{ name, requests, want string }{
		{"turns", "A get 0; A put 1; B get 1; B put 2; A get 2; A put 3", ""},
		{"race", "A put 1; A get 1; B get 1; A put 2; B put 3", "lost_update"},
		{"race for a new key", "A get 0; B get 0; A put 1; B put 2", "lost_update"},
		{"race won by the earlier write", "A get 0; B get 0; A put 2; B put 1", "lost_update lww_inversion"},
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
		{"seeded in bulk", "A bulk_write 0; A get 1; B get 1; A put 2; B put 3; B get 1", "lost_update stale_read read_your_writes"},
		{"read again in bulk", "A get 0; B put 1; A bulk_get 0; A put 2", ""},
		{"deleted in bulk", "A put 1; A bulk_write 0; A get 2 missing; A put 3", ""},
		{"collected tombstone", "A put 1; A delete 2; A get 0 later; A put 3", ""},
		{"collected after a bulk delete", "A put 1; A bulk_write 0; A get 0 later; A put 3", ""},
		{"too early to be collected", "A put 1; A delete 2; A put 3; B get 0", "stale_read"},
	} {
		var got []string
		r := Analyze(parse(t, c.requests), options)
		for _, a := range r.Anomalies {
			if a.Count > 0 {
				got = append(got, a.Name)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q has the anomalies %q, want %q:\n%v", c.name, c.requests, got, c.want, r)
		}
	}
}

func TestLostUpdateNamesItsRequests(t *testing.T) {
	r := Analyze(parse(t, "A put 1; A get 1; B get 1 b; A put 2 lost; B put 3 b"), options)
	want := fmt.Sprintf(`The first lost update is of the key "k":
  read          at 3.000 s session "B" read the key on b-1
                  version %v
  lost write    at 4.000 s session "A" wrote the key on a-1 without learning that the write was applied
                  version %v
  overwrite     at 5.000 s session "B" wrote the key on b-1
                  version %v
`, version(1), version(2), version(3))
	if !strings.Contains(r.String(), want) || r.Failed != 1 || r.Applied != 1 {
		t.Errorf("the result is\n%v\nwant one failed write that took effect, and\n%s", r, want)
	}
}

func TestSessionPropertiesNeedTheHeader(t *testing.T) {
	r := Analyze(parse(t, "- put 1; - get 0"), options)
	for _, a := range r.Anomalies[3:] {
		if a.Status != NotChecked || !strings.Contains(a.Message, HeaderSession) {
			t.Errorf("%s is %s (%s), want not checked because of the header", a.Name, a.Status, a.Message)
		}
	}
}

func TestLostUpdatesAreBounded(t *testing.T) {
	var steps []string
	for i := range 2 * MaxLostUpdates {
		session := map[bool]string{true: "-", false: "A"}[i < MaxLostUpdates]
		steps = append(steps, fmt.Sprintf("%s get %d; B put %d; %[1]s put %[4]d", session, 2*i, 2*i+1, 2*i+2))
	}
	r := Analyze(parse(t, strings.Join(steps, ";")), options)
	if r.Anomalies[0].Count != MaxLostUpdates || r.Anomalies[1].Count != MaxLostUpdates {
		t.Errorf("the counts are %+v, want %d certain and as many possible lost updates", r.Anomalies[:2], MaxLostUpdates)
	}
	if len(r.LostUpdates) != MaxLostUpdates || slices.ContainsFunc(r.LostUpdates, func(l LostUpdate) bool { return l.Possible }) {
		t.Errorf("%d lost updates are described, want the %d certain ones", len(r.LostUpdates), MaxLostUpdates)
	}
}

func TestOnlyTheLatestReadsWait(t *testing.T) {
	text := strings.Repeat("- get 0;", maxPending+1)
	for i := range maxPending + 1 {
		text += fmt.Sprintf("- put %d;", i+1)
	}
	if _, checked := findLostUpdates(parse(t, strings.TrimSuffix(text, ";"))); checked != maxPending {
		t.Errorf("%d writes were paired with a read, want %d", checked, maxPending)
	}
}
