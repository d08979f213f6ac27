package server

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"go.uber.org/zap"

	"hearsay/node/server/api"
)

// storeCorrupt stops the node when Pebble reports corruption. Otherwise a node
// whose reads or compactions fail would continue to look healthy. During Open
// it does nothing, because the failed read makes Open fail.
func (s *Server) storeCorrupt(info pebble.DataCorruptionInfo) {
	if !s.life.opened.Load() || s.Alive() != nil {
		return
	}
	err := s.corruptionError(info.Path, info.Details)
	s.log.Error("node stopped", zap.Error(err))
	s.life.stop(fmt.Errorf("%w: %w", api.ErrStopped, err))
}

// explainCorruption adds recovery instructions to err if it reports corruption,
// and returns other errors unchanged.
func (s *Server) explainCorruption(err error) error {
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		return s.corruptionError(info.Path, info.Details)
	}
	if pebble.IsCorruptionError(err) {
		return s.corruptionError(s.dir.store(), err)
	}
	return err
}

func (s *Server) corruptionError(path string, cause error) error {
	return fmt.Errorf("the store is corrupt at %s: %w. To replace the node, check its disk, move %s away, and start the node again "+
		"with the same --name and --join: it copies the data from the other members. Keep the old directory until it is ready. "+
		"If the other members are not a majority, see 'hearsay cluster status'; if there are none, restore a backup", path, cause, s.cfg.Dir)
}
