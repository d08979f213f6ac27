package budget

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

func deferAccept(fd int) (int, error) {
	return 0, unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT, int(acceptDelay.Seconds()))
}

func limitUnsent(fd int) (int, error) {
	return 0, unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
}

// unacknowledged returns the number of bytes that the kernel keeps for the client, sent or not.
func unacknowledged(fd int) (int, error) {
	if _, err := unix.Getpeername(fd); err != nil { // the count remains after the client has reset the connection
		return 0, err
	}
	return unix.IoctlGetInt(fd, unix.SIOCOUTQ)
}

// connectedAt returns when the kernel established a connection on which the node has not sent
// anything yet.
func connectedAt(conn *net.TCPConn) time.Time {
	millis := control(conn, func(fd int) (int, error) {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err != nil {
			return 0, err
		}
		return int(info.Last_data_sent), nil
	})
	return time.Now().Add(-time.Duration(millis) * time.Millisecond)
}
