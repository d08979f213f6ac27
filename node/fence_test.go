package node_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store/memstore"
)

// An entry whose timestamp is up to twice the maximum skew ahead is delayed. One that is further
// ahead is rejected and reported.
func TestFarFutureWriteIsRejected(t *testing.T) {
	tests := []struct {
		ahead      time.Duration
		rejections int
	}{
		{time.Second, 0},
		{time.Second + time.Nanosecond, 1},
		{time.Hour, 1},
	}
	for _, tt := range tests {
		a := open(t, "a", bootstrapped(t, "a"))
		a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
		then := at(10)
		then.Wall += int64(tt.ahead)
		batch := logBatches(write(t, a, then, put("k", "v")))[0]
		b := open(t, "b", bootstrapped(t, "b"))
		b.Apply(at(10), node.Received{From: "a", Message: batch})
		out := commit(t, b)
		if got := value(t, at(10), out.ReadView, "k"); got != absent {
			t.Errorf("k = %q with a timestamp %v ahead, want it not applied", got, tt.ahead)
		}
		rejections := b.Progress().ClockRejections
		if len(rejections) != tt.rejections {
			t.Errorf("%v ahead: ClockRejections = %v, want %d", tt.ahead, rejections, tt.rejections)
		}
		for _, r := range rejections {
			if r.Node != "a" || r.Ahead != tt.ahead {
				t.Errorf("the rejection is %+v, want that a is %v ahead", r, tt.ahead)
			}
		}
	}
}

// No member can reject the timestamps of a node that is alone.
func TestSingleNodeMayRunAhead(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	write(t, n, at(3600), put("k", "v"))
	if err := n.Ready(at(10)); err != nil {
		t.Errorf("Ready with its clock set back by an hour = %v, want nil", err)
	}
}

// After a restart, a single node that ran ahead has to wait for its clock, and its error says what
// to do.
func TestSingleNodeThatRanAheadSaysWhatToDo(t *testing.T) {
	disk := bootstrapped(t, "a")
	n := open(t, "a", disk)
	n.Prepare(at(3600), nil)
	write(t, n, at(3600), put("k", "v"))
	if err := open(t, "a", disk).Ready(at(10)); !errors.Is(err, node.ErrAllAhead) {
		t.Errorf("Ready = %v, want ErrAllAhead", err)
	}
}

// The server's readiness follows the reason for a wait. The last seconds of a wait for a clock that
// was set back must therefore not look like the short wait after any restart, nor the reverse.
func TestReasonLastsAsLongAsTheWaitAfterARestart(t *testing.T) {
	for _, setBack := range []time.Duration{0, 3 * time.Second, 20 * time.Second} {
		disk := bootstrapped(t, "a")
		now := at(100)
		n := open(t, "a", disk)
		n.Prepare(now, nil)
		write(t, n, now, put("k", "v"))
		now.Wall -= int64(setBack)
		step(t, n, now)

		n = open(t, "a", disk)
		const tick = 50 * time.Millisecond
		var waited time.Duration
		for step(t, n, now); n.Ready(now) != nil; step(t, n, now) {
			err := n.Ready(now)
			if got := errors.Is(err, node.ErrClockSetBack) || errors.Is(err, node.ErrAllAhead); got != (setBack > 0) {
				t.Fatalf("set back by %v: Ready after %v = %v, which blames the step: %t", setBack, waited, err, got)
			}
			if waited += tick; waited > setBack+2*time.Second {
				t.Fatalf("set back by %v: Ready after %v = %v, want nil", setBack, waited, err)
			}
			now.Mono += tick
			now.Wall += int64(tick)
		}
		if waited <= setBack {
			t.Errorf("set back by %v: the node waited for %v, want longer", setBack, waited)
		}
	}
}

// A clockedNode is member a of a cluster of two, with a clock that tests set. Its timestamps are at
// second 3600.
type clockedNode struct {
	*node.Node
	t       *testing.T
	disk    *memstore.Store
	now     clock.Reading
	peerUp  bool // member b is up, and its clock shows the same time
	fenced  bool // according to the last message sent to b
	reports int  // number of ClockAhead events
}

func newClockedNode(t *testing.T) *clockedNode {
	c := &clockedNode{t: t, disk: bootstrapped(t, "a"), now: clock.Reading{Wall: 3600 * nanosPerSecond}}
	c.start()
	c.Prepare(c.now, nil)
	write(t, c.Node, c.now, put("k", "v"))
	installEpoch(c.Node, c.now, nil, "a", "b")
	commit(t, c.Node)
	return c
}

// start starts or restarts the node on its disk.
func (c *clockedNode) start() {
	c.t.Helper()
	cfg := config("a")
	cfg.Bootstrap = true
	cfg.Observe = func(e node.Event) {
		if _, ahead := e.(node.ClockAhead); ahead {
			c.reports++
		}
	}
	n, err := node.New(cfg, c.disk)
	if err != nil {
		c.t.Fatal(err)
	}
	c.Node = n
	c.now.Mono = 0
	if c.peerUp {
		n.Apply(c.now, node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	}
}

// run lets d pass in steps of a second.
func (c *clockedNode) run(d time.Duration) {
	c.t.Helper()
	for end := c.now.Mono + d; c.now.Mono < end; {
		c.now.Mono += time.Second
		c.now.Wall += nanosPerSecond
		if c.peerUp {
			c.Apply(c.now, node.Received{From: "b", Message: &gossip.Status{
				Hash:        gossip.HashVector(nil),
				RequestFull: true,
				Facts:       gossip.Facts{Epoch: c.Epoch().Number},
				Wall:        c.now.Wall,
			}})
		}
		for _, env := range step(c.t, c.Node, c.now).Messages {
			if s, ok := env.Message.(*gossip.Status); ok {
				c.fenced = s.Facts.Fenced
			}
		}
	}
}

// A node is fenced while its timestamps are more than a minute ahead of a correct clock, also after
// a restart. It then waits for that minute.
func TestNodeWithTimestampsAheadIsFenced(t *testing.T) {
	c := newClockedNode(t)
	c.peerUp = true
	c.now.Wall = 10 * nanosPerSecond
	c.start()
	c.run(20 * time.Second)
	if !c.fenced {
		t.Fatal("with timestamps an hour ahead, the node does not tell b that it is fenced")
	}
	if c.reports != 1 {
		t.Fatalf("got %d ClockAhead events, want 1", c.reports)
	}

	c.now.Wall = 3530 * nanosPerSecond
	c.start()
	c.run(5 * time.Second)
	if !c.fenced || c.reports != 1 {
		t.Errorf("65 s ahead after a restart: fenced = %t after %d ClockAhead events, want true after 1", c.fenced, c.reports)
	}
	c.run(10 * time.Second)
	if err := c.Ready(c.now); c.fenced || !errors.Is(err, node.ErrClockSetBack) {
		t.Errorf("55 s ahead: fenced = %t and Ready = %v, want false and ErrClockSetBack", c.fenced, err)
	}
	c.run(time.Minute)
	if err := c.Ready(c.now); err != nil {
		t.Errorf("after its clock has caught up, Ready = %v, want nil", err)
	}
}

func TestNodeWaitsForAMinuteAtMost(t *testing.T) {
	for _, tt := range []struct {
		setBack time.Duration
		fenced  bool
		says    string
	}{
		{setBack: 5 * time.Second, says: "writes for 3s more"},
		{setBack: 62 * time.Second, says: "writes for 1m0s more"},
		{setBack: 62*time.Second + time.Millisecond, fenced: true, says: "is fenced"},
	} {
		c := newClockedNode(t)
		c.peerUp = true
		c.start()
		c.run(10 * time.Second)
		write(t, c.Node, c.now, put("k", "w"))
		c.now.Wall -= int64(tt.setBack)
		c.run(time.Second) // peers accept timestamps that are another second ahead
		if err := c.Ready(c.now); c.fenced != tt.fenced || err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("set back by %v: fenced = %t and Ready = %v, want %t and %q", tt.setBack, c.fenced, err, tt.fenced, tt.says)
		}
	}
}

// A partitioned node cannot detect that its clock is behind. It resumes once the clock is
// corrected.
func TestNodeWhoseClockWasBehindResumes(t *testing.T) {
	c := newClockedNode(t)
	c.now.Wall = 10 * nanosPerSecond
	c.start()
	c.run(4 * time.Second)
	if c.reports != 0 {
		t.Error("the node is fenced after 4 s, want it to wait 5 s for the clocks of its peers")
	}
	c.run(6 * time.Second)
	if c.reports != 1 {
		t.Fatalf("got %d ClockAhead events, want 1", c.reports)
	}
	if err := c.Ready(c.now); !errors.Is(err, node.ErrNotReady) {
		t.Fatalf("an hour ahead of its clock, Ready = %v, want ErrNotReady", err)
	}

	c.now.Wall += 3600 * nanosPerSecond
	c.run(2 * time.Second)
	if err := c.Ready(c.now); err != nil {
		t.Errorf("with its clock corrected, Ready = %v, want nil", err)
	}
}
