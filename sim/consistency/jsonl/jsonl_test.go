package jsonl_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"hearsay/clock"
	"hearsay/node/fault"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/jsonl"
	"hearsay/store"
)

// history has a put that reaches two nodes, a get that misses it, and a delete that times out.
func history() *consistency.History {
	h := &consistency.History{Faults: []fault.Fault{{Spec: fault.ProcCrash{}, At: 30, For: 10}}}
	a, b := h.Node("a-1", "a"), h.Node("b-1", "b")
	v := store.Version{Timestamp: clock.Timestamp{Wall: 15}, Origin: store.Origin{Node: "a-1"}}
	h.Add(consistency.Op{Kind: consistency.Put, Key: "k", Node: a, Invoked: 10, Returned: 20, Version: v, Hash: 0xab, Local: true})
	h.Add(consistency.Op{
		Kind: consistency.Get, Key: "k", Node: b, Session: 1,
		Invoked: 21, Returned: 22, Staleness: 50, Bookmark: consistency.Covered,
	})
	h.Add(consistency.Op{
		Kind: consistency.Delete, Key: "k", Node: a, Session: consistency.NoSession,
		Invoked: 30, Returned: 40, Outcome: consistency.Info, Refusal: "timeout",
	})
	h.AddApplied(b, h.Key("k"), v, 25)
	h.AddFinalVersion(a, h.Key("k"), v, false, 0xab)
	h.AddFinalVersion(b, h.Key("k"), v, false, 0xab)
	return h
}

func TestWrite(t *testing.T) {
	const (
		version    = `"version":"0000000000000000015.0000000000@a-1/0000000000000000000.0000000000/00000000"`
		operations = `{"op":"put","key":"k","value":"00000000000000ab","start":10,"end":20,"outcome":"ok","session":0,` +
			version + `,"node":"a-1","region":"a","local":true}
{"op":"get","key":"k","value":null,"start":21,"end":22,"outcome":"ok","session":1,` +
			`"node":"b-1","region":"b","bookmark":"covered","staleness":50}
{"op":"delete","key":"k","value":null,"start":30,"end":40,"outcome":"unknown","node":"a-1","region":"a","error":"timeout"}
{"record":"fault","fault":{"at":"30ns","do":"proc.crash","for":"10ns"}}
`
		arrival = `{"record":"arrival","node":"b-1","key":"k",` + version + `,"at":25}` + "\n"
		final   = `{"record":"final_version","nodes":["a-1","b-1"],"key":"k",` + version + "}\n"
	)
	for arrivals, want := range map[bool]string{false: operations + final, true: operations + arrival + final} {
		var got strings.Builder
		if err := jsonl.Write(&got, history(), arrivals); err != nil || got.String() != want {
			t.Errorf("with arrivals %v: got %v and\n%swant\n%s", arrivals, err, &got, want)
		}
	}
}

func TestFailedWriteIsReported(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	if err := jsonl.Write(w, history(), false); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want the error of the writer", err)
	}
}

// lineOf returns the line of a history with only op.
func lineOf(t *testing.T, op consistency.Op) []byte {
	t.Helper()
	h := &consistency.History{}
	for _, node := range []string{"a-1", "a-2", "a-3"} {
		h.Node(node, "a")
	}
	h.Add(op)
	var line bytes.Buffer
	if err := jsonl.Write(&line, h, false); err != nil || !json.Valid(line.Bytes()) {
		t.Fatalf("got %v and %s, want valid JSON", err, &line)
	}
	return line.Bytes()
}

func TestEveryFieldOfAnOperationIsSaved(t *testing.T) {
	version := store.Version{Timestamp: clock.Timestamp{Wall: 15}, Origin: store.Origin{Node: "a-1"}}
	for field := range reflect.TypeFor[consistency.Op]().Fields() {
		op := consistency.Op{Kind: consistency.Get, Version: version, Returned: 9, Remote: true, From: 2}
		if field.Name == "CollectedThrough" {
			op.Version = store.Version{} // only a read that found nothing has it
		}
		before := lineOf(t, op)
		switch v := reflect.ValueOf(&op).Elem().FieldByIndex(field.Index); {
		case v.Kind() == reflect.Bool:
			v.SetBool(!v.Bool())
		case v.Kind() == reflect.String:
			v.SetString("text")
		case v.CanInt():
			v.SetInt(1)
		case v.CanUint() && v.Uint() == 1:
			v.SetUint(0)
		case v.CanUint():
			v.SetUint(1)
		case field.Name == "Version":
			op.Version.Timestamp.Wall++
		case field.Name == "CollectedThrough":
			op.CollectedThrough.Wall++
		}
		if bytes.Equal(before, lineOf(t, op)) {
			t.Errorf("the line %s does not show a change of %s", before, field.Name)
		}
	}
}

func TestKeysAreQuotedAsPackageJSONDoes(t *testing.T) {
	keys := []string{"", "città", "\u2028", "🔑"}
	for c := range 256 {
		keys = append(keys, string([]byte{'a', byte(c)}))
	}
	for _, key := range keys {
		want, _ := json.Marshal(key)
		if got := lineOf(t, consistency.Op{Key: key}); !bytes.Contains(got, slices.Concat([]byte(`"key":`), want, []byte(","))) {
			t.Errorf("the key %q gives %s, want %s in it", key, got, want)
		}
	}
}
