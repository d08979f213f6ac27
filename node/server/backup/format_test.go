package backup_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/server/backup"
	"hearsay/store"
)

var update = flag.Bool("update", false, "rewrite the golden backup")

var (
	origin = store.Origin{Node: "n1", Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 7, Logical: 1}, Nonce: 9}}
	header = backup.Header{
		Cluster: "c1", Node: "n1", Name: "one", Taken: time.Unix(5, 6).UTC(),
		Resolved: clock.Timestamp{Wall: 4}, Vector: store.VersionVector{{Origin: origin, Seq: 3}},
		Replaces: []uint64{1<<64 - 1}, DeletionsSince: time.Unix(2, 0).UTC(),
	}
)

type item struct {
	backup.Entry
	value string
}

func entry(name, value string) item {
	e := backup.Entry{
		Namespace: "ns",
		Name:      []byte(name),
		Version:   store.Version{Timestamp: clock.Timestamp{Wall: 8, Logical: 2}, Origin: origin},
		Seq:       1,
		Size:      int64(len(value)),
	}
	return item{Entry: e, value: value}
}

// sampleItems are entries of every kind except long values.
func sampleItems() []item {
	rich := entry("\x00\xff/ü\n", "some value")
	rich.Metadata = []byte(`{"a":"<&>"}`)
	rich.Expires = 99
	gone := entry("gone", "")
	gone.Tombstone = true
	gone.Original = &store.Version{Timestamp: clock.Timestamp{Wall: 3}, Origin: origin}
	return []item{rich, gone, entry("empty", "")}
}

func write(out io.Writer, items []item) error {
	w, err := backup.NewWriter(out, header)
	if err != nil {
		return err
	}
	for _, it := range items {
		if err := w.Add(it.Entry); err != nil {
			return err
		}
		if _, err := io.WriteString(w, it.value); err != nil {
			return err
		}
	}
	return w.Close()
}

func mustWrite(t *testing.T, items []item) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := write(&b, items); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestRoundTrip(t *testing.T) {
	items := append(sampleItems(), entry("long", strings.Repeat("0123456789", 70_000)), entry("last", "x"))
	r, err := backup.NewReader(bytes.NewReader(mustWrite(t, items)))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(r.Header()); got != fmt.Sprint(header) {
		t.Errorf("Header() = %s, want %v", got, header)
	}
	for _, want := range items {
		got, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want.Entry) {
			t.Errorf("Next = %+v, want %+v", got, want.Entry)
		}
		value, err := io.ReadAll(r)
		if err != nil || string(value) != want.value {
			t.Errorf("%q has a value of %d bytes (%v), want the %d that were written", want.Name, len(value), err, len(want.value))
		}
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("after the last entry: %v, want io.EOF", err)
	}
	want := backup.Totals{Entries: 4, Tombstones: 1, Bytes: 700_011}
	if got := r.Totals(); got != want {
		t.Errorf("Totals() = %+v, want %+v", got, want)
	}
}

func TestValuesMayBeSkipped(t *testing.T) {
	_, totals, err := backup.Check(bytes.NewReader(mustWrite(t, []item{entry("long", strings.Repeat("x", 600_000)), entry("k", "v")})))
	if want := (backup.Totals{Entries: 2, Bytes: 600_001}); err != nil || totals != want {
		t.Errorf("Check = %+v, %v, want %+v", totals, err, want)
	}
}

func TestCutOffAnywhere(t *testing.T) {
	file := mustWrite(t, sampleItems())
	for n := range len(file) {
		if _, _, err := backup.Check(bytes.NewReader(file[:n])); !errors.Is(err, backup.ErrDamaged) {
			t.Fatalf("Check of the first %d of %d bytes: %v, want ErrDamaged", n, len(file), err)
		}
	}
}

func TestOneBitAnywhere(t *testing.T) {
	file := mustWrite(t, sampleItems())
	for i := range file {
		bad := bytes.Clone(file)
		bad[i] ^= 1 << (i % 8)
		if _, _, err := backup.Check(bytes.NewReader(bad)); !errors.Is(err, backup.ErrDamaged) {
			t.Fatalf("Check with byte %d of %d changed: %v, want ErrDamaged", i, len(file), err)
		}
	}
}

// pieces splits a backup after its first line.
func pieces(file []byte) (first []byte, all [][]byte) {
	n := bytes.IndexByte(file, '\n') + 1
	first, rest := file[:n], file[n:]
	for len(rest) > 0 {
		const framing = 1 + 4 + 4 // kind, length and checksum
		n := framing + binary.BigEndian.Uint32(rest[1:])
		all = append(all, rest[:n])
		rest = rest[n:]
	}
	return first, all
}

func piece(kind byte, payload string) []byte {
	b := binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(payload)))
	b = append(b, payload...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

func TestInvalidPieceSequences(t *testing.T) {
	first, all := pieces(mustWrite(t, []item{entry("a", "1"), entry("b", "2"), entry("c", "")}))
	head, a, valueA, b, valueB, c, footer := all[0], all[1], all[2], all[3], all[4], all[5], all[6]
	join := func(ps ...[]byte) []byte { return append(bytes.Clone(first), bytes.Join(ps, nil)...) }
	forged := func(e string) []byte { return join(head, piece('e', e), footer) }
	tests := []struct {
		name string
		in   []byte
		want string
	}{
		{"an entry is missing", join(head, a, valueA, c, footer), "footer says"},
		{"two entries of one size are swapped", join(head, b, valueB, a, valueA, c, footer), "checksum does not match"},
		{"two values are swapped", join(head, a, valueB, b, valueA, c, footer), "checksum does not match"},
		{"a value is missing", join(head, a, b, valueB, c, footer), "a value has 1 bytes left"},
		{"a value is there twice", join(head, a, valueA, valueA, b, valueB, c, footer), "instead of an entry"},
		{"something comes after the footer", join(append(all, c)...), "after the footer"},
		{"no header", join(a, valueA, b, valueB, c, footer), "instead of"},
		{"no footer", join(head, a, valueA, b, valueB, c), "truncated"},
		{"an empty file", nil, "truncated"},
		{"another kind of file", []byte("PK, and more than a line of it"), "does not begin with"},
		{"a later format", bytes.Replace(join(all...), []byte("backup 1"), []byte("backup 2"), 1), "a later one"},
		{"a piece of unknown kind", join(head, piece('x', "")), "instead of an entry"},
		{"a piece beyond the bound", join(head, []byte{'e', 0x7f, 0xff, 0xff, 0xff}), "the maximum is"},
		{"an entry that is not JSON", forged("{"), "entry"},
		{"a key too long", forged(`{"namespace":"ns","name":"` + strings.Repeat("AAAA", 513/3) + `"}`), "key of 513 bytes"}, // in base64
		{"no namespace", forged(`{"name":"AAAA"}`), "namespace of 0 bytes"},
		{"a value too long", forged(`{"namespace":"ns","name":"AAAA","size":26214401}`), "value of 26214401 bytes"},
		{"no version", forged(`{"namespace":"ns","name":"AAAA"}`), "node ID of 0 bytes"},
		{"an invalid original", forged(`{"namespace":"ns","name":"AAAA","version":{"Origin":{"Node":"n"}},"original":{}}`),
			"node ID of 0 bytes"},
		{"a deleted key with a value", forged(`{"namespace":"ns","name":"AAAA","tombstone":true,"size":1}`), "has a value"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, _, err := backup.Check(bytes.NewReader(tt.in))
			if !errors.Is(err, backup.ErrDamaged) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Check: %v, want ErrDamaged with %q", err, tt.want)
			}
		})
	}
}

// A fullDisk has room for a number of bytes.
type fullDisk struct{ room int }

var errFull = errors.New("no space left")

func (d *fullDisk) Write(p []byte) (int, error) {
	if len(p) > d.room {
		n := d.room
		d.room = 0
		return n, errFull
	}
	d.room -= len(p)
	return len(p), nil
}

func TestFullDisk(t *testing.T) {
	size := len(mustWrite(t, sampleItems()))
	for room := range size {
		if err := write(&fullDisk{room}, sampleItems()); !errors.Is(err, errFull) {
			t.Fatalf("a backup of %d bytes where there is room for %d: %v, want the disk's error", size, room, err)
		}
	}
	if err := write(&fullDisk{size}, sampleItems()); err != nil {
		t.Errorf("a backup of %d bytes where there is room for as many: %v", size, err)
	}
}

func TestValueHasItsSize(t *testing.T) {
	w, err := backup.NewWriter(io.Discard, header)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Add(entry("k", "four").Entry); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte("fives")); err == nil {
		t.Error("Write of 5 bytes of a value of 4: no error")
	}
	if err := w.Add(entry("l", "").Entry); err == nil {
		t.Error("Add before the value is whole: no error")
	}
	if err := w.Close(); err == nil {
		t.Error("Close before the value is whole: no error")
	}
}

// TestGolden pins the format: an old backup must stay readable.
func TestGolden(t *testing.T) {
	const file = "testdata/few.hex"
	got := hex.Dump(mustWrite(t, sampleItems()))
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("the format has changed; it is now\n%s", got)
	}
}
