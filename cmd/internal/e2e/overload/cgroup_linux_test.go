package overload

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const cgroupRoot = "/sys/fs/cgroup"

// A cgroup limits and measures the memory of the processes in it.
type cgroup struct {
	dir string
	v1  bool
}

// newCgroup creates a cgroup with a limit in bytes and without swap, and removes it when the test
// ends.
func newCgroup(t *testing.T, limit int) cgroup {
	// Version 2 has no limits below a cgroup with processes, so only version 1 can nest in the
	// test's own.
	name := fmt.Sprint("hearsay-overload-", os.Getpid())
	g := cgroup{dir: filepath.Join(cgroupRoot, name)}
	own := regexp.MustCompile(`:memory:(.*)`).FindStringSubmatch(readFile(t, "/proc/self/cgroup"))
	if own != nil {
		g = cgroup{dir: filepath.Join(cgroupRoot, "memory", own[1], name), v1: true}
	}
	if err := os.Mkdir(g.dir, 0o755); err != nil {
		t.Fatalf("\ncannot run: %v; run the test as root, on a machine where %s is writable", err, cgroupRoot)
	}
	t.Cleanup(func() { check(t, os.Remove(g.dir)) })

	set := func(file string, value int) {
		if err := os.WriteFile(g.path(file), []byte(strconv.Itoa(value)), 0o644); err != nil {
			t.Fatalf("%v; enable the memory controller for the children of %s", err, filepath.Dir(g.dir))
		}
	}
	if g.v1 {
		set("memory.limit_in_bytes", limit)
		set("memory.swappiness", 0)
		// Version 1 counts socket buffers only if they have a limit. This one is too high to help
		// the node.
		set("memory.kmem.tcp.limit_in_bytes", 2*limit)
		return g
	}
	set("memory.max", limit)
	if _, err := os.Stat(g.path("memory.swap.max")); err == nil {
		set("memory.swap.max", 0)
	}
	return g
}

func (g cgroup) path(file string) string { return filepath.Join(g.dir, file) }

// usage returns the bytes that the kernel cannot reclaim, so it leaves out the page cache.
func (g cgroup) usage(t *testing.T) (anonymous, sockets int) {
	stat := readFile(t, g.path("memory.stat"))
	if !g.v1 {
		return number(t, stat, "anon"), number(t, stat, "sock")
	}
	sockets, err := strconv.Atoi(strings.TrimSpace(readFile(t, g.path("memory.kmem.tcp.usage_in_bytes"))))
	check(t, err)
	return number(t, stat, "rss"), sockets
}

// number returns the value of name in a text with lines such as "anon 4096" or `streams{node="a"}
// 2`.
func number(t *testing.T, text, name string) int {
	t.Helper()
	found := regexp.MustCompile(`(?m)^` + name + `(?:\{.*\})? (\d+)$`).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("no %s in %.200q", name, text)
	}
	n, err := strconv.Atoi(found[1])
	check(t, err)
	return n
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	return string(data)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
