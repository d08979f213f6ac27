package server

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/store"
)

// storeCorrupt stops the node when its store finds damage. Otherwise a node whose reads or
// compactions fail would continue to look healthy. During Open it does nothing, because the failed
// read makes Open fail.
func (s *Server) storeCorrupt(err error) {
	if !s.life.opened.Load() || s.Alive() != nil {
		return
	}
	err = explainCorruption(err, s.cfg.Dir)
	s.log.Error("node stopped", zap.Error(err))
	s.life.stop(fmt.Errorf("%w: %w", node.ErrStopping, err))
}

// explainCorruption adds replaceAdvice to err if it reports corruption in the data directory dir,
// and returns other errors unchanged.
func explainCorruption(err error, dir string) error {
	if !errors.Is(err, store.ErrCorrupt) && !pebble.IsCorruptionError(err) {
		return err
	}
	return fmt.Errorf("%w. %s", err, replaceAdvice(dir))
}

// replaceAdvice says what to do about a node that cannot use its data directory dir.
func replaceAdvice(dir string) string {
	return "To replace the node, check its disk, move " + dir + " away, and start the node again with the same --name and --join: " +
		"it copies the data from the other members. Keep the old directory until it is ready. " +
		"If the other members are not a majority, see 'hearsay cluster status'; if there are none, restore a backup"
}
