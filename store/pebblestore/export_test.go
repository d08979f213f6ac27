package pebblestore

import "context"

// SumMerger lets external tests open a store with Pebble itself.
var SumMerger = sumMerger

// CompactAll moves everything to the last level.
func (s *Store) CompactAll() error {
	return s.db.Compact(context.Background(), []byte{0}, []byte{0xff}, false)
}
