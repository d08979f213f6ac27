package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/rest"
	"hearsay/node/testsupport/bubble"
	"hearsay/node/testsupport/testenv"
)

// A testAccount is an Account whose requests a test can intercept.
type testAccount struct {
	*Account
	do transport
}

type transport func(*http.Request) (*http.Response, error)

func (do transport) RoundTrip(r *http.Request) (*http.Response, error) { return do(r) }

func accountThrough(do transport) testAccount {
	api := client.Cloudflare(&client.Client{URL: "http://node/client/v4", Transport: do}, "a")
	return testAccount{Account: &Account{API: api, Log: io.Discard}, do: do}
}

func accountOf(h http.Handler) testAccount {
	return accountThrough(func(r *http.Request) (*http.Response, error) {
		if r.Body == nil { // a server's request always has one
			r.Body = http.NoBody
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w.Result(), nil
	})
}

func newAccount(t *testing.T) testAccount { return accountOf(rest.New(apitest.New(t), api.Options{})) }

// spoiled returns a copy of a whose nth request takes effect, but gets another result.
func spoiled(a testAccount, n int, result transport) testAccount {
	return accountThrough(func(r *http.Request) (*http.Response, error) {
		resp, err := a.do(r)
		n--
		if n == 0 {
			return result(r)
		}
		return resp, err
	})
}

// failing returns a copy of a whose nth request takes effect, but ends the copy.
func failing(a testAccount, n int) testAccount {
	return spoiled(a, n, accountOf(http.NotFoundHandler()).do)
}

// likeCloudflare removes the headers that only a node sends.
func likeCloudflare(resp *http.Response) {
	maps.DeleteFunc(resp.Header, func(name string, _ []string) bool { return strings.HasPrefix(name, "Hearsay-") })
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// file writes a file with the given name to a new directory, and returns its path.
func file(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func open(path, listing string) ([]Source, error) {
	return (&Path{Name: path, Listing: listing, Log: io.Discard}).Open()
}

// source returns a namespace whose file has the given content.
func source(t *testing.T, title, content string) []Source {
	return must(open(file(t, title+".json", content), ""))
}

func array(items ...string) string { return "[\n" + strings.Join(items, ",\n") + "\n]\n" }

// numbered returns the content of a file with n keys.
func numbered(n int) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(`{"key":"k/ %04d","value":"%d"}`, i, i)
	}
	return array(items...)
}

func run(t *testing.T, to Destination, from []Source) (c Copy) {
	t.Helper()
	if err := c.Run(t.Context(), to, from); err != nil {
		t.Fatal(err)
	}
	return c
}

func newDirectory(t *testing.T) Directory { return Directory(filepath.Join(t.TempDir(), "export")) }

// export copies all namespaces of a to a new directory.
func export(t *testing.T, a testAccount) Directory {
	dir := newDirectory(t)
	run(t, dir, must(a.Sources(t.Context())))
	return dir
}

// wantFiles compares the files of dir, joined in the order of their names.
func wantFiles(t *testing.T, dir Directory, want string) {
	t.Helper()
	var got string
	for _, e := range must(os.ReadDir(string(dir))) {
		got += string(must(os.ReadFile(filepath.Join(string(dir), e.Name()))))
	}
	if got != want {
		t.Errorf("the export has %d bytes, want %d:\n%.1000s\nwant\n%.1000s", len(got), len(want), got, want)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %.300v, want an error with %q", err, want)
	}
}

func TestRoundTrip(t *testing.T) {
	content := array(
		`{"key":"/a+b c%?\u0000é","value":"/wCA","base64":true,"expiration":4000000000,`+
			`"metadata":{"z":"\\u003c","a":12345678901234567890}}`,
		`{"key":"empty","value":"","metadata":0}`,
		`{"key":"html","value":"`+"\ufeff\ufffd"+`","metadata":"`+strings.Repeat("<", kv.MaxMetadata-2)+`"}`,
	)
	first := newAccount(t)
	second := newAccount(t)
	run(t, first, slices.Concat(source(t, "..%2Fa b", content), source(t, "none", "[]")))
	c := run(t, second, must(open(string(export(t, first)), "")))
	if c.Keys != 3 || !slices.Equal(c.Namespaces, []string{"../a b", "none"}) {
		t.Errorf("copied %+v, want 3 keys and both titles", c)
	}
	wantFiles(t, export(t, second), content+"[\n]\n")
}

func TestFileNames(t *testing.T) {
	const longestTitle = maxName - len(".json")
	from := source(t, "n", "[]")
	for _, title := range []string{strings.Repeat("用户会话", 8), strings.Repeat("n", longestTitle), "%41+/\\:\n\x00\xff"} {
		dir := newDirectory(t)
		from[0].Title = title
		run(t, dir, from)
		if got := must(open(string(dir), ""))[0].Title; got != title {
			t.Errorf("the title %q comes back as %q", title, got)
		}
	}
	dir := newDirectory(t)
	wantError(t, new(Copy).Run(t.Context(), dir, append(from, Source{Title: strings.Repeat("n", longestTitle+1)})), "--as")
	if _, err := os.Stat(dir.partial()); err == nil {
		t.Error("the export began despite a title that is too long")
	}
}

// As JSON text, the longest value would exceed the size of a request. Together with a second value,
// it exceeds that of a bulk read.
func TestLongestValue(t *testing.T) {
	testenv.LongOnly(t, "imports and exports a value of 25 MiB")
	content := array(
		`{"key":"a","value":"`+strings.Repeat("AAAA", kv.MaxValue/3)+`AA==","base64":true}`,
		`{"key":"b","value":"v","expiration":4000000000,"metadata":"<"}`,
	)
	a := newAccount(t)
	parts := 0
	c := Copy{Progress: func() { parts++ }}
	if err := c.Run(t.Context(), a, source(t, "n", content)); err != nil || parts != 2 {
		t.Fatalf("%d parts, %v; want 2", parts, err)
	}
	wantFiles(t, export(t, a), content)
}

func TestBulkGetOutput(t *testing.T) {
	listing := file(t, "keys.json", `[{"name": "a", "expiration": 4000000000, "metadata": {"n": 1}}]`)
	for _, values := range []string{`{"a": "v", "absent": null}` + "\nSuccess!\n", `{"a": {"value": "v"}, "absent": {"value": null}}`} {
		dir := newDirectory(t)
		run(t, dir, must(open(file(t, "values.json", values), listing)))
		wantFiles(t, dir, array(`{"key":"a","value":"v","expiration":4000000000,"metadata":{"n":1}}`))
	}
}

func TestListingIsBounded(t *testing.T) {
	path := file(t, "keys.json", `[{"name":"a"},{"name":"b"}]`)
	const size = 2 * (bounded.ItemOverhead + int64(len("a")))
	f := &File{name: path}
	if _, err := f.readListing(size); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	_, err := f.readListing(size - 1)
	wantError(t, err, fmt.Sprint(size-1, " bytes"))
}

// Without its line in the list, a key would lose its expiration.
func TestListingMustFitValues(t *testing.T) {
	for _, tt := range []struct{ listing, values, want string }{
		{`[{"name": "a"}]`, `{"a": "v", "b": "v"}`, `key "b" is not in the list`},
		{`[]`, `{"a": "v"}`, `key "a" is not in the list`},
		{`[{"name": "a"}]`, `[{"key": "a", "value": "v"}]`, "leave out --keys-file"},
		{`[{"name": "a\ud800"}]`, `{}`, "half of a surrogate pair"},
		{`["a"]`, `{}`, "want the output of 'wrangler kv key list'"},
	} {
		from, err := open(file(t, "values.json", tt.values), file(t, "keys.json", tt.listing))
		if err == nil {
			err = new(Copy).Run(t.Context(), newDirectory(t), from)
		}
		wantError(t, err, tt.want)
	}
}

// exportDuringOverwrite exports a namespace with the content before, which is overwritten with the
// content after once the export has made the given number of requests. It returns the exported
// file.
func exportDuringOverwrite(t *testing.T, before, after string, requests int, cloudflare bool) string {
	a := newAccount(t)
	run(t, a, source(t, "n", before))
	racing := accountThrough(func(r *http.Request) (*http.Response, error) {
		resp, err := a.do(r)
		if cloudflare {
			likeCloudflare(resp)
		}
		requests--
		if requests == 0 {
			run(t, a, source(t, "n", after))
		}
		return resp, err
	})
	return string(must(os.ReadFile(filepath.Join(string(export(t, racing)), "n.json"))))
}

// A key is overwritten after each of the export's requests in turn. The export must not combine the
// value of one write with the metadata or the expiration of the other.
func TestExportHasOneWriteOfEachKey(t *testing.T) {
	const maxRequests = 5 // the namespaces, the keys, a bulk read, the value and its metadata
	var (
		trial = array(`{"key":"k","value":"trial","expiration":4000000000,"metadata":1}`)
		paid  = array(`{"key":"k","value":"paid"}`)
		// Values that are not UTF-8 need a request of their own.
		binaryTrial = array(`{"key":"k","value":"/wA=","base64":true,"expiration":4000000000,"metadata":1}`)
		binaryPaid  = array(`{"key":"k","value":"/gA=","base64":true}`)
	)
	for _, tt := range []struct{ before, after string }{
		{trial, paid},
		{paid, trial},
		{binaryTrial, binaryPaid},
		{binaryPaid, binaryTrial},
	} {
		for _, cloudflare := range []bool{false, true} {
			for requests := 1; requests <= maxRequests; requests++ {
				if got := exportDuringOverwrite(t, tt.before, tt.after, requests, cloudflare); got != tt.before && got != tt.after {
					t.Errorf("overwritten after request %d, at Cloudflare %t: the export has %s, which nobody wrote",
						requests, cloudflare, got)
				}
			}
		}
	}
}

func TestExportGivesUpOnKeyThatKeepsChanging(t *testing.T) {
	a := newAccount(t)
	writes := 0
	write := func() {
		writes++
		run(t, a, source(t, "n", fmt.Sprintf(`[{"key":"k","value":"/wA=","base64":true,"metadata":%d}]`, writes)))
	}
	write()
	racing := accountThrough(func(r *http.Request) (*http.Response, error) {
		write()
		resp, err := a.do(r)
		likeCloudflare(resp)
		return resp, err
	})
	wantError(t, new(Copy).Run(t.Context(), newDirectory(t), must(racing.Sources(t.Context()))), "changed during each of 10 reads")
}

func TestBadFileWritesNothing(t *testing.T) {
	a := newAccount(t)
	good := source(t, "good", numbered(1))
	for _, tt := range []struct{ content, want string }{
		{``, "bad.json:1:1: the file is empty"},
		{`{1: 2}`, "bad.json:1:2: this is not valid JSON"},
		{"[\n" + `{"key":"k","value":"v"}`, "bad.json:2:24: the JSON ends too early"},
		{"[\n" + `{"key":"k","value":"v"}` + "\n" + `{"key":"l","value":"v"}]`, "bad.json:3:1: this is not valid JSON"},
		{"[\n" + `{"key":"k","value":"v"},` + "\n]", "bad.json:2:24: this is not valid JSON"},
		{"[]\n[]", "bad.json:2:1: more follows"},
		{`null`, "want a JSON array, not null"},
		{`["k"]`, `this item is "k", want {"key"`},
		{`[{"key":"k"}]`, `bad.json:1:2: this item has no "value"`},
		{`[{"key":"k","value":null}]`, "the value is null"},
		{`[{"value":"v"}]`, `key "" is not allowed`},
		{`{"key":"a","value":"1"}`, "put [ and ] around them"},
		{`{"key":"a","value":"1","metadata":{"m":1}}` + "\n" + `{"key":"b","value":"1"}`, "put [ and ] around them"},
		{`{"Name":"a","Value":"1"}`, "put [ and ] around them"},
		{`[{"key":"a","value":"1","key":"b","value":"2"}]`, `bad.json:1:25: this item has a second "key"`},
		{`{"k":{"a":1}}`, `unknown field "a"`},
		{`[{"key":"k","value":{"a":1}}]`, `bad.json:1:21: the value is {"a":1}, want a string in quotes`},
		{"[{\"key\":\"k\",\"value\":\"caf\xe9\"}]", "the value is not UTF-8"},
		{"[{\"key\":\"k\",\"value\":\"\",\"metadata\":\"caf\xe9\"}]", "the metadata is not UTF-8"},
		{"{\"caf\xe9\":\"1\",\"caf\xe8\":\"2\"}", "UTF-8"},
		{`[{"key":"k","value":"v","expiration":1800000000000}]`, "want a number of seconds"},
		{`[{"key":"k","value":"v","expiration_ttl":253402300000}]`, "want a number of seconds"},
		{`{"..":"v"}`, "not allowed"},
		{array(`{"key":"a","value":"v"}`, `{"key":"b","value":"v","expirationTtl":120}`), `bad.json:3:24: unknown field "expirationTtl"`},
		{`{"k":{"value":"v","expires":4000000000}}`, `unknown field "expires"`},
		{`[{"key":"k","value":"v","expiration":"soon"}]`, `the expiration is "soon", want a positive number`},
		{`[{"key":"k","value":"v","expiration":"NaN"}]`, "want a positive number"},
		{`[{"key":"k","value":"v","expiration":-1}]`, "want a positive number"},
		{`[{"key":"k","value":"v","base64":"yes"}]`, "want true or false"},
		{`[{"key":"a\ud800","value":"1"},{"key":"a\udc00","value":"2"}]`, "bad.json:1:9: the key is not valid Unicode"},
		{`[{"key":"k","value":"\ud83d\ude00\\ud800\uDC00"}]`, "the value is not valid Unicode"},
		{`{"a":"1","a\ud800\u0041":"2"}`, "bad.json:1:10: a name is not valid Unicode"},
		{`{"` + strings.Repeat("k", kv.MaxKey+1) + `":"v"}`, "not allowed"},
		{`{"k":"` + strings.Repeat("v", kv.MaxValue+1) + `"}`, "a value of 26214401 bytes"},
		{`[{"key":"k","value":"?","base64":true}]`, "illegal base64"},
		{`[{"key":"k","value":"v","expiration_ttl":59}]`, "at least 60"},
		{`[{"key":"k","value":"v","metadata":"` + strings.Repeat("m", kv.MaxMetadata-1) + `"}]`, "metadata of 1025 bytes"},
	} {
		wantError(t, new(Copy).Run(t.Context(), a, slices.Concat(good, source(t, "bad", tt.content))), tt.want)
	}
	wantFiles(t, export(t, a), "")
}

func TestExpiringKeysAreLeftOut(t *testing.T) {
	const stays = `{"key":"c","value":"v"}`
	a := newAccount(t)
	soon := fmt.Sprintf(`{"key":"b","value":"v","expiration":%d}`, time.Now().Unix()+kv.MinTTL)
	if c := run(t, a, source(t, "n", array(`{"key":"a","value":"v","expiration":1}`, soon, stays))); c.Keys != 1 || c.Expired != 2 {
		t.Errorf("got %+v, want 1 key and 2 expired ones", c)
	}
	wantFiles(t, export(t, a), array(stays))

	dir := newDirectory(t)
	if c := run(t, dir, source(t, "n", array(stays, soon))); c.Expired != 1 || c.At != (Position{title: "n", key: "c"}) {
		t.Errorf("an export gives %+v, want 1 expired key, and the position of the last one in its file", c)
	}
	wantFiles(t, dir, array(stays))
}

// copyAndResume runs a copy of the given number of keys. If that fails, it continues from the
// printed position, and reports true.
func copyAndResume(t *testing.T, to Destination, from []Source, keys int) (resumed bool) {
	t.Helper()
	var first, second Copy
	if first.Run(t.Context(), to, from) == nil {
		return false
	}
	if dir, ok := to.(Directory); ok {
		_, err := open(string(dir), "")
		wantError(t, err, "no such file")
		_, err = open(dir.partial(), "")
		wantError(t, err, "incomplete export")
		wantError(t, new(Copy).Run(t.Context(), dir, from), "incomplete export")
	}
	if at := first.At.String(); at != "" {
		check(t, second.At.Set(at))
	}
	if err := second.Run(t.Context(), to, from); err != nil {
		t.Fatalf("resumed at %s: %v", &first.At, err)
	}
	if first.Keys+second.Keys != keys {
		t.Fatalf("resumed at %s: copied %d and %d keys, want %d together", &first.At, first.Keys, second.Keys, keys)
	}
	return true
}

// Each request of a copy fails in turn, until the failure comes too late to hit the copy.
func TestResumeAfterEachRequest(t *testing.T) {
	const keys = partKeys + 2
	one := numbered(1)
	many := numbered(partKeys + 1)
	files := slices.Concat(source(t, "a", one), source(t, "b", many))

	var a testAccount
	importRequests := 0
	for {
		a = newAccount(t)
		if !copyAndResume(t, failing(a, importRequests+1), files, keys) {
			break
		}
		wantFiles(t, export(t, a), one+many)
		importRequests++
	}
	if importRequests != 6 {
		t.Errorf("an import has %d requests, want 6", importRequests)
	}

	const sourcesRequests = 1 // Sources lists the namespaces before the copy begins
	exportRequests := 0
	for {
		dir := newDirectory(t)
		from := must(failing(a, sourcesRequests+exportRequests+1).Sources(t.Context()))
		if !copyAndResume(t, dir, from, keys) {
			break
		}
		wantFiles(t, dir, one+many)
		exportRequests++
	}
	if exportRequests != 15 {
		t.Errorf("an export has %d requests, want 15", exportRequests)
	}
}

func TestPositionMustFit(t *testing.T) {
	from := source(t, "n", `{"a":"1","b":"2"}`)
	filled := newAccount(t)
	torn := newDirectory(t)
	run(t, filled, from)
	check(t, os.Rename(filepath.Dir(file(t, "n.json", `[{"key":"a"`)), torn.partial()))
	for name, tt := range map[string]struct {
		to Destination
		at Position
	}{
		"another source":  {filled, Position{title: "other", key: "a"}},
		"another file":    {filled, Position{title: "n", key: "other"}},
		"a new cluster":   {newAccount(t), Position{title: "n", key: "a"}},
		"a new directory": {newDirectory(t), Position{title: "n", key: "a"}},
		"a torn file":     {torn, Position{title: "n", key: "a"}},
	} {
		if err := (&Copy{At: tt.at}).Run(t.Context(), tt.to, from); !errors.Is(err, ErrNoResume) {
			t.Errorf("%s: got %v, want ErrNoResume", name, err)
		}
	}
}

func TestAnAccountMustHaveWhatAPositionSkips(t *testing.T) {
	from := slices.Concat(source(t, "m", `{"a":"1"}`), source(t, "n", `{"a":"1","b":"2","c":"3"}`))
	a := newAccount(t)
	run(t, a, source(t, "n", `{"a":"1"}`))
	resume := func(from []Source, key string) error {
		return (&Copy{At: Position{title: "n", key: key}}).Run(t.Context(), a, from)
	}
	wantError(t, resume(from, "a"), `cannot resume: the destination has no namespace "m"`)
	wantError(t, resume(from[1:], "b"), `cannot resume: the namespace "n" at the destination has no key "b"`)
	check(t, resume(from[1:], "a"))
	wantError(t, resume(must(a.Sources(t.Context())), "zzz"), `has no key "zzz"`)
}

func TestAPositionWorksAfterItsKeyHasExpired(t *testing.T) {
	for _, field := range []string{`"expiration":4000000000`, `"expiration_ttl":60`} {
		const first, expired = `{"key":"a","value":"v"}`, `{"key":"c","value":"v","expiration":1}`
		a := newAccount(t)
		from := source(t, "n", array(first, `{"key":"b","value":"v",`+field+`}`, expired))
		interrupted := run(t, a, from)

		withoutKey := newAccount(t)
		run(t, withoutKey, source(t, "n", array(first)))
		for to, keys := range map[*Account]int{a.Account: 0, withoutKey.Account: 2} {
			var c Copy
			check(t, c.At.Set(interrupted.At.String()))
			if err := c.Run(t.Context(), to, from); err != nil || c.Keys != keys {
				t.Errorf("from %s: copied %d keys, %v; want %d", &interrupted.At, c.Keys, err, keys)
			}
		}
	}
}

func TestAPositionWorksWithATokenThatCannotRead(t *testing.T) {
	a := newAccount(t)
	from := source(t, "n", numbered(2))
	c := run(t, a, from)
	forbidden := accountOf(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	check(t, c.Run(t.Context(), spoiled(a, 2, forbidden.do), from)) // the first request lists the namespaces
}

func TestAPositionWithAnUnknownSuffixIsRefused(t *testing.T) {
	for _, text := range []string{"n/k:gap", "n/k:", "n/k:exp", "n/k:expires:g"} {
		wantError(t, new(Position).Set(text), "unknown suffix")
	}
}

func TestAListedKeyHasOneName(t *testing.T) {
	_, err := (&File{name: file(t, "keys.json", `[{"name":"a","name":"b"}]`)}).Keys().Check()
	wantError(t, err, `a second "name"`)
}

// An export that was interrupted at n/b refuses to resume from any other position, and names the
// right one.
func TestExportKnowsItsPosition(t *testing.T) {
	from := slices.Concat(source(t, "m", `{"a":"1"}`), source(t, "n", `{"a":"1","b":"2","c":"3"}`), source(t, "o", `{"a":"1"}`))
	for _, at := range []Position{
		{}, {title: "m", key: "a"}, {title: "n"}, {title: "n", key: "a"}, {title: "n", key: "c"}, {title: "o"},
	} {
		dir := newDirectory(t)
		run(t, Directory(dir.partial()), slices.Concat(from[:1], source(t, "n", `{"a":"1","b":"2"}`)))
		c := Copy{At: at}
		if err := c.Run(t.Context(), dir, from); err == nil || errors.Is(err, ErrNoResume) {
			t.Fatalf("from %s: got %v, want an error after which the export can resume", &at, err)
		}
		if c.At != (Position{title: "n", key: "b"}) {
			t.Fatalf("from %s: the position is corrected to %s, want n/b", &at, &c.At)
		}
		check(t, c.Run(t.Context(), dir, from))
		if c.Keys != 2 {
			t.Errorf("from n/b: copied %d keys, want the remaining 2", c.Keys)
		}
	}
}

func TestRetries(t *testing.T) {
	const allPauses = 511 * time.Second // 1 + 2 + 4 + ... + 256
	for _, tt := range []struct {
		status           int
		retryAfter, body string
		waits            time.Duration
		want             string
	}{
		{
			status: 403,
			body:   `{"errors":[{"message":"Authentication error"}]}`,
			want:   "Authentication error",
		},
		{
			status: 429,
			body:   `{"errors":[{"code":10048,"message":"usage limit"}]}`,
			want:   "usage limit",
		},
		{
			status: 502,
			body:   "<html>",
			waits:  allPauses,
			want:   "502 Bad Gateway",
		},
		{
			status:     429,
			retryAfter: "86400",
			waits:      (maxAttempts - 1) * maxPause,
			want:       "429",
		},
		{
			status: 200,
			body:   `{"success":true,"result":{"unsuccessful_keys":["k"]}}`,
			waits:  allPauses,
			want:   "not written",
		},
	} {
		bubble.Test(t, func(t *testing.T) {
			a := accountOf(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Retry-After", tt.retryAfter)
				http.Error(w, tt.body, tt.status)
			}))
			// With the short limit, the context ends during the first pause. Its cause has the
			// expected text too.
			for _, limit := range []time.Duration{24 * time.Hour, time.Millisecond} {
				ctx, cancel := context.WithTimeoutCause(t.Context(), limit, errors.New(tt.want))
				defer cancel()
				began := time.Now()
				_, err := a.writer(ctx, "id")([]pair{{Key: "k"}})
				wantError(t, err, tt.want)
				if got, want := time.Since(began), min(tt.waits, limit); got != want {
					t.Errorf("status %d: gave up after %v of virtual time, want %v", tt.status, got, want)
				}
			}
		})
	}
}
