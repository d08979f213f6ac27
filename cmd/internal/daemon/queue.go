package daemon

import (
	"bytes"
	"errors"
	"io"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

const (
	// queueBytes bounds the lines that wait in a Queue. It fits about 20,000 lines of the access
	// log.
	queueBytes = 4 << 20
	// syncWait is how long a stopping process waits for its last lines to be read.
	syncWait = 2 * time.Second
)

// A Queue writes lines to a stream in the background, so that a reader which hangs or has exited
// cannot stop a node. It drops and counts the lines that do not fit. It is safe for concurrent use.
type Queue struct {
	to io.Writer
	// resumed, if it is not nil, is called with the number of dropped lines once the stream is read
	// again.
	resumed func(dropped uint64)

	mu                sync.Mutex
	pending           []byte
	drained           chan struct{} // nil unless a goroutine is writing, which closes it when it has finished
	dropped, reported uint64
}

// NewQueue returns a queue that writes to the stream to.
func NewQueue(to io.Writer) *Queue { return &Queue{to: to} }

// NewLog returns a logger that writes to the stream to through a queue, and logs how many lines
// that has dropped.
func NewLog(encoder zapcore.Encoder, to io.Writer, least zapcore.Level) (*zap.Logger, *Queue) {
	q := NewQueue(to)
	log := zap.New(zapcore.NewCore(encoder, q, least))
	q.resumed = func(dropped uint64) {
		log.Error("dropped log lines, because nothing was reading them", zap.Uint64("lines", dropped))
	}
	return log, q
}

// Write queues or drops whole lines. It never waits and never fails.
func (q *Queue) Write(lines []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.pending)+len(lines) > queueBytes {
		q.dropped += countLines(lines)
		return len(lines), nil
	}
	q.pending = append(q.pending, lines...)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(lines), nil
}

func (q *Queue) drain() {
	for lines := q.take(); lines != nil; lines = q.take() {
		_, err := q.to.Write(lines)
		if dropped := q.account(lines, err); dropped > 0 && q.resumed != nil {
			q.resumed(dropped)
		}
	}
}

// take returns the pending lines. If there are none, the caller must stop writing.
func (q *Queue) take() []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines := q.pending
	q.pending = nil
	if lines == nil {
		close(q.drained)
		q.drained = nil
	}
	return lines
}

// account records the outcome of writing lines. After a success, it returns the number of dropped
// lines that have not been reported yet.
func (q *Queue) account(lines []byte, err error) (unreported uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err != nil {
		q.dropped += countLines(lines)
		return 0
	}
	if len(q.pending) > queueBytes/2 { // the report could be dropped too
		return 0
	}
	unreported = q.dropped - q.reported
	q.reported = q.dropped
	return unreported
}

func countLines(lines []byte) uint64 { return uint64(bytes.Count(lines, []byte("\n"))) }

// Dropped returns the number of lines that were dropped so far.
func (q *Queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Sync waits up to syncWait until all lines are written, and otherwise returns an error.
func (q *Queue) Sync() error {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained == nil {
		return nil
	}
	select {
	case <-drained:
		return nil
	case <-time.After(syncWait):
		return errors.New("nothing reads the output")
	}
}
