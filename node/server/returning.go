package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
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
		for _, path := range newestFirst(s.dir.backups(returningPrefix)) {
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

// newestFirst sorts the files of a node that was removed again before it had merged. Its later
// writes have not seen the earlier ones, and would lose to them if those returned first.
func newestFirst(paths []string) []string {
	modified := func(path string) (at time.Time) {
		if info, err := os.Stat(path); err == nil { // otherwise the merge reports the error
			at = info.ModTime()
		}
		return at
	}
	slices.SortFunc(paths, func(a, b string) int { return modified(b).Compare(modified(a)) })
	return paths
}

// returnWrites merges the file at path and deletes it. If that leaves something to decide, it
// renames the file instead, which raises the alert.
func (s *Server) returnWrites(ctx context.Context, path string) error {
	overwrote := false
	f, err := bounded.OpenRegular(path)
	if err == nil {
		// This merge may wait for a member indefinitely, so it must not take backupMu.
		err = backup.Return(ctx, f, restoreTarget{Server: s, Log: s.store}, s.uploads, func(r client.RestoreReport) {
			overwrote = overwrote || r.Lost.Count > 0
			s.logReturn(r)
		})
		f.Close()
		s.Flush()
	}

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

// logReturn logs the result of one pass over the file.
func (s *Server) logReturn(r client.RestoreReport) {
	s.log.Info("brought back writes from before the removal",
		zap.Uint64("written", r.Written), zap.Uint64("deleted", r.Deleted), zap.Uint64("expired", r.Expired.Count))
	if r.Superseded.Count > 0 {
		s.log.Warn("some writes from before the removal have lost to writes that this node had not seen",
			zap.Uint64("count", r.Superseded.Count), zap.Stringer("keys", r.Superseded))
	}
	if notes := r.Notes.Lines(); len(notes) > 0 {
		s.log.Warn("some namespaces differ from what this node had before the removal",
			zap.Strings("namespaces", notes), zap.Uint64("keys_left_out", r.NoNamespace))
	}
}
