package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"
	"weak"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
	"hearsay/store"
)

// forever is a value of fakeNode.hold that no test outlasts.
const forever = 1 << 20

// A fakeNode is a replica that records its steps. It asks for steps only if every is set.
type fakeNode struct {
	t *testing.T

	// A test sets these.
	reject     func(node.Write) error // rejects a write and those after it
	rejectLate func(node.Write) error // rejects only that write, as the node does with large values
	commit     func() error           // runs in each step, and may fail it
	hold       int                    // the number of steps by which the replies are delayed
	every      time.Duration          // the interval at which the node asks for steps, or 0

	// Step records these.
	accepted int
	steps    [][]node.Write  // the writes of each step
	others   []string        // descriptions of all inputs other than writes
	waited   []time.Duration // for each message, the time from its arrival to its step
	ticks    []time.Duration // the times of the steps that the node asked for
	next     time.Duration   // when it wants the next one
	held     []node.Reply    // the replies that are delayed
}

func (f *fakeNode) Step(now clock.Reading, inputs []node.Input) (node.Output, error) {
	out := node.Output{
		ReadView: &node.ReadView{Entries: &testSnapshot{t: f.t}},
		Messages: []gossip.Envelope{{To: "peer", Message: &gossip.Status{}}},
	}
	var written []node.Write
	for _, in := range inputs {
		switch in := in.(type) {
		case node.WriteRequest:
			written = append(written, f.write(in, &out)...)
		case node.Abandoned:
			f.others = append(f.others, fmt.Sprint(in.Tickets, " abandoned"))
		case node.Received:
			f.others = append(f.others, fmt.Sprintf("%s: %T", in.From, in.Message))
			f.waited = append(f.waited, now.Mono-cmp.Or(in.At, now).Mono)
		case node.PeerUp:
			f.others = append(f.others, fmt.Sprintf("%s up", in.Peer.ID))
		case node.PeerDown:
			f.others = append(f.others, fmt.Sprintf("%s down", in.ID))
		}
	}
	if f.every > 0 && now.Mono >= f.next {
		f.ticks = append(f.ticks, now.Mono)
		f.next = now.Mono + f.every
	}
	if f.commit != nil {
		if err := f.commit(); err != nil {
			return node.Output{}, err
		}
	}
	f.steps = append(f.steps, written)
	if f.hold > 0 {
		f.hold--
		return out, nil
	}
	out.Replies = f.held
	f.held = nil
	return out, nil
}

// write replies to the writes of r, and returns all of them.
func (f *fakeNode) write(r node.WriteRequest, out *node.Output) []node.Write {
	var refusal error
	for i, w := range r.Writes {
		reply := node.Reply{Ticket: r.Ticket + node.Ticket(i)}
		if f.reject != nil && refusal == nil {
			refusal = f.reject(w)
		}
		reply.Err = refusal
		if refusal != nil && w.Manifest != nil {
			out.Drop = append(out.Drop, w.Manifest.Upload)
		}
		if refusal == nil {
			f.accepted++
		}
		if f.rejectLate != nil && refusal == nil {
			reply.Err = f.rejectLate(w)
		}
		f.held = append(f.held, reply)
	}
	return r.Writes
}

func (f *fakeNode) NextStep() time.Duration {
	if f.every == 0 {
		return 1000 * time.Hour
	}
	return f.next
}

func newTestLoop(t *testing.T, f *fakeNode) *loop {
	f.t = t
	queue := limit{count: 100, bytes: 8 << 20}
	return newLoop(f, NewSystemClock(), newTestViews(t), queue, queue)
}

// pauseCommits makes each commit of f send to entered, and then wait for a value from leave.
func (f *fakeNode) pauseCommits() (entered, leave chan struct{}) {
	entered, leave = make(chan struct{}), make(chan struct{})
	f.commit = func() error {
		entered <- struct{}{}
		<-leave
		return nil
	}
	return entered, leave
}

// start runs l until the test ends.
func start(t *testing.T, l *loop) {
	go l.run()
	t.Cleanup(func() {
		select {
		case <-l.done:
		default:
			l.halt(true)
		}
		<-l.readViews.drained
		for _, queue := range []*queueLimit{&l.inbox.clients, &l.inbox.bulk, &l.inbox.peers} {
			if left := l.inbox.status("", queue); left != (client.Queue{}) {
				t.Errorf("a queue ends with %+v, want it empty", left)
			}
		}
	})
}

func put(name string, size int) node.Write {
	return node.Write{Key: store.Key{Namespace: "ns", Name: name}, Value: make([]byte, size)}
}

func TestLoopKeepsMessagesThatCanWait(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{}
		l := newTestLoop(t, f)
		start(t, l)
		synctest.Sleep(time.Second)
		l.receive("a", &gossip.Status{CanWait: true}, 1)
		synctest.Sleep(70 * time.Millisecond)
		l.receive("b", &gossip.Status{}, 1)
		synctest.Wait()
		if want := []time.Duration{70 * time.Millisecond, 0}; len(f.steps) != 1 || !slices.Equal(f.waited, want) {
			t.Errorf("the messages take %d steps after waiting for %v, want one step after %v", len(f.steps), f.waited, want)
		}
	})
}

func TestLoopWritesShareAStep(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{}
		entered, leave := f.pauseCommits()
		l := newTestLoop(t, f)
		start(t, l)
		write := func(name string) {
			if _, err := l.write(t.Context(), []node.Write{put(name, 1)}, time.Second); err != nil {
				t.Errorf("write %s: %v", name, err)
			}
		}
		go write("first")
		<-entered
		for i := range 50 {
			go write(fmt.Sprint(i))
		}
		synctest.Wait()
		leave <- struct{}{}
		<-entered
		leave <- struct{}{}
		synctest.Wait()
		if len(f.steps) != 2 || len(f.steps[1]) != 50 {
			t.Errorf("%d steps, want 2: the 50 writes that came during the first share the second", len(f.steps))
		}
	})
}

func TestLoopWriteSizes(t *testing.T) {
	const half = node.MaxStepBytes/2 - 2*node.WriteOverhead
	tests := []struct {
		name string
		ws   []node.Write
		want []int // writes in each step
	}{
		{"none", nil, nil},
		{"all in one", []node.Write{put("a", 10), put("b", half), put("c", half)}, []int{3}},
		{"several", []node.Write{put("a", half), put("b", half), put("c", half)}, []int{2, 1}},
		{"large ones alone", []node.Write{put("a", 1), put("b", 3*node.MaxStepBytes), put("c", 1)}, []int{1, 1, 1}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				f := &fakeNode{}
				l := newTestLoop(t, f)
				start(t, l)
				replies, err := l.write(t.Context(), tt.ws, time.Second)
				if err != nil || len(replies) != len(tt.ws) {
					t.Fatalf("write = %d replies, %v, want %d", len(replies), err, len(tt.ws))
				}
				for i, r := range replies {
					if r.Ticket != node.Ticket(i+1) {
						t.Errorf("reply %d is to ticket %d, want %d", i, r.Ticket, i+1)
					}
				}
				synctest.Wait()
				var got []int
				for _, ws := range f.steps {
					if len(ws) > 0 {
						got = append(got, len(ws))
					}
				}
				if fmt.Sprint(got) != fmt.Sprint(tt.want) {
					t.Errorf("steps took %v writes, want %v", got, tt.want)
				}
			})
		})
	}
}

func TestLoopRefusal(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		refused := errors.New("refused")
		f := &fakeNode{reject: func(w node.Write) error {
			if w.Key.Name == "bad" {
				return refused
			}
			return nil
		}}
		l := newTestLoop(t, f)
		start(t, l)
		for _, tt := range []struct {
			ws   []node.Write
			done int
		}{
			{[]node.Write{put("bad", 1)}, 0},
			{[]node.Write{put("a", 1), put("bad", 1), put("c", 1)}, 1},
			{[]node.Write{put("a", node.MaxStepBytes), put("b", 1), put("bad", 1), put("c", node.MaxStepBytes)}, 2},
		} {
			before := f.accepted
			replies, err := l.write(t.Context(), tt.ws, time.Second)
			if !errors.Is(err, refused) {
				t.Errorf("%d writes: %v, want %v", len(tt.ws), err, refused)
			}
			if len(replies) != tt.done {
				t.Errorf("%d writes have %d replies, want %d", len(tt.ws), len(replies), tt.done)
			}
			if accepted := f.accepted - before; accepted != tt.done {
				t.Errorf("of %d writes the node accepted %d, want %d", len(tt.ws), accepted, tt.done)
			}
		}
	})
}

// The node rejects an accepted write in its reply, and accepts the next one.
func TestLoopRefusalInAReply(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		refused := errors.New("refused")
		l := newTestLoop(t, &fakeNode{rejectLate: func(w node.Write) error {
			if w.Manifest != nil {
				return refused
			}
			return nil
		}})
		l.drop = func(us []store.Upload) {
			if len(us) > 0 {
				t.Errorf("the loop drops %v, want it to leave that to the node", us)
			}
		}
		start(t, l)
		ws := []node.Write{put("a", 1), {Manifest: &store.Manifest{}}, put("c", 1)}
		if replies, err := l.write(t.Context(), ws, time.Second); !errors.Is(err, refused) || len(replies) != 1 {
			t.Errorf("write = %d replies, %v, want the first one done and %v", len(replies), err, refused)
		}
	})
}

func TestLoopReplyComesStepsLater(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{hold: 3, every: time.Second}
		l := newTestLoop(t, f)
		start(t, l)
		begun := time.Now()
		if _, err := l.write(t.Context(), []node.Write{put("a", 1000)}, time.Second); err != nil {
			t.Fatal(err)
		}
		if waited := time.Since(begun); waited < time.Second {
			t.Errorf("write returned after %v, want it to wait at least 1s for the node's reply", waited)
		}
	})
}

func TestLoopUnansweredWritesAreBounded(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{hold: forever}
		l := newTestLoop(t, f)
		l.inbox.clients.limit.count = 2
		start(t, l)
		for range 2 {
			go func() { _, _ = l.write(t.Context(), []node.Write{put("a", 1)}, time.Second) }()
		}
		synctest.Wait()
		begun := time.Now()
		_, err := l.write(t.Context(), []node.Write{put("b", 1)}, 2*time.Second)
		if waited := time.Since(begun); !errors.Is(err, node.ErrOverloaded) || waited != 2*time.Second {
			t.Errorf("a write beyond the bound = %v after %v, want %v after 2s", err, waited, node.ErrOverloaded)
		}
	})
}

// A committed write that is waiting for its reply does not count toward the queue's size in bytes.
func TestLoopUnansweredWritesHoldNoBytes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{hold: forever}
		l := newTestLoop(t, f)
		w := put("a", 1000)
		l.inbox.clients.limit.bytes = writeSize(w)
		start(t, l)
		for range 3 {
			go func() { _, _ = l.write(t.Context(), []node.Write{w}, time.Second) }()
		}
		synctest.Wait()
		if held := l.inbox.status("", &l.inbox.clients); held != (client.Queue{Count: 3}) {
			t.Errorf("three writes that are committed and not answered hold %+v, want a count of 3 alone", held)
		}
	})
}

func TestLoopWriterGoesAway(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{hold: 2, every: time.Minute}
		l := newTestLoop(t, f)
		f.next = time.Minute
		start(t, l)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.write(ctx, []node.Write{put("a", 1)}, time.Second); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("write = %v, want %v", err, context.DeadlineExceeded)
		}
		synctest.Wait()
		if want := []string{"[1] abandoned"}; !slices.Equal(f.others, want) {
			t.Errorf("the node was told %q, want %q", f.others, want)
		}
		if held := l.inbox.status("", &l.inbox.clients); held.Count != 1 {
			t.Errorf("the queue counts %d writes, want the abandoned one until the node replies", held.Count)
		}
		synctest.Sleep(2 * time.Minute) // the reply comes
		if held := l.inbox.status("", &l.inbox.clients); held.Count != 0 {
			t.Errorf("the queue counts %d writes after the reply, want 0", held.Count)
		}
	})
}

// The upload of a rejected large value is dropped, whether or not its client is still waiting.
func TestLoopDropsRejectedUploads(t *testing.T) {
	for _, patience := range []time.Duration{time.Hour, time.Second} {
		bubble.Test(t, func(t *testing.T) {
			f := &fakeNode{
				reject: func(w node.Write) error {
					if w.Manifest != nil {
						return errors.New("refused")
					}
					return nil
				},
				commit: func() error {
					<-time.After(time.Minute)
					return nil
				},
			}
			l := newTestLoop(t, f)
			var mu sync.Mutex
			var dropped []store.Upload
			l.drop = func(us []store.Upload) {
				mu.Lock()
				defer mu.Unlock()
				dropped = append(dropped, us...)
			}
			start(t, l)
			go func() { _, _ = l.write(t.Context(), []node.Write{put("a", 1)}, time.Second) }()
			synctest.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			large := node.Write{Manifest: &store.Manifest{Upload: store.Upload{Number: 1}}}
			later := node.Write{Value: make([]byte, node.MaxStepBytes), Manifest: &store.Manifest{Upload: store.Upload{Number: 2}}}
			if _, err := l.write(ctx, []node.Write{large, later}, time.Second); err == nil {
				t.Error("the write is done, want it refused or given up")
			}
			synctest.Sleep(time.Hour)
			slices.SortFunc(dropped, func(a, b store.Upload) int { return cmp.Compare(a.Number, b.Number) })
			if want := []store.Upload{large.Manifest.Upload, later.Manifest.Upload}; !slices.Equal(dropped, want) {
				t.Errorf("with a client that waits %v the uploads %v are dropped, want %v", patience, dropped, want)
			}
		})
	}
}

func TestLoopCommitFails(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		broken := errors.New("no space left")
		entered, leave := make(chan struct{}), make(chan struct{})
		f := &fakeNode{hold: forever}
		l := newTestLoop(t, f)
		start(t, l)
		results := make(chan error, 10)
		write := func() {
			replies, err := l.write(t.Context(), []node.Write{put("a", 1)}, time.Minute)
			if len(replies) != 0 {
				t.Errorf("a write of unknown outcome came with %d replies, want none", len(replies))
			}
			results <- err
		}
		go write() // accepted in an earlier step, never answered
		synctest.Wait()
		f.commit = func() error {
			close(entered)
			<-leave
			return broken
		}
		go write() // in the step that fails
		<-entered
		go write() // waits for the next step
		synctest.Wait()
		close(leave)
		<-l.done
		for range 3 {
			if err := <-results; !errors.Is(err, node.ErrStopping) || !errors.Is(err, broken) {
				t.Errorf("a waiting write got %v, want %v because of %v", err, node.ErrStopping, broken)
			}
		}
		write()
		if err := <-results; !errors.Is(err, node.ErrStopping) {
			t.Errorf("a later write got %v, want %v", err, node.ErrStopping)
		}
		if !errors.Is(l.err, broken) {
			t.Errorf("err = %v, want %v", l.err, broken)
		}
		if l.readViews.acquire() != nil {
			t.Error("a stopped node serves a read view")
		}
		l.enqueue(node.PeerDown{ID: "p"}, 0) // must not block
	})
}

func TestLoopEndsWithWritesWaiting(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		l := newTestLoop(t, &fakeNode{hold: forever})
		l.inbox.clients.limit.count = 1
		start(t, l)
		results := make(chan error)
		for range 2 { // one is in the node, one waits for room
			go func() {
				_, err := l.write(t.Context(), []node.Write{put("a", 1)}, time.Minute)
				results <- err
			}()
		}
		synctest.Wait()
		l.halt(true)
		for range 2 {
			if err := <-results; !errors.Is(err, node.ErrStopping) {
				t.Errorf("a waiting write got %v, want %v", err, node.ErrStopping)
			}
		}
		if l.err != nil {
			t.Errorf("err = %v, want nil after stop", l.err)
		}
	})
}

func TestLoopTicks(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{every: 10 * time.Millisecond}
		l := newTestLoop(t, f)
		start(t, l)
		synctest.Sleep(time.Second)
		if got := len(f.ticks); got != 101 {
			t.Errorf("%d steps in a second with one every 10ms, want 101", got)
		}
	})
}

func TestLoopSendsAfterItCommitsAndPublishes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{}
		l := newTestLoop(t, f)
		committed, sent := 0, 0
		f.commit = func() error {
			committed++
			return nil
		}
		l.send = func(envs []gossip.Envelope) {
			sent++
			if committed != sent || len(f.steps) != sent {
				t.Error("messages were sent before their step was committed")
			}
			view := l.readViews.acquire()
			if view == nil {
				t.Error("messages were sent before their step's view was published")
				return
			}
			view.release()
		}
		start(t, l)
		l.enqueue(node.PeerUp{Peer: gossip.Peer{ID: "p", Region: "r"}}, 0)
		l.enqueue(node.Received{From: "p", Message: &gossip.Pull{}}, 100)
		l.enqueue(node.PeerDown{ID: "p"}, 0)
		synctest.Wait()
		if got, want := fmt.Sprint(f.others), "[p up p: *gossip.Pull p down]"; got != want {
			t.Errorf("the node got %s, want %s", got, want)
		}
		if sent == 0 {
			t.Error("no messages were sent")
		}
	})
}

func TestLoopPeersWaitForRoom(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{}
		entered, leave := f.pauseCommits()
		l := newTestLoop(t, f)
		l.inbox.peers.limit = limit{count: 100, bytes: 1000}
		start(t, l)
		go l.enqueue(node.Received{From: "p", Message: &gossip.Pull{}}, 1000)
		<-entered
		passed := make(chan struct{})
		go func() {
			l.enqueue(node.Received{From: "q", Message: &gossip.Pull{}}, 1)
			close(passed)
		}()
		synctest.Wait()
		select {
		case <-passed:
			t.Error("a message passed a full queue")
		default:
		}
		if _, err := l.inbox.tryPut(l.inbox.client("client", 1)); err != nil {
			t.Errorf("peers kept a client out: %v", err)
		}
		leave <- struct{}{}
		<-passed
		<-entered
		leave <- struct{}{}
	})
}

func TestLoopRemovesAbandonedWritesFromTheQueue(t *testing.T) {
	l := newTestLoop(t, &fakeNode{})
	dropped := 0
	l.drop = func(us []store.Upload) { dropped += len(us) }
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := l.write(ctx, []node.Write{{Manifest: &store.Manifest{}}}, time.Second)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("write = %v, want %v", err, context.Canceled)
	}
	if held := l.inbox.status("", &l.inbox.clients); held != (client.Queue{}) {
		t.Errorf("the inbox counts %+v, want nothing", held)
	}
	if len(l.inbox.queue) != 0 {
		t.Errorf("%d inputs are queued, want none", len(l.inbox.queue))
	}
	if dropped != 1 {
		t.Errorf("%d uploads were dropped, want 1", dropped)
	}
}

// The fake keeps every write and never replies, so the call stays too.
func TestLoopRetainsNoMemoryOfARequest(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		l := newTestLoop(t, &fakeNode{hold: forever})
		start(t, l)
		request := make([]byte, 32<<10)
		retained := weak.Make(&request[0])
		text := unsafe.String(&request[0], 1)
		w := node.Write{Key: store.Key{Namespace: text, Name: text}, Value: request[:1], Metadata: request[:1], Request: text}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := l.write(ctx, []node.Write{w}, time.Second); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("write = %v, want %v", err, context.DeadlineExceeded)
		}
		runtime.GC()
		if retained.Value() != nil {
			t.Error("the buffer of the request is still reachable")
		}
	})
}

func TestLoopSmallWritesPassBulkWrites(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := &fakeNode{}
		l := newTestLoop(t, f)
		// pair returns two writes that count as size bytes together.
		pair := func(size int) []node.Write {
			half := put("k", size/2-int(writeSize(put("k", 0))))
			return []node.Write{half, half}
		}
		var writers sync.WaitGroup
		write := func(ws []node.Write) {
			writers.Go(func() {
				if _, err := l.write(t.Context(), ws, time.Second); err != nil {
					t.Errorf("write: %v", err)
				}
			})
			synctest.Wait()
		}

		// The loop is not running yet, so these two fill the queue for bulk writes.
		write(pair(node.MaxStepBytes))
		write(pair(node.MaxStepBytes))
		begun := time.Now()
		_, err := l.write(t.Context(), pair(maxSmallBatch+2), time.Second)
		if waited := time.Since(begun); !errors.Is(err, node.ErrOverloaded) || waited != bulkWait {
			t.Errorf("a bulk write beyond the bound = %v after %v, want %v after %v", err, waited, node.ErrOverloaded, bulkWait)
		}

		// Small writes do not wait behind the bulk writes that are waiting for space.
		for range 10 {
			write(pair(node.MaxStepBytes))
		}
		write(pair(maxSmallBatch))
		write([]node.Write{put("single", store.MaxInline)})
		start(t, l)
		writers.Wait()
		synctest.Wait()
		if got := len(f.steps[2]); got != 3 {
			t.Errorf("the third step has %d writes, want the small batch and the single write", got)
		}
	})
}
