package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"syscall"
	"time"

	"go.uber.org/zap"

	"hearsay/node/wan"
)

const (
	maxSniffs = 256     // maximum number of connections whose protocol is not yet known
	portTries = 16      // attempts to find a port that is free on TCP and UDP
	udpBuffer = 2 << 20 // size of the UDP receive buffer, for bursts; the kernel may grant less
)

var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 5 * time.Second, Count: 3}

// A port is a TCP listener and a UDP socket with the same port number.
type port struct {
	tcp   net.Listener
	udp   *net.UDPConn
	bound netip.AddrPort
}

func (t *Transport) listen() error {
	at, err := net.ResolveTCPAddr("tcp", t.cfg.Bind)
	if err != nil {
		return fmt.Errorf("bind %q: %w", t.cfg.Bind, err)
	}
	for range portTries {
		if err = t.bind(at); at.Port != 0 || !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	if err != nil {
		return err
	}
	_ = t.port.udp.SetReadBuffer(udpBuffer)
	bound := t.port.tcp.Addr().(*net.TCPAddr).AddrPort()
	t.port.bound = netip.AddrPortFrom(bound.Addr().Unmap(), bound.Port())
	addr, err := t.advertisedAddr(netip.AddrPort{})
	t.addr.Store(&addr)
	return err
}

func (t *Transport) bind(at *net.TCPAddr) error {
	cfg := net.ListenConfig{KeepAliveConfig: keepAlive}
	tcp, err := cfg.Listen(t.ctx, "tcp", at.String())
	if err != nil {
		return err
	}
	udp, err := net.ListenUDP("udp", &net.UDPAddr{IP: at.IP, Zone: at.Zone, Port: tcp.Addr().(*net.TCPAddr).Port})
	if err != nil {
		tcp.Close()
		return err
	}
	t.port.tcp, t.port.udp = tcp, udp
	return nil
}

func (t *Transport) accept() {
	for {
		conn, err := t.port.tcp.Accept()
		if err == nil {
			t.sniff(conn)
			continue
		}
		if errors.Is(err, net.ErrClosed) {
			return
		}
		t.log.Warn("cannot accept connections, retrying", zap.Error(err))
		select {
		case <-time.After(100 * time.Millisecond): // most likely out of file descriptors
		case <-t.ctx.Done():
			return
		}
	}
}

// sniff reads the first bytes of conn in the background, and dispatches it to
// the handler for its protocol.
func (t *Transport) sniff(conn net.Conn) {
	reject := func(reason string) {
		t.limitedLog.Warn("rejected a connection", zap.Stringer("addr", conn.RemoteAddr()), zap.String("reason", reason),
			zap.Uint64("since_start", t.count.Refused.Add(1)))
		conn.Close()
	}
	select {
	case t.sniffs <- struct{}{}:
	default:
		reject(strconv.Itoa(maxSniffs) + " connections are still unidentified")
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	started := t.start(func() {
		stop := context.AfterFunc(t.ctx, func() { conn.Close() })
		defer stop()
		conn.SetDeadline(time.Now().Add(t.cfg.DialTimeout))
		head := make([]byte, len(magic))
		_, err := io.ReadFull(conn, head[:1])
		if err == nil && head[0] == magic[0] {
			_, err = io.ReadFull(conn, head[1:])
		}
		<-t.sniffs
		switch {
		case err != nil:
			conn.Close()
		case string(head) == magic:
			t.serve(conn)
		case string(head) == identifyMagic:
			t.serveIdentify(conn)
		case head[0] == magic[0]:
			reject("unknown protocol")
		default:
			conn.SetDeadline(time.Time{})
			t.list.Load().transport.accept(conn, head[:1])
		}
	})
	if !started {
		<-t.sniffs
		conn.Close()
	}
}

// connect dials addr, first waiting until the emulated network is open in both
// directions. ctx applies only to the dial, not to the connection.
func connect(ctx context.Context, addr string, p *path, timeout time.Duration) (net.Conn, error) {
	if ctx.Err() != nil { // memberlist may probe after its shutdown
		return nil, fmt.Errorf("dial %s: %w", addr, context.Cause(ctx))
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, p := range []*path{p, p.back()} {
		if err := p.await(ctx, wan.Arrival{}); err != nil {
			return nil, fmt.Errorf("dial %s: %w", addr, err)
		}
	}
	dialer := net.Dialer{KeepAliveConfig: keepAlive}
	return dialer.DialContext(ctx, "tcp", addr)
}
