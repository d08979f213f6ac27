// Package record keeps the last minutes of a real node, and runs that node again from them.
//
// A Recorder stands between a node and its owner. Replay is in replay.go. DESIGN.md has the format.
package record

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
)

// A segment ends after segmentTime, or once its steps take segmentBytes. The last keptSegments stay.
const (
	segmentTime  = 2 * time.Minute
	segmentBytes = 128 << 20
	keptSegments = 3
)

// The folders of a recording.
const (
	Latest       = "latest"        // since the last start
	Previous     = "previous"      // of the last start before that ended cleanly
	Crashed      = "crashed"       // of a start that did not
	CrashedAgain = "crashed-again" // of one that crashed in its first segment, while Crashed was taken
	runningName  = "running"       // in a recording: a file that stays unless the node ends cleanly
	storeName    = "store"         // in a segment: a store
	stepsName    = "steps"         // in a segment: a start, then steps
)

// A start is the state of a node between two steps.
type start struct {
	Layout uint32 // see layout; the first field
	Seed   uint64 // of the node's random numbers
	Steps  uint64 // before it
	Store  uint32 // digest of the store's content
	Node   *node.Node
	// Redacted says that the segment has no values.
	Redacted bool
}

// A step is what a node took in.
type step struct {
	Output outputDigest // of the step before
	Now    clock.Reading
	Inputs []node.Input
}

// A Store can be copied while it is open.
type Store interface {
	store.Store
	// Checkpoint copies all that is committed to a new store in dir.
	Checkpoint(dir string) error
}

// A Recorder runs the steps of a node and records them. It is used like the node.
type Recorder struct {
	*node.Node
	// Crash is the folder that has the start before, if that one did not end cleanly.
	Crash string

	store  Store
	dir    string
	start  start
	failed func(error)

	encoder  encoder
	redactor *encoder // for digests
	file     *os.File // nil while nothing is recorded
	buf      *bufio.Writer
	bytes    int
	segment  int
	due      time.Duration // Reading.Mono of the next segment
	output   outputDigest  // of the last step
}

// New returns a recorder that writes to dir. The recording of the start before stays beside it. The
// node draws from NewRand(seed). File is one beside st's: segments link the files of st, so dir must be
// on the same file system. After a failure the recorder reports it, and waits for the next segment.
func New(dir, file string, seed uint64, n *node.Node, st Store, failed func(error)) (*Recorder, error) {
	if err := checkFolder(dir, file); err != nil {
		return nil, fmt.Errorf("record: %w", err)
	}
	crash, err := rotate(dir)
	if err != nil {
		return nil, fmt.Errorf("record: %w", err)
	}
	return &Recorder{Node: n, Crash: crash, store: st, dir: filepath.Join(dir, Latest), start: start{Layout: layout(), Seed: seed, Node: n}, failed: failed, redactor: newRedactor()}, nil
}

// Step records the inputs before the node takes them. So the recording of a crash has its cause.
func (r *Recorder) Step(now clock.Reading, inputs []node.Input) (node.Output, error) {
	r.write(&r.encoder, &step{r.output, now, inputs})
	out, err := r.Node.Step(now, inputs)
	if err != nil {
		return out, err
	}
	r.start.Steps++
	if r.file != nil {
		r.output, err = digestOutput(r.redactor, out)
		r.check(err)
	}
	if now.Mono >= r.due || r.bytes > segmentBytes {
		r.due = now.Mono + segmentTime
		r.check(r.begin())
	}
	return out, nil
}

// Close ends the recording. Unless the node ended cleanly, the next start keeps it as Crashed.
func (r *Recorder) Close(clean bool) error {
	if running := filepath.Join(r.dir, runningName); clean && exists(running) {
		return errors.Join(r.closeFile(), os.Remove(running))
	}
	return r.closeFile()
}

func (r *Recorder) closeFile() error {
	if r.file == nil {
		return nil
	}
	err := r.file.Close()
	r.file = nil
	return err
}

func (r *Recorder) check(err error) {
	if err != nil {
		r.failed(errors.Join(err, r.closeFile()))
	}
}

// begin begins a segment. It comes after a step, when the node has no open batch.
func (r *Recorder) begin() error {
	err := r.closeFile()
	r.segment++
	dir := segmentDir(r.dir, r.segment)
	go removeSegment(segmentDir(r.dir, r.segment-keptSegments))
	if err := errors.Join(err, r.store.Checkpoint(filepath.Join(dir, storeName))); err != nil {
		return err
	}
	if r.start.Store, err = storeDigest(r.store); err != nil {
		return err
	}
	if r.file, err = os.Create(filepath.Join(dir, stepsName)); err != nil {
		return err
	}
	r.buf, r.bytes, r.output = bufio.NewWriter(r.file), 0, outputDigest{}
	r.write(&encoder{}, &r.start)
	return os.WriteFile(filepath.Join(r.dir, runningName), nil, 0o600)
}

func segmentDir(dir string, number int) string {
	return filepath.Join(dir, fmt.Sprintf("%06d", number))
}

// removeSegment removes the steps first: a store alone is no segment.
func removeSegment(dir string) {
	_ = os.Remove(filepath.Join(dir, stepsName))
	_ = os.RemoveAll(dir) // a rest goes with the whole recording
}

// write hands v to the operating system. So a crash of the process loses nothing.
func (r *Recorder) write(e *encoder, v any) {
	if r.file == nil {
		return
	}
	r.check(writeRecord(r.buf, e, v))
	r.bytes += len(e.buf)
}

func writeRecord(out *bufio.Writer, e *encoder, v any) error {
	encoded, err := e.encode(v)
	if err != nil {
		return err
	}
	_, _ = out.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(encoded)))) // Flush returns the errors
	_, _ = out.Write(encoded)
	return out.Flush()
}

// An outputDigest has two parts, so that a redacted recording can still check one.
type outputDigest struct {
	Values uint32 // and repair messages, which depend on them
	Rest   uint32
}

// digestOutput leaves out parts of the read view that are long and seldom change.
func digestOutput(redactor *encoder, out node.Output) (outputDigest, error) {
	if out.ReadView != nil {
		view := *out.ReadView
		view.Epoch = membership.Epoch{Number: view.Epoch.Number}
		view.LostUpdates = nil
		out.ReadView = &view
	}
	var repairs, others []gossip.Envelope
	for _, m := range out.Messages {
		if _, is := m.Message.(*gossip.Repair); is {
			repairs = append(repairs, m)
		} else {
			others = append(others, m)
		}
	}
	out.Messages = others
	values, repairErr := digest(redactor.values, &repairs)
	rest, err := digest(redactor, &out)
	return outputDigest{crc32.Update(values, castagnoli, redactor.values.buf), rest}, errors.Join(repairErr, err)
}

func storeDigest(st store.Store) (uint32, error) {
	buckets, err := st.Digest()
	if err != nil {
		return 0, err
	}
	return digest(&encoder{}, &buckets)
}

func digest(e *encoder, v any) (uint32, error) {
	encoded, err := e.encode(v)
	return crc32.Checksum(encoded, castagnoli), err
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
