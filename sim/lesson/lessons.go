// Package lesson contains the lessons, sandboxes and games of the web UI. Each is a scenario file
// with a script and explanatory texts. All compiles them into the types of package stage, so that
// the browser does not need a YAML parser.
package lesson

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"hearsay/sim/plan"
	"hearsay/sim/scenario"
	"hearsay/sim/stage"
)

// files has a directory for each chapter. The course takes directories and files in the order of
// their names.
//
//go:embed */[0-9][0-9]-*.yaml
var files embed.FS

// A Lesson is a compiled lesson, together with the scenario that it was compiled from.
type Lesson struct {
	stage.Lesson
	file *scenario.File
}

// All returns the lessons in the order of the course. An error means that an embedded file is
// invalid.
func All() ([]*Lesson, error) {
	names, err := fs.Glob(files, "*/*.yaml")
	if err != nil {
		return nil, err
	}
	all := make([]*Lesson, len(names))
	for i, name := range names {
		if all[i], err = compile(name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all[i].Chapter = path.Dir(name)
	}
	return all, nil
}

func compile(name string) (*Lesson, error) {
	text, err := files.ReadFile(name)
	if err != nil {
		return nil, err
	}
	l := &Lesson{}
	if l.file, err = scenario.Parse(text); err != nil {
		return nil, err
	}
	var rest struct {
		Topology struct{ Regions []stage.Region }
		Lesson   ast.Node
	}
	if err := yaml.Unmarshal(text, &rest); err != nil {
		return nil, err
	}
	if err := yaml.NodeToValue(rest.Lesson, &l.Lesson, yaml.Strict()); err != nil {
		return nil, err
	}
	l.ID, l.Story, l.Regions = l.file.Name, l.file.Doc, rest.Topology.Regions
	if l.Opening != nil {
		if err := l.addScene(&l.Opening.Setting); err != nil {
			return nil, err
		}
	}
	for i := range l.Settings {
		if err := l.addScene(&l.Settings[i]); err != nil {
			return nil, err
		}
	}
	if l.Check != nil {
		return l, l.addScene(&l.Check.Setting)
	}
	return l, nil
}

func (l *Lesson) addScene(s *stage.Setting) error {
	c, err := l.file.CaseWith(s.Variant, 1)
	if err != nil {
		return err
	}
	cfg := c.Config
	s.Scene = stage.NewScene(&cfg, c.Model)
	l.People, l.Network, l.Nodes = c.People, cfg.Network, nil
	for i, id := range cfg.NodeIDs() {
		region := cfg.Topology.Home[i]
		name := l.Regions[region].Name
		if len(cfg.Topology.Machines(region)) > 1 {
			name += " " + strings.TrimPrefix(id, l.Regions[region].ID+"-")
		}
		l.Nodes = append(l.Nodes, stage.Node{ID: id, Name: name, Region: region})
	}
	for _, a := range cfg.Script {
		if a.Operation.IsWrite() && !slices.Contains(l.Keys, a.Key) {
			l.Keys = append(l.Keys, a.Key)
		}
	}
	return nil
}

// Plan returns the run of q as a plan, which `hearsay sim replay` and `hearsay chaos run` accept. It
// returns an error if q is invalid.
func (l *Lesson) Plan(q stage.Request) (*plan.Plan, error) {
	s, err := l.Setting(q)
	if err != nil {
		return nil, err
	}
	cfg, err := l.Config(s, q)
	if err != nil {
		return nil, err
	}
	p := plan.New(cfg, plan.Source{Scenario: l.file.Text})
	p.Variant = s.Variant
	return p, nil
}
