package kv_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

// In these tests the clock shows epoch, which is 1800000000. The year 9999 ends at 253402300799,
// which is 251602300799 seconds later.

func TestPutRefuses(t *testing.T) {
	invalidTTL := func(reason string) kv.Error { return kv.Error{Status: 400, Code: kv.CodeInvalidTTL, Reason: reason} }
	const (
		notFuture = "Please specify integer greater than the current number of seconds since the UNIX epoch."
		tooLate   = "Keys must expire before the year 10000. Please specify seconds, not milliseconds."
	)
	long := strings.Repeat("k", 513)
	value := make([]byte, kv.MaxValue)
	tests := []struct {
		name string
		put  kv.Put
		want kv.Error
	}{
		{
			name: "key is empty",
			put:  kv.Put{},
			want: invalid("Key names must not be empty"),
		},
		{
			name: "key is a dot",
			put:  kv.Put{Key: "."},
			want: invalid(`Illegal key name ".". Please use a different name.`),
		},
		{
			name: "key is two dots",
			put:  kv.Put{Key: ".."},
			want: invalid(`Illegal key name "..". Please use a different name.`),
		},
		{
			name: "key is too long",
			put:  kv.Put{Key: long},
			want: kv.Error{Status: 414, Code: kv.CodeInvalid, Reason: "UTF-8 encoded length of 513 exceeds key length limit of 512."},
		},
		{
			name: "key is not UTF-8",
			put:  kv.Put{Key: "\xed\xa0\x80"},
			want: invalid("Could not URL-decode key name"),
		},
		{
			name: "TTL is not a number",
			put:  kv.Put{Key: "k", TTL: "nan"},
			want: invalidTTL("Invalid expiration_ttl of nan. Please specify integer greater than 0."),
		},
		{
			name: "TTL is 0",
			put:  kv.Put{Key: "k", TTL: "0"},
			want: invalidTTL("Invalid expiration_ttl of 0. Please specify integer greater than 0."),
		},
		{
			name: "TTL is negative",
			put:  kv.Put{Key: "k", TTL: "-61"},
			want: invalidTTL("Invalid expiration_ttl of -61. Please specify integer greater than 0."),
		},
		{
			name: "TTL has too many digits",
			put:  kv.Put{Key: "k", TTL: "9999999999999999"},
			want: invalidTTL("Invalid expiration_ttl of 9999999999999999. Please specify integer greater than 0."),
		},
		{
			name: "TTL ends after 9999",
			put:  kv.Put{Key: "k", TTL: "251602300800"},
			want: invalidTTL("Invalid expiration_ttl of 251602300800. " + tooLate),
		},
		{
			name: "expiration is after 9999",
			put:  kv.Put{Key: "k", Expiration: "253402300800"},
			want: invalid("Invalid expiration of 253402300800. " + tooLate),
		},
		{
			name: "TTL is short",
			put:  kv.Put{Key: "k", TTL: "59"},
			want: invalidTTL("Invalid expiration_ttl of 59. Expiration TTL must be at least 60."),
		},
		{
			name: "expiration is not a number",
			put:  kv.Put{Key: "k", Expiration: "soon"},
			want: invalid("Invalid expiration of soon. " + notFuture),
		},
		{
			name: "expiration is now",
			put:  kv.Put{Key: "k", Expiration: "1800000000"},
			want: invalid("Invalid expiration of 1800000000. " + notFuture),
		},
		{
			name: "expiration is near",
			put:  kv.Put{Key: "k", Expiration: "1800000059"},
			want: invalid("Invalid expiration of 1800000059. Expiration times must be at least 60 seconds in the future."),
		},
		{
			name: "metadata is long",
			put:  kv.Put{Key: "k", Metadata: []byte(`"` + strings.Repeat("m", 1023) + `"`)},
			want: kv.Error{Status: 413, Code: kv.CodeInvalid, Reason: "Metadata length of 1025 exceeds limit of 1024."},
		},
		{
			name: "metadata is not JSON",
			put:  kv.Put{Key: "k", Metadata: []byte("{")},
			want: invalid("metadata must be valid json"),
		},
		{
			name: "metadata is empty",
			put:  kv.Put{Key: "k", Metadata: []byte{}},
			want: invalid("metadata must be valid json"),
		},
		{
			name: "metadata is blank",
			put:  kv.Put{Key: "k", Metadata: []byte(" \n")},
			want: invalid("metadata must be valid json"),
		},
		{
			name: "metadata is not UTF-8",
			put:  kv.Put{Key: "k", Metadata: []byte("\"\xff\"")},
			want: invalid("metadata must be valid json"),
		},
		{
			name: "value is long",
			put:  kv.Put{Key: "k", Value: value, Excess: 1},
			want: kv.Error{Status: 413, Code: kv.CodeInvalid, Reason: "Value length of 26214401 exceeds limit of 26214400."},
		},

		{
			name: "the key is checked before the TTL",
			put:  kv.Put{Key: "..", TTL: "1"},
			want: invalid(`Illegal key name "..". Please use a different name.`),
		},
		{
			name: "the TTL is checked before the expiration",
			put:  kv.Put{Key: "k", TTL: "1", Expiration: "1"},
			want: invalidTTL("Invalid expiration_ttl of 1. Expiration TTL must be at least 60."),
		},
		{
			name: "the expiration is checked before the metadata",
			put:  kv.Put{Key: "k", Expiration: "1", Metadata: make([]byte, 2000)},
			want: invalid("Invalid expiration of 1. " + notFuture),
		},
		{
			name: "the metadata is checked before the value",
			put:  kv.Put{Key: "k", Metadata: []byte("{"), Value: value, Excess: 1},
			want: invalid("metadata must be valid json"),
		},
	}
	v := viewOf(t, apitest.New(t))
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := v.Put(tt.put)
			wantRefusal(t, "Put", err, tt.want)
		})
	}
}

func TestPutAcceptsWhatIsAtTheLimit(t *testing.T) {
	longestMetadata := `"` + strings.Repeat("m", 1022) + `"`
	tests := []struct {
		name     string
		put      kv.Put
		expires  int64
		metadata string
	}{
		{"nothing special", kv.Put{Key: "k"}, 0, ""},
		{"longest key", kv.Put{Key: strings.Repeat("é", 256)}, 0, ""},
		{"odd key", kv.Put{Key: "/%+ \x00\n\x7f|é"}, 0, ""},
		{"longest value", kv.Put{Key: "k", Value: make([]byte, kv.MaxValue)}, 0, ""},
		{"least TTL", kv.Put{Key: "k", TTL: "60"}, epoch + 60, ""},
		{"TTL wins over any expiration", kv.Put{Key: "k", TTL: "60", Expiration: "1"}, epoch + 60, ""},
		{"fraction of a TTL is cut off", kv.Put{Key: "k", TTL: "+60.9"}, epoch + 60, ""},
		{"greatest TTL", kv.Put{Key: "k", TTL: "251602300799"}, 253402300799, ""},
		{"greatest expiration", kv.Put{Key: "k", Expiration: "253402300799"}, 253402300799, ""},
		{"least expiration", kv.Put{Key: "k", Expiration: "1800000060"}, epoch + 60, ""},
		{"null metadata is none", kv.Put{Key: "k", Metadata: []byte(" null ")}, 0, ""},
		{"falsy metadata is kept", kv.Put{Key: "k", Metadata: []byte("0")}, 0, "0"},
		{"metadata on one line", kv.Put{Key: "k", Metadata: []byte("{\"a\":\n\t\"é\"}")}, 0, `{"a":"é"}`},
		{"longest metadata", kv.Put{Key: "k", Metadata: []byte(longestMetadata)}, 0, longestMetadata},
	}
	v := viewOf(t, apitest.New(t))
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.put.Namespace = ns
			w, err := v.Put(tt.put)
			if err != nil {
				t.Fatalf("Put: %v", err)
			}
			if w.Key != (store.Key{Namespace: ns, Name: tt.put.Key}) || w.Delete {
				t.Errorf("Put writes %v, delete %v, want a put of %q", w.Key, w.Delete, tt.put.Key)
			}
			if w.Expires != tt.expires || string(w.Metadata) != tt.metadata {
				t.Errorf("Put expires %d with metadata %q, want %d, %q", w.Expires, w.Metadata, tt.expires, tt.metadata)
			}
		})
	}
}

func TestTTLCountsFromTheClock(t *testing.T) {
	b := apitest.New(t)
	w, err := viewOf(t, b).Put(kv.Put{Namespace: ns, Key: "k", TTL: "60"})
	if err != nil {
		t.Fatalf("Put: %v", err)
	}
	accept(t, b, w)
	b.Advance(59 * time.Second)
	if e, err := viewOf(t, b).Get(ns, "k"); err != nil || e.Expires != epoch+60 {
		t.Errorf("Get(k) after 59 s = %v, %v, want it to expire at %d", e, err, epoch+60)
	}
	b.Advance(time.Second)
	if _, err := viewOf(t, b).Get(ns, "k"); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("Get(k) after 60 s: %v, want ErrNotFound", err)
	}
}

// The wall clock has been set back by a day, which the node does not believe.
func TestTTLCountsFromTheTimeOfDay(t *testing.T) {
	v := viewOf(t, apitest.New(t))
	view := *v.ReadView
	view.Clock.Wall -= int64(24 * time.Hour)
	setBack := &kv.View{Now: view.Clock, ReadView: &view}
	if w, err := setBack.Put(kv.Put{Namespace: ns, Key: "k", TTL: "60"}); err != nil || w.Expires != epoch+60 {
		t.Errorf("Put(k) expires %d, %v, want %d", w.Expires, err, epoch+60)
	}
}

// The clock is known to be a day ahead, so the node will reject the write, but its expiration is
// valid.
func TestWrongClockIsNotBlamedOnTheExpiration(t *testing.T) {
	v := viewOf(t, apitest.New(t))
	view := *v.ReadView
	view.Wall = v.Now.Wall
	view.ClockSkewed = true
	ahead := v.Now
	ahead.Wall += int64(24 * time.Hour)
	skewed := &kv.View{Now: ahead, ReadView: &view}
	if _, err := skewed.Put(kv.Put{Namespace: ns, Key: "k", Expiration: fmt.Sprint(epoch + 3600)}); err != nil {
		t.Errorf("Put(k) that expires in an hour: %v", err)
	}
}

func TestGetCached(t *testing.T) {
	tests := []struct{ key, cacheTTL, want string }{
		{"k", "", ""},
		{"k", "30", ""},
		{"k", "60.5", ""},
		{"k", "29", "Invalid cache_ttl of 29. Cache TTL must be at least 30."},
		{"k", "NaN", "Invalid cache_ttl of NaN. Cache TTL must be at least 30."},
		{"k", "-30", "Invalid cache_ttl of -30. Cache TTL must be at least 30."},
		{"", "29", "Key names must not be empty"},
	}
	b := apitest.New(t)
	put(t, b, "k", "v")
	v := viewOf(t, b)
	for _, tt := range tests {
		e, err := v.GetCached(ns, tt.key, tt.cacheTTL)
		if tt.want == "" {
			if err != nil || string(e.Value) != "v" {
				t.Errorf("GetCached(%q, %q) = %v, %v, want v", tt.key, tt.cacheTTL, e, err)
			}
			continue
		}
		wantRefusal(t, fmt.Sprintf("GetCached(%q, %q)", tt.key, tt.cacheTTL), err, invalid(tt.want))
	}
}
