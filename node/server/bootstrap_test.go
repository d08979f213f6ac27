package server

import (
	"os"
	"path/filepath"
	"testing"
)

// All nodes bootstrap the cluster together on empty disks. If one of them has run before, none
// does, because a cluster may exist.
func TestBootstrapTogether(t *testing.T) {
	dir := t.TempDir()
	nodes := func() []Config {
		configs := make([]Config, 3)
		for i, name := range []string{"a", "b", "c"} {
			configs[i] = Config{Name: name, Dir: filepath.Join(dir, name)}
		}
		if err := BootstrapTogether(configs); err != nil {
			t.Fatal(err)
		}
		return configs
	}
	for _, c := range nodes() {
		d, err := openDirectory(c.Dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := d.close(); err != nil {
			t.Fatal(err)
		}
		own := 0
		for _, m := range c.Node.InitialMembers {
			if m.Node == d.id && m.Name == c.Name {
				own++
			}
		}
		if !c.Node.Bootstrap {
			t.Errorf("%s does not bootstrap", c.Name)
		}
		if len(c.Node.InitialMembers) != 3 || own != 1 {
			t.Errorf("%s has the members %v, want all three nodes", c.Name, c.Node.InitialMembers)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "b", "store"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range nodes() {
		if c.Node.Bootstrap {
			t.Errorf("%s bootstraps a second cluster, although b may belong to one", c.Name)
		}
	}
}
