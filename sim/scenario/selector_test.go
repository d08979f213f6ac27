package scenario_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// fiveNodes begins a scenario with the nodes fra-1, fra-2, lon-1, nyc-1 and tokyo-1.
const fiveNodes = `scenario: v1
name: selectors
time: {formed: true, warmup: 1s, run: 6s}
topology: {regions: [{id: fra, nodes: 2}, lon, nyc, tokyo]}
`

// selectorSizes says how many of fiveNodes each selector selects.
var selectorSizes = map[string]int{
	"all": 5, "minority": 2, "majority": 3, "random(2)": 2, "random(40%)": 2, "all_but(minority)": 3, "all_but(random(1))": 4,
	"node:fra-2": 1, "lon-1": 1, "region:fra": 2, "nyc": 1, "continent:europe": 3, "europe": 3,
}

// A selectorPlace is a field that takes a selector, for which text has the word NODES.
type selectorPlace struct {
	name, text string
	takesAll   bool
	// hit returns the machine that a step of the engine shows to be selected, if any.
	hit func(cfg *sim.Config, s sim.Step) (machine int, ok bool)
}

// reports returns a selectorPlace.hit for the machines that report an event.
func reports(event string) func(*sim.Config, sim.Step) (int, bool) {
	return func(_ *sim.Config, s sim.Step) (int, bool) {
		return s.Machine, s.Kind == sim.NodeEvent && s.Detail == event
	}
}

func isDelayed(s sim.Step) bool { return s.Kind == sim.Sent && s.Delay >= time.Second }

var selectorPlaces = []selectorPlace{{
	name: "on", text: `faults: {do: disk.full, on: "NODES"}`, takesAll: true, hit: reports("disk_full"),
}, {
	name: "on in a swarm", text: `swarm: {plan: {for: 5s, do: disk.full, on: "NODES"}}`, takesAll: true, hit: reports("disk_full"),
}, {
	name: "on of a cut", text: `faults: {do: net.cut, on: "NODES"}`,
	hit: func(cfg *sim.Config, s sim.Step) (int, bool) {
		return s.Other, s.Kind == sim.PeerDown && s.Machine == cfg.Faults[0].To[0]
	},
}, {
	name: "the start of a link", text: `faults: {do: net.delay, by: 1s, link: "NODES -> all"}`, takesAll: true,
	hit: func(_ *sim.Config, s sim.Step) (int, bool) { return s.Machine, isDelayed(s) },
}, {
	name: "the end of a link", text: `faults: {do: net.delay, by: 1s, link: "all_but(NODES) -> NODES"}`,
	hit: func(_ *sim.Config, s sim.Step) (int, bool) { return s.Other, isDelayed(s) },
}, {
	name: "groups", text: `faults: {do: net.partition, groups: ["all_but(NODES)", "NODES"]}`,
	hit: func(cfg *sim.Config, s sim.Step) (int, bool) {
		return s.Other, s.Kind == sim.PeerDown && s.Machine == cfg.Faults[0].Groups[0][0]
	},
}, {
	name: "by", text: `faults: {do: member.suspect, by: "NODES", on: "all_but(NODES)"}`,
	hit: reports("peer_down"),
}, {
	name: "core", text: `swarm: {then: {heal: {core: "all_but(NODES)"}}}`,
	hit: func(cfg *sim.Config, s sim.Step) (int, bool) { // each node outside the core gets one fault
		i := slices.IndexFunc(cfg.Faults, func(f sim.Fault) bool { return s.Kind == sim.FaultBegan && f.ID == s.ID })
		if i < 0 {
			return 0, false
		}
		f := cfg.Faults[i]
		if len(f.To) == 1 {
			return f.To[0], true
		}
		return slices.Concat(f.On, f.From)[0], true
	},
}}

func TestFaultsHitTheNodesThatAssertionsMeasure(t *testing.T) {
	for _, word := range scenario.SelectorWords {
		if selectorSizes[strings.Replace(word, "…", "minority", 1)] == 0 {
			t.Errorf("selectorSizes has no row for %s", word)
		}
	}
	for selector, size := range selectorSizes {
		for seed, place := range selectorPlaces {
			if selector == "all" && !place.takesAll {
				continue
			}
			t.Run(selector+" as "+place.name, func(t *testing.T) { place.check(t, selector, size, uint64(seed)) })
		}
	}
}

func (p selectorPlace) check(t *testing.T, selector string, size int, seed uint64) {
	t.Helper()
	text := fiveNodes + strings.ReplaceAll(p.text, "NODES", selector)
	assertion := fmt.Sprintf("\nassert: {measure: availability, by: node, on: %q}", selector)
	if strings.Contains(selector, "random") {
		_, err := scenario.Parse([]byte(text + assertion))
		wantError(t, err, "each fault draws its own nodes")
		assertion = ""
	}
	c := mustCase(t, parse(t, text+assertion), nil, seed)
	names := c.Config.NodeIDs()
	isHit := map[string]bool{}
	c.Trace = func(s sim.Step) {
		if machine, ok := p.hit(&c.Config, s); ok {
			isHit[names[machine]] = true
		}
	}
	r := runCase(t, c)
	hit := slices.Sorted(maps.Keys(isHit))
	if len(hit) != size {
		t.Errorf("the fault hits %v, want %d nodes", hit, size)
	}
	for _, v := range r.Verdicts {
		var measured []string
		for _, m := range v.Measurements {
			measured = append(measured, m.Part.Values()...)
		}
		if !slices.Equal(hit, measured) {
			t.Errorf("the fault hits %v, but the assertion measures %v", hit, measured)
		}
	}
}

func TestSidesOfAFaultDoNotOverlap(t *testing.T) {
	for sides, want := range map[[2]string][2]int{
		{"minority", "majority"}:            {2, 3},
		{"majority", "minority"}:            {3, 2},
		{"random(1)", "random(1)"}:          {1, 1},
		{"random(1)", "fra-1"}:              {1, 1},
		{"fra-1", "all_but(random(1))"}:     {1, 3},
		{"random(2)", "minority"}:           {2, 2},
		{"all_but(random(2))", "random(2)"}: {3, 2},
		{"random(50%)", "random(50%)"}:      {3, 2},
		{"random(1%)", "random(35%)"}:       {1, 2},
	} {
		f := parse(t, fiveNodes+fmt.Sprintf(`faults:
  - {do: net.cut, link: "%s -> %s"}
  - {do: net.partition, groups: [%[1]q, %[2]q]}
  - {do: member.suspect, by: %[1]q, on: %[2]q}`, sides[0], sides[1]))
		for seed := range uint64(30) {
			all := mustCase(t, f, nil, seed).Config.Faults
			for _, got := range [][][]int{{all[0].From, all[0].To}, all[1].Groups, {all[2].By, all[2].On}} {
				overlap := slices.ContainsFunc(got[0], func(m int) bool { return slices.Contains(got[1], m) })
				if overlap || len(got[0]) != want[0] || len(got[1]) != want[1] {
					t.Errorf("%v with seed %d are %v, want separate sides of %v nodes", sides, seed, got, want)
				}
			}
		}
	}
}

func TestOnlyRandomIsDrawnForEachRepetition(t *testing.T) {
	for selector, want := range map[string]bool{"minority": false, "majority": false, "random(2)": true} {
		all := firstCase(t, fiveNodes+"faults: {every: 500ms, until: 5s, do: proc.pause, on: "+selector+"}").Config.Faults
		if differ := slices.ContainsFunc(all, func(f sim.Fault) bool { return !slices.Equal(f.On, all[0].On) }); differ != want {
			t.Errorf("the repetitions of %s differ: %t, want %t", selector, differ, want)
		}
	}
}

func TestImpossibleSelectorsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		pair + "faults: {do: proc.crash, on: minority}":                     "fewer than three nodes",
		fiveNodes + "faults: {do: proc.crash, on: random(0%)}":              "selects no node: use a variable",
		fiveNodes + "faults: {do: proc.crash, on: random(150%)}":            "up to random(100%)",
		fiveNodes + "faults: {do: proc.crash, on: random(6)}":               "random(1) to random(5)",
		fiveNodes + `faults: {do: net.cut, link: "random(3) -> random(3)"}`: "leave only 2 of the 5 nodes",
		fiveNodes + "faults: {do: net.cut, on: all}":                        "on selects all nodes",
	} {
		_, err := scenario.Parse([]byte(text))
		wantError(t, err, want)
	}
}

func TestPercentagesThatAddUpCoverAllNodes(t *testing.T) {
	for _, groups := range []string{"random(33%), random(33%), random(34%)", "random(25%), random(25%), random(25%), random(25%)"} {
		for nodes := 4; nodes <= 13; nodes++ {
			topology := fmt.Sprintf("scenario: v1\nname: x\ntopology: {regions: [{id: fra, nodes: %d}]}\n", nodes)
			got := firstCase(t, topology+"faults: {do: net.partition, groups: ["+groups+"]}").Config.Faults[0].Groups
			if len(slices.Concat(got...)) != nodes {
				t.Errorf("%s of %d nodes are %v", groups, nodes, got)
			}
		}
	}
}

func TestWhenKeepsASelectorOutOfASmallVariant(t *testing.T) {
	f := parse(t, `scenario: v1
name: x
vary: {n: [1, 3]}
topology: {regions: [{id: fra, nodes: "${n}"}]}
faults: {do: proc.crash, on: minority, when: {n: 3}}
assert: {measure: availability, on: minority, when: {n: 3}}`)
	for want, v := range f.Variants {
		if got := len(mustCase(t, f, v, 1).Config.Faults); got != want {
			t.Errorf("%v has %d faults, want %d", v, got, want)
		}
	}
}
