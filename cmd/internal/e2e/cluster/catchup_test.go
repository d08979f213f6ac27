package cluster

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/wan"
	"hearsay/store"
)

var catchUpWrites = flag.Int("catchup", 2000, "number of writes in TestCatchUp while a region is cut off")

// catchUpLinks have the round trips of AWS and 100 Mbit/s each way.
const catchUpLinks = `from,to,rtt_ms,mbit_s
us-east,eu-west,69.6,100
us-east,ap-northeast,147.5,100
eu-west,ap-northeast,201.5,100
`

const (
	catchUpValue = 256       // bytes of each write
	catchUpRate  = 100e6 / 8 // bytes per second of each link
	// freshInterval is the time between small writes while a region catches up.
	freshInterval = 20 * time.Millisecond
	freshPoll     = 5 * time.Millisecond
	// freshWithin is the time after which a small write that is not visible yet is logged as late.
	freshWithin   = 500 * time.Millisecond
	catchUpWithin = 2 * time.Minute
)

// TestCatchUp isolates a region during many writes and then heals the partition. It logs how fast
// the region catches up, and when fresh writes show there.
func TestCatchUp(t *testing.T) {
	file := filepath.Join(t.TempDir(), "wan.csv")
	if err := os.WriteFile(file, []byte(catchUpLinks), 0o600); err != nil {
		t.Fatal(err)
	}
	delays, err := wan.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{harness.Start(t, harness.DevConfig(3, 1, delays, t.TempDir()))}
	writer := c.Nodes()[0]
	isolated := c.Nodes()[1]
	other := c.Nodes()[2]
	ns, err := nodetest.EnsureNamespace(t.Context(), writer, "load")
	if err != nil {
		t.Fatal(err)
	}
	c.awaitVector(t, c.vector())

	harness.Isolate(c.Cluster, isolated.Identity().Region)
	var writers sync.WaitGroup
	for i, srv := range []*server.Server{writer, other} {
		writers.Go(func() { writeMany(t, srv, ns.ID, byte(i), *catchUpWrites/2) })
	}
	writers.Wait()
	if t.Failed() {
		return
	}
	all := c.vector()
	if vectorOf(isolated).Covers(all) {
		t.Fatal("the isolated region lacks no write, so there is nothing to catch up on")
	}

	before := receivedBytes(t, c, isolated)
	ctx, stop := context.WithTimeout(t.Context(), catchUpWithin)
	defer stop()
	healed := time.Now()
	c.Network().SetFaults(nil)
	var firstArrival, complete time.Duration
	var watching sync.WaitGroup
	watching.Go(func() {
		had := vectorOf(isolated)
		err := harness.Await(ctx, func() error {
			now := vectorOf(isolated)
			if firstArrival == 0 && !had.Covers(now) {
				firstArrival = time.Since(healed)
			}
			if !now.Covers(all) {
				return fmt.Errorf("%s does not hold all that was written while it was cut off", isolated.Identity().Name)
			}
			return nil
		})
		complete = time.Since(healed)
		if err != nil {
			t.Error(err)
		}
		stop()
	})
	fresh := measureFresh(ctx, t, writer, isolated, ns.ID)
	watching.Wait()

	bytes := receivedBytes(t, c, isolated) - before
	transfer := time.Duration(bytes / catchUpRate * float64(time.Second))
	t.Logf("%d writes of %d bytes: complete %v after the healing, %v after the first arrival",
		*catchUpWrites, catchUpValue, complete.Round(time.Millisecond), (complete - firstArrival).Round(time.Millisecond))
	t.Logf("received %.1f MB, which take %v at 100 Mbit/s: %.0f %% of the link",
		bytes/1e6, transfer.Round(time.Millisecond), 100*float64(transfer)/float64(complete-firstArrival))

	var late int
	var worst, lastLate time.Duration
	for _, f := range fresh {
		worst = max(worst, f.took)
		if f.took > freshWithin {
			late++
			lastLate = max(lastLate, f.at)
		}
	}
	t.Logf("%d fresh writes meanwhile: %d took longer than %v, the last of them %v after the healing. The slowest took %v",
		len(fresh), late, freshWithin, lastLate.Round(time.Millisecond), worst.Round(time.Millisecond))
}

// writeMany makes n writes at srv, in batches. Each writer has its own keys and random values.
func writeMany(t *testing.T, srv *server.Server, ns string, writer byte, n int) {
	const batchSize = 500
	random := rand.NewChaCha8([32]byte{writer})
	for done := 0; done < n; {
		var ws []node.Write
		for ; done < n && len(ws) < batchSize; done++ {
			value := make([]byte, catchUpValue)
			_, _ = random.Read(value) // never fails
			key := store.Key{Namespace: ns, Name: fmt.Sprintf("cut-%d-%d", writer, done)}
			ws = append(ws, node.Write{Key: key, Value: value, Ack: node.AckLocal})
		}
		if _, err := srv.Write(t.Context(), ws); err != nil {
			t.Errorf("write at %s: %v", srv.Identity().Name, err)
			return
		}
	}
}

// A freshWrite has its time after the healing, and how long it took to show.
type freshWrite struct{ at, took time.Duration }

// measureFresh writes at one node until ctx ends, and measures when each write is visible at the
// other.
func measureFresh(ctx context.Context, t *testing.T, writer, reader *server.Server, ns string) []freshWrite {
	start := time.Now()
	tick := time.NewTicker(freshInterval)
	defer tick.Stop()
	var mu sync.Mutex
	var all []freshWrite
	var shown sync.WaitGroup
	for i := 0; ; i++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			shown.Wait()
			return all
		}
		key := store.Key{Namespace: ns, Name: fmt.Sprint("fresh-", i)}
		replies, err := writer.Write(t.Context(), []node.Write{{Key: key, Value: []byte("v"), Ack: node.AckLocal}})
		if err != nil {
			t.Errorf("fresh write: %v", err)
			return nil
		}
		written := time.Now()
		shown.Go(func() {
			for !nodetest.Stores(reader, key, replies[0].Version) {
				select {
				case <-time.After(freshPoll):
				case <-t.Context().Done():
					return
				}
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, freshWrite{at: written.Sub(start), took: time.Since(written)})
		})
	}
}

var receivedMetric = regexp.MustCompile(`(?m)^hearsay_transport_received_bytes_total (.*)$`)

func receivedBytes(t *testing.T, c *cluster, srv *server.Server) float64 {
	t.Helper()
	_, text := harness.Get(t, c.URL()+client.NodesPath+srv.Identity().Name+"/metrics")
	m := receivedMetric.FindStringSubmatch(text)
	if m == nil {
		t.Fatal("no count of received bytes")
	}
	n, err := strconv.ParseFloat(m[1], 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
