package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"hearsay/sim/stage"
)

func TestLessonCommandReplays(t *testing.T) {
	out := must(t, "sim", "lesson", "sandbox", "--seed", "5", "--setting", "causal", "--output", "json",
		"--do", `{"do":"put","at":50.25,"node":1,"key":"k","value":"it's $(exit) \\"}`, "--do", `{"do":"net.cut","at":0,"node":1,"to":0}`)
	var r stage.Recording
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatal(err)
	}
	words, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+r.Commands.Native).Output()
	if err != nil {
		t.Fatal(err)
	}
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	again := append(strings.Split(strings.TrimSpace(string(words)), "\n")[1:], "--plan", plan)
	for _, args := range [][]string{again, {"sim", "replay", plan}} {
		if out := must(t, args...); !strings.Contains(out, r.Digest) {
			t.Errorf("%v prints\n%swant digest %s", args, out, r.Digest)
		}
	}
}

// The profile hides the write for 30 s or more, so the stale read does not depend on a race.
func TestLessonOnRealNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a lesson in real time")
	}
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	must(t, "sim", "lesson", "the-login-test", "--plan", plan, "--do", `{"do":"get","at":1500,"node":2,"key":"account"}`)
	out, err := process(t.Context(), t, "chaos", "run", plan).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "Ann: get account at ap-northeast-1") || regexp.MustCompile(`get account .*"active"`).Match(out) {
		t.Errorf("chaos run: %v\n%swant the learner's read, and no read of the account", err, out)
	}
}
