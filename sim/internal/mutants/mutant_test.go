package mutants_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A mutant is one file in bugs/: a plausible mistake.
type mutant struct {
	name     string // of the file, without its extension
	message  string // a sentence about the mistake
	violates string // the violated promise or invariant, or crash for a panic
	profile  string // under which it shows
	test     namedTest
	changes  []change
}

// A namedTest is an ordinary test that fails with a mutant. A mutant needs one if no seed finds it.
type namedTest struct {
	dir  string // of its package, relative to the root of the module
	name string // empty if the mutant has no such test
}

type change struct {
	file string // relative to the root of the module
	// before must occur exactly once in the file. after replaces it.
	before, after string
}

func readMutants() ([]*mutant, error) {
	paths, err := filepath.Glob("bugs/*.diff")
	if err != nil {
		return nil, err
	}
	var mutants []*mutant
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		b, err := parseMutant(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		b.name = strings.TrimSuffix(filepath.Base(path), ".diff")
		mutants = append(mutants, b)
	}
	return mutants, nil
}

// parseMutant parses a file: lines with says, breaks and perhaps profile and test, an empty line, and
// the changes. A change is a line with @@ and the file, then lines as in a diff.
func parseMutant(text string) (*mutant, error) {
	b := &mutant{profile: "fast"}
	head, diff, _ := strings.Cut(text, "\n\n")
	for line := range strings.Lines(head) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch name {
		case "says":
			b.message = value
		case "breaks":
			b.violates = value
		case "profile":
			b.profile = value
		case "test":
			if b.test.dir, b.test.name, _ = strings.Cut(value, " "); b.test.name == "" {
				return nil, fmt.Errorf("%q: want a directory and a test, for example gossip/lease TestLease", value)
			}
		default:
			return nil, fmt.Errorf("%q: want says and breaks, then an empty line", name)
		}
	}
	for part := range strings.SplitSeq(strings.TrimPrefix(diff, "@@ "), "\n@@ ") {
		file, lines, _ := strings.Cut(part, "\n")
		c := change{file: file}
		for line := range strings.Lines(strings.TrimSuffix(lines, "\n") + "\n") {
			switch line[0] {
			case '-':
				c.before += line[1:]
			case '+':
				c.after += line[1:]
			case ' ':
				c.before += line[1:]
				c.after += line[1:]
			default:
				return nil, fmt.Errorf("%q: want a line that begins with -, + or a space", line)
			}
		}
		b.changes = append(b.changes, c)
	}
	if b.message == "" || b.violates == "" || b.changes[0].before == "" {
		return nil, errors.New("want says, breaks and a change")
	}
	return b, nil
}
