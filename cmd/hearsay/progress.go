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

	bar *progressbar.ProgressBar // nil unless standard error is a terminal
	out io.Writer

	// Without a bar, these describe the latest line.
	printedAt  time.Time // the start, until there is one
	unfinished bool      // it shows less than the total
}

// newProgress starts a progress display. The caller must close it before printing anything else.
func newProgress(cmd *cobra.Command, label string, total int64, unit string) *progress {
	p := &progress{label: label, unit: unit, total: total, out: cmd.ErrOrStderr(), printedAt: time.Now()}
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
	// A caller that counts seconds reports once a second, so the limit would drop some lines.
	if p.unit == "seconds" || time.Since(p.printedAt) >= time.Second {
		p.printLine(detail)
	}
}

func (p *progress) printLine(detail string) {
	p.printedAt = time.Now()
	p.unfinished = p.done < p.total
	done, total, unit := p.done, p.total, p.unit
	if unit == "bytes" {
		done /= mebibyte
		total /= mebibyte
		unit = "MiB"
	}
	if p.total == unknownTotal {
		fmt.Fprintf(p.out, "%s: %d %s%s\n", p.label, done, unit, detail)
	} else {
		fmt.Fprintf(p.out, "%s: %d of %d %s%s\n", p.label, done, total, unit, detail)
	}
}

// finish prints the full count if the latest line shows less. A command that prints no result would
// otherwise seem to have stopped there.
func (p *progress) finish() {
	if p.unfinished {
		p.done = p.total
		p.printLine("")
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
