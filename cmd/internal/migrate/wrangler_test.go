package migrate

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWranglerCheckAddsUpSizes(t *testing.T) {
	// Each pair takes this many bytes in a request, together with its value.
	const overhead = len(`{"key":"k","value":""},`)
	type pairs struct {
		title        string
		count, bytes int
	}
	const tooLong = "stop partway in the file a.json: with --remote"
	for name, tt := range map[string]struct {
		files []pairs
		want  []string // the lines after the first
	}{
		"a request just below the limit":    {[]pairs{{"a", 1000, 99_999}}, nil},
		"a request just above it":           {[]pairs{{"a", 1000, 100_001}}, []string{tooLong}},
		"large values across two requests":  {[]pairs{{"a", 950, 100}, {"a", 101, 1_000_000}}, nil},
		"large values in two files":         {[]pairs{{"a", 51, 1_000_000}, {"b", 51, 1_000_000}}, nil},
		"a file that Node.js does not read": {[]pairs{{"a", 5400, 99_999}}, []string{"refuse the file a.json: wrangler reads at most 512 MiB"}},
	} {
		var w WranglerCheck
		for _, f := range tt.files {
			p := pair{Key: "k", Value: bytes.Repeat([]byte("v"), f.bytes-overhead)}
			for range f.count {
				w.inspect(f.title, p)
			}
		}
		if got := strings.Split(w.Warning(time.Now()), "\n  ")[1:]; !slices.EqualFunc(got, tt.want, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
