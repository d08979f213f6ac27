// Package scenario reads and runs scenario files. A file describes the nodes, the network, the
// clients, the faults and the expected results. Start at Parse. REFERENCE.md lists all fields.
package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"hearsay/sim"
)

// A File is a parsed scenario. Each seed and each variant is a run.
type File struct {
	Name, Doc string
	Text      string // the source
	Seeds     Seeds
	// Variants has all combinations of vary, or one empty variant.
	Variants []Variant
	// Notes are warnings.
	Notes []*Error
	body  ast.Node
}

// Seeds are Count consecutive seeds.
type Seeds struct{ From, Count uint64 }

// A Variant is one combination of the values in vary.
type Variant []Setting

// A Setting is one value of a variant.
type Setting struct{ Name, Value string }

func (v Variant) String() string {
	var parts []string
	for _, s := range v {
		parts = append(parts, s.Name+"="+s.Value)
	}
	return strings.Join(parts, " ")
}

// Has reports whether v has these values, by name.
func (v Variant) Has(values map[string]string) bool {
	found := 0
	for _, s := range v {
		if want, asked := values[s.Name]; asked && want == s.Value {
			found++
		}
	}
	return found == len(values)
}

// A Case is one run of a scenario.
type Case struct {
	Config  sim.Config
	Variant Variant
	// Warmup is the time before the clients. Times of faults count from its end.
	Warmup  time.Duration
	Asserts []Assertion
	// People names the sessions of a script, and Model is the default of its steps.
	People []string
	Model  sim.Model
	// Stop may be nil. If it returns true, Judge ends early and its result is undefined.
	Stop func() bool
}

// Limits of a file.
const (
	MaxBytes    = 1 << 20
	maxVariants = 64
	maxSeeds    = 1_000_000
)

// Parse parses a scenario and checks every variant with its first seed. Errors are of type *Error.
func Parse(text []byte) (*File, error) {
	if len(text) > MaxBytes {
		return nil, &Error{1, 1, "the file is longer than 1 MiB"}
	}
	tree, err := parser.ParseBytes(text, 0)
	if err != nil {
		return nil, malformed(err)
	}
	if len(tree.Docs) != 1 || tree.Docs[0].Body == nil {
		return nil, &Error{1, 1, "want a YAML document with the fields of a scenario"}
	}
	f := &File{Text: string(text), body: tree.Docs[0].Body}
	src := &source{}
	f.head(src.object(f.body, ""))
	if src.err != nil {
		return nil, src.err
	}
	for _, v := range f.Variants {
		_, notes, err := f.read(v, f.Seeds.From)
		if err != nil {
			return nil, err
		}
		f.Notes = notes
	}
	return f, nil
}

func malformed(err error) *Error {
	var e yaml.Error
	if !errors.As(err, &e) || e.GetToken() == nil {
		return &Error{1, 1, err.Error()}
	}
	at := e.GetToken().Position
	return &Error{at.Line, at.Column, e.GetMessage()}
}

func (f *File) head(o *object) {
	if _, isPlan := o.fields["plan"]; isPlan {
		o.src.fail(o.node, "this file is a plan: run it with 'hearsay sim replay'")
	} else if !o.has("scenario") {
		o.src.fail(o.node, "a scenario starts with the line scenario: v1")
	}
	o.choice("scenario", "v1")
	f.Name, f.Doc = o.text("name"), strings.TrimSpace(o.text("doc"))
	seeds := o.in("seeds")
	f.Seeds = Seeds{uint64(seeds.number("from", 1, 0, 1<<62)), uint64(seeds.number("count", 1, 1, maxSeeds))}
	seeds.done()
	vary := o.in("vary")
	f.Variants = vary.variants()
	for _, key := range vary.keys {
		name := key.GetToken().Value
		if !strings.Contains(f.Text, "${"+name+"}") && !o.selectsBy(name) {
			o.src.fail(key, "vary lists %s, but the file never uses ${%s}", name, name)
		}
	}
}

// selectsBy reports whether a fault or a step of the file o has the variable in its when.
func (o *object) selectsBy(name string) bool {
	selects := func(path string, items []ast.Node) bool {
		for i, n := range items {
			if o.src.object(n, fmt.Sprintf("%s[%d]", path, i)).in("when").has(name) {
				return true
			}
		}
		return false
	}
	return selects("faults", o.list("faults")) || selects("script.steps", o.in("script").list("steps"))
}

func (o *object) variants() []Variant {
	all := []Variant{nil}
	for _, key := range o.keys {
		name := key.GetToken().Value
		var next []Variant
		for _, v := range all {
			for _, n := range o.list(name) {
				next = append(next, append(slices.Clone(v), Setting{name, o.src.text(n, o.at(name))}))
			}
		}
		if all = next; len(all) == 0 || len(all) > maxVariants {
			o.src.fail(key, "vary has %d combinations (up to %s), want 1 to %d", len(all), name, maxVariants)
			return []Variant{nil}
		}
	}
	return all
}

// Case returns the run of a variant with a seed. Errors are of type *Error.
func (f *File) Case(v Variant, seed uint64) (*Case, error) {
	c, _, err := f.read(v, seed)
	return c, err
}

func (f *File) read(v Variant, seed uint64) (*Case, []*Error, error) {
	src := &source{seed: seed, vary: map[string]string{}}
	for _, s := range v {
		src.vary[s.Name] = s.Value
	}
	c := src.object(f.body, "").run(v)
	if src.err != nil {
		return nil, nil, src.err
	}
	if err := c.Config.Validate(); err != nil {
		return nil, nil, &Error{1, 1, err.Error()}
	}
	return c, src.notes, nil
}

func (o *object) run(v Variant) *Case {
	for _, name := range [...]string{"scenario", "name", "doc", "seeds", "vary", "time", "topology", "network", "store", "workload", "script", "faults", "swarm", "assert", "lesson"} {
		o.ask(name)
	}
	o.done() // first, because a misspelt topology would cause other errors
	if o.text("name") == "" {
		o.src.fail(o.node, "a scenario needs a name")
	}
	c := &Case{Variant: v}
	c.Config.Seed = o.src.seed
	times := o.in("time")
	c.Warmup = times.duration("warmup", 5*time.Second)
	c.Config.For = c.Warmup + times.duration("run", 30*time.Second)
	c.Config.Settle = times.duration("settle", 30*time.Second)
	times.done()
	regions := o.in("topology").topology()
	if o.src.err != nil {
		return c
	}
	c.Config.Topology = build(regions)
	c.Config.Network, c.Config.Links = o.in("network").network(regions)
	o.in("store").store(&c.Config)
	switch {
	case !o.has("script"):
		c.Config.Workloads = o.workloads(regions)
	case o.has("workload"):
		o.src.fail(o.fields["script"], "the file has both script and workload, want one")
	default:
		o.in("script").script(c)
	}
	for i := range c.Config.Workloads {
		l := &c.Config.Workloads[i]
		l.Begin += c.Warmup
		if l.End > 0 {
			l.End += c.Warmup
		}
	}
	p := &planner{src: o.src, regions: regions, regionOf: c.Config.Topology.Home, names: c.Config.NodeIDs(), run: c.Config.For - c.Warmup}
	p.faults(o.list("faults"), v)
	p.swarm(o.in("swarm"), c)
	c.Config.Faults = p.afterWarmup(c.Warmup)
	c.Config.RareRepair = len(c.Config.Faults) == 0
	c.Asserts = p.asserts(o.list("assert"), c)
	return c
}
