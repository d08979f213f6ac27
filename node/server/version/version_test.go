package version

import (
	"runtime/debug"
	"testing"
)

func TestCommitOf(t *testing.T) {
	revision := debug.BuildSetting{Key: "vcs.revision", Value: "4d01e9b5c04f99ace9088cdae01131bdb8c3b261"}
	for want, settings := range map[string][]debug.BuildSetting{
		"unknown":        {{Key: "GOOS", Value: "linux"}},
		"4d01e9b5":       {revision, {Key: "vcs.modified", Value: "false"}},
		"4d01e9b5.dirty": {revision, {Key: "vcs.modified", Value: "true"}},
	} {
		if got := commitOf(settings); got != want {
			t.Errorf("commitOf(%v) = %q, want %q", settings, got, want)
		}
	}
}
