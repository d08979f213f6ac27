package wire_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"testing"

	"github.com/vmihailenco/msgpack/v5"

	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/gossip/wire"
)

// These types build frames that no encoder would write. A list is an array of any length, fields is
// an array of known fields, and raw is literal bytes.
type (
	list   []any
	fields []any
	raw    []byte
)

// pack returns a frame without its length prefix.
func pack(kind byte, body any) []byte {
	b := bytes.NewBuffer([]byte{wire.Version, kind})
	packValue(b, body)
	return withChecksum(b.Bytes())
}

func withoutChecksum(frame []byte) []byte { return frame[:len(frame)-checksumLen] }

// withChecksum appends the checksum of frame.
func withChecksum(frame []byte) []byte {
	return binary.BigEndian.AppendUint32(bytes.Clone(frame), crc32.Checksum(frame, crc32.MakeTable(crc32.Castagnoli)))
}

func packValue(b *bytes.Buffer, v any) {
	enc := msgpack.NewEncoder(b)
	enc.UseCompactInts(true)
	elements := func(vs []any) {
		_ = enc.EncodeArrayLen(len(vs))
		for _, v := range vs {
			packValue(b, v)
		}
	}
	switch v := v.(type) {
	case list:
		elements(v)
	case fields:
		elements(v)
	case raw:
		b.Write(v)
	default:
		_ = enc.Encode(v)
	}
}

// with returns a copy of body in which the value at path is replaced. For example, the path
// batchEntries, 0, entryName leads to the name of the first entry of a log batch.
func with(body any, value any, path ...int) any {
	if len(path) == 0 {
		return value
	}
	replace := func(vs []any) []any {
		vs = append([]any{}, vs...)
		vs[path[0]] = with(vs[path[0]], value, path[1:]...)
		return vs
	}
	switch body := body.(type) {
	case list:
		return list(replace(body))
	case fields:
		return fields(replace(body))
	}
	panic(fmt.Sprintf("no element %v in %v", path, body))
}

// extended returns body with more appended to every value of type fields.
func extended(body any, more ...any) any {
	each := func(vs []any) []any {
		var out []any
		for _, v := range vs {
			out = append(out, extended(v, more...))
		}
		return out
	}
	switch body := body.(type) {
	case list:
		return list(each(body))
	case fields:
		return fields(append(each(body), more...))
	}
	return body
}

// These are valid bodies and their parts, which the tests modify with the function with.
// layout_test.go names their fields.
var (
	packedOrigin   = fields{"a", 1, 0, 0}
	packedFacts    = fields{0, 0, 0, 0, 0, true, true, true, 9}
	packedContext  = fields{3, 0, 4, 0, list{fields{0, 5, 0}, fields{1, 6, 0}}}
	packedBookmark = fields{3, 0, 2, 0, list{fields{0, 2, 5, 0}, fields{1, 3, 6, 0}}}
	packedEntry    = fields{nil, "ns", "one", []byte("1"), nil, 0, nil, nil, nil}
	packedLogBatch = fields{
		list{packedOrigin, fields{"b", 1, 0, 0}}, 41,
		list{fields{0, 5, 0}, fields{1, 6, 0}},
		list{packedEntry, fields{fields{1, 9, 7, 0}, nil, "two", []byte("2"), []byte("{}"), 0, "r1", packedContext, packedBookmark}},
		1, list{1},
	}
	packedReport          = fields{8, 0, []byte{0}}
	packedCheck           = fields{2, 1, 0, 2, 0, 0xabc, 3, list{7}, true, 9, 1}
	packedKey             = fields{"ns", "one"}
	packedSnapshotRequest = fields{7, packedKey, 100}
	packedSnapshotPage    = fields{
		7, fields{"ns", "a"}, fields{"ns", "z"}, list{packedOrigin, fields{"b", 1, 0, 0}},
		list{
			fields{fields{0, 4, 6, 0}, "ns", "one", []byte("1"), nil, 0, nil, nil, nil},
			fields{fields{1, 9, 7, 0}, nil, "two", []byte("2"), nil, 0, nil, packedContext, packedBookmark},
		},
		list{fields{packedOrigin, 1}}, packedFacts, 9,
	}
	packedLogTruncated = fields{list{fields{packedOrigin, 1}}}
	packedStableVotes  = fields{7, 0, []byte{0}}
	packedStatus       = fields{
		list{fields{packedOrigin, 1}, fields{fields{"b", 1, 0, 0}, 1}},
		1, 0, packedFacts, packedReport, packedTag, packedStableVotes, list{}, 5, 6, 0,
	}
	packedSpan     = fields{3, 5}
	packedPull     = fields{list{fields{packedOrigin, 1}}, list{list{packedSpan}}}
	packedMark     = fields{7, true, 100}
	packedEcho     = fields{7, 100}
	packedCancel   = fields{fields{0, 0}, 0, packedOrigin}
	packedFetching = fields{list{fields{packedOrigin, 1}}, list{9}}
	packedEpoch    = fields{
		2, 6,
		list{fields{"a", "r", "one", 1, 0}, fields{"b", "r", "", 5, 0}},
		"a", 5, 0,
		list{packedGrantorSet, fields{"s", list{"c"}, 1, nil}},
		list{packedRemoved, fields{"e", "", "", 1, 0, 0, 0, 0, false, list{}}},
	}
	packedGrantorSet = fields{"r", list{"a", "b"}, 2, fields{4, 1}}
	packedMembership = fields{
		int(membership.Promise), 2, fields{2, "b"}, fields{1, "a"}, packedEpoch, nil,
		fields{3, 0}, nil, "z", list{"d", "e"}, list{packedRange}, fields{8, 0}, list{9}, 0,
	}
	packedTag   = fields{3, "a", 2}
	packedLease = fields{
		"r", int(lease.Request) << leaseFlagBits, 3, "a", 5, 2,
		list{"a", "b"}, list{"c", "d"}, list{fields{packedOrigin, 1}},
	}
	packedRemoved     = fields{"d", "r", "four", 2, 6, 1, 7, 0, true, list{packedRange, fields{fields{"d", 1, 0, 0}, 4, 6}}}
	packedRange       = fields{fields{"d", 1, 0, 0}, 0, 3}
	packedJoinRequest = fields{
		int(membership.JoinRequest), 0, fields{0, ""}, fields{0, ""}, nil, fields{"c", "r", "three", 4, 0},
		nil, nil, "", list{}, list{}, nil, list{},
	}
	packedHello = fields{"cluster", "node", "name", "region", true, 2, list{7, 8}, 9, 10}

	packedUpload   = fields{1, 2}
	packedHash     = make([]byte, hashLen)
	packedPiece    = fields{packedUpload, 100, 50, packedHash}
	packedManifest = fields{packedUpload, 150, 100, make([]byte, 2*hashLen)}
	packedFetch    = fields{list{packedPiece, packedPiece}}
	packedChunk    = fields{packedPiece, make([]byte, 50)}
	packedOffer    = fields{packedManifest}
	packedHas      = fields{packedUpload}
	packedLarge    = with(packedLogBatch, packedManifest, batchEntries, 0, entryValue).(fields)
)

// These are the kinds of frames.
const (
	kindHello           = 1
	kindLogBatch        = 2
	kindStatus          = 3
	kindPull            = 4
	kindMembership      = 5
	kindLease           = 6
	kindMark            = 7
	kindEcho            = 8
	kindCancel          = 9
	kindFetching        = 10
	kindFetch           = 16
	kindChunk           = 17
	kindOffer           = 18
	kindHas             = 19
	kindComparison      = 24
	kindSnapshotRequest = 25
	kindSnapshotPage    = 26
	kindLogTruncated    = 27
)

func decodeAny(frame []byte) (any, error) {
	if len(frame) >= headLen && frame[kindAt] == kindHello {
		return wire.DecodeHello(frame)
	}
	return wire.Decode(frame)
}

// valid returns a valid frame of most kinds, by name.
func valid() map[string][]byte {
	return map[string][]byte{
		"hello":            pack(kindHello, packedHello),
		"log batch":        pack(kindLogBatch, packedLogBatch),
		"status":           pack(kindStatus, packedStatus),
		"pull":             pack(kindPull, packedPull),
		"mark":             pack(kindMark, packedMark),
		"echo":             pack(kindEcho, packedEcho),
		"cancel":           pack(kindCancel, packedCancel),
		"fetching":         pack(kindFetching, packedFetching),
		"snapshot request": pack(kindSnapshotRequest, packedSnapshotRequest),
		"snapshot page":    pack(kindSnapshotPage, packedSnapshotPage),
		"log truncated":    pack(kindLogTruncated, packedLogTruncated),
		"membership":       pack(kindMembership, packedMembership),
		"lease":            pack(kindLease, packedLease),
		"fetch":            pack(kindFetch, packedFetch),
		"chunk":            pack(kindChunk, packedChunk),
		"missing chunk":    pack(kindChunk, fields{packedPiece, nil}),
		"offer":            pack(kindOffer, packedOffer),
		"has":              pack(kindHas, packedHas),
		"large":            pack(kindLogBatch, packedLarge),
		"join request":     pack(kindMembership, packedJoinRequest),
	}
}

func TestPackedFramesAreValid(t *testing.T) {
	for name, frame := range valid() {
		if _, err := decodeAny(frame); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
