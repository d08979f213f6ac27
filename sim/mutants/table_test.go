package mutants_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

const head = `# Planted bugs

Planted bugs test the simulator (mutation testing). Each file in [bugs](bugs) has a sentence and a small diff.
` + "`hearsay sim explore`" + ` must find every bug within 200 seeds and report the violation that the file names. The same seed must pass without the bug.

    go test ./sim/mutants                                        # as in CI: the seeds below
    go test ./sim/mutants -update -timeout 1h                    # find and shrink all bugs, and write this page
    go test ./sim/mutants -update -run /bugs/two-holder-sets     # a single bug

The bugs are never in the source. ` + "`go build -overlay`" + ` adds them to a test build ([overlay_test.go](overlay_test.go)).
If you change a line that a bug changes, a test fails until you update the diff. To plant a bug, add a file and run the second command.
A bug of a profile names that in a line such as "profile: adversarial".

*Seeds* is the number of seeds until the failure. *Faults*, *operations* and *nodes* describe the shrunk failure.
*Runs* and *seconds* (of one core) are the effort to shrink it.

`

const columns = `| bug | mistake | violates | seeds | faults | operations | nodes | runs | seconds |
|---|---|---|--:|--:|--:|--:|--:|--:|
`

const row = "| [%s](bugs/%s.diff) | %s | %s | %d | %d | %d | %d | %d | %d |\n"

func writeTable(mutants []*mutant, known map[string]detection) error {
	var out strings.Builder
	out.WriteString(head)
	m := medians(known)
	fmt.Fprintf(&out, "Medians: faults %d, operations %d, nodes %d, runs %d, seconds %d.\n\n",
		m.faults, m.operations, m.machines, m.shrinkRuns, m.seconds)
	out.WriteString(columns)
	for _, b := range mutants {
		if f, ok := known[b.name]; ok {
			fmt.Fprintf(&out, row, b.name, b.name, b.message, b.violates, f.seed, f.faults, f.operations, f.machines, f.shrinkRuns, f.seconds)
		}
	}
	return os.WriteFile("README.md", []byte(out.String()), 0o644)
}

func medians(known map[string]detection) detection {
	of := func(figure func(detection) int) int {
		var all []int
		for _, f := range known {
			all = append(all, figure(f))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	return detection{
		faults:     of(func(f detection) int { return f.faults }),
		operations: of(func(f detection) int { return f.operations }),
		machines:   of(func(f detection) int { return f.machines }),
		shrinkRuns: of(func(f detection) int { return f.shrinkRuns }),
		seconds:    of(func(f detection) int { return f.seconds }),
	}
}

func readTable() (map[string]detection, error) {
	known := map[string]detection{}
	text, err := os.ReadFile("README.md")
	if errors.Is(err, fs.ErrNotExist) {
		return known, nil
	}
	for line := range strings.Lines(string(text)) {
		name, rest, ok := strings.Cut(strings.TrimPrefix(line, "| ["), "](")
		if !ok || !strings.HasPrefix(line, "| [") {
			continue
		}
		cells := strings.Split(rest, " | ")
		var f detection
		if _, err := fmt.Sscan(strings.Join(cells[3:], " "), &f.seed, &f.faults, &f.operations, &f.machines, &f.shrinkRuns, &f.seconds); err != nil {
			return nil, fmt.Errorf("README.md: %s: %w", name, err)
		}
		known[name] = f
	}
	return known, err
}
