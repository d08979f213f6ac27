package main

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"testing"

	"hearsay/node/testsupport/testenv"
)

// One reachable call of reflect's Method or MethodByName, as in text/template, makes the linker
// keep every exported method. That adds over a tenth to the program.
func TestLinkerRemovesUnusedMethods(t *testing.T) {
	testenv.LongOnly(t, "links the program")
	if err := testenv.TrackSource("."); err != nil {
		t.Fatal(err)
	}
	link := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w -dumpdep", "-o", filepath.Join(t.TempDir(), "hearsay"), ".")
	out, err := link.CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("-> main.main\n")) {
		t.Fatalf("the linker has not listed its dependencies: %v\n%.1000s", err, out)
	}
	for line := range bytes.Lines(out) {
		if bytes.Contains(line, []byte("<ReflectMethod>")) {
			t.Fatalf("a method may be called by its name: %s", line)
		}
	}
}
