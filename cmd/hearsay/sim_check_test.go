package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/clock"
	"hearsay/cmd/internal/experiment"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
	"hearsay/store"
)

func TestSimCheckVerdict(t *testing.T) {
	// A session writes at one node, and then misses its write at another.
	var missed consistency.History
	key, version := missed.Key("k"), store.Version{Timestamp: clock.Timestamp{Wall: 1}}
	missed.Add(consistency.Op{Node: missed.Node("a-1", "a"), Key: key, Kind: consistency.Put, Invoked: 1, Returned: 2, Version: version, Hash: 1})
	missed.Add(consistency.Op{Node: missed.Node("b-1", "b"), Key: key, Kind: consistency.Get, Invoked: 3, Returned: 4})
	sessions := []consistency.Property{consistency.ReadYourWrites, consistency.Causal}
	for _, tt := range []struct {
		name    string
		history *consistency.History
		options consistency.Options
		code    scenario.Code
		verdict string
	}{
		{"a guarantee is violated", &missed, consistency.Options{}, scenario.Safety, "FAILED: violates read_your_writes, causal"},
		{"the clients had no bookmarks", &missed, consistency.Options{Waived: sessions}, scenario.Passed, "passed"},
		{"the scenario asserts more", &missed, consistency.Options{Waived: sessions, Required: []consistency.Property{consistency.Linearizable}}, scenario.Safety, "FAILED: violates linearizable"},
		{"the run was aborted", &missed, consistency.Options{Waived: sessions, Required: []consistency.Property{consistency.Convergence}}, scenario.Coverage, "not checked: convergence"},
		{"the history is empty", &consistency.History{}, consistency.Options{}, scenario.Coverage, "not checked"},
	} {
		path := filepath.Join(t.TempDir(), experiment.HistoryFile)
		var file bytes.Buffer
		if err := errors.Join(tt.history.Write(&file, tt.options), os.WriteFile(path, file.Bytes(), 0o600)); err != nil {
			t.Fatal(err)
		}
		if r := hearsay(t, "sim", "check", path); r.code != int(tt.code) || !strings.Contains(r.stdout, "\n\n"+tt.verdict) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", tt.name, r.code, tt.code, tt.verdict, r.stdout, r.stderr)
		}
	}
}
