//go:build !linux

package budget

import (
	"errors"
	"net"
	"time"
)

func deferAccept(int) (int, error) { return 0, errors.ErrUnsupported }

func connectedAt(*net.TCPConn) time.Time { return time.Time{} }

// Only Linux counts socket buffers towards the memory limit of a process.

func limitUnsent(int) (int, error) { return 0, errors.ErrUnsupported }

func unacknowledged(int) (int, error) { return 0, errors.ErrUnsupported }
