package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestReadmeCommands runs each console session of the README beside a cluster like that of
// 'make dev'. Every command has to print the lines below it, but for the numbers.
func TestReadmeCommands(t *testing.T) {
	if testing.Short() {
		t.Skip("needs bash and curl")
	}
	text, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	c := startDev(t, 5, 2)
	here := []string{"bin/hearsay", process(t.Context(), t).Path, "curl ", "curl -sS --fail ", "--next ", "--next --fail "}
	for i, h := range c.nodes() {
		here = append(here, fmt.Sprintf("127.0.0.1:%d", 8701+i), h.APIAddr())
	}
	run := func(command, shown string) error {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", strings.NewReplacer(here...).Replace(command))
		cmd.Env = append(os.Environ(), asMain+"=1", "HEARSAY_API="+c.nodes()[0].APIAddr(), "HEARSAY_ADMIN="+c.page.url())
		out, err := cmd.CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", command, err, out)
		}
		for line := range strings.Lines(shown) {
			if line != "…\n" && !strings.Contains(number.ReplaceAllString(string(out), "0"), number.ReplaceAllString(line, "0")) {
				return fmt.Errorf("%s prints\n%swant %s", command, out, line)
			}
		}
		return nil
	}
	sessions := strings.Split(string(text), "\n```console\n")[1:]
	if len(sessions) == 0 {
		t.Fatal("the README has no console session")
	}
	get := []string{"kv", "key", "get", "hello", "-n", "notes", "--api"}
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	err = await(ctx, func() error { // on a busy machine a write may come before the read, or late
		for _, session := range sessions {
			session, _, _ = strings.Cut(session, "```\n")
			for _, step := range strings.Split("\n"+session, "\n$ ")[1:] {
				command := firstCommand.FindString(step)
				if strings.HasPrefix(command, "make ") {
					continue // it runs already
				}
				if err := run(command, strings.TrimPrefix(step[len(command):], "\n")); err != nil {
					return err
				}
			}
			// A person types slower than a write travels.
			newest := must(t, append(get, c.nodes()[0].APIAddr())...)
			must(t, append(get, c.nodes()[4].APIAddr(), "--wait", patience.String(), "--until", newest)...)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

var (
	// firstCommand matches a command, which goes on after && or a backslash.
	firstCommand = regexp.MustCompile(`^(?:.*(?:&&|\\)\n)*.*`)
	number       = regexp.MustCompile(`\d+(?:\.\d+)?`)
)
