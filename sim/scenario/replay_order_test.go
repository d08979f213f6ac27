package scenario_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

func TestRowsInAnyOrderGiveTheResultOfTheSortedLog(t *testing.T) {
	digest := func(rows []string) string {
		c := replayCase(t, small+"workload: {replay: log.csv}", "time,region,op,key,size,client\n"+strings.Join(rows, "\n"))
		return c.Check(c.Config).Digest
	}
	distinct := []string{"1.1,a,put,k,5,ann", "1.2,b,get,k,,bob", "1.7,a,delete,k,,", "2.4,b,put,l,9,cy", "3.5,a,get,l,,bob"}
	want := digest(distinct)
	for seed := range uint64(4) {
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(distinct), func(i, k int) { distinct[i], distinct[k] = distinct[k], distinct[i] })
		if digest(distinct) != want {
			t.Errorf("%q gives another run than the sorted rows", distinct)
		}
	}

	tied := []string{"1,a,put,k,5,ann", "1,a,delete,k,,ann", "2,a,get,k,,ann"}
	want = digest(tied)
	if slices.Reverse(tied); digest(tied) != want {
		t.Error("in a log that is newest first, rows with equal times are not reversed")
	}
}

func TestLogsWithDatesShareOneClock(t *testing.T) {
	for _, tt := range []struct{ first, second, fields, want string }{
		{"2026-01-31T08:00:03.5Z", "2026-01-31T08:00:01Z", "", "0.000000000 2.500000000"},
		{"1769846400.25", "2026-01-31T08:00:01.5Z", "", "0.000000000 1.250000000"},
		{"2026-01-31T08:00:00Z", "2026-03-31T08:00:00Z", ", from: 1s", "0.000000000 1.000000000"},
		{"7", "100", "", "0.000000000 0.000000000"},
	} {
		dir := t.TempDir()
		for name, at := range map[string]string{"first.csv": tt.first, "second.csv": tt.second} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(logHeader+at+",a,put,k,5\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		text := small + "workload: [{replay: first.csv}, {replay: second.csv" + tt.fields + "}]"
		f := sim.Must(scenario.ParseWith([]byte(text), scenario.Logs{Dir: dir}))
		var times []string
		for _, request := range played(runCase(t, mustCase(t, f, nil, 1))) {
			times = append(times, strings.Fields(request)[0])
		}
		if got := strings.Join(times, " "); got != tt.want {
			t.Errorf("logs from %s and %s%s are replayed at %s, want %s", tt.first, tt.second, tt.fields, got, tt.want)
		}
	}
}
