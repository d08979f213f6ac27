package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
)

// A stored is what a client sees of a key.
type stored struct {
	Value      []byte
	Metadata   any
	Expiration int64
}

// contentOf reads all namespaces of a with single requests, which a copy avoids.
func contentOf(ctx context.Context, a testAccount) map[string]map[string]stored {
	all := make(map[string]map[string]stored)
	for _, ns := range must(a.API.Namespaces(ctx)) {
		all[ns.Title] = make(map[string]stored)
		keys, _, err := a.API.List(ctx, ns.ID, "", "")
		must(keys, err)
		for _, k := range keys {
			e := must(a.API.Get(ctx, ns.ID, k.Name))
			s := stored{Value: e.Value, Expiration: e.Expiration}
			if e.Metadata != nil {
				d := json.NewDecoder(bytes.NewReader(e.Metadata))
				d.UseNumber()
				must(d, d.Decode(&s.Metadata))
			}
			all[ns.Title][k.Name] = s
		}
	}
	return all
}

func TestExportAndImportKeepEverything(t *testing.T) {
	names := rapid.StringN(1, 20, 60).Filter(func(s string) bool { return checkKey(s) == nil })
	values := rapid.OneOf(rapid.SliceOf(rapid.Byte()), rapid.Map(rapid.String(), func(s string) []byte { return []byte(s) }))
	scalars := rapid.OneOf(rapid.StringN(0, 20, -1).AsAny(), rapid.Int64().AsAny(), rapid.Float64().AsAny(), rapid.Bool().AsAny())
	metadatas := rapid.OneOf(scalars, rapid.MapOfN(rapid.StringN(0, 5, -1), scalars, 0, 3).AsAny(), rapid.SliceOfN(scalars, 0, 3).AsAny())
	const soon = kv.MinTTL * time.Second // an export skips such a key
	ttls := rapid.SampledFrom([]time.Duration{0, 0, soon, time.Hour, 50 * 365 * 24 * time.Hour})

	property := func(r *rapid.T) {
		<-time.After(time.Until(time.Unix(apitest.Epoch, 0))) // where the clocks of the nodes stand
		ctx := r.Context()
		first, second := newAccount(t), newAccount(t)
		skipped := make(map[string][]string)
		for _, title := range rapid.SliceOfNDistinct(names, 1, 3, rapid.ID).Draw(r, "titles") {
			ns, err := first.API.CreateNamespace(ctx, title)
			if err != nil {
				r.Skipf("%q is not a title: %v", title, err)
			}
			for _, key := range rapid.SliceOfNDistinct(names, 0, 12, rapid.ID).Draw(r, "keys") {
				var options []client.WriteOption
				if rapid.Bool().Draw(r, "has metadata") {
					options = append(options, client.Metadata(must(json.Marshal(metadatas.Draw(r, "metadata")))))
				}
				if ttl := ttls.Draw(r, "ttl"); ttl != 0 {
					options = append(options, client.TTL(ttl))
					if ttl == soon {
						skipped[title] = append(skipped[title], key)
					}
				}
				must(first.API.Put(ctx, ns.ID, key, values.Draw(r, "value"), options...))
			}
		}

		dir := newDirectory(t)
		var exported Copy
		must(dir, exported.Run(ctx, dir, must(first.Sources(ctx))))
		must(dir, new(Copy).Run(ctx, second, must(open(string(dir), ""))))

		want := contentOf(ctx, first)
		for title, keys := range skipped {
			for _, key := range keys {
				delete(want[title], key)
				exported.Expired--
			}
		}
		if got := contentOf(ctx, second); !reflect.DeepEqual(got, want) || exported.Expired != 0 {
			r.Errorf("the copy has %+v, want %+v; the count of skipped keys is off by %d", got, want, exported.Expired)
		}
	}
	rapid.Check(t, func(r *rapid.T) { rapid.SyncTest(r, property) })
}
