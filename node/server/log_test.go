package server

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/gossip"
	"hearsay/node"
)

// declaredEvents returns the names of all events that the given packages declare.
func declaredEvents(t *testing.T, dirs ...string) []string {
	t.Helper()
	var names []string
	for _, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("no sources in %s: %v", dir, err)
		}
		for _, path := range files {
			f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range f.Decls {
				fn, ok := d.(*ast.FuncDecl)
				if !ok || fn.Recv == nil || fn.Name.Name != "EventName" {
					continue
				}
				ret := fn.Body.List[0].(*ast.ReturnStmt)
				name, err := strconv.Unquote(ret.Results[0].(*ast.BasicLit).Value)
				if err != nil {
					t.Fatal(err)
				}
				names = append(names, name)
			}
		}
	}
	return names
}

func TestEveryEventIsCounted(t *testing.T) {
	var counted []string
	for name, n := range newCounts().snapshot() {
		if n != 0 {
			t.Errorf("the counter of %s starts at %d, want 0", name, n)
		}
		counted = append(counted, name)
	}
	declared := declaredEvents(t, "../../gossip", "../../gossip/compare", "..")
	slices.Sort(declared)
	slices.Sort(counted)
	if !slices.Equal(declared, counted) {
		t.Errorf("counted are %v, want every event there is: %v", counted, declared)
	}
	if len(node.Events()) != len(counted) {
		t.Errorf("%d events have %d names, want each its own", len(node.Events()), len(counted))
	}
}

func TestCounts(t *testing.T) {
	c := newCounts()
	c.add(gossip.PeerUp{})
	c.add(gossip.PeerUp{})
	c.add(node.WriteAccepted{})
	got := c.snapshot()
	for name, want := range map[string]uint64{"peer_up": 2, "write_accepted": 1, "peer_down": 0} {
		if got[name] != want {
			t.Errorf("%s is counted %d times, want %d", name, got[name], want)
		}
	}
}

func TestEventLogLevels(t *testing.T) {
	want := map[string]zapcore.Level{
		"peer_up":                    zap.InfoLevel,
		"peer_down":                  zap.InfoLevel,
		"gap_found":                  zap.InfoLevel,
		"pull_timed_out":             zap.InfoLevel,
		"relay_timed_out":            zap.InfoLevel,
		"fetch_failed":               zap.InfoLevel,
		"epoch_adopted":              zap.InfoLevel,
		"propagation_bound_met":      zap.InfoLevel,
		"clock_skew_resolved":        zap.InfoLevel,
		"snapshot_restarted":         zap.InfoLevel,
		"snapshot_installed":         zap.InfoLevel,
		"snapshot_needed":            zap.InfoLevel,
		"clock_skew_detected":        zap.WarnLevel,
		"disk_full":                  zap.ErrorLevel,
		"disk_space_recovered":       zap.InfoLevel,
		"propagation_bound_exceeded": zap.WarnLevel,
		"message_refused":            zap.WarnLevel,
		"replica_mismatch_ended":     zap.InfoLevel,
		"digest_mismatch":            zap.ErrorLevel,
		"replica_mismatch":           zap.ErrorLevel,
		"foreign_cluster_detected":   zap.WarnLevel,
	}
	for _, e := range node.Events() {
		core, lines := observer.New(zap.DebugLevel)
		newEventLog(zap.New(core), newNodeNames()).write(e)
		level, ok := want[e.EventName()]
		if !ok {
			level = zap.DebugLevel
		}
		delete(want, e.EventName())
		got := lines.All()
		if len(got) != 1 || got[0].Level != level {
			t.Errorf("%s is logged as %v, want one line at %v", e.EventName(), got, level)
		}
		if len(got) == 1 && len(got[0].Context) == 0 {
			t.Errorf("%s is logged without any field", e.EventName())
		}
	}
	for name := range want {
		t.Errorf("the test expects a level for %s, but no event has that name", name)
	}
}

func TestEventLogIsBounded(t *testing.T) {
	core, lines := observer.New(zap.DebugLevel)
	l := newEventLog(zap.New(core), newNodeNames())
	for range 100 {
		l.write(gossip.MessageRefused{From: "p", Why: "too old"})
		l.write(gossip.MessageRefused{From: "p", Why: "too new"})
		l.write(gossip.PeerUp{})
	}
	for message, want := range map[string]int{
		"message rejected: too old": sampleFirst,
		"message rejected: too new": sampleFirst,
		"peer is up":                100,
	} {
		if got := lines.FilterMessage(message).Len(); got != want {
			t.Errorf("100 times %q leave %d lines, want %d", message, got, want)
		}
	}
}
