package chaos_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"hearsay/node/fault"
	"hearsay/node/server/chaos"
)

var update = flag.Bool("update", false, "regenerate the tables of faults")

// TestReference checks the tables of faults against package fault and against Supports.
func TestReference(t *testing.T) {
	checkTable(t, "../../../docs/faults.md", referenceTable(false))
	checkTable(t, "../../../sim/DESIGN.md", referenceTable(true))
}

func checkTable(t *testing.T, path, table string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	aroundTable := regexp.MustCompile(`(?s)^(.*<!-- The table is generated.*?-->\n).*(<!-- End of the table -->.*)$`)
	parts := aroundTable.FindStringSubmatch(string(text))
	if parts == nil {
		t.Fatalf("%s lacks the comments that enclose the table", path)
	}
	before, after := parts[1], parts[2]
	want := before + "\n" + table + "\n" + after
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(text) != want {
		t.Errorf("%s is out of date; run go test ./node/server/chaos -run TestReference -update", path)
	}
}

// referenceTable lists either the internal faults or all others.
func referenceTable(internal bool) string {
	targets := map[fault.Target]string{fault.Nodes: "nodes", fault.Links: "links", fault.NodesBy: "nodes, by", fault.Groups: "groups"}
	var table strings.Builder
	table.WriteString("| Fault | Effect | Target | Parameters | Real nodes |\n|---|---|---|---|---|\n")
	for _, spec := range fault.Specs() {
		if spec.Kind().Internal != internal {
			continue
		}
		var params []string
		for _, p := range fault.Params(spec) {
			values := p.Range() + ", default " + p.Unit.Format(p.Default)
			switch {
			case p.Unit == fault.UnitBool:
				values = "default false"
			case p.Required:
				values = p.Range() + ", required"
			}
			params = append(params, fmt.Sprintf("`%s`: %s (%s)", p.Name, p.Help, values))
		}
		kind := spec.Kind()
		fmt.Fprintf(&table, "| `%s` | %s | %s | %s | %s |\n",
			kind.Name, kind.Summary, targets[kind.Target], strings.Join(params, "<br>"), onRealNodes(spec))
	}
	return table.String()
}

func onRealNodes(spec fault.Spec) string {
	switch {
	case chaos.Supports(spec) == nil:
		return "yes"
	case fault.Is[fault.NetReset](spec):
		return "with [real faults](#real-faults-on-containers)"
	case spec.Kind().IsClient():
		return "with a [command](chaos.md#faults-between-the-application-and-the-nodes)"
	}
	return "no"
}
