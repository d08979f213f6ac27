package overload

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"
)

var (
	program     = flag.String("binary", "", "absolute path of the hearsay to attack; without it, the test is skipped")
	duration    = flag.Duration("duration", 5*time.Minute, "how long the attacks last")
	only        = flag.String("attacks", "", "regular expression for the names of the attacks to run (default all)")
	pace        = flag.Float64("pace", 1, "factor for the rate at which each attack opens connections")
	descriptors = flag.Int("descriptors", 4096, "limit on the open files of the attacked node")
)

// These sizes are in bytes.
const (
	memoryLimit = 1 << 30 // of the attacked node
	maxValue    = 25 << 20
	maxBulk     = 100_000_000
)

func TestOverload(t *testing.T) { overload(t, *duration, (*cluster).attacks) }

// TestHostileTokens runs its attacks alone, because those of TestOverload would compete with them
// for the processors, and leave them less memory.
func TestHostileTokens(t *testing.T) {
	if *only != "" {
		t.Skip("-attacks selects among the attacks of TestOverload")
	}
	overload(t, min(*duration, time.Minute), (*cluster).hoarding)
}

func overload(t *testing.T, duration time.Duration, prepare func(*cluster, *testing.T) []attack) {
	if *program == "" {
		t.Skip("needs root and takes seven minutes: run make overload-test")
	}
	selected, err := regexp.Compile(*only)
	check(t, err)
	var files syscall.Rlimit
	check(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	const filesNeeded = 1 << 14
	if files.Cur < filesNeeded {
		t.Fatalf("the attackers may open only %d files; run ulimit -n 65536 first", files.Cur)
	}

	c := startCluster(t)
	ns := c.createNamespace(t, "app")
	attacks := slices.DeleteFunc(prepare(c, t), func(a attack) bool { return !selected.MatchString(a.name) })
	if len(attacks) == 0 {
		t.Fatalf("no attack matches %q; use a name or a group, such as response/list or unauthenticated", *only)
	}
	users := c.users(t, ns)
	c.checkLargeRequests(t, ns, "before the attacks")

	streams := c.streams(t)
	if !c.besiege(t, duration, attacks, users) {
		return
	}
	c.awaitIdle(t)
	if opened := c.streams(t) - streams; opened != 0 {
		t.Errorf("the nodes opened %d new streams, want them to stay connected", opened)
	}
	c.checkLargeRequests(t, ns, "after the attacks")
}

// besiege runs the attacks and the users together, and prints their results. It reports whether the
// target stayed alive and within its memory.
func (c *cluster) besiege(t *testing.T, duration time.Duration, attacks []attack, users []*user) (survived bool) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var all sync.WaitGroup
	tallies := make([]*tally, len(attacks))
	for i, a := range attacks {
		all.Go(func() { tallies[i] = a.run(ctx, c.target) })
	}
	for _, u := range users {
		all.Go(func() { u.run(ctx) })
	}
	ownTime := processorTime(t, os.Getpid())
	targetTime := processorTime(t, c.target.cmd.Process.Pid)
	survived = c.watch(t, duration)
	if survived {
		t.Logf("processor time: %v for the clients, %v for the node",
			processorTime(t, os.Getpid())-ownTime, processorTime(t, c.target.cmd.Process.Pid)-targetTime)
	}
	stop()
	all.Wait()
	reportAttacks(t, attacks, tallies)
	reportUsers(t, users)
	return survived
}

// watch samples the target's memory until the time is up, and revokes a hostile token halfway. It
// returns false as soon as the target exits or exceeds its limit.
func (c *cluster) watch(t *testing.T, duration time.Duration) bool {
	var peakAnonymous, peakSockets, peakSum int
	start := time.Now()
	logPeaks := func() {
		t.Logf("peaks after %.0f s: %d MiB anonymous, %d MiB in sockets, %d MiB together",
			time.Since(start).Seconds(), peakAnonymous>>20, peakSockets>>20, peakSum>>20)
	}
	defer logPeaks()
	sample := time.Tick(20 * time.Millisecond)
	progress := time.Tick(30 * time.Second)
	halfway, end := time.After(duration/2), time.After(duration)
	for peakSum <= memoryLimit {
		select {
		case <-sample:
			anonymous, sockets := c.cgroup.usage(t)
			peakAnonymous = max(peakAnonymous, anonymous)
			peakSockets = max(peakSockets, sockets)
			peakSum = max(peakSum, anonymous+sockets)
		case <-progress:
			logPeaks()
		case <-halfway:
			c.run(t, "token revoke reader-0")
		case <-c.target.exited:
			t.Errorf("the node exited: %v", c.target.cmd.ProcessState)
			return false
		case <-end:
			return true
		}
	}
	t.Errorf("the node and its sockets took more than %d MiB", memoryLimit>>20)
	return false
}

// processorTime returns the sum of utime and stime of a process; see proc_pid_stat(5).
func processorTime(t *testing.T, pid int) time.Duration {
	const (
		tick         = 10 * time.Millisecond
		utime, stime = 13, 14 // the indexes of the fields
	)
	fields := strings.Fields(readFile(t, fmt.Sprintf("/proc/%d/stat", pid)))
	var user, system int
	_, err := fmt.Sscan(fields[utime]+" "+fields[stime], &user, &system)
	check(t, err)
	return time.Duration(user+system) * tick
}

// awaitIdle waits until the target has closed the attackers' connections, and so has finished their
// requests.
func (c *cluster) awaitIdle(t *testing.T) {
	const ownSockets = 16 // listeners, and connections to peers
	dir := fmt.Sprintf("/proc/%d/fd/", c.target.cmd.Process.Pid)
	await(t, func() error {
		files, err := os.ReadDir(dir)
		if err != nil {
			t.Fatalf("the node exited after the attacks: %v", err)
		}
		sockets := slices.DeleteFunc(files, func(f os.DirEntry) bool {
			info, err := os.Stat(dir + f.Name())
			return err != nil || info.Mode().Type() != os.ModeSocket
		})
		if len(sockets) > ownSockets {
			return fmt.Errorf("the node still has %d sockets after the attacks", len(sockets))
		}
		return nil
	})
}

// largestBulk returns a bulk put with the most items, which is just below the limit on its size.
var largestBulk = sync.OnceValue(func() string {
	const items, itemOverhead = 10_000, 32 // the overhead is the bytes of an item besides its value
	value := strings.Repeat("v", maxBulk/items-itemOverhead)
	return "[" + series(items, `{"key":"bulk-%04d","value":"`+value+`"}`, ",") + "]"
})

// checkLargeRequests checks that the target accepts the largest requests, each at the first
// attempt.
func (c *cluster) checkLargeRequests(t *testing.T, ns, when string) {
	call := func(r request) string {
		body, err := c.target.call(api, c.app, r)
		if err != nil {
			t.Fatalf("%s: %s %s: %v", when, r.method, r.path, err)
		}
		return body
	}
	value := strings.Repeat(rand.Text()[:16], maxValue/16)
	call(put(ns+"/values/large", value))
	if call(get(ns+"/values/large")) != value {
		t.Errorf("%s: the large value differs from the one that was written", when)
	}
	call(put(ns+"/bulk", largestBulk()))
	t.Logf("%s: a value of 25 MiB and a bulk put of 100 MB succeeded", when)
}

func reportAttacks(t *testing.T, attacks []attack, tallies []*tally) {
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "ATTACK\tCONNECTIONS\tAT ONCE\tDROPPED\tMiB SENT\tSTATUSES")
	for i, a := range attacks {
		r := tallies[i]
		r.update(func() { // a last write may still be counting its bytes
			fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%.1f\t%v\n", a.name, r.opened, r.peak, r.dropped, float64(r.sent)/(1<<20), r.statuses)
		})
		if r.opened == 0 {
			t.Errorf("the attack %s never connected", a.name)
		}
	}
}

// every calls do at once, and then once per interval until ctx ends. Unlike a ticker, it makes up
// for a delay of up to a second, so that a busy machine does not weaken the attacks.
func every(ctx context.Context, interval time.Duration, do func()) {
	for next := time.Now(); ctx.Err() == nil; {
		do()
		wait := max(time.Until(next)+interval, -time.Second)
		next = time.Now().Add(wait)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}
