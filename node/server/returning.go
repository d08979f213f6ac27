package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"go.uber.org/zap"

	"hearsay/node/client"
	"hearsay/node/security/bounded"
	"hearsay/node/server/api"
	"hearsay/node/server/backup"
)

// startReturningWrites merges, in the background, the writes that the cluster discarded when it
// removed this directory's previous node for its clock. The result stops that work, which then
// continues at the next start.
func (s *Server) startReturningWrites(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for _, path := range s.dir.backups(returningPrefix) {
			if err := s.returnWrites(ctx, path); err != nil {
				s.log.Error("cannot finish with the backup file of a removed node", zap.String("file", path), zap.Error(err))
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// returnWrites merges the file at path and deletes it. If that leaves something to decide, it
// renames the file instead, which raises the alert.
func (s *Server) returnWrites(ctx context.Context, path string) error {
	f, err := bounded.OpenRegular(path)
	if err != nil {
		return err
	}
	// This merge may wait for a member indefinitely, so it must not keep backups out with backupMu.
	overwrote := false
	err = backup.Return(ctx, f, restoreTarget{Server: s, Log: s.store}, s.uploads, func(r client.RestoreReport) {
		overwrote = overwrote || r.Lost.Count > 0
		s.log.Info("merged the writes from before the removal", zap.Uint64("written", r.Written), zap.Uint64("deleted", r.Deleted),
			zap.Uint64("expired", r.Expired.Count), zap.Uint64("kept", r.Kept), zap.Stringer("superseded", r.Superseded))
	})
	f.Close()
	s.Flush()

	interrupted := ctx.Err() != nil || errors.Is(err, api.ErrStopped)
	switch {
	case err == nil:
		return os.Remove(path)
	case interrupted && !overwrote:
		return nil
	}
	kept := filepath.Join(s.dir.path, removedPrefix+strings.TrimPrefix(filepath.Base(path), returningPrefix))
	s.log.Warn("the writes from before the removal need an operator; inspect them with 'hearsay cluster restore FILE --dry-run'",
		zap.String("file", kept), zap.Error(err))
	return os.Rename(path, kept)
}
