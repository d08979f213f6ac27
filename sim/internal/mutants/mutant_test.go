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
	violates string // the violated guarantee or invariant, or crash for a panic
	flags    string // of 'sim explore', which select the runs that can find it
	test     namedTest
	changes  []change
}

// A namedTest is an ordinary test that fails with a mutant. A mutant needs one if no seed finds it.
type namedTest struct {
	dir  string // of its package, relative to the root of the module
	name string // empty if the mutant has no such test
}

// A change replaces some lines of one function.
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
		m, err := parseMutant(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		m.name = strings.TrimSuffix(filepath.Base(path), ".diff")
		mutants = append(mutants, m)
	}
	return mutants, nil
}

// parseMutant parses a file such as the following. The lines profile and test are optional, and
// there may be several changes. "runs: calm" or "runs: churn" may replace the line profile.
//
//	says: A sentence about the mistake.
//	breaks: Durability
//	profile: adversarial
//	test: gossip/lease TestLease
//
//	@@ node/write.go
//	 a line of context
//	-a line that is removed
//	+a line that is added
func parseMutant(text string) (*mutant, error) {
	m := &mutant{flags: "--strategy relay"}
	head, diff, _ := strings.Cut(text, "\n\n")
	for line := range strings.Lines(head) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch name {
		case "says":
			m.message = value
		case "breaks":
			m.violates = value
		case "profile":
			m.flags += " --profile " + value
		case "runs":
			m.flags = "--" + value
		case "test":
			m.test.dir, m.test.name, _ = strings.Cut(value, " ")
			if m.test.name == "" {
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
		m.changes = append(m.changes, c)
	}
	if m.message == "" || m.violates == "" || m.changes[0].before == "" {
		return nil, errors.New("want says, breaks and a change")
	}
	return m, nil
}
