package kv_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

const (
	ns    = "0123456789abcdef0123456789abcdef"
	epoch = apitest.Epoch // the time at which a backend starts, in Unix seconds
)

// viewOf returns a view of b, which is closed when the test ends.
func viewOf(t testing.TB, b *apitest.Backend) *kv.View {
	t.Helper()
	v := b.View()
	t.Cleanup(v.Close)
	return v
}

// accept submits writes to the node of b.
func accept(t testing.TB, b *apitest.Backend, ws ...node.Write) {
	t.Helper()
	if _, err := b.Write(context.Background(), ws); err != nil {
		t.Fatalf("write: %v", err)
	}
}

func put(t testing.TB, b *apitest.Backend, key, value string) {
	t.Helper()
	w, err := viewOf(t, b).Put(kv.Put{Namespace: ns, Key: key, Value: []byte(value)})
	if err != nil {
		t.Fatalf("Put(%q): %v", key, err)
	}
	accept(t, b, w)
}

// invalid returns the most common kind of refusal.
func invalid(reason string) kv.Error {
	return kv.Error{Status: 400, Code: kv.CodeInvalid, Reason: reason}
}

func wantRefusal(t *testing.T, what string, err error, want kv.Error) {
	t.Helper()
	var e *kv.Error
	if !errors.As(err, &e) || *e != want {
		t.Errorf("%s: %#v, want %#v", what, err, want)
	}
}

func TestGetReadsOnlyItsNamespace(t *testing.T) {
	b := apitest.New(t)
	put(t, b, "k", "v")
	v := viewOf(t, b)
	if e, err := v.Get(ns, "k"); err != nil || string(e.Value) != "v" {
		t.Errorf("Get(k) = %v, %v, want v", e, err)
	}
	if _, err := v.Get("another", "k"); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("Get(k) in another namespace: %v, want ErrNotFound", err)
	}
}

func TestDeleteOfAbsentKeySucceeds(t *testing.T) {
	b := apitest.New(t)
	put(t, b, "k", "v")
	for _, key := range []string{"k", "k", "never there"} {
		w, err := viewOf(t, b).Delete(ns, key)
		if err != nil {
			t.Fatalf("Delete(%q): %v", key, err)
		}
		accept(t, b, w)
		if _, err := viewOf(t, b).Get(ns, key); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("Get(%q) after its delete: %v, want ErrNotFound", key, err)
		}
	}
}

func TestCloseReleasesOnce(t *testing.T) {
	released := 0
	v := &kv.View{Release: func() { released++ }}
	v.Close()
	if released != 1 {
		t.Errorf("Close called Release %d times, want once", released)
	}
	(&kv.View{}).Close() // without Release
}

func TestBulkGetReturnsEachKeyOnceInOrder(t *testing.T) {
	b := apitest.New(t)
	put(t, b, "a", `{"x":1}`)
	put(t, b, "b", `2`)
	found, err := viewOf(t, b).BulkGet(ns, kv.BulkGet{Keys: []string{"b", "absent", "a", "b"}, Type: "json", CacheTTL: "30"})
	if err != nil {
		t.Fatalf("BulkGet: %v", err)
	}
	var got []string
	for _, f := range found {
		text := f.Key + "=-"
		if f.Entry != nil {
			text = f.Key + "=" + string(f.Entry.Value)
		}
		got = append(got, text)
	}
	if want := []string{"b=2", "absent=-", `a={"x":1}`}; !slices.Equal(got, want) {
		t.Errorf("BulkGet = %q, want %q", got, want)
	}
}

func TestBulkGetOmitsDeletedAndExpired(t *testing.T) {
	b := apitest.New(t)
	put(t, b, "deleted", "old")
	accept(t, b, node.Write{Key: store.Key{Namespace: ns, Name: "deleted"}, Delete: true})
	w, err := viewOf(t, b).Put(kv.Put{Namespace: ns, Key: "expired", Value: []byte("old"), TTL: "60"})
	if err != nil {
		t.Fatal(err)
	}
	accept(t, b, w)
	b.Advance(time.Minute)
	found, err := viewOf(t, b).BulkGet(ns, kv.BulkGet{Keys: []string{"deleted", "expired"}})
	if err != nil || len(found) != 2 {
		t.Fatalf("BulkGet = %v, %v, want two keys", found, err)
	}
	for _, f := range found {
		if f.Entry != nil {
			t.Errorf("BulkGet shows the %s value %q", f.Key, f.Entry.Value)
		}
	}
}

func TestBulkGetRefuses(t *testing.T) {
	b := apitest.New(t)
	put(t, b, "text", "not json")
	half := string(make([]byte, kv.MaxBulkBytes/2))
	put(t, b, "half", half)
	put(t, b, "other half", half)
	put(t, b, "a byte", "1")
	tests := []struct {
		name string
		q    kv.BulkGet
		want kv.Error
	}{
		{
			name: "unknown type",
			q:    kv.BulkGet{Type: "arrayBuffer"},
			want: invalid(`"arrayBuffer" is not a valid type. Use "json" or "text"`),
		},
		{
			name: "too many keys",
			q:    kv.BulkGet{Keys: make([]string, 101)},
			want: invalid("You can request a maximum of 100 keys"),
		},
		{
			name: "no keys",
			q:    kv.BulkGet{},
			want: kv.Error{Status: 400, Code: kv.CodeNoKeys, Reason: "You must request a minimum of 1 key"},
		},
		{
			name: "the key is checked before the cache TTL",
			q:    kv.BulkGet{Keys: []string{""}, CacheTTL: "1"},
			want: invalid("Key names must not be empty"),
		},
		{
			name: "the cache TTL is checked before the value",
			q:    kv.BulkGet{Keys: []string{"text"}, Type: "json", CacheTTL: "29"},
			want: invalid("Invalid cache_ttl of 29. Cache TTL must be at least 30."),
		},
		{
			name: "a value is not JSON",
			q:    kv.BulkGet{Keys: []string{"text"}, Type: "json"},
			want: invalid("At least one of the requested keys corresponds to a non-json value"),
		},
		{
			name: "a small value is checked before a later key",
			q:    kv.BulkGet{Keys: []string{"text", ""}, Type: "json"},
			want: invalid("At least one of the requested keys corresponds to a non-json value"),
		},
		{
			name: "a later key is checked before a large value",
			q:    kv.BulkGet{Keys: []string{"half", ""}, Type: "json"},
			want: invalid("Key names must not be empty"),
		},
		{
			name: "the values are too large in total",
			q:    kv.BulkGet{Keys: []string{"half", "other half", "a byte"}},
			want: kv.Error{Status: 413, Code: kv.CodeInvalid, Reason: "Total size of request exceeds the limit of 25MB"},
		},
		{
			name: "the keys are checked before the total size",
			q:    kv.BulkGet{Keys: []string{"half", "other half", "a byte", "."}},
			want: invalid(`Illegal key name ".". Please use a different name.`),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := viewOf(t, b).BulkGet(ns, tt.q)
			wantRefusal(t, "BulkGet", err, tt.want)
		})
	}
	atLimit := kv.BulkGet{Keys: []string{"half", "other half"}}
	if _, err := viewOf(t, b).BulkGet(ns, atLimit); err != nil {
		t.Errorf("BulkGet of exactly %d bytes: %v", kv.MaxBulkBytes, err)
	}
}
