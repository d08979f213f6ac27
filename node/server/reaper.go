package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/store"
)

// The reaper deletes the keys of deleted namespaces with ordinary writes, which are replicated and
// garbage collected like those of a client. It keeps no state, so after a crash or a change of
// members the next pass does whatever is left.
//
// Each node could instead drop the range of keys locally. But replicas would then differ at the
// same version vector, and the step would have to scan the range.

// everyGCStep calls task as often as the stable timestamp advances, until the node stops. If task
// fails, it logs the error with the given message.
func (s *Server) everyGCStep(failure string, task func(context.Context) error) {
	ctx := s.life.stopped
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(s.cfg.Node.Gossip.GCStep):
		}
		err := task(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, node.ErrStopping) {
			s.log.Warn(failure, zap.Error(err))
		}
	}
}

// reap makes one pass over the deleted namespaces.
func (s *Server) reap(ctx context.Context) error {
	for start := ""; ; {
		ids, next, err := s.namespacesToReap(start)
		if err != nil {
			return err
		}
		for _, id := range ids {
			if err := s.reapNamespace(ctx, id); err != nil {
				return fmt.Errorf("namespace %s: %w", id, err)
			}
		}
		if next == "" {
			return nil
		}
		start = next
	}
}

// namespacesToReap returns nothing unless this node is the first member. Two reapers would do no
// harm, but their writes would be reported as conflicts.
func (s *Server) namespacesToReap(start string) (ids []string, next string, err error) {
	v := s.View()
	defer v.Close()
	members := v.ReadView.Epoch.Members
	if len(members) == 0 || members[0].Node != s.identity.Node {
		return nil, "", nil
	}
	return v.Reapable(start)
}

func (s *Server) reapNamespace(ctx context.Context, id string) error {
	keys := 0
	for next := (store.Key{Namespace: id}); next != (store.Key{}); {
		v := s.View()
		ws, after, err := v.Reap(next)
		v.Close()
		if err != nil {
			return err
		}
		if keys == 0 && len(ws) > 0 {
			s.log.Info("removing the keys of a deleted namespace", zap.String("namespace", id))
		}
		if _, err := s.loop.write(ctx, ws, writeWait); err != nil {
			return err
		}
		keys += len(ws)
		next = after
	}
	if keys > 0 {
		s.log.Info("removed the keys of a deleted namespace", zap.String("namespace", id), zap.Int("keys", keys))
	}
	return nil
}
