package engine_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
)

// sentMessage is what names a message and the moment at which it left.
type sentMessage struct {
	from, to int
	id       uint64
	at       time.Duration
}

// trace runs cfg. It returns how long each message took, and when clients came.
func trace(cfg sim.Config) (sent map[sentMessage]time.Duration, asked map[sentMessage]bool) {
	sent = map[sentMessage]time.Duration{}
	asked = map[sentMessage]bool{}
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		key := sentMessage{s.Machine, s.Other, s.ID, s.At}
		switch s.Kind {
		case sim.Sent:
			sent[key] = s.Delay
		case sim.Lost:
			sent[key] = -1
		case sim.ClientRequest:
			asked[key] = true
		}
	}
	engine.New(cfg, invariant.All(), hooks).Run()
	return sent, asked
}

// A failure can be shrunk only if all other draws stay when a fault is taken out.
func TestRemovingAFaultChangesNoOtherDraw(t *testing.T) {
	cfg := sim.Config{Seed: 7, Nodes: 6, For: 8 * time.Second}
	plan := cfg.Plan()
	if len(plan) < 5 {
		t.Fatalf("seed %d has %d faults, want a seed with more", cfg.Seed, len(plan))
	}
	whole, clients := trace(cfg)
	for i, gone := range plan {
		cfg.Faults = slices.Delete(slices.Clone(plan), i, i+1)
		without, same := trace(cfg)
		for key := range clients {
			if !same[key] {
				t.Fatalf("without %v: operation %d on machine %d is gone", &gone, key.id, key.from)
			}
		}
		common := 0
		for key, fared := range whole {
			now, ok := without[key]
			if !ok || (key.at >= gone.At && key.at <= gone.At+gone.For) {
				continue
			}
			common++
			if now != fared {
				t.Fatalf("without %v: message %x from %d to %d at %v takes %v, took %v", &gone, key.id, key.from, key.to, key.at, now, fared)
			}
		}
		if common == 0 {
			t.Errorf("without %v: no message left as it did", &gone)
		}
	}
}

// TestCanary plants a range over a map, and wants TestRunTwice to notice.
func TestCanary(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the tests of this package again")
	}
	const (
		inOrder = "for _, env := range envelopes {"
		mixed   = "mixed := map[int]gossip.Envelope{}; for i, env := range envelopes { mixed[i] = env }; for _, env := range mixed {"
	)
	source, err := os.ReadFile("transport.go")
	if err != nil {
		t.Fatal(err)
	}
	planted := filepath.Join(t.TempDir(), "transport.go")
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	if err := errors.Join(
		os.WriteFile(planted, bytes.Replace(source, []byte(inOrder), []byte(mixed), 1), 0o600),
		os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {"transport.go": %q}}`, planted), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay, "-count=1", "-run=^TestRunTwice$", ".")
	out, err := test.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "not deterministic") {
		t.Errorf("two runs that range over a map were found equal: %v\n%s", err, out)
	}
}

func TestRunTwice(t *testing.T) {
	runTwice(t, sim.Config{Seed: 1, Nodes: 7}, sim.Hooks{})
}

// Another noise seed changes nothing before it begins, much after it, and never what clients ask.
func TestReseed(t *testing.T) {
	const from = time.Second
	run := func(reseed *sim.Reseed) (before, after, asked []sim.Step) {
		cfg := sim.Config{Seed: 3, Nodes: 3, For: 2 * time.Second, Reseed: reseed}
		engine.New(cfg, invariant.All(), sim.Hooks{Trace: func(s sim.Step) {
			s.Payload = nil
			switch {
			case s.Kind == sim.ClientRequest:
				asked = append(asked, sim.Step{At: s.At, Machine: s.Machine, ID: s.ID})
			case s.At <= from:
				before = append(before, s)
			default:
				after = append(after, s)
			}
		}}).Run()
		return before, after, asked
	}
	before, after, asked := run(nil)
	before2, after2, asked2 := run(&sim.Reseed{From: from, Seed: 99})
	if !slices.Equal(before, before2) || len(before) == 0 {
		t.Errorf("%d steps before that luck, %d without it, or others", len(before2), len(before))
	}
	if slices.Equal(after, after2) {
		t.Error("another luck changes nothing")
	}
	byTime := func(a, b sim.Step) int { return int(a.At - b.At) }
	slices.SortFunc(asked, byTime)
	slices.SortFunc(asked2, byTime)
	if !slices.Equal(asked, asked2) {
		t.Error("clients ask for something else")
	}
}
