//go:build !linux

package budget

import "errors"

func deferAccept(int) (int, error) { return 0, errors.ErrUnsupported }

// Only Linux counts socket buffers towards the memory limit of a process.

func limitUnsent(int) (int, error) { return 0, errors.ErrUnsupported }

func unacknowledged(int) (int, error) { return 0, errors.ErrUnsupported }
