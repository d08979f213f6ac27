package server

import (
	"context"
	"errors"
	"io"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/node/server/admin"
	"hearsay/node/server/api"
	"hearsay/node/server/backup"
	"hearsay/store"
)

// errBackupRunning: a second backup or restore would keep more old data, or
// overload the queue.
var errBackupRunning = errors.New("a backup or restore is already running on this node: wait for it, or use another node")

// Backup implements admin.Source. Superseded large values are kept until it
// ends.
func (s *Server) Backup(w io.Writer) error {
	if err := s.Alive(); err != nil {
		return err
	}
	if !s.backupMu.TryLock() {
		return errBackupRunning
	}
	defer s.backupMu.Unlock()
	s.largeValues.pauseDrops()
	defer s.largeValues.resumeDrops()
	v := s.View()
	defer v.Close()
	if !v.ReadView.CaughtUp() {
		return errors.New("the node does not have the data of its cluster yet: back up another node, or retry later")
	}
	saved, err := backup.Save(w, v, s.identity)
	if err != nil {
		s.log.Warn("backup failed", zap.Error(err))
		return err
	}
	s.log.Info("backup taken", zap.Uint64("entries", saved.Entries), zap.Int64("bytes", saved.Bytes))
	return nil
}

// Restore implements admin.Source.
func (s *Server) Restore(ctx context.Context, r io.Reader, opt backup.Options) (backup.Report, error) {
	if err := s.Ready(); err != nil {
		return backup.Report{}, err
	}
	if !s.backupMu.TryLock() {
		return backup.Report{}, errBackupRunning
	}
	defer s.backupMu.Unlock()
	done, err := backup.Restore(ctx, r, restoreTarget{s, s.store}, s.uploads, opt)
	if !opt.DryRun {
		s.log.Info("restore ended", zap.Uint64("written", done.Written), zap.Uint64("deleted", done.Deleted), zap.Uint64("kept", done.Kept), zap.Error(err))
	}
	return done, err
}

// A restoreTarget is a server with the logs of its store. The store stays open while a view is.
type restoreTarget struct {
	*Server
	node.Log
}

// Forget implements admin.Source.
func (s *Server) Forget(in admin.ForgetRequest) ([]store.NodeID, error) {
	view := s.readViews.acquire()
	if view == nil {
		return nil, api.ErrStopped
	}
	defer view.release()
	ids := make([]store.NodeID, len(in.Nodes))
	for i, name := range in.Nodes {
		id, err := view.Epoch.Find(name)
		if err != nil {
			return nil, err
		}
		ids[i] = id
	}
	err := s.loop.ask(func(t node.Ticket) node.Input {
		return node.ForgetRequest{Ticket: t, IDs: ids, Force: in.Force, SwitchedOff: in.SwitchedOff}
	})
	return ids, err
}

// Drain implements admin.Source.
func (s *Server) Drain() error {
	return s.loop.ask(func(t node.Ticket) node.Input { return node.DrainRequest{Ticket: t} })
}

// Drained is closed once the node has left the cluster after Drain.
func (s *Server) Drained() <-chan struct{} { return s.life.drained.Done() }
