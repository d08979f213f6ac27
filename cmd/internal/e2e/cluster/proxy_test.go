package cluster

import (
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/gossip/wire"
)

// streamMagic is the beginning of every replication stream.
const streamMagic = "hearsay\n"

// A proxy is in front of a process's peer port, and can cut named nodes off from it. Their packets
// are lost. Their streams wait, as if the network sent lost data again.
type proxy struct {
	addr string // for peers
	to   string // the real peer port: the same port of another loopback address

	mu    sync.Mutex
	cuts  map[string]chan struct{} // by the name of the node that is cut off; heal closes the channel
	names map[string]string        // of the nodes, by the address of their peer ports
	tap   func(frame []byte)       // if not nil, sees each frame that later streams bring to the node
}

func startProxy(t *testing.T) *proxy {
	t.Helper()
	tcp, err := net.Listen("tcp", harness.ReservedAddr(t))
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{addr: tcp.Addr().String(), cuts: make(map[string]chan struct{}), names: make(map[string]string)}
	p.to = strings.Replace(p.addr, "127.0.0.1", "127.0.0.2", 1)
	udp, err := net.ListenPacket("udp", p.addr)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	var work sync.WaitGroup
	t.Cleanup(func() {
		stop()
		tcp.Close()
		udp.Close()
		work.Wait()
	})
	work.Go(func() { p.forwardPackets(udp) })
	work.Go(func() {
		for {
			conn, err := tcp.Accept()
			if err != nil {
				return
			}
			work.Go(func() { p.forwardStream(ctx, conn) })
		}
	})
	return p
}

func (p *proxy) cut(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cuts[name] == nil {
		p.cuts[name] = make(chan struct{})
	}
}

func (p *proxy) heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, healed := range p.cuts {
		close(healed)
	}
	clear(p.cuts)
}

// cutOf returns a channel that is closed when name is connected again, or nil if it is not cut off.
func (p *proxy) cutOf(name string) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cuts[name]
}

func (p *proxy) forwardPackets(udp net.PacketConn) {
	to, err := net.ResolveUDPAddr("udp", p.to)
	if err != nil {
		panic(err)
	}
	packet := make([]byte, 64<<10)
	for {
		n, from, err := udp.ReadFrom(packet)
		if err != nil {
			return
		}
		p.mu.Lock()
		lost := p.cuts[p.names[from.String()]] != nil
		p.mu.Unlock()
		if !lost {
			_, _ = udp.WriteTo(packet[:n], to) // the process may be down
		}
	}
}

func (p *proxy) forwardStream(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	far, err := net.Dial("tcp", p.to)
	if err != nil {
		return
	}
	defer far.Close()
	defer context.AfterFunc(ctx, func() { conn.Close(); far.Close() })()

	var opening bytes.Buffer
	name := dialer(io.TeeReader(conn, &opening))
	back := make(chan struct{})
	go func() {
		defer close(back)
		p.carry(ctx, conn, far, name)
		conn.Close()
	}()

	in := io.MultiReader(&opening, conn)
	p.mu.Lock()
	tap := p.tap
	p.mu.Unlock()
	if tap != nil && name != "" {
		copied, copies := io.Pipe()
		defer copies.Close()
		go tapFrames(copied, tap)
		in = io.TeeReader(in, copies)
	}
	p.carry(ctx, far, in, name)
	far.Close()
	<-back
}

func (p *proxy) setTap(tap func(frame []byte)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tap = tap
}

// tapFrames calls tap with each frame of a replication stream.
func tapFrames(stream *io.PipeReader, tap func(frame []byte)) {
	defer stream.Close()
	if _, err := io.CopyN(io.Discard, stream, int64(len(streamMagic))); err != nil {
		return
	}
	for frames := wire.NewReader(stream); ; {
		frame, err := frames.Next()
		if err != nil {
			return
		}
		tap(frame)
	}
}

// dialer returns the name of the node that opens a replication stream, or "" for any other
// connection.
func dialer(in io.Reader) string {
	magic := make([]byte, len(streamMagic))
	if _, err := io.ReadFull(in, magic[:1]); err != nil || magic[0] != streamMagic[0] {
		return ""
	}
	if _, err := io.ReadFull(in, magic[1:]); err != nil || string(magic) != streamMagic {
		return ""
	}
	frame, err := wire.NewReader(in).Next()
	if err != nil {
		return ""
	}
	hello, err := wire.DecodeHello(frame)
	if err != nil {
		return ""
	}
	return hello.Name
}

// carry copies one direction of a stream, and holds the data back while the node with the given
// name is cut off.
func (p *proxy) carry(ctx context.Context, to io.Writer, from io.Reader, name string) {
	piece := make([]byte, 64<<10)
	for {
		n, err := from.Read(piece)
		if healed := p.cutOf(name); healed != nil {
			select {
			case <-healed:
			case <-ctx.Done():
			}
		}
		if _, werr := to.Write(piece[:n]); err != nil || werr != nil {
			return
		}
	}
}

func (p *proxy) setNodes(nodes []*nodeProcess) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, proc := range nodes {
		p.names[proc.proxy.to] = proc.Name
	}
}
