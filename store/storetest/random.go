package storetest

import (
	"reflect"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/store"
)

// The generators draw from small sets, so that operations often hit the same key or origin. The
// strings contain the bytes that a key encoding is most likely to mishandle.
var (
	someNodes = []store.NodeID{"", "a", "a\x00", "a\xff"}
	someMetas = []string{"", "m", "n"}

	someKeys = rapid.Custom(func(t *rapid.T) store.Key {
		return store.Key{
			Namespace: rapid.SampledFrom([]string{"", "a", "a\x00", "a\xff", store.SystemPrefix}).Draw(t, "namespace"),
			Name:      rapid.SampledFrom([]string{"", "\x00", "\x00\xff", "a", "a\x01", "\xff"}).Draw(t, "name"),
		}
	})
	someTimestamps = rapid.Custom(func(t *rapid.T) clock.Timestamp {
		return clock.Timestamp{Wall: clock.Time(rapid.Int64Range(0, 1<<63-1).Draw(t, "wall")), Logical: rapid.Uint32().Draw(t, "logical")}
	})
	someOrigins = rapid.Custom(func(t *rapid.T) store.Origin {
		return store.Origin{Node: rapid.SampledFrom(someNodes).Draw(t, "node"), Incarnation: store.Incarnation{
			Start: clock.Timestamp{Wall: clock.Time(rapid.Int64Range(0, 1).Draw(t, "start"))},
			Nonce: rapid.Uint32Range(0, 1).Draw(t, "nonce"),
		}}
	})
	someManifests = rapid.Custom(func(t *rapid.T) *store.Manifest {
		hashes := rapid.SliceOfN(rapid.Make[store.Hash](), 1, 3).Draw(t, "hashes")
		return &store.Manifest{
			Upload:     rapid.Make[store.Upload]().Draw(t, "upload"),
			Size:       int64(len(hashes)) * 10,
			ChunkBytes: 10,
			Hashes:     hashes,
		}
	})
	// entryParts configures the generators for the elements of causal contexts and bookmarks.
	entryParts = rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[clock.Timestamp](): someTimestamps.AsAny(),
		reflect.TypeFor[store.Origin]():    someOrigins.AsAny(),
	}}
	// anyEntries have random fields, which may contradict each other.
	anyEntries = rapid.MakeCustom[store.Entry](rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[store.Key]():         someKeys.AsAny(),
		reflect.TypeFor[clock.Timestamp]():   someTimestamps.AsAny(),
		reflect.TypeFor[store.Origin]():      someOrigins.AsAny(),
		reflect.TypeFor[*store.Manifest]():   someManifests.AsAny(),
		reflect.TypeFor[[]store.Version]():   rapid.SliceOfN(rapid.MakeCustom[store.Version](entryParts), 0, 3).AsAny(),
		reflect.TypeFor[[]store.SeenWrite](): rapid.SliceOfN(rapid.MakeCustom[store.SeenWrite](entryParts), 0, 3).AsAny(),
	}})
	// someEntries are tombstones, large values or inline values, and never two of these at once.
	someEntries = rapid.Custom(func(t *rapid.T) *store.Entry {
		e := anyEntries.Draw(t, "entry")
		switch rapid.IntRange(0, 2).Draw(t, "kind") {
		case 0:
			e.Tombstone = true
			e.Value = nil
			e.Manifest = nil
		case 1:
			e.Tombstone = false
			e.Value = nil
		case 2:
			e.Tombstone = false
			e.Manifest = nil
		}
		return &e
	})
)
