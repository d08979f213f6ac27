package transport_test

import (
	"net"
	"slices"
	"testing"
	"time"

	"hearsay/node/server/internal/transport"
)

// If a path drops large packets, handshakes and small messages pass and streams come up again and
// again. The log must give the reason.
func TestPathThatDropsLargePackets(t *testing.T) {
	path := startLossyProxy(t, "127.0.0.1:0")
	proxied := net.JoinHostPort("127.0.0.2", path.portOf(t))
	path.to.Store(&proxied)
	log, logs := observed()
	a, b := pair(t, func(cfg *transport.Config) {
		cfg.IdleTimeout = 3 * time.Second
		if cfg.ID == "a" {
			cfg.Log = log
		} else {
			cfg.Bind, cfg.Advertise = proxied, path.addr
		}
	})

	awaitLossy := func(want bool) {
		t.Helper()
		tick := time.NewTicker(50 * time.Millisecond)
		defer tick.Stop()
		late := time.After(patience)
		for !slices.ContainsFunc(a.Members(), func(m transport.Member) bool { return m.Connected && m.Lossy == want }) {
			select {
			case <-tick.C:
				a.send("b", logBatch(2*minMTU))
				b.send("a", pull(0))
			case <-late:
				t.Fatalf("a shows %+v, want b with Lossy %t", a.Members(), want)
			}
		}
	}
	path.dropLarge.Store(true)
	awaitLossy(true)
	if !hasLine(logs, "check the MTU of the path") {
		t.Errorf("a does not say why: %v", logs.All())
	}
	path.dropLarge.Store(false)
	awaitLossy(false)
	b.awaitMessages(t, "a", 1)
}
