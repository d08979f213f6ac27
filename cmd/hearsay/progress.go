package main

import (
	"fmt"
	"io"
	"time"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"hearsay/cmd/internal/operate"
)

// unknownTotal is the value of progress.total if the amount of work is not known in advance.
const unknownTotal = -1

const (
	barWidth  = 20                     // characters
	barRedraw = 100 * time.Millisecond // minimum time between two updates of a bar that counts bytes
)

// A progress shows how far a long command has come, on standard error. On a terminal it is a bar,
// which disappears at the end. Elsewhere it is a plain line at most once a second.
type progress struct {
	label string
	unit  string // "bytes", "seconds", or another plural noun such as "keys"
	total int64
	done  int64

	bar  *progressbar.ProgressBar // nil unless standard error is a terminal
	out  io.Writer
	tick func(format string, args ...any)
}

// newProgress starts a progress display. The caller must close it before printing anything else.
func newProgress(cmd *cobra.Command, label string, total int64, unit string) *progress {
	p := &progress{label: label, unit: unit, total: total, out: cmd.ErrOrStderr(), tick: newTicker(cmd)}
	if total != 0 && isTerminal(cmd.ErrOrStderr()) {
		var throttle time.Duration // only these advance often enough to need throttling
		if unit == "bytes" || unit == "runs" {
			throttle = barRedraw
		}
		p.bar = progressbar.NewOptions64(total,
			progressbar.OptionSetWriter(unescaped(cmd.ErrOrStderr())),
			progressbar.OptionSetDescription(string(escape([]byte(label)))),
			progressbar.OptionSetWidth(barWidth),
			progressbar.OptionShowBytes(unit == "bytes"),
			progressbar.OptionUseIECUnits(true),
			progressbar.OptionShowCount(),
			progressbar.OptionThrottle(throttle),
			progressbar.OptionSetSpinnerChangeInterval(0), // the spinner moves with the work, not with a timer
			progressbar.OptionClearOnFinish(),
		)
	}
	return p
}

// set updates the display to show that the given number of units is complete. If detail is not
// empty, it is shown too.
func (p *progress) set(done int64, detail string) {
	p.done = done
	if detail != "" {
		detail = " (" + detail + ")"
	}
	if p.bar != nil {
		if detail != "" {
			p.bar.Describe(string(escape([]byte(p.label + detail))))
		}
		_ = p.bar.Set64(done) // a broken display must not fail the command
		return
	}
	total := p.total
	unit := p.unit
	if unit == "seconds" { // the caller reports once a second, so p.tick would drop some lines
		fmt.Fprintf(p.out, "%s: %d of %d %s%s\n", p.label, done, total, unit, detail)
		return
	}
	if unit == "bytes" {
		done /= mebibyte
		total /= mebibyte
		unit = "MiB"
	}
	if p.total == unknownTotal {
		p.tick("%s: %d %s%s", p.label, done, unit, detail)
	} else {
		p.tick("%s: %d of %d %s%s", p.label, done, total, unit, detail)
	}
}

// Write advances the progress by len(b) bytes, and discards b.
func (p *progress) Write(b []byte) (int, error) {
	p.set(p.done+int64(len(b)), "")
	return len(b), nil
}

func (p *progress) close() {
	if p.bar != nil {
		_ = p.bar.Clear()
	}
}

// newRetry returns an operate.Retry that keeps trying for the duration wait, and meanwhile prints
// why the attempts fail.
func newRetry(cmd *cobra.Command, wait time.Duration) operate.Retry {
	tick := newTicker(cmd)
	return operate.Retry{Wait: wait, Progress: func(err error) { tick("waiting: %v", err) }}
}
