package lesson

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"hearsay/sim/scenario"
	"hearsay/sim/yamlfile"
)

// A source is the syntax tree of a lesson's file. It finds the fields of the file by paths such as
// lesson.settings[0].answer.
type source struct {
	name   string
	root   yamlfile.Field
	fields map[string]yamlfile.Field
}

func parseSource(name string, text []byte) (*source, error) {
	root, err := yamlfile.Parse(text, scenario.MaxBytes)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", name, err)
	}
	s := &source{name: name, root: root, fields: map[string]yamlfile.Field{}}
	s.index(root)
	return s, nil
}

func (s *source) index(parent yamlfile.Field) {
	for _, f := range parent.Children() {
		s.fields[f.Path] = f
		s.index(f)
	}
}

// A checker collects the mistakes in a file.
type checker struct {
	*source
	mistakes []*yamlfile.Error
}

// has reports whether the file has a field at path.
func (c *checker) has(path string) bool { return c.fields[path].Value != nil }

// reject reports a mistake with a message that begins with path. If the file lacks that field, the
// position is that of the closest field around it.
func (c *checker) reject(path, format string, args ...any) {
	if len(c.mistakes) >= yamlfile.MaxErrors {
		return
	}
	closest := path
	for closest != "" && !c.has(closest) {
		closest = closest[:max(strings.LastIndexAny(closest, ".["), 0)]
	}
	e := c.fields[closest].Errorf("%s %s", path, fmt.Sprintf(format, args...))
	if !slices.ContainsFunc(c.mistakes, func(old *yamlfile.Error) bool { return *old == *e }) {
		c.mistakes = append(c.mistakes, e)
	}
}

// oneOf reports a mistake unless the value of the field at path is among known.
func (c *checker) oneOf(path, value string, known []string) bool {
	if !slices.Contains(known, value) {
		c.reject(path, "is %q%s", value, yamlfile.Suggest(value, known))
		return false
	}
	return true
}

// allOf is like oneOf, for each item of a list.
func (c *checker) allOf(path string, values, known []string) {
	for i, value := range values {
		c.oneOf(fmt.Sprintf("%s[%d]", path, i), value, known)
	}
}

// err returns the mistakes in the order of their lines, or nil if there are none.
func (c *checker) err() error {
	slices.SortStableFunc(c.mistakes, func(a, b *yamlfile.Error) int { return cmp.Compare(a.Line, b.Line) })
	var all []error
	for _, e := range c.mistakes {
		all = append(all, fmt.Errorf("%s:%w", c.name, e))
	}
	return errors.Join(all...)
}

// decode stores the field at path in the variable to which target points.
func (c *checker) decode(path string, target any) {
	d := yamlfile.Decoder{RequireValues: true}
	d.Decode(c.fields[path], target)
	c.mistakes = append(c.mistakes, d.Errors...)
}
