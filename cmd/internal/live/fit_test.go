package live

import (
	"fmt"
	"strings"
	"testing"
)

// nodesNamed returns nodes with the default settings. Each is in the region before the dash in its
// name.
func nodesNamed(t *testing.T, names string) (nodes []Node) {
	t.Helper()
	for name := range strings.FieldsSeq(names) {
		region, _, _ := strings.Cut(name, "-")
		nodes = append(nodes, Node{Name: name, Region: region, API: name, settings: settingsIn(caseOf(t, "").Config)})
	}
	return nodes
}

func TestFit(t *testing.T) {
	for _, tt := range []struct{ name, cluster, regions, want string }{
		{"regions in another order", "nyc-1 lon-1 fra-1", "fra, lon, nyc", "[fra-1 lon-1 nyc-1] []"},
		{"nodes in another order", "fra-2 fra-1", "{id: fra, nodes: 2}", "[fra-1 fra-2] []"},
		{"other regions by size", "a-1 b-2 b-1", "{id: fra, nodes: 2}, nyc", "[b-1 b-2 a-1] [b plays fra a plays nyc]"},
		{"a namesake is kept for its role", "nyc-1 a-1", "fra, nyc", "[a-1 nyc-1] [a plays fra]"},
		{"nodes numbered from 0", "fra-0 fra-1", "{id: fra, nodes: 2}", "[fra-1 fra-0] [fra-0 plays fra-2]"},
		{"namesakes of other sizes", "fra-1 nyc-1 nyc-2", "{id: fra, nodes: 2}, nyc", "has 2 regions of 1, 2 nodes (fra, nyc)"},
		{"a spare region", "fra-1 nyc-1 lon-1", "fra, nyc", "needs exactly 2 regions of 1, 1 nodes"},
		{"a spare node", "a-1 a-2 b-1", "fra, nyc", "needs exactly 2 regions of 1, 1 nodes"},
		{"a missing region", "fra-1", "fra, nyc", "needs exactly 2 regions of 1, 1 nodes"},
	} {
		c := &Cluster{Nodes: nodesNamed(t, tt.cluster)}
		roles, err := c.Fit(caseOf(t, "topology: {regions: ["+tt.regions+"]}").Config)
		got := fmt.Sprint(c.names(), roles)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
