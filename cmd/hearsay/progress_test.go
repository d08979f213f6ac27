package main

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node/testsupport/bubble"
)

// A log file gets no control characters, and nothing at all from a command that finishes quickly.
func TestProgressWithoutTerminal(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var stderr strings.Builder
		cmd := new(cobra.Command)
		cmd.SetErr(&stderr)
		bytes := newProgress(cmd, "restore", 8<<20, "bytes")
		keys := newProgress(cmd, "import", unknownTotal, "keys")
		for range 2 {
			_, _ = bytes.Write(make([]byte, 1<<20))
			keys.set(keys.done+10, "at notes/k")
			<-time.After(time.Second) // in virtual time
		}
		bytes.close()
		keys.close()
		if got, want := stderr.String(), "restore: 2 of 8 MiB\nimport: 20 keys (at notes/k)\n"; got != want {
			t.Errorf("standard error is %q, want %q", got, want)
		}
	})
}

func TestProgressThatWasShownEndsWithTheFullCount(t *testing.T) {
	for pause, want := range map[time.Duration]string{0: "", time.Second: "put: 1000 of 1504 keys\nput: 1504 of 1504 keys\n"} {
		bubble.Test(t, func(t *testing.T) {
			var stderr strings.Builder
			cmd := new(cobra.Command)
			cmd.SetErr(&stderr)
			p := newProgress(cmd, "put", 1504, "keys")
			<-time.After(pause) // in virtual time
			p.set(1000, "")
			p.set(1504, "")
			p.finish()
			if got := stderr.String(); got != want {
				t.Errorf("standard error is %q, want %q", got, want)
			}
		})
	}
}
