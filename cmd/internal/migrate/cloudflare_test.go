package migrate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/testsupport/bubble"
)

// skipping returns an account that answers its nth bulk write with the nth list of unsuccessful
// keys, and later ones with none. It records the keys of each write, joined by spaces.
func skipping(writes *[]string, header http.Header, unsuccessful ...string) testAccount {
	return accountOf(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var pairs []struct{ Key string }
		_ = json.NewDecoder(r.Body).Decode(&pairs) // a failure shows in writes
		var keys []string
		for _, p := range pairs {
			keys = append(keys, p.Key)
		}
		list := ""
		if n := len(*writes); n < len(unsuccessful) {
			list = unsuccessful[n]
		}
		*writes = append(*writes, strings.Join(keys, " "))
		w.Header()["Ratelimit"] = header["Ratelimit"]
		fmt.Fprintf(w, `{"success":true,"result":{"unsuccessful_keys":[%s]}}`, list)
	}))
}

func keysOf(pairs []pair) string {
	var keys []string
	for _, p := range pairs {
		keys = append(keys, p.Key)
	}
	return strings.Join(keys, " ")
}

func TestOnlyUnsuccessfulKeysAreWrittenAgain(t *testing.T) {
	nearlyUsedUp := http.Header{"Ratelimit": {`"default";r=1;t=200`}}
	for _, tt := range []struct {
		name         string
		life         time.Duration // of the keys a and b, beyond minLife
		header       http.Header
		unsuccessful []string
		writes       []string
		stored       string
	}{
		{"each attempt has fewer keys", time.Hour, nil, []string{`"c","a"`, `"a"`}, []string{"a b c", "a c", "a"}, "a b c"},
		{"an unknown key may be any key", time.Hour, nil, []string{`"a","?"`}, []string{"a b c", "a b c"}, "a b c"},
		{"only a pending key expires", 0, nil, []string{`"b","c"`}, []string{"a b c", "c"}, "a c"},
		{"the last pending key expires", 0, nil, []string{`"b"`}, []string{"a b c"}, "a c"},
		{"a key expires while the quota is used up", time.Minute, nearlyUsedUp, []string{`"b","c"`}, []string{"a b c", "c"}, "a c"},
	} {
		bubble.Test(t, func(t *testing.T) {
			var writes []string
			end := time.Now().Add(minLife + tt.life).Unix()
			write := skipping(&writes, tt.header, tt.unsuccessful...).filteredWriter(t.Context(), "id", withoutExpiring)
			stored, err := write([]pair{{Key: "a", Expiration: end}, {Key: "b", Expiration: end}, {Key: "c"}})
			if err != nil || !slices.Equal(writes, tt.writes) || keysOf(stored) != tt.stored {
				t.Errorf("%s: wrote %q, and returned %q and %v, want %q and %q", tt.name, writes, keysOf(stored), err, tt.writes, tt.stored)
			}
		})
	}
}

// rationed returns a copy of a that fails the test if it gets more than quota requests in a minute.
func rationed(t *testing.T, a testAccount, quota int) testAccount {
	var renewal time.Time
	remaining := 0
	return accountThrough(func(r *http.Request) (*http.Response, error) {
		if !time.Now().Before(renewal) {
			renewal, remaining = time.Now().Add(time.Minute), quota
		}
		if remaining--; remaining == -1 {
			t.Errorf("%s %s exceeds the quota", r.Method, r.URL.Path)
		}
		resp, err := a.do(r)
		likeCloudflare(resp)
		resp.Header.Set("Ratelimit", fmt.Sprintf(`"default";r=%d;t=%v`, max(remaining, 0), math.Ceil(time.Until(renewal).Seconds())))
		return resp, err
	})
}

func TestACopyStaysBelowTheQuotaInBothDirections(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const quota = 25
		content := array(`{"key":"binary","value":"/w==","base64":true}`)
		var from []Source
		for i := range quota {
			from = append(from, source(t, fmt.Sprint(i), content)...)
		}
		var log strings.Builder
		a := rationed(t, newAccount(t), quota)
		a.Log = &log
		run(t, a, from)
		wantFiles(t, export(t, a), strings.Repeat(content, quota))
		if want := "waiting 1m0s"; !strings.Contains(log.String(), want) {
			t.Errorf("the log is %q, want %q in it", &log, want)
		}
	})
}

func TestMetadataIsSentByteForByte(t *testing.T) {
	const characters = "\u2028\u2029<&>"
	content := array(`{"key":"k","value":"v","metadata":"` + characters + strings.Repeat("m", 1022-len(characters)) + `"}`)
	a := newAccount(t)
	run(t, a, source(t, "n", content))
	wantFiles(t, export(t, accountThrough(func(r *http.Request) (*http.Response, error) {
		resp, err := a.do(r)
		body := must(io.ReadAll(resp.Body))
		if bytes.Contains(body, []byte(`\u`)) {
			t.Errorf("the response to %s has escapes: %.200s", r.URL.Path, body)
		}
		resp.Body = io.NopCloser(bytes.NewReader(body))
		return resp, err
	})), content)
	if got := must(a.API.Metadata(t.Context(), a.ids["n"], "k")); len(got) != 1024 {
		t.Errorf("the metadata is read with %d bytes, want 1024", len(got))
	}
}
