package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
)

// counting returns a copy of a that counts its requests, by method and last part of the path.
func counting(a testAccount) (testAccount, map[string]int) {
	requests := make(map[string]int)
	return accountThrough(func(r *http.Request) (*http.Response, error) {
		requests[r.Method+" "+r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]]++
		return a.do(r)
	}), requests
}

func broken(*http.Request) (*http.Response, error) { return nil, io.ErrUnexpectedEOF }

func TestCopySurvivesEachBrokenConnection(t *testing.T) {
	content := array(`{"key":"binary","value":"/w==","base64":true}`, `{"key":"text","value":"v"}`)
	const maxRequests = 4 // the namespaces, the keys, a bulk read and the binary value
	for n := 1; n <= maxRequests; n++ {
		t.Run(fmt.Sprint("request ", n), func(t *testing.T) {
			t.Parallel() // each retry takes a second
			a := newAccount(t)
			run(t, spoiled(a, n, broken), source(t, "n", content))
			wantFiles(t, export(t, spoiled(a, n, broken)), content)
		})
	}
}

func TestOnlyAReachedAddressIsTriedAgain(t *testing.T) {
	for _, tt := range []struct {
		name     string
		failure  client.NoResponseError
		reached  bool
		attempts int
	}{
		{"nothing listens", client.NoResponseError{Err: syscall.ECONNREFUSED}, false, 1},
		{"something hangs", client.NoResponseError{Err: context.DeadlineExceeded, Sent: true}, false, 1},
		{"something hangs up", client.NoResponseError{Err: io.EOF, Sent: true}, false, 2},
		{"the node restarts", client.NoResponseError{Err: syscall.ECONNREFUSED}, true, maxAttempts},
		{"the node is slow", client.NoResponseError{Err: context.DeadlineExceeded, Sent: true}, true, maxAttempts},
	} {
		bubble.Test(t, func(t *testing.T) {
			attempts := 0
			a := accountThrough(broken)
			a.reached = tt.reached
			err := a.Retry(t.Context(), func() error {
				attempts++
				return &tt.failure
			})
			if err == nil || attempts != tt.attempts {
				t.Errorf("%s: %d attempts and %v, want %d and an error", tt.name, attempts, err, tt.attempts)
			}
		})
	}
}

func TestNamespacesAreListedOnce(t *testing.T) {
	var from []Source
	for i := range 20 {
		from = append(from, source(t, fmt.Sprint(i), numbered(1))...)
	}
	a, requests := counting(newAccount(t))
	run(t, a, from)
	if n := requests["GET namespaces"]; n != 1 {
		t.Errorf("the namespaces were listed %d times", n)
	}
}

func TestPartsEndAtACountOrASize(t *testing.T) {
	large := func(key string) string {
		return `{"key":"` + key + `","value":"` + strings.Repeat("v", partBytes/2) + `"}`
	}
	for content, want := range map[string]int{
		numbered(partKeys):                        1,
		numbered(partKeys + 1):                    2,
		array(large("a"), large("b"), large("c")): 2,
	} {
		a, requests := counting(newAccount(t))
		run(t, a, source(t, "n", content))
		if got := requests["PUT bulk"]; got != want {
			t.Errorf("a file of %d bytes takes %d parts, want %d", len(content), got, want)
		}
	}
}

// readingAtMost returns a copy of a that refuses a bulk read of more than n keys as too large.
func readingAtMost(a testAccount, n int) testAccount {
	tooLarge := accountOf(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"errors":[{"message":"too large"}]}`, http.StatusRequestEntityTooLarge)
	}))
	return accountThrough(func(r *http.Request) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, "/bulk/get") {
			var body struct{ Keys []string }
			if json.NewDecoder(must(r.GetBody())).Decode(&body) != nil || len(body.Keys) > n {
				return tooLarge.do(r)
			}
		}
		return a.do(r)
	})
}

func TestAReadThatIsTooLargeIsHalved(t *testing.T) {
	const keys = 250
	filled := newAccount(t)
	run(t, filled, source(t, "n", numbered(keys)))
	for _, limit := range []int{0, 1, 7, 60} {
		a, requests := counting(readingAtMost(filled, limit))
		wantFiles(t, export(t, a), numbered(keys))
		if bulk := requests["POST get"]; limit == 60 && (bulk > 10 || len(requests) != 3) {
			t.Errorf("the export has made the requests %v, want a few bulk reads, and no single one", requests)
		}

		var got []string
		all := func(yield func(string) error) error {
			return source(t, "n", numbered(keys+1))[0].read(t.Context(), "", func(p pair) error { return yield(p.Key) })
		}
		err := a.Get(t.Context(), filled.ids["n"], all, func(_ string, value json.RawMessage) error {
			got = append(got, string(value))
			return nil
		})
		if limit == 0 {
			wantError(t, err, "too large")
		} else if err != nil || len(got) != keys+1 || got[keys-1] != `"249"` || got[keys] != "null" {
			t.Errorf("with at most %d keys in a read: %d values and %v, want %d and a null", limit, len(got), err, keys)
		}
	}
}

// withoutURLEncoding returns a copy of a that takes the key in a URL as it is written there.
func withoutURLEncoding(a testAccount) testAccount {
	return accountThrough(func(r *http.Request) (*http.Response, error) {
		r.URL = must(url.Parse(strings.ReplaceAll(r.URL.String(), "%", "%25")))
		resp, err := a.do(r)
		likeCloudflare(resp)
		body := bytes.ReplaceAll(must(io.ReadAll(resp.Body)), []byte(`"supports_url_encoding":true`), []byte(`"supports_url_encoding":false`))
		resp.Body = io.NopCloser(bytes.NewReader(body))
		return resp, err
	})
}

func TestKeysThatCannotBeReadAreNamed(t *testing.T) {
	binary := func(key, value string) string { return `{"key":"` + key + `","value":"` + value + `","base64":true}` }
	readable := []string{`{"key":"a%2Fb","value":"the twin of a/b"}`, binary("plain", "/w=="), `{"key":"text/é","value":"v"}`}
	a := newAccount(t)
	run(t, a, source(t, "n", array(append(readable, binary("a/b", "/g=="), binary("c d", "/Q=="))...)))

	var log strings.Builder
	dir := newDirectory(t)
	c := Copy{Log: &log}
	check(t, c.Run(t.Context(), dir, must(withoutURLEncoding(a).Sources(t.Context()))))
	wantFiles(t, dir, array(readable...))
	if c.Unreadable != 2 || !strings.Contains(log.String(), `"a/b"`) || !strings.Contains(log.String(), `"c d"`) {
		t.Errorf("got %+v and the log %q, want both keys counted and named", c, &log)
	}
}

func TestKeysThatAreDeletedDuringACopyAreCounted(t *testing.T) {
	a := newAccount(t)
	run(t, a, source(t, "n", `{"a":"1","b":"2"}`))
	racing := accountThrough(func(r *http.Request) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, "/bulk/get") {
			must(a.API.Delete(t.Context(), a.ids["n"], "a"))
		}
		return a.do(r)
	})
	if c := run(t, newDirectory(t), must(racing.Sources(t.Context()))); c.Keys != 1 || c.Deleted != 1 {
		t.Errorf("got %+v, want 1 key and 1 deleted one", c)
	}
}

func TestWranglerCheck(t *testing.T) {
	now := time.Unix(2_000_000_000, 0)
	for _, tt := range []struct {
		pairs []pair
		want  []string // the lines after the first
	}{
		{[]pair{{Key: "k", Value: []byte("é"), Expiration: now.Unix() + 2*86400, Metadata: `{"n":[0.1000000000000000055,1e30,9007199254740992]}`}}, nil},
		{[]pair{{Key: "k", Expiration: now.Unix() + 3660}}, []string{"stop partway if you run it after 2033-05-18T04:33:20Z"}},
		{[]pair{{Key: "a", Metadata: `"text"`}, {Key: "b", Metadata: "1"}}, []string{`refuse a whole file because of 2 keys, such as "a" in n.json`}},
		{[]pair{{Key: "k", Expiration: 1 << 31}}, []string{`stop at the key "k"`, "stop partway if you run it after 2038"}},
		{[]pair{{Key: "k", Value: []byte{0xff}, Metadata: "[9007199254740993]"}}, []string{`damage the key "k" in n.json: with --local`, `damage the key "k" in n.json: JavaScript`}},
	} {
		var w WranglerCheck
		for _, p := range tt.pairs {
			w.inspect("n", p)
		}
		if got := strings.Split(w.Warning(now), "\n  ")[1:]; !slices.EqualFunc(got, tt.want, strings.HasPrefix) {
			t.Errorf("%+v gives %q, want %q", tt.pairs, got, tt.want)
		}
	}
}

func TestAResumedExportWarnsOfAllItsKeys(t *testing.T) {
	dir := newDirectory(t)
	first := `{"key":"a","value":"","metadata":1}`
	run(t, Directory(dir.partial()), source(t, "n", array(first)))
	c := Copy{At: Position{title: "n", key: "a"}, Wrangler: new(WranglerCheck)}
	check(t, c.Run(t.Context(), dir, source(t, "n", array(first, `{"key":"b","value":"","metadata":2}`))))
	if got := c.Wrangler.Warning(time.Now()); !strings.Contains(got, `2 keys, such as "a"`) {
		t.Errorf("the warning is %q, want one about both keys", got)
	}
}

func TestListedKeysWithoutAValueAreCounted(t *testing.T) {
	listing := file(t, "keys.json", `[{"name":"a"},{"name":"null"},{"name":"absent"}]`)
	if c := run(t, newDirectory(t), must(open(file(t, "n.json", `{"a":"1","null":null}`), listing))); c.Keys != 1 || c.Deleted != 2 {
		t.Errorf("got %+v, want 1 key and 2 without a value", c)
	}
}
