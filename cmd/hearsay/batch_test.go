package main

import (
	"strings"
	"testing"
)

func TestBoundTooShortForBatches(t *testing.T) {
	r := hearsay(t, "dev", "--propagation", "batched", "--propagation-bound", "3s")
	if r.code != exitUsage || !strings.Contains(r.stderr, "at least 4s") {
		t.Errorf("got %+v, want a usage error that names the least bound", r)
	}
}
