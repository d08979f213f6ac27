package server

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/store"
)

// maxStepBytes bounds a step's inputs. A larger input has its own step. The bound
// is small, because others wait for the commit of a step.
const maxStepBytes = 1 << 20

// A replica is a node.Node.
type replica interface {
	Step(now clock.Reading, inputs []node.Input) (node.Output, error)
	NextStep() time.Duration
}

// A loop owns a node and runs its steps in one goroutine. Inputs that arrive
// during a step share the next one, and its commit.
type loop struct {
	node      replica
	clock     Clock
	readViews *readViews
	// send must not block.
	send func([]gossip.Envelope)
	// drop must not block. Any goroutine may call it.
	drop      func([]store.Upload)
	diskFull  func(now clock.Reading) bool
	afterStep func(inputs int, took time.Duration)
	// beforePublish and beforeEnd run while the last read view is still open.
	beforePublish func(*node.ReadView) error
	beforeEnd     func()

	inbox *inbox
	stop  chan struct{} // ends the loop
	done  chan struct{} // the loop has ended
	err   error         // why it ended by itself; valid after done
	// stepStart is when the running step began, by the machine's own clock. It is nil between steps.
	stepStart atomic.Pointer[time.Time]

	items      []item       // of the present step
	inputs     []node.Input // of items
	lastTicket node.Ticket
	pending    map[node.Ticket]replySlot
}

// A call waits for the replies to a request. Its fields belong to the loop
// until done is closed.
type call struct {
	item
	// request returns the input whose replies have the tickets from first on.
	request func(first node.Ticket) node.Input
	// replies are in the order of their tickets. After an error only the first
	// ones are there.
	replies []node.Reply
	left    int   // pending replies
	err     error // the rest was rejected, or its outcome is unknown
	done    chan struct{}
}

type replySlot struct {
	call  *call
	index int
}

func newLoop(n replica, c Clock, f *readViews, clients, peers limit) *loop {
	return &loop{
		node:      n,
		clock:     c,
		readViews: f,
		send:      func([]gossip.Envelope) {},
		drop:      func([]store.Upload) {},
		diskFull:  func(clock.Reading) bool { return false },
		afterStep: func(int, time.Duration) {},
		inbox:     newInbox(clients, peers),
		stop:      make(chan struct{}),
		done:      make(chan struct{}),
		pending:   make(map[node.Ticket]replySlot),

		beforePublish: func(*node.ReadView) error { return nil },
		beforeEnd:     func() {},
	}
}

func (l *loop) run() {
	defer close(l.done)
	timer := time.NewTimer(l.untilStep())
	defer timer.Stop()
	for {
		select {
		case <-l.stop:
			l.end(api.ErrStopped)
			return
		case <-l.inbox.wake:
		case <-timer.C:
		}
		if err := l.step(); err != nil {
			l.err = err
			l.end(fmt.Errorf("%w: %w", api.ErrStopped, err))
			return
		}
		timer.Reset(l.untilStep())
	}
}

// halt ends the loop after the present step, even if run was never called.
func (l *loop) halt(running bool) {
	if !running {
		l.end(api.ErrStopped)
		close(l.done)
		return
	}
	close(l.stop)
	<-l.done
}

func (l *loop) untilStep() time.Duration { return l.node.NextStep() - l.clock.Read().Mono }

// stepDuration returns how long the present step has been running, or 0 between steps. Any goroutine
// may call it.
func (l *loop) stepDuration() time.Duration {
	if start := l.stepStart.Load(); start != nil {
		return time.Since(*start)
	}
	return 0
}

// step runs one step. After an error it has released no output, and the node
// must stop.
func (l *loop) step() error {
	l.stepStart.Store(new(time.Now()))
	defer l.stepStart.Store(nil)
	l.items = l.inbox.take(l.items, maxStepBytes)
	now := l.clock.Read()
	l.inputs = append(l.inputs[:0], node.DiskSpace{Full: l.diskFull(now)})
	for _, it := range l.items {
		l.inputs = append(l.inputs, it.input(l))
	}
	out, err := l.node.Step(now, l.inputs)
	clear(l.inputs)
	if err != nil {
		return fmt.Errorf("step: %w", err)
	}
	// Readers first: a client that learns of a write must find it here.
	if out.ReadView != nil {
		if err := l.beforePublish(out.ReadView); err != nil {
			return errors.Join(fmt.Errorf("publish: %w", err), out.ReadView.Entries.Close())
		}
		l.readViews.publish(out.ReadView)
	}
	if len(out.Messages) > 0 {
		l.send(out.Messages)
	}
	l.drop(out.Drop)
	l.reply(out.Replies)
	l.afterStep(len(l.items), l.clock.Read().Mono-now.Mono)
	l.releaseInputs()
	return nil
}

// reply answers the calls whose replies are complete.
func (l *loop) reply(replies []node.Reply) {
	for _, r := range replies {
		p, ok := l.pending[r.Ticket]
		if !ok {
			panic("server: reply to an unknown ticket")
		}
		delete(l.pending, r.Ticket)
		c := p.call
		c.replies[p.index] = r
		if c.left--; c.left > 0 {
			continue
		}
		if i := slices.IndexFunc(c.replies, func(r node.Reply) bool { return r.Err != nil }); i >= 0 {
			c.replies, c.err = c.replies[:i], c.replies[i].Err
		}
		l.answer(c)
	}
}

// releaseInputs frees room. Writes count until they are answered, but not their
// bytes. So large writes that wait for a dead member do not block others.
func (l *loop) releaseInputs() {
	for _, it := range l.items {
		count := 1
		if it.call != nil {
			count = 0 // see answer
		}
		l.inbox.release(it.queueLimit, count, it.size)
	}
	clear(l.items)
	l.items = l.items[:0]
}

func (l *loop) answer(c *call) {
	close(c.done)
	l.inbox.release(c.queueLimit, 1, 0)
}

// end answers all pending calls with err, because their outcome is unknown.
func (l *loop) end(err error) {
	l.beforeEnd()
	l.readViews.close()
	l.inbox.closeQueue(&l.inbox.clients, err)
	l.inbox.closeQueue(&l.inbox.peers, err)
	l.items = l.inbox.take(l.items, math.MaxInt64)
	open := make(map[*call]bool)
	for _, it := range l.items {
		if it.call != nil {
			open[it.call] = true
		}
	}
	for _, p := range l.pending {
		open[p.call] = true
	}
	for c := range open {
		c.replies, c.err = nil, err
		l.answer(c)
	}
	l.pending = nil
	l.releaseInputs()
}

// write runs ws in steps of at most maxStepBytes; see Server.Write. It drops
// the uploads of rejected writes.
func (l *loop) write(ctx context.Context, ws []node.Write, patience time.Duration) ([]node.Reply, error) {
	defer func() { l.dropUploads(ws) }() // those that the node never got
	replies := make([]node.Reply, 0, len(ws))
	for len(ws) > 0 {
		n, size := nextBatch(ws)
		batch := ws[:n]
		c := newCall(n, func(first node.Ticket) node.Input { return node.WriteRequest{Ticket: first, Writes: batch} })
		c.size, c.queueLimit = size, &l.inbox.clients
		if err := l.inbox.put(ctx, c.item, patience, api.ErrOverloaded); err != nil {
			return replies, err
		}
		ws = ws[n:]
		select {
		case <-c.done:
		case <-ctx.Done():
			return replies, fmt.Errorf("outcome of the write unknown: %w", ctx.Err())
		}
		replies = append(replies, c.replies...)
		if c.err != nil {
			return replies, c.err
		}
	}
	return replies, nil
}

func (l *loop) dropUploads(ws []node.Write) {
	for _, w := range ws {
		if w.Manifest != nil {
			l.drop([]store.Upload{w.Manifest.Upload})
		}
	}
}

func nextBatch(ws []node.Write) (n int, size int64) {
	for n < len(ws) {
		s := writeSize(ws[n])
		if n > 0 && size+s > maxStepBytes {
			break
		}
		size += s
		n++
	}
	return n, size
}

// writeOverhead is the approximate size of a write without its parts.
const writeOverhead = 128

func writeSize(w node.Write) int64 {
	size := writeOverhead + len(w.Key.Namespace) + len(w.Key.Name) + len(w.Value) + len(w.Metadata)
	if w.Manifest != nil {
		size += len(w.Manifest.Hashes) * len(store.Hash{})
	}
	return int64(size)
}

func newCall(replies int, request func(first node.Ticket) node.Input) *call {
	c := &call{request: request, replies: make([]node.Reply, replies), left: replies, done: make(chan struct{})}
	c.call = c
	return c
}

// input returns the input of the node. It assigns tickets to the replies of a
// call.
func (it item) input(l *loop) node.Input {
	if it.call == nil {
		return it.news
	}
	first := l.lastTicket + 1
	for i := range it.call.replies {
		l.lastTicket++
		l.pending[l.lastTicket] = replySlot{it.call, i}
	}
	return it.call.request(first)
}

// ask sends a request of a peer or an operator to the node, and returns the
// error of its reply.
func (l *loop) ask(request func(t node.Ticket) node.Input) error {
	c := newCall(1, request)
	c.queueLimit = &l.inbox.peers
	if err := l.inbox.put(context.Background(), c.item, 0, nil); err != nil {
		return err
	}
	<-c.done // closed by end at the latest
	return c.err
}

// enqueue waits for room. After the end of the loop it does nothing.
func (l *loop) enqueue(in node.Input, size int) {
	it := item{news: in, size: int64(size), queueLimit: &l.inbox.peers}
	_ = l.inbox.put(context.Background(), it, 0, nil)
}
