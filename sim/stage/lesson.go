// Package stage plays a lesson in the simulator, with the actions of a learner. It records all that a
// page needs to show the run and to explain it. Start at Lesson.Play.
//
// The JSON of its types is the interface of the page: see sim/web/src/engine/types.ts. Nodes, people,
// operations and messages are indices into their lists.
package stage

import (
	"time"

	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/sim"
)

// A Lesson is a compiled file of package lessons: a lesson, a sandbox or a game.
type Lesson struct {
	ID       string    `json:"id"`
	Kind     string    `json:"kind"` // lesson, sandbox, break or guess
	Title    string    `json:"title"`
	Story    string    `json:"story"`
	Question *Question `json:"question,omitempty"`
	// Anomaly is the badge that the first setting breaks, or that the player must break.
	Anomaly   string    `json:"anomaly,omitempty"`
	Settings  []Setting `json:"settings"`
	Price     *Cost     `json:"price,omitempty"`
	Check     *Check    `json:"check,omitempty"`
	Elsewhere []Link    `json:"elsewhere,omitempty"`
	Rules     *Rules    `json:"rules,omitempty"`

	Regions []Region     `json:"regions"`
	Nodes   []Node       `json:"nodes"`
	People  []string     `json:"people"`
	Keys    []string     `json:"keys"`
	Network *sim.Network `json:"network"`
}

// A Question asks how a run ends.
type Question struct {
	Text    string   `json:"text"`
	Choices []Choice `json:"choices"`
}

// A Choice is right if the run has one of its outcomes. An outcome is the result of the script's last
// step: the value read, nothing, saved or error. In a game of kind guess it is the strongest intact badge.
type Choice struct {
	Text     string   `json:"text"`
	Outcomes []string `json:"if"`
}

// A Setting is one variant of a lesson's scenario.
type Setting struct {
	ID          string            `json:"id"`
	Label       string            `json:"label"`
	Code        string            `json:"code,omitempty"` // the header or flag
	Explanation string            `json:"explanation"`
	Variant     map[string]string `json:"variant"`
	// Answer is the choice that Explanation takes to be right. Only tests read it.
	Answer int   `json:"answer"`
	Scene  Scene `json:"scene"`
}

// A Check is the last question of a lesson, with a run of its own.
type Check struct {
	Question `yaml:",inline"`
	Setting  `yaml:",inline"`
}

// A Cost says what the second setting costs. ID names the Price that shows it.
type Cost struct {
	ID   string `json:"id"`
	Text string `json:"text"`
}

// A Link leads to the same setting in another system.
type Link struct {
	System  string `json:"system"`
	Setting string `json:"setting"`
	URL     string `json:"url"`
}

// Rules say how many faults a player may add, and of which kinds.
type Rules struct {
	Faults   int      `json:"faults"`
	Allowed  []string `json:"allowed"`
	Hint     string   `json:"hint"`
	Solution []Action `json:"solution"`
}

// A Region is a place on the map.
type Region struct {
	ID   string     `json:"id"`
	Name string     `json:"name"`
	At   [2]float64 `json:"at"` // latitude and longitude
}

// A Node has the name of its region, with a number if it is not alone there.
type Node struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Region int    `json:"region"`
}

// A Scene is the part of a sim.Config that lessons vary. The rest has the defaults of scenarios.
type Scene struct {
	Warmup, For  time.Duration
	SyncInterval time.Duration
	Profile      profile.Profile
	Model        sim.Model // of the learner's operations
	Script       []sim.Action
	Faults       []sim.Fault
}

func (l *Lesson) config(s *Scene, seed uint64) sim.Config {
	topology := &sim.Topology{}
	for _, r := range l.Regions {
		topology.Regions = append(topology.Regions, r.ID)
	}
	for _, n := range l.Nodes {
		topology.Home = append(topology.Home, n.Region)
	}
	return sim.Config{
		Seed: seed, Topology: topology, Network: l.Network, For: s.For, SyncInterval: s.SyncInterval, Profile: s.Profile,
		Script: append([]sim.Action{}, s.Script...), Faults: append([]sim.Fault{}, s.Faults...),
		Links: sim.Streams, Collection: sim.Collect, PropagationBound: time.Minute, Settle: 30 * time.Second,
		Tune: func(c *node.Config) {
			sweep := c.Gossip.Sweep
			c.Gossip = node.DefaultConfig().Gossip
			c.Gossip.Sweep = sweep
		},
	}
}
