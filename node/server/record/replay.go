package record

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/bounded"
	"hearsay/store/pebblestore"
)

// ErrDiffers is wrapped by the error of Replay if the node behaves differently
// than in the recording.
var ErrDiffers = errors.New("the replay differs")

// A Moment is one input or output of a step. The field What is a node.Input, a
// node.Event, an outgoing gossip.Envelope or a node.Reply.
type Moment struct {
	Step uint64 // counted from the start of the node
	Now  clock.Reading
	What any
}

// Replay runs a recorded node again. dir is either the directory that was
// passed to New, which selects the latest run, or one of its subdirectories.
// Replay copies the store of each segment to the directory work, and leaves the
// last one there. If see is not nil, it is called for each Moment in order.
//
// Replay returns the number of the last step, and the number of bytes in an
// incomplete final record, if any. If the recorded node failed with an error or
// a panic, so does the replay.
func Replay(dir, work string, see func(Moment)) (steps uint64, unread int, err error) {
	segments, err := findSegments(dir)
	if err != nil {
		return 0, 0, err
	}
	if see == nil {
		see = func(Moment) {}
	}
	r := &replay{see: see, redactor: newRedactor()}
	unread, err = eachSegment(segments, func(segment string) error {
		if err := readSegment(segment, filepath.Join(work, storeName), r.segment); err != nil {
			return fmt.Errorf("step %d: %w", r.at.Steps, err)
		}
		return nil
	})
	if err == nil && !r.stepped {
		err = fmt.Errorf("%s has no complete step: it is damaged, or the node stopped while it was starting", dir)
	}
	return r.at.Steps, unread, err
}

// findSegments returns the segment directories of a recording, oldest first.
func findSegments(dir string) (all []string, err error) {
	if exists(filepath.Join(dir, Latest)) {
		dir = filepath.Join(dir, Latest)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if segment := filepath.Join(dir, e.Name()); exists(filepath.Join(segment, stepsName)) {
			all = append(all, segment)
		}
	}
	if all == nil {
		return nil, fmt.Errorf("%s has no recording of a node", dir)
	}
	return all, nil
}

// A tornError reports that a file ends in the middle of a record.
type tornError struct{ unread int }

func (e tornError) Error() string {
	return fmt.Sprintf("the file ends within a record, after %d bytes of it; remove this segment to replay the others", e.unread)
}

// eachSegment calls f for each segment. It tolerates a tornError only in the
// last one, because the node may have been killed while writing it.
func eachSegment(segments []string, f func(segment string) error) (unread int, err error) {
	for i, segment := range segments {
		err := f(segment)
		if torn, is := errors.AsType[tornError](err); is && i == len(segments)-1 {
			return torn.unread, nil
		}
		if err != nil {
			return 0, fmt.Errorf("%s: %w", segment, err)
		}
	}
	return 0, nil
}

// readSegment opens the segment in dir, and passes its store, its start record
// and its steps to the callback use. The store is a copy, which readSegment
// makes in the directory work.
func readSegment(dir, work string, use func(st *pebblestore.Store, state []byte, steps io.Reader) error) (err error) {
	f, err := bounded.OpenRegular(filepath.Join(dir, stepsName))
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	state, err := next(in, maxRecord)
	if errors.Is(err, io.EOF) {
		return tornError{}
	} else if err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(work), copyFolder(filepath.Join(dir, storeName), work)); err != nil {
		return err
	}
	st, err := pebblestore.Open(work, pebblestore.CopyOptions())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	return use(st, state, in)
}

func decodeStart(encoded []byte, st *pebblestore.Store, observe func(node.Event)) (s start, err error) {
	if written, _ := binary.Uvarint(encoded); written != uint64(layout()) {
		return s, errors.New("the recording was made by an incompatible build of hearsay; replay it with that build")
	}
	rand := func(purpose string, a, b uint64) uint64 { return NewRand(s.Seed)(purpose, a, b) }
	d := decoder{outside: []any{st, rand, observe, func(node.Arrival) {}}}
	err = d.decode(encoded, &s)
	return s, err
}

func eachStep(in io.Reader, f func(*step) error) error {
	for {
		encoded, err := next(in, maxRecord)
		if errors.Is(err, io.EOF) {
			return nil
		}
		var s step
		var d decoder
		decodeErr := d.decode(encoded, &s)
		switch {
		case decodeErr == nil && (err != nil || len(d.buf) > 0):
			// The step is complete, so its length is wrong and the file is not just truncated.
			return errLength
		case err != nil, decodeErr != nil:
			return cmp.Or(err, decodeErr)
		}
		if err := f(&s); err != nil {
			return err
		}
	}
}

type replay struct {
	see      func(Moment)
	at       start
	now      clock.Reading
	redactor *encoder
	stepped  bool
}

func (r *replay) segment(st *pebblestore.Store, state []byte, steps io.Reader) error {
	if err := r.restore(state, st); err != nil {
		return err
	}
	var output outputDigest
	err := eachStep(steps, func(s *step) (err error) {
		if r.at.Redacted {
			output.Values = 0
		}
		if s.Output != output {
			return fmt.Errorf("%w in its messages, replies or read view", ErrDiffers)
		}
		output, err = r.step(s)
		return err
	})
	if err != nil {
		return err
	}
	r.at.Store, err = storeDigest(st)
	return err
}

// restore loads the node from the start record of a segment. If the segment
// directly follows the one that was just replayed, it verifies that the replay
// ended in the same state.
func (r *replay) restore(encoded []byte, st *pebblestore.Store) error {
	now, err := decodeStart(encoded, st, func(e node.Event) { r.see(Moment{Step: r.at.Steps, Now: r.now, What: e}) })
	if err != nil {
		return err
	}
	before := r.at
	r.at = now
	if before.Steps != now.Steps {
		return nil
	}
	e := &encoder{}
	if now.Redacted {
		e = r.redactor
	}
	same, err := e.encode(&before)
	if err == nil && !bytes.Equal(same, encoded) {
		err = fmt.Errorf("%w in the node's state after this step", ErrDiffers)
	}
	return err
}

func (r *replay) step(s *step) (output outputDigest, err error) {
	r.at.Steps++
	r.now, r.stepped = s.Now, true
	show := func(what any) { r.see(Moment{Step: r.at.Steps, Now: s.Now, What: what}) }
	for _, in := range s.Inputs {
		show(in)
	}
	out, err := r.at.Node.Step(s.Now, s.Inputs)
	if err != nil {
		return output, err
	}
	for _, m := range out.Messages {
		show(m)
	}
	for _, reply := range out.Replies {
		show(reply)
	}
	output, err = digestOutput(r.redactor, out)
	if out.ReadView != nil {
		err = errors.Join(err, out.ReadView.Entries.Close())
	}
	return output, err
}

// maxRecord limits a record, in bytes. It has room for a step with the largest bulk write.
const maxRecord = 256 << 20

var errLength = errors.New("the file is damaged: a record has a wrong length")

// next reads one record of at most limit bytes, or returns io.EOF. If the file
// ends within the record, it returns the partial record and a tornError.
func next(in io.Reader, limit int64) ([]byte, error) {
	var size [4]byte
	if n, err := io.ReadFull(in, size[:]); errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, tornError{n}
	} else if err != nil {
		return nil, err
	}
	n := int64(binary.LittleEndian.Uint32(size[:]))
	if n == 0 { // a power failure can leave zeros at the end of the file
		rest, err := bounded.ReadAll(in, limit)
		if err != nil || len(bytes.Trim(rest, "\x00")) > 0 {
			return nil, cmp.Or(err, errLength)
		}
		return nil, tornError{len(size) + len(rest)}
	}
	encoded, err := bounded.ReadAll(io.LimitReader(in, n), limit)
	if err == nil && int64(len(encoded)) < n {
		err = tornError{len(size) + len(encoded)}
	}
	return encoded, err
}
