package budget

import (
	"io"
	"net"
	"runtime"
	"testing"

	"go.uber.org/zap"
)

func TestConnectionReturnsWhatItTakes(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		for range 2 { // each takes the whole share of the kernel's buffers
			c := w.want("a", 240*mib-overhead, nil, 0)
			if TryCharge(c.Context(), 48*mib+1) || !TryCharge(c.Context(), 48*mib) || c.chargeBuffer(1) {
				t.Error("charges that do not wait should fill exactly three quarters")
			}
			Refund(c.Context(), 100*mib)
			w.wantHeld("a", 188*mib)
			for range runtime.GOMAXPROCS(0) + 1 {
				_ = Compute(c.Context(), func() error { return nil }) // blocks unless turns are returned
			}
			c.chargeBuffer(48 * mib)
			c.End()
			w.wantHeld("a", ConnBytes+48*mib)
			c.Release()
			w.wantHeld("a", 0)
		}
	})
}

func TestSeatIsFreedByATokenOrAClose(t *testing.T) {
	inWorld(t, func(t *testing.T, w world) {
		_, stranger := net.Pipe()
		w.Accept(stranger).Meter(stranger).Close()
		w.wantHeld(Strangers, 0)

		client, server := net.Pipe()
		if err := w.Accept(server).Begin("a"); err != nil {
			t.Fatal(err)
		}
		w.wantHeld(Strangers, 0)
		w.Revoke("a")
		_, _ = io.Copy(io.Discard, client) // blocks unless the socket is closed
	})
}

func TestDescriptorsLimitConnections(t *testing.T) {
	if got := New(Limits{Bytes: 512 * mib, Conns: 512}, zap.NewNop()).MaxConns(); got != 512 {
		t.Errorf("%d connections fit into 512 descriptors", got)
	}
}
