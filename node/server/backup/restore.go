package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/store"
)

const (
	batchBytes  = 512 << 10
	batchWrites = 512
	// maxRemapped bounds the namespaces merged into others.
	maxRemapped = 1 << 12
)

// A Target is a node of the cluster to restore to. The methods are those of api.Backend.
type Target interface {
	node.Log
	View() *kv.View
	ViewChanged() <-chan struct{}
	Write(ctx context.Context, ws []node.Write) ([]node.Reply, error)
	Identity() api.Identity
}

// Restore writes each entry of a backup as a new write, so that old timestamps
// cannot return. Expirations do not change.
//
// It succeeds only if all its writes are acknowledged, no write of a client lost
// to them, and no key was left out in doubt. The report is valid even with an
// error. Run Check on the backup first. After an error Restore may be repeated.
func Restore(ctx context.Context, in io.Reader, to Target, uploads *api.Uploads, opt client.RestoreOptions) (client.RestoreReport, error) {
	r, err := NewReader(in)
	if err != nil {
		return client.RestoreReport{}, err
	}
	h, here := r.Header(), to.Identity().Cluster
	if h.Cluster != here && !opt.OtherCluster {
		return client.RestoreReport{}, fmt.Errorf("the backup is of cluster %q, this is %q: use --other-cluster to restore it here", h.Cluster, here)
	}
	opt.Wait = cmp.Or(opt.Wait, client.DefaultRestoreWait)
	s := restorer{RestoreOptions: opt, ctx: ctx, in: r, to: to, uploads: uploads, remapped: make(map[string]string)}
	v := to.View()
	s.done.Foreign = h.Cluster != here || h.Identity != 0 && !v.ReadView.Epoch.Continues(h.Identity)
	s.restore = node.NewRestore(v.Now, node.RestorePolicy{Foreign: s.done.Foreign, Overwrite: opt.Overwrite, Revive: opt.Revive}, s.done.Lost.Add)
	v.Close()
	if opt.DryRun {
		err = s.all()
	} else {
		err = s.run()
	}
	return s.done, err
}

func (s *restorer) run() error {
	if err := s.await(s.restore.MayBegin); err != nil {
		return fmt.Errorf("nothing was restored, because this node may lack recent writes that the backup would replace: %w", err)
	}
	var errs []error
	if err := s.all(); err != nil {
		errs = append(errs, fmt.Errorf("after %d entries of the backup: %w", sum(&s.done), err))
	}
	// The writes of an incomplete restore may have replaced others too.
	if err := s.await(s.observe); err != nil {
		errs = append(errs, fmt.Errorf("%w: %w; 'hearsay cluster conflicts' lists such writes once they arrive", node.ErrRestoreUnverified, err))
	} else {
		errs = append(errs, s.restore.Err())
	}
	if lost := s.done.Lost; lost.Count > 0 {
		errs = append(errs, fmt.Errorf("the backup replaced writes that were in flight from other nodes, so write these keys again: %v; 'hearsay cluster conflicts' shows the lost values", lost))
	}
	if left := s.done.MaybeDeleted; left.Count > 0 {
		errs = append(errs, fmt.Errorf("these keys were left out, because they may have been deleted since the backup: %v; add --revive to write them", left))
	}
	return errors.Join(errs...)
}

// await waits until done is true of the node's view.
func (s *restorer) await(done func(*node.ReadView) bool) error {
	timeout := time.NewTimer(s.Wait)
	defer timeout.Stop()
	for {
		changed := s.to.ViewChanged()
		if changed == nil {
			return api.ErrStopped
		}
		if s.withView(done) {
			return nil
		}
		select {
		case <-changed:
		case <-timeout.C:
			return fmt.Errorf("not all members have responded within %v, see 'hearsay cluster status'", s.Wait)
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
	}
}

func (s *restorer) withView(f func(*node.ReadView) bool) bool {
	v := s.to.View()
	defer v.Close()
	return f(v.ReadView)
}

func (s *restorer) observe(v *node.ReadView) (complete bool) { return s.restore.Observe(v, s.to) }

func sum(r *client.RestoreReport) uint64 {
	return r.Written + r.Deleted + r.Kept + r.Expired + r.NoNamespace + r.MaybeDeleted.Count
}

// count notes the outcome of w. Replaces says that its key had a value.
func count(r *client.RestoreReport, w node.Write, skip node.Skip, replaces bool) {
	switch {
	case skip == node.SkipSuperseded:
		r.Kept++
	case skip == node.SkipMaybeDeleted:
		r.MaybeDeleted.Add(w.Key)
	case w.Delete:
		r.Deleted++
	default:
		r.Written++
	}
	if replaces && skip == node.NotSkipped {
		r.Replaced.Add(w.Key)
	}
}

type restorer struct {
	client.RestoreOptions
	ctx     context.Context
	in      *Reader
	to      Target
	uploads *api.Uploads
	restore *node.Restore
	done    client.RestoreReport
	// remapped maps missing namespaces to those that get their content.
	remapped map[string]string
	batch    []node.Write
	replaces []bool // for each write of batch, whether its key had a value
	bytes    int
}

func (s *restorer) all() error {
	for {
		e, err := s.in.Next()
		if errors.Is(err, io.EOF) {
			return s.flush()
		}
		if err != nil {
			return err
		}
		if err := s.entry(e); err != nil {
			return fmt.Errorf("%v: %w", e.Key(), err)
		}
	}
}

func (s *restorer) entry(e Entry) error {
	key := e.Key()
	if kv.IsNamespace(key) {
		return s.namespace(e)
	}
	if strings.HasPrefix(key.Namespace, store.SystemPrefix) {
		return nil // follows from the namespaces
	}
	if to, ok := s.remapped[key.Namespace]; ok {
		key.Namespace = to
	}
	w := node.Write{Key: key, Delete: e.Tombstone, Metadata: e.Metadata, Expires: e.Expires, Condition: s.restore.Condition(e.Version, e.Seq)}
	send, replaces, err := s.classify(w)
	switch {
	case !send:
		return err
	case e.Size > store.MaxInline:
		var value api.Value
		value, err = s.uploads.Read(s.ctx, s.in, e.Size)
		w.Value, w.Manifest = value.Value, value.Manifest
	case !e.Tombstone:
		w.Value = make([]byte, e.Size)
		_, err = io.ReadFull(s.in, w.Value)
	}
	if err != nil {
		return err
	}
	return s.add(w, replaces)
}

// classify counts w unless it has to be sent to the node. That saves staging the
// values of most skipped writes. The node decides again, because a client may
// write the key in the meantime.
func (s *restorer) classify(w node.Write) (send, replaces bool, err error) {
	v := s.to.View()
	defer v.Close()
	living, err := isLiving(v, w.Key.Namespace)
	if err != nil {
		return false, false, err
	}
	if !living && s.remapped[w.Key.Namespace] == "" {
		s.done.NoNamespace++
		return false, false, nil
	}
	if w.Expires != 0 && w.Expires <= v.Wall()/int64(time.Second) {
		s.done.Expired++
		return false, false, nil
	}
	skip, held, err := v.ReadView.Skips(w)
	if err != nil {
		return false, false, err
	}
	replaces = held != nil && held.Live(v.Wall())
	if skip != node.NotSkipped || s.DryRun {
		count(&s.done, w, skip, replaces)
		return false, false, nil
	}
	return true, replaces, nil
}

// namespace restores a namespace, or chooses another one for its content. A
// namespace deleted here returns only with Overwrite.
func (s *restorer) namespace(e Entry) error {
	if e.Tombstone {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(s.in, store.MaxInline))
	if err != nil {
		return err
	}
	id := string(e.Name)
	v := s.to.View()
	here, ws, err := v.RestoreNamespace(id, text, s.Overwrite)
	v.Close()
	if err != nil {
		return err
	}
	if here != "" && here != id {
		if len(s.remapped) == maxRemapped {
			return fmt.Errorf("more than %d namespaces have the title of another one here: rename some", maxRemapped)
		}
		s.remapped[id] = here
		s.done.Merged++
	}
	if len(ws) == 0 {
		return nil
	}
	if s.DryRun {
		s.done.Namespaces++
		s.remapped[id] = id // as if it were here
		return nil
	}
	// The last write is the namespace's record, which a client may write in the meantime.
	record := len(ws) - 1
	ws[record].Condition = s.restore.Condition(e.Version, e.Seq)
	s.withView(s.observe)
	replies, err := s.to.Write(s.ctx, ws)
	if err != nil {
		return err
	}
	if s.restore.Wrote(replies[record]); replies[record].Skip == node.NotSkipped {
		s.done.Namespaces++
	}
	return nil
}

// add sends full batches. A large value is staged already, so it is sent at
// once.
func (s *restorer) add(w node.Write, replaces bool) error {
	s.batch, s.replaces = append(s.batch, w), append(s.replaces, replaces)
	s.bytes += len(w.Value)
	if len(s.batch) < batchWrites && s.bytes < batchBytes && w.Manifest == nil {
		return nil
	}
	return s.flush()
}

func (s *restorer) flush() error {
	if len(s.batch) == 0 {
		return nil
	}
	s.withView(s.observe)
	replies, err := s.to.Write(s.ctx, s.batch)
	for i, reply := range replies {
		s.restore.Wrote(reply)
		count(&s.done, s.batch[i], reply.Skip, s.replaces[i])
	}
	s.batch, s.replaces, s.bytes = nil, nil, 0 // the node keeps the batch
	return err
}
