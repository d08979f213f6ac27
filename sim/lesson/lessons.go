// Package lesson contains the lessons, sandboxes and games of the web UI, and compiles those that
// lecturers write. Each is a scenario file with a script and explanatory texts. Compile converts it
// to the types of package play, so that the browser does not need a YAML parser.
// docs/lesson-format.md describes the format.
package lesson

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"

	"hearsay/sim/lesson/play"
	"hearsay/sim/scenario"
)

// chapters lists the directories of the course in its order.
var chapters = []string{"anomalies", "mechanisms", "conflicts", "quorums", "practice", "appendix"}

// files has a directory for each chapter, whose lessons are in the order of their names.
//
//go:embed */[0-9][0-9]-*.yaml
var files embed.FS

// Template is a lesson to start from, with comments that explain each part.
//
//go:embed template.yaml
var Template string

// A Lesson is a compiled lesson, together with the scenario that it was compiled from. A list of
// lessons in JSON is the file lessons.json of the web UI.
type Lesson struct {
	play.Lesson
	// YAML is the text of a lesson that is not built in. The web UI offers it for download, because
	// the commands that repeat a run need the file.
	YAML string `json:"yaml,omitempty"`

	file   *scenario.File
	source *source
}

// All returns the built-in lessons in the order of the course. An error means that an embedded file
// is invalid.
func All() ([]*Lesson, error) {
	names, err := fs.Glob(files, "*/*.yaml")
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(names, func(a, b string) int {
		return slices.Index(chapters, path.Dir(a)) - slices.Index(chapters, path.Dir(b))
	})
	all := make([]*Lesson, len(names))
	for i, name := range names {
		text, err := files.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if all[i], err = compile(name, text); err != nil {
			return nil, err
		}
		all[i].Chapter = path.Dir(name)
	}
	return all, nil
}

// Text returns the text of the lesson's file.
func (l *Lesson) Text() string { return l.file.Text }

// Encode returns the file lessons.json for the given lessons. Only `make engine` has hearsay's
// source code, so Encode takes the functions that the lessons quote from course, which is the
// lessons.json that `make engine` has written. An error names the line of a function that the
// course does not quote.
func Encode(lessons []*Lesson, course []byte) ([]byte, error) {
	var builtIn []struct{ Source play.Source }
	if err := json.Unmarshal(course, &builtIn); err != nil {
		return nil, fmt.Errorf("read the built-in lessons: %w", err)
	}
	excerpts := map[string]play.Excerpt{}
	for _, l := range builtIn {
		for _, e := range l.Source.Code {
			excerpts[e.Function] = e
		}
	}

	var errs []error
	for _, l := range lessons {
		if l.Source == nil {
			continue
		}
		c := &checker{source: l.source}
		for i := range l.Source.Code {
			e := &l.Source.Code[i]
			if c.oneOf(fmt.Sprintf("lesson.source.code[%d].function", i), e.Function, slices.Sorted(maps.Keys(excerpts))) {
				quoted := excerpts[e.Function]
				e.File = quoted.File
				e.Text = quoted.Text
			}
		}
		errs = append(errs, c.err())
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return json.Marshal(lessons)
}

// Plan returns the run of q as a plan, which `hearsay sim run` and `hearsay chaos run` accept. It
// returns an error if q is invalid.
func (l *Lesson) Plan(q play.Request) (*scenario.Plan, error) {
	s, err := l.Setting(q)
	if err != nil {
		return nil, err
	}
	cfg, err := l.Config(s, q)
	if err != nil {
		return nil, err
	}
	p := scenario.NewPlan(cfg, l.file.Text, nil)
	p.Variant = s.Variant
	return p, nil
}
