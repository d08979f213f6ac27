package server

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/backup"
	"hearsay/store"
)

// errBackupRunning limits a node to one backup or restore at a time, because a backup keeps old
// data on disk while it runs, and a restore puts load on the write queue.
var errBackupRunning = errors.New("a backup or restore is already running on this node: wait for it, or use another node")

var errNoData = errors.New("the node does not have the data of its cluster yet: back up another node, or retry later")

// backupWait is how long a backup waits for the node to have its cluster's data. A node that has
// just started first waits up to 1.5 s for the status of another member.
const backupWait = 5 * time.Second

// Backup implements admin.Source. The backup passes through a pipe, so that it closes its view when
// the node stops, even if w is blocked. Otherwise its client could make Close wait forever.
func (s *Server) Backup(w io.Writer) error {
	pr, pw := io.Pipe()
	stopWatching := context.AfterFunc(s.life.stopped, func() { pr.CloseWithError(s.Alive()) })
	defer stopWatching()
	saved := make(chan error, 1)
	go func() {
		defer pw.Close()
		saved <- s.saveBackup(pw)
	}()
	_, err := io.Copy(w, pr)
	pr.CloseWithError(err)
	return cmp.Or(<-saved, err)
}

// backupBuffer is how many bytes of a backup pass through its pipe at a time.
const backupBuffer = 32 << 10

// saveBackup writes a backup to w. Overwritten large values are not dropped meanwhile.
func (s *Server) saveBackup(w io.Writer) error {
	if err := s.Alive(); err != nil {
		return err
	}
	if !s.backupMu.TryLock() {
		return errBackupRunning
	}
	defer s.backupMu.Unlock()
	err := s.awaitView(context.Background(), backupWait, errNoData, func(v *node.ReadView) (bool, error) {
		if v == nil {
			return true, node.ErrStopping
		}
		return v.CaughtUp(), nil
	})
	if err != nil {
		return err
	}

	s.awaitBatches()
	s.largeValues.pauseDrops()
	defer s.largeValues.resumeDrops()
	v := s.View()
	defer v.Close()
	if !v.ReadView.CaughtUp() {
		return errNoData
	}
	out := bufio.NewWriterSize(w, backupBuffer)
	saved, err := backup.Save(out, v, s.identity)
	if err == nil {
		err = out.Flush()
	}
	if err != nil {
		s.log.Warn("backup failed", zap.Error(err))
		return err
	}
	s.log.Info("backup taken", zap.Uint64("entries", saved.Entries), zap.Int64("bytes", saved.Bytes))
	return nil
}

// batchWait is how long a backup waits for the writes that other regions have not sent yet.
const batchWait = 3 * time.Second

// clusterTime returns the node's cluster time.
func (s *Server) clusterTime() clock.Time {
	v := s.View()
	defer v.Close()
	return v.Time()
}

// awaitBatches asks the other regions to send now the writes that batched propagation holds back,
// and waits up to batchWait for them.
func (s *Server) awaitBatches() {
	if s.cfg.Node.Propagation != node.Batched {
		return
	}
	began := s.clusterTime()
	// After a timeout, the backup's header says how far it is behind.
	_ = s.awaitView(context.Background(), batchWait, errNoData, func(v *node.ReadView) (bool, error) {
		s.Flush()
		return v == nil || v.Resolved.Wall >= began, nil
	})
}

// Restore implements admin.Source.
func (s *Server) Restore(ctx context.Context, r io.Reader, opt client.RestoreOptions) (client.RestoreReport, error) {
	if err := s.Ready(); err != nil {
		return client.RestoreReport{}, err
	}
	if !s.backupMu.TryLock() {
		return client.RestoreReport{}, errBackupRunning
	}
	defer s.backupMu.Unlock()
	report, err := backup.Restore(ctx, r, restoreTarget{Server: s, Log: s.store}, s.uploads, opt)
	if !opt.DryRun {
		s.Flush() // an operator expects to see the result everywhere
		s.log.Info("restore ended", zap.Uint64("written", report.Written), zap.Uint64("deleted", report.Deleted),
			zap.Uint64("kept", report.Kept), zap.Error(err))
	}
	return report, err
}

// A restoreTarget adds access to the store's logs to a Server. The logs are safe to read while a
// view is open, because that keeps the store open.
type restoreTarget struct {
	*Server
	node.Log
}

// Forget implements admin.Source.
func (s *Server) Forget(in client.ForgetRequest) (client.ForgetResponse, error) {
	view := s.readViews.acquire()
	if view == nil {
		return client.ForgetResponse{}, node.ErrStopping
	}
	defer view.release()
	ids := make([]store.NodeID, len(in.Nodes))
	for i, name := range in.Nodes {
		id, err := view.Epoch.Find(name)
		if err != nil {
			return client.ForgetResponse{}, fmt.Errorf("%w: %w", membership.ErrForget, err)
		}
		ids[i] = id
	}
	err := s.loop.ask(func(t node.Ticket) node.Input {
		return node.ForgetRequest{Ticket: t, IDs: ids, Force: in.Force, SwitchedOff: in.SwitchedOff}
	})
	return client.ForgetResponse{IDs: ids, Epoch: view.Epoch.Number}, err
}

// Drain implements admin.Source.
func (s *Server) Drain(ctx context.Context, wait time.Duration) (left client.DrainResponse, err error) {
	began := time.Now()
	if err := s.awaitAllMembers(ctx, wait); err != nil {
		return left, err
	}
	if err := s.loop.ask(func(t node.Ticket) node.Input { return node.DrainRequest{Ticket: t} }); err != nil {
		return left, err
	}
	s.log.Info("draining: the node rejects writes until it has left, or the drain is cancelled")
	if wait == 0 {
		return left, nil
	}
	timeout := fmt.Errorf("the node has not left after %v, and keeps trying without accepting writes; "+
		"a node can leave only while all other members are reachable", wait)
	err = s.awaitView(ctx, wait-time.Since(began), timeout, func(v *node.ReadView) (bool, error) {
		done, err := node.DrainResult(v)
		if done && err == nil {
			left = client.DrainResponse{Left: true, Epoch: v.Epoch.Number}
		}
		return done, err
	})
	if names, _ := s.unreachableMembers(); errors.Is(err, timeout) && names != "" {
		err = fmt.Errorf("%w, and it does not reach %s", err, names)
	}
	return left, err
}

// restartTime is how long a member may be unreachable before a drain no longer expects it back
// soon.
const restartTime = 10 * time.Second

// awaitAllMembers returns an error that wraps node.ErrDrain if a drain would take this node out of
// service without being able to finish, because a removal needs every remaining member. It waits up
// to wait for members that may only be restarting.
func (s *Server) awaitAllMembers(ctx context.Context, wait time.Duration) error {
	v := s.View()
	state := v.ReadView.State
	v.Close()
	if state == node.Draining || !s.status.progress.Load().member {
		return nil // it is out of service already
	}

	deadline := time.Now().Add(wait)
	for {
		names, longest := s.unreachableMembers()
		if names == "" {
			return nil
		}
		if longest >= restartTime || !time.Now().Before(deadline) {
			return fmt.Errorf("%w: the node does not reach %s, and can leave only while it reaches all members: "+
				"start or reconnect what is missing, or run 'hearsay cluster forget' if it is permanently lost", node.ErrDrain, names)
		}
		select {
		case <-time.After(progressInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// unreachableMembers returns the names of the members that this node is not connected to, separated
// by commas, and the longest time for which one of them has been unreachable.
func (s *Server) unreachableMembers() (names string, longest time.Duration) {
	// The progress can be a moment old, so it would miss a member that has just stopped.
	connected := map[store.NodeID]bool{s.identity.Node: true}
	for _, peer := range s.transport.Members() {
		connected[peer.ID] = peer.Connected
	}
	var labels []string
	p := s.status.progress.Load()
	for _, m := range p.Members {
		since, known := p.unreachable[m.Node]
		if known || !connected[m.Node] {
			labels = append(labels, s.names.label(m.Node))
		}
		if known {
			longest = max(longest, s.cfg.Clock.Read().Mono-since)
		}
	}
	slices.Sort(labels)
	return strings.Join(labels, ", "), longest
}

// CancelDrain implements admin.Source.
func (s *Server) CancelDrain(ctx context.Context, wait time.Duration) error {
	if err := s.loop.ask(func(t node.Ticket) node.Input { return node.CancelDrainRequest{Ticket: t} }); err != nil {
		return err
	}
	s.log.Info("cancelling the drain")
	timeout := fmt.Errorf("the node had already asked for its removal, "+
		"and no majority has confirmed within %v that it stays; it keeps trying without accepting writes", wait)
	return s.awaitView(ctx, wait, timeout, func(v *node.ReadView) (bool, error) {
		if v == nil || v.State == node.Removed {
			return true, errors.New("the node stopped or was removed before its drain was cancelled")
		}
		return v.State != node.Draining, nil
	})
}

// awaitView calls check with the latest read view and with each new one, until check reports that
// it is done, and then returns check's error. Once the node has stopped, it calls check one last
// time with a nil view. If wait elapses first, it returns timeoutErr.
func (s *Server) awaitView(
	ctx context.Context,
	wait time.Duration,
	timeoutErr error,
	check func(*node.ReadView) (done bool, err error),
) error {
	ctx, cancel := context.WithTimeoutCause(ctx, wait, timeoutErr)
	defer cancel()
	for {
		changed := s.readViews.viewChanged()
		view := s.readViews.acquire()
		if view == nil {
			_, err := check(nil)
			return err
		}
		done, err := check(&view.ReadView)
		view.release()
		if done {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Drained returns a channel that is closed once the node has left the cluster after Drain.
func (s *Server) Drained() <-chan struct{} { return s.life.drained.Done() }
