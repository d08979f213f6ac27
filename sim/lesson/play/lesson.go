// Package play runs a lesson in the simulator, together with the actions of a learner, and records
// everything that the web UI needs to show and explain the run. Start at Lesson.Play.
//
// The JSON encoding of these types is the interface to the web UI, and is mirrored in
// sim/web/src/engine/types.ts. Nodes, people, operations and messages are referred to by their
// index in the corresponding list. Times are relative to time 0, the end of the warmup, which is
// where the learner begins to watch. A lesson's script may also write before time 0, to set the
// scene.
package play

import "hearsay/sim"

// A Lesson is a lesson, a sandbox or a game, as compiled from its file by package lesson. In this
// type and its parts, the file must give each field that is not tagged omitempty or yaml:"-".
type Lesson struct {
	ID       string    `json:"id" yaml:"-"`
	Kind     string    `json:"kind"` // lesson, sandbox or break
	Title    string    `json:"title"`
	Story    string    `json:"story" yaml:"-"`
	Question *Question `json:"question,omitempty"`
	// Concept is the subtitle: what the lesson is about, in the words of a textbook.
	Concept string `json:"concept,omitempty"`
	// Terms are the technical terms that the lesson introduces, for the glossary.
	Terms []Term `json:"terms,omitempty"`
	// Chapter is the part of the course that has the lesson, such as anomalies. It is the directory
	// of the lesson's file, and is empty for a file outside the course.
	Chapter string `json:"chapter,omitempty" yaml:"-"`
	// File is the name by which commands refer to a lesson outside the course.
	File string `json:"file,omitempty" yaml:"-"`
	// Anomaly is the ID of the guarantee to be violated: by the first setting in a lesson, or by
	// the player in a game.
	Anomaly   string    `json:"anomaly,omitempty"`
	Settings  []Setting `json:"settings"`
	Cost      *Drawback `json:"cost,omitempty"`
	Check     *Check    `json:"check,omitempty"`
	Elsewhere []Link    `json:"elsewhere,omitempty"`
	Rules     *Rules    `json:"rules,omitempty"`
	// Opening is an optional question that precedes Question. Its run usually ends well, so that
	// the learner cannot win by always expecting the worst. A Request selects it like a setting, by
	// its ID.
	Opening *Check `json:"opening,omitempty"`
	// Tasks are the exercises of a sandbox.
	Tasks []Task `json:"tasks,omitempty"`
	// Show lists the mechanisms that the lesson depends on, which the web UI draws from the start.
	// Its elements are among Mechanisms.
	Show []string `json:"show,omitempty"`
	// Schematic draws the nodes without the world behind them, because distance does not matter to
	// the lesson.
	Schematic bool `json:"schematic,omitempty"`
	// Slider, if set, is the label of a slider that selects among the Settings. Without it, a
	// lesson has one setting, and optionally a second one that is the fix.
	Slider string  `json:"slider,omitempty"`
	Topic  Topic   `json:"topic,omitempty"`
	Source *Source `json:"source,omitempty"`
	Try    *Trial  `json:"try,omitempty"`

	Regions []Region `json:"regions" yaml:"-"`
	Nodes   []Node   `json:"nodes" yaml:"-"`
	People  []string `json:"people" yaml:"-"`
	Keys    []string `json:"keys" yaml:"-"`
}

// Mechanisms returns the values that Lesson.Show may contain. "protocol" stands for the messages
// that carry no writes, and "bookmarks" for the bookmarks of people. The others are parts of a
// node.
func Mechanisms() []string {
	return []string{"protocol", "bookmarks", "clocks", "disk", "cache", "vectors", "tombstones", "staleness"}
}

// A Term is an entry of the glossary.
type Term struct {
	Name       string `json:"name"`
	Definition string `json:"definition"`
}

// A Question asks how a run ends.
type Question struct {
	Text    string   `json:"text"`
	Choices []Choice `json:"choices"`
}

// A Choice is a possible answer to a question. It is correct if one of its Outcomes is among those
// of the run; see Recording.Outcomes.
type Choice struct {
	Text     string   `json:"text"`
	Outcomes []string `json:"if"`
}

// A Setting is one variant of a lesson's scenario.
type Setting struct {
	// ID and Label are optional only in a Check.
	ID          string            `json:"id" yaml:"id,omitempty"`
	Label       string            `json:"label" yaml:"label,omitempty"`
	Code        string            `json:"code,omitempty"` // the header or flag that selects the setting in hearsay
	Explanation string            `json:"explanation"`
	Variant     map[string]string `json:"variant,omitempty"`
	// Answer is the index of the choice that Explanation assumes to be correct. The page shows what
	// the run says, and package lesson verifies that the two agree. On a slider, Answer applies
	// only to the first setting.
	Answer int `json:"answer" yaml:"answer,omitempty"`
	// Config is the run before the learner acts, and Model is the default for the learner's
	// operations.
	Config sim.Config `json:"config" yaml:"-"`
	Model  sim.Model  `json:"model" yaml:"-"`
}

// A Check is a question that has its own run: the final question of a lesson, or its opening.
type Check struct {
	Question
	Setting
}

// A Drawback describes what a lesson's fix costs. ID names the measurement that shows it.
type Drawback struct {
	ID   string `json:"id"`
	Text string `json:"text"`
	// See follows Text, if the site has the lesson that it refers to.
	See *CrossReference `json:"see,omitempty"`
}

// A CrossReference is a sentence that links to a setting of another lesson. Lesson and Setting are
// IDs.
type CrossReference struct {
	Text    string `json:"text"`
	Lesson  string `json:"lesson"`
	Setting string `json:"setting"`
}

// A Trial ends a lesson with shell commands that the learner can try. The page only shows them.
type Trial struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// A Link points to the equivalent setting in another system.
type Link struct {
	System  string `json:"system"`
	Setting string `json:"setting"`
	URL     string `json:"url"`
}

// A Source says where the mechanism of a lesson comes from, and where hearsay implements it.
type Source struct {
	Paper Paper     `json:"paper"`
	Code  []Excerpt `json:"code,omitempty"`
}

// A Paper is a publication. Note says what it contributes to the lesson.
type Paper struct {
	Authors   string `json:"authors"`
	Title     string `json:"title"`
	Published string `json:"published"` // where and when
	URL       string `json:"url"`
	Note      string `json:"note"`
}

// An Excerpt is a function of hearsay. Note tells the learner what to look for in it.
type Excerpt struct {
	// Function is the directory of the package, the receiver's type if there is one, and the name,
	// joined by dots. An example is gossip/progress.Table.Stabilize.
	Function string `json:"function"`
	Note     string `json:"note"`
	// File and Text are filled in by `make engine`. They are empty in a lesson that was compiled
	// without the source tree.
	File string `json:"file,omitempty" yaml:"-"`
	Text string `json:"text,omitempty" yaml:"-"`
}

// Rules define a game of kind "break", in which the player tries to violate a guarantee. They say
// how many faults the player may inject, and of which kinds.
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

// A Node is a node on the map. It is named after its region, followed by a number if the region has
// several nodes.
type Node struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Region int    `json:"region"`
}
