package transport_test

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// minMTU is the MTU that IPv6 guarantees on every path.
const minMTU = 1280

// A lossyProxy forwards to another address.
type lossyProxy struct {
	addr string
	to   atomic.Pointer[string]
	// dropLarge drops packets above minMTU, and then all that follow on the stream.
	dropLarge atomic.Bool
}

func startLossyProxy(t *testing.T, addr string) *lossyProxy {
	t.Helper()
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	p := &lossyProxy{addr: tcp.Addr().String()}
	udp, err := net.ListenPacket("udp", p.addr)
	if err != nil {
		t.Fatal(err)
	}
	var work sync.WaitGroup
	work.Go(func() {
		for {
			near, err := tcp.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", *p.to.Load())
			if err != nil {
				near.Close()
				continue
			}
			work.Go(func() { p.forward(far, near) })
			work.Go(func() {
				io.Copy(near, far) //nolint:errcheck // returns when either side closes
				near.Close()
			})
		}
	})
	work.Go(func() {
		for packet := make([]byte, 64<<10); ; {
			n, _, err := udp.ReadFrom(packet)
			if err != nil {
				return
			}
			if to, err := net.ResolveUDPAddr("udp", *p.to.Load()); err == nil {
				udp.WriteTo(packet[:n], to) //nolint:errcheck // a packet may be lost
			}
		}
	})
	t.Cleanup(func() { // after the nodes have closed their connections
		tcp.Close()
		udp.Close()
		work.Wait()
	})
	return p
}

func (p *lossyProxy) portOf(t *testing.T) string {
	t.Helper()
	_, port, err := net.SplitHostPort(p.addr)
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func (p *lossyProxy) forward(far, near net.Conn) {
	defer far.Close()
	blocked := false
	for data := make([]byte, 64<<10); ; {
		n, err := near.Read(data)
		if err != nil {
			return
		}
		blocked = blocked || (p.dropLarge.Load() && n > minMTU)
		if !blocked {
			far.Write(data[:n]) //nolint:errcheck // the next read fails
		}
	}
}
