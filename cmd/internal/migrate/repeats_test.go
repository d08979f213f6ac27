package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

// A drawnFile is a file of pairs with what a map makes of it.
type drawnFile struct {
	items []string
	last  map[string]stored
}

// drawFile draws writes to a few keys. Some values are too large to be stored inline, and some end
// a part. It takes the expirations from the given ones.
func drawFile(r *rapid.T, expirations ...int64) drawnFile {
	f := drawnFile{last: make(map[string]stored)}
	sizes := []int{0, 0, 0, 0, store.MaxInline - 1, store.MaxInline, 100_000, 100_000, 1 << 20, partBytes}
	for i := range rapid.IntRange(1, 8).Draw(r, "writes") {
		key := rapid.SampledFrom([]string{"a", "b", "é/"}).Draw(r, "key")
		s := stored{
			Value:      []byte(fmt.Sprint(i, strings.Repeat("v", rapid.SampledFrom(sizes).Draw(r, "size")))),
			Expiration: rapid.SampledFrom(expirations).Draw(r, "expiration"),
		}
		fields := ""
		if s.Expiration != 0 {
			fields += fmt.Sprintf(`,"expiration":%d`, s.Expiration)
		}
		if rapid.Bool().Draw(r, "has metadata") {
			s.Metadata = json.Number(fmt.Sprint(i))
			fields += fmt.Sprintf(`,"metadata":%d`, i)
		}
		f.items = append(f.items, fmt.Sprintf(`{"key":"%s","value":"%s"%s}`, key, s.Value, fields))
		f.last[key] = s
	}
	return f
}

func TestTheLastWriteOfAKeyWins(t *testing.T) {
	const (
		later   = apitest.Epoch + 86400
		expired = apitest.Epoch - 1
	)
	// Each way draws a file, writes it to the namespace n, and returns what that must then have.
	ways := map[string]func(r *rapid.T, a testAccount, id string) map[string]stored{
		"the REST API": func(r *rapid.T, a testAccount, id string) map[string]stored {
			f := drawFile(r, 0, later)
			var items []json.RawMessage
			for _, item := range f.items {
				items = append(items, json.RawMessage(item))
			}
			must(a.API.PutBulk(r.Context(), id, items))
			return f.last
		},
		"bulk put": func(r *rapid.T, a testAccount, id string) map[string]stored {
			f := drawFile(r, 0, later)
			to := spoiled(a, rapid.IntRange(0, 1).Draw(r, "broken request"), broken)
			from := (&File{name: file(t, "n.json", array(f.items...))}).Pairs()
			must(id, new(Copy).Put(r.Context(), to.Account, id, from))
			return f.last
		},
		"import": func(r *rapid.T, a testAccount, _ string) map[string]stored {
			f := drawFile(r, 0, later, expired)
			path := file(t, "n.json", array(f.items...))
			var c Copy
			if c.Run(r.Context(), failing(a, rapid.IntRange(0, 3).Draw(r, "failing request")), must(open(path, ""))) != nil {
				must(path, (&Copy{At: c.At}).Run(r.Context(), a, must(open(path, ""))))
			}
			for key, s := range f.last {
				if s.Expiration == expired {
					delete(f.last, key)
				}
			}
			return f.last
		},
	}
	for name, write := range ways {
		property := func(r *rapid.T) {
			<-time.After(time.Until(time.Unix(apitest.Epoch, 0))) // where the clock of the node stands
			a := newAccount(t)
			want := write(r, a, must(a.API.CreateNamespace(r.Context(), "n")).ID)
			if got := contentOf(r.Context(), a)["n"]; !reflect.DeepEqual(got, want) {
				r.Errorf("the namespace has %.8v, want %.8v", got, want)
			}
		}
		t.Run(name, func(t *testing.T) { rapid.Check(t, func(r *rapid.T) { rapid.SyncTest(r, property) }) })
	}
}

// Cloudflare limits the writes to a key, and may refuse a request that has one twice.
func TestAKeyIsSentOnce(t *testing.T) {
	a := newAccount(t)
	var sent []string
	recording := accountThrough(func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodPut {
			var items []struct{ Key string }
			check(t, json.NewDecoder(must(r.GetBody())).Decode(&items))
			for _, item := range items {
				sent = append(sent, item.Key)
			}
		}
		return a.do(r)
	})
	items := strings.Trim(numbered(partKeys+1), "[]\n")
	c := run(t, recording, source(t, "n", array(items, items, items)))
	if c.Keys != partKeys+1 || len(sent) != c.Keys || !slices.IsSorted(sent) {
		t.Errorf("counted %d keys and sent %d, want %d in their order", c.Keys, len(sent), partKeys+1)
	}
}

func TestALaterNullReplacesAValue(t *testing.T) {
	dir := newDirectory(t)
	run(t, dir, source(t, "n", `{"a":"1","b":null,"a":null,"b":"2"}`))
	wantFiles(t, dir, array(`{"key":"b","value":"2"}`))
}

func TestPairsAreBounded(t *testing.T) {
	const pairs = 2
	l := lastPairs{limit: pairs, all: func(yield func(pair) error) error {
		return errors.Join(yield(pair{Key: "a"}), yield(pair{Key: "b"}))
	}}
	must(l.check(t.Context()))
	l.limit--
	_, err := l.check(t.Context())
	wantError(t, err, "more than 1 pairs")
}
