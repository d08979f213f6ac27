package main

import (
	"bufio"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/goccy/go-yaml"

	"hearsay/node/server/version"
)

// unitSetting returns the words of all lines of the systemd unit that set name.
func unitSetting(t *testing.T, name string) (words []string) {
	t.Helper()
	for line := range strings.Lines(readFile(t, "../../deploy/hearsay.service")) {
		if value, found := strings.CutPrefix(line, name+"="); found {
			words = append(words, strings.Fields(value)...)
		}
	}
	return words
}

// unitRestarts applies the rules of systemd.service(5) to the process of cmd, which has ended.
func unitRestarts(t *testing.T, cmd *exec.Cmd) bool {
	t.Helper()
	if got := unitSetting(t, "Restart"); !slices.Equal(got, []string{"on-failure"}) {
		t.Fatalf("the unit has Restart=%v, and this test knows only on-failure", got)
	}
	code := strconv.Itoa(cmd.ProcessState.ExitCode()) // -1 after a signal
	return !cmd.ProcessState.Success() && !slices.Contains(unitSetting(t, "RestartPreventExitStatus"), code)
}

// nodeOfUnit returns a command that runs a node with the environment of the systemd unit.
func nodeOfUnit(t *testing.T, flags ...string) *exec.Cmd {
	t.Helper()
	const port = "127.0.0.1:0"
	cmd := process(t.Context(), t, "node", "--cluster", "c", "--region", "r", "--data", t.TempDir(),
		"--api", port, "--peer", port, "--admin", port, "--monitor", port)
	cmd.Args = append(cmd.Args, flags...)
	cmd.Env = slices.Concat(cmd.Env, []string{"GOTRACEBACK="}, unitSetting(t, "Environment"))
	return cmd
}

func TestSystemdRestartsANodeThatHasCrashed(t *testing.T) {
	cmd := nodeOfUnit(t)
	log, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(log)
	lines.Scan()
	if err := cmd.Process.Signal(syscall.SIGABRT); err != nil { // Go then ends as after a panic
		t.Fatal(err)
	}
	crashed := false
	for lines.Scan() {
		crashed = crashed || strings.HasPrefix(lines.Text(), "SIGABRT")
	}
	if err := cmd.Wait(); !crashed || !unitRestarts(t, cmd) {
		t.Errorf("the node ends with %v, and has crashed: %t; want a crash that the unit restarts", err, crashed)
	}

	for name, why := range map[string]string{
		"LimitCORE":             "a core file has the node's keys",
		"StartLimitIntervalSec": "systemd otherwise gives up after five quick crashes",
	} {
		if got := unitSetting(t, name); !slices.Equal(got, []string{"0"}) {
			t.Errorf("the unit has %s=%v, want 0, because %s", name, got, why)
		}
	}
}

// A missing file has the same exit code as a certificate that is not valid yet, or has expired.
func TestSystemdRestartsANodeWhoseFilesHaveNotArrived(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	for _, flags := range [][]string{
		{"--tokens-file", missing},
		{"--tls-cert-file", missing, "--tls-key-file", missing, "--tls-ca-file", missing, "--cluster-key-file", missing},
	} {
		cmd := nodeOfUnit(t, flags...)
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), "no such file") || !unitRestarts(t, cmd) {
			t.Errorf("with %s, the node ends with %v and prints %q, want a failure that the unit restarts", flags[0], err, out)
		}
	}
}

// Podman refuses a tmpfs with an owner, and an image without a registry unless the machine has an
// alias for it. The image hearsay is built, and never pulled.
func TestComposeFileSuitsPodman(t *testing.T) {
	var compose struct {
		Services map[string]struct {
			Image string
			Tmpfs []string
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(t, "../../compose.yaml")), &compose); err != nil {
		t.Fatal(err)
	}
	owner := regexp.MustCompile(`\b[ug]id=`)
	for name, service := range compose.Services {
		if slices.ContainsFunc(service.Tmpfs, owner.MatchString) {
			t.Errorf("%s has the tmpfs %q, want neither uid nor gid", name, service.Tmpfs)
		}
		if service.Image != "${NODE_IMAGE:-hearsay}" && !strings.Contains(service.Image, "docker.io/") {
			t.Errorf("%s has the image %q, want its full name", name, service.Image)
		}
	}
	checkContains(t, readFile(t, "../../deploy/Dockerfile"), "ARG GO_IMAGE=docker.io/")
}

// The first process of a container exits with 2 after a crash, whatever GOTRACEBACK says.
func TestSweepRetriesAShardThatHasCrashed(t *testing.T) {
	var job struct {
		Spec struct {
			Policy struct {
				Rules []struct {
					Action string
					On     struct{ Values []int } `yaml:"onExitCodes"`
				}
			} `yaml:"podFailurePolicy"`
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(t, "../../deploy/sweep/job.yaml")), &job); err != nil {
		t.Fatal(err)
	}
	actions := map[int]string{}
	for _, rule := range job.Spec.Policy.Rules {
		for _, code := range rule.On.Values {
			actions[code] = rule.Action
		}
	}
	const crashed, invalidScenario = 2, 16
	if actions[crashed] != "" || actions[invalidScenario] != "FailJob" {
		t.Errorf("the actions by exit code are %v, want none for %d, and FailJob for %d", actions, crashed, invalidScenario)
	}
}

// The chart's appVersion is the default tag of the image.
func TestChartHasTheVersionOfTheProgram(t *testing.T) {
	chart := readFile(t, "../../deploy/helm/Chart.yaml")
	checkContains(t, chart, "\nversion: "+version.Number()+"\n", "\nappVersion: "+version.Number()+"\n")
}
