package pebblestore

import "fmt"

// FreeSpace returns the number of bytes available on the store's file system. Its error wraps
// fs.ErrNotExist if the store's directory is gone.
func (s *Store) FreeSpace() (uint64, error) {
	usage, err := s.fs.GetDiskUsage(s.fs.PathDir(s.staging))
	if err != nil {
		return 0, fmt.Errorf("pebblestore: free space: %w", err)
	}
	return usage.AvailBytes, nil
}
