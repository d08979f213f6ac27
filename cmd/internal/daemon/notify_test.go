package daemon

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/server"
)

// A node counts as started before it has a cluster, and reports its state until it stops.
func TestNotifySystemd(t *testing.T) {
	dir, err := os.MkdirTemp("", "") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "notify")
	socket, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	if err := socket.SetDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	next := func() string {
		t.Helper()
		buf := make([]byte, 4096)
		n, _, err := socket.ReadFrom(buf)
		if err != nil {
			t.Fatal(err)
		}
		return string(buf[:n])
	}

	cfg := server.DefaultConfig()
	cfg.Dir = t.TempDir()
	cfg.Cluster = "test"
	cfg.Region = "here"
	cfg.Admin = "127.0.0.1:0"
	ctx, stop := context.WithCancel(t.Context())
	admin := make(chan string, 1)
	ended := make(chan error, 1)
	go func() {
		ended <- Run(ctx, cfg, Hooks{
			Uninitialized: func(n *server.Server) { admin <- n.AdminAddr() },
			Ready:         func(*server.Server) error { return nil },
		})
	}()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()

	if got, want := next(), "READY=1\nSTATUS=joining, not ready: "; !strings.HasPrefix(got, want) {
		t.Fatalf("the first message is %q, want it to begin with %q", got, want)
	}
	if _, err := client.NewAdmin("http://" + <-admin).Init(ctx); err != nil {
		t.Fatal(err)
	}
	for got := ""; got != "STATUS=active, consistency region"; {
		if got = next(); !strings.HasPrefix(got, "STATUS=") {
			t.Fatalf("a running node sent %q, want only its status", got)
		}
	}
	stop()
	for got := ""; got != "STOPPING=1\nSTATUS=stopping"; {
		got = next()
	}
}
