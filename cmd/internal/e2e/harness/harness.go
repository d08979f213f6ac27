// Package harness has the helpers that the tests of commands in cmd/hearsay share with the tests of
// whole clusters in cmd/internal/e2e/cluster.
package harness

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"
)

// Patience is how long a test waits for something that should happen soon. It allows for a busy
// machine.
const Patience = 2 * time.Minute

// Await calls done until it returns nil, or until ctx ends.
func Await(ctx context.Context, done func() error) error {
	tick := time.Tick(5 * time.Millisecond)
	for {
		err := done()
		if err == nil {
			return nil
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", err, ctx.Err())
		}
	}
}

// AwaitTrue calls done until it returns true, and reports whether it did so within Patience.
func AwaitTrue(done func() bool) bool {
	for end := time.Now().Add(Patience); time.Now().Before(end); {
		if done() {
			return true
		}
		<-time.After(10 * time.Millisecond)
	}
	return false
}

// Get returns the response to a GET request, and fails the test if there is none.
func Get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

// ResetEnvironment removes the developer's own HEARSAY_ variables, and sets those that tests need.
func ResetEnvironment() {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "HEARSAY_") {
			os.Unsetenv(name)
		}
	}
	os.Unsetenv("GITHUB_ACTIONS")                      // reports that fail on purpose must not annotate the real job
	os.Unsetenv("GOGC")                                // 'make test' sets it, but a node must pace its own garbage collection
	os.Setenv("HEARSAY_BALLAST", "0")                  // it would take 128 MiB for each node
	os.Setenv("HEARSAY_LISTEN_MONITOR", "127.0.0.1:0") // nodes must not compete for the default port
	os.Setenv("HEARSAY_REPORT", "none")                // a scenario would leave its report in the test's directory
}

// ReservedAddr returns a free address that survives restarts: the system never uses its port for
// outgoing connections.
//
// A port looks free while its node is down. To keep other tests from taking it, even those in other
// processes, the test listens on the same port of 127.0.0.3 until it ends.
func ReservedAddr(t *testing.T) string {
	t.Helper()
	const (
		first, count = 20_000, 10_000 // these ports are below the ephemeral ports of Linux
		tries        = 100
	)
	for range tries {
		port := fmt.Sprint(":", first+rand.IntN(count))
		reservation, err := net.Listen("tcp", "127.0.0.3"+port)
		if err != nil {
			continue
		}
		t.Cleanup(func() { reservation.Close() })
		if Free("127.0.0.1"+port) && Free("127.0.0.2"+port) {
			return "127.0.0.1" + port
		}
	}
	t.Fatalf("no free port from %d on", first)
	return ""
}

// Free reports whether addr is unused by both TCP and UDP.
func Free(addr string) bool {
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		return false
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp", addr)
	if err != nil {
		return false
	}
	return udp.Close() == nil
}
