package record

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/store/pebblestore"
)

// ErrDiffers is returned by Replay if the node does something else than it did.
var ErrDiffers = errors.New("the replay differs")

// A Moment is a part of a step: a node.Input, a node.Event, a gossip.Envelope that goes out, or a
// node.Reply.
type Moment struct {
	Step uint64 // since the node's start
	Now  clock.Reading
	What any
}

// Replay runs the node of a recording again, and returns after how many steps it ended. Dir is that of
// New, for the latest start, or one of the folders there. Replay copies the store of each segment to work,
// where the last one stays. It calls see, which may be nil, for each Moment in order. If the node ended by
// an error or a panic, so does the replay.
func Replay(dir, work string, see func(Moment)) (steps uint64, err error) {
	segments, err := findSegments(dir)
	if err != nil {
		return 0, err
	}
	if see == nil {
		see = func(Moment) {}
	}
	r := &replay{see: see, redactor: newRedactor()}
	for _, segment := range segments {
		if err := readSegment(segment, filepath.Join(work, storeName), r.segment); err != nil {
			return r.at.Steps, fmt.Errorf("%s, step %d: %w", segment, r.at.Steps, err)
		}
	}
	return r.at.Steps, nil
}

// findSegments returns their folders, the oldest first.
func findSegments(dir string) ([]string, error) {
	if _, err := os.Stat(filepath.Join(dir, Latest)); err == nil {
		dir = filepath.Join(dir, Latest)
	}
	all, err := filepath.Glob(filepath.Join(dir, "*", stepsName))
	if err != nil || all == nil {
		return nil, fmt.Errorf("%s has no recording of a node", dir)
	}
	for i := range all {
		all[i] = filepath.Dir(all[i])
	}
	return all, nil
}

// readSegment passes the parts of a segment to use. The store is a copy in work.
func readSegment(dir, work string, use func(st *pebblestore.Store, state []byte, steps io.Reader) error) (err error) {
	f, err := os.Open(filepath.Join(dir, stepsName))
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	state, err := next(in)
	if err != nil {
		return nil // the node was killed before it had written its state
	}
	if err := errors.Join(os.RemoveAll(work), copyFolder(filepath.Join(dir, storeName), work)); err != nil {
		return err
	}
	st, err := pebblestore.Open(work, pebblestore.DefaultOptions())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	return use(st, state, in)
}

func decodeStart(encoded []byte, st *pebblestore.Store, observe func(node.Event)) (s start, err error) {
	if written, _ := binary.Uvarint(encoded); written != uint64(layout()) {
		return s, errors.New("another build of this program has recorded it: use that one")
	}
	rand := func(purpose string, a, b uint64) uint64 { return NewRand(s.Seed)(purpose, a, b) }
	d := decoder{outside: []any{st, rand, observe, func(node.Arrival) {}}}
	err = d.decode(encoded, &s)
	return s, err
}

func eachStep(in io.Reader, f func(*step) error) error {
	for {
		encoded, err := next(in)
		if err != nil {
			return nil
		}
		var s step
		if err := (&decoder{}).decode(encoded, &s); err != nil {
			return err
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

// restore makes the node what encoded says. If that follows the segment before, the node was the same.
func (r *replay) restore(encoded []byte, st *pebblestore.Store) error {
	now, err := decodeStart(encoded, st, func(e node.Event) { r.see(Moment{r.at.Steps, r.now, e}) })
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
		err = fmt.Errorf("%w in the state after it", ErrDiffers)
	}
	return err
}

func (r *replay) step(s *step) (output outputDigest, err error) {
	r.at.Steps++
	r.now = s.Now
	show := func(what any) { r.see(Moment{r.at.Steps, s.Now, what}) }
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

// next reads what writeRecord wrote. The end may be missing.
func next(in io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(in, size[:]); err != nil {
		return nil, err
	}
	n := int64(binary.LittleEndian.Uint32(size[:]))
	encoded, err := io.ReadAll(io.LimitReader(in, n))
	if err == nil && (n == 0 || int64(len(encoded)) < n) {
		err = io.ErrUnexpectedEOF
	}
	return encoded, err
}
