package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/server/record"
	"hearsay/sim/scenario"
	"hearsay/sim/trace"
)

func newClusterRecord() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "record DIR COPY",
		Short: "Save the recording of a node, also without its values",
		Long: `Save what 'hearsay node --record DIR' has recorded, before the node overwrites it. Run it on the
node's machine. The node may keep running. 'hearsay sim replay COPY' runs it again.

DIR/previous has the last start that ended cleanly. After a panic, a failed step or a kill, the next
start moves the recording to DIR/crashed. A crash within 2 minutes of a start does not replace that
one: it goes to DIR/crashed-again.`,
		Example: "  hearsay cluster record /var/lib/hearsay/recording incident --without-values",
	}
	redact := cmd.Flags().Bool("without-values", false, "put zeros in place of values and metadata; keys and lengths stay")
	cmd.RunE = func(cmd *cobra.Command, dirs []string) error {
		segments, err := record.Save(dirs[0], dirs[1], *redact)
		if err != nil {
			return fmt.Errorf("save the recording: %w", err)
		}
		return printResult(cmd, savedRecording{dirs[1], segments})
	}
	return cmd
}

type savedRecording struct {
	Dir      string `json:"directory"`
	Segments int    `json:"segments"`
}

func (s savedRecording) String() string {
	return plural(s.Segments, "segment") + " saved; to replay: hearsay sim replay " + quoted(s.Dir)
}

// A recordedRun is the result of a replay that did not differ.
type recordedRun struct {
	Steps  uint64 `json:"steps"`
	Unread int    `json:"unread_bytes,omitempty"`
}

func (r recordedRun) String() string {
	text := plural(r.Steps, "step") + " replayed: the same messages, replies and read views"
	if r.Unread > 0 {
		text += "\nnot replayed: " + plural(r.Unread, "byte") + " at the end, where a record is not whole"
	}
	return text
}

// replayRecording runs the node of a recording again. With about, it prints the steps.
func replayRecording(cmd *cobra.Command, dir string, about []string) (err error) {
	var keys []string
	for _, text := range about {
		key, ok := strings.CutPrefix(text, "key:")
		if !ok && text != "all" {
			return usageError("--trace %s: want all or key:NAME for a recording", text)
		}
		if ok {
			keys = append(keys, key)
		}
	}
	work, err := os.MkdirTemp("", "hearsay-replay-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	var failed error
	see := func(m record.Moment) {
		if where, what, selected := describeMoment(m, keys); selected {
			failed = errors.Join(failed, printResult(cmd, trace.Line{Number: m.Step, At: m.Now.Mono, Where: where, What: what}))
		}
	}
	if about == nil {
		see = nil
		fmt.Fprintln(cmd.ErrOrStderr(), "To see the steps, add --trace all or --trace key:NAME.")
	}
	steps, unread, err := record.Replay(dir, work, see)
	switch {
	case errors.Is(err, record.ErrDiffers):
		return simError(scenario.Nondeterministic, "%w; a change of the code can be the reason", err)
	case err != nil, failed != nil:
		return errors.Join(err, failed)
	}
	return printResult(cmd, recordedRun{steps, unread})
}

// describeMoment reports whether m is about one of the keys, or worth a line if there are none.
func describeMoment(m record.Moment, keys []string) (where, what string, selected bool) {
	switch w := m.What.(type) {
	case node.WriteRequest, node.DiskSpace:
		return "", "", false // events say what came of them
	case node.Event:
		what, selected = trace.Describe(w.EventName(), w, keys)
	case node.Received:
		where = fmt.Sprintf("from %.8s", w.From)
		what, selected = trace.Describe("", w.Message, keys)
	case gossip.Envelope:
		where = fmt.Sprintf("to %.8s", w.To)
		what, selected = trace.Describe("", w.Message, keys)
	default:
		what = fmt.Sprintf("%T %+v", w, w)
	}
	return where, what, selected || keys == nil
}
