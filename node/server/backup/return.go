package backup

import (
	"context"
	"errors"
	"io"
	"math"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/api"
)

// notReadyPause is how long Return waits before it tries again at a node that rejects writes.
const notReadyPause = 200 * time.Millisecond

// Return merges the file of a node that was removed for its clock, which SaveDiscarded wrote. It
// waits for its node to accept writes, and for silent members, for as long as that takes. It calls
// merged with the report of each pass over the file that has written or skipped something.
//
// If the result is nil, every write of the file is in the cluster, or has lost to another write. It
// is safe to repeat a call that ctx has ended.
func Return(ctx context.Context, file io.ReadSeeker, to Target, uploads *api.Uploads, merged func(client.RestoreReport)) error {
	if _, _, err := Check(file); err != nil {
		return err
	}
	// Whatever is wrong with one key must not keep the others from returning.
	ret := returner{ctx: ctx, file: file, to: to, uploads: uploads, merged: merged}
	othersLeft, ownErr := ret.mergeWhenReady(true)
	if !othersLeft {
		return ownErr
	}
	if err := sleep(ctx, node.OwnWritesFirst); err != nil {
		return errors.Join(ownErr, err)
	}
	_, err := ret.mergeWhenReady(false)
	return errors.Join(ownErr, err)
}

// A returner has the arguments of Return.
type returner struct {
	ctx     context.Context
	file    io.ReadSeeker
	to      Target
	uploads *api.Uploads
	merged  func(client.RestoreReport)
}

// mergeWhenReady repeats merge until the node has accepted all of its writes. A later attempt would
// not find again the writes in flight that an earlier one has overwritten, so that error is kept.
func (ret *returner) mergeWhenReady(onlyOwn bool) (othersLeft bool, err error) {
	var overwrote error
	for {
		r, err := ret.merge(onlyOwn)
		if entriesHandled(&r.report) > 0 || len(r.report.Notes.Lines()) > 0 {
			ret.merged(r.report)
		}
		if !errors.Is(err, node.ErrNotReady) {
			return r.othersLeft, errors.Join(overwrote, err)
		}
		if r.report.Lost.Count > 0 || errors.Is(err, node.ErrRestoreUnverified) {
			overwrote = err
		}
		if err := sleep(ret.ctx, notReadyPause); err != nil {
			return false, errors.Join(overwrote, err)
		}
	}
}

// merge makes one pass over the file. The restorer is never nil.
func (ret *returner) merge(onlyOwn bool) (*restorer, error) {
	v := ret.to.View()
	notReady := v.ReadView.NotReady
	v.Close()
	if notReady != nil {
		return &restorer{}, notReady
	}
	if _, err := ret.file.Seek(0, io.SeekStart); err != nil {
		return &restorer{}, err
	}
	r, err := newRestorer(ret.ctx, ret.file, ret.to, ret.uploads)
	if err != nil {
		return r, err
	}
	r.Wait = math.MaxInt64
	r.sharesNamespaces = true
	if onlyOwn {
		r.writer = r.in.Header().Node
	}
	if err := r.begin(); err != nil {
		return r, err
	}
	if r.report.Foreign {
		return r, errors.New("the node has joined another cluster than the one that removed it")
	}
	return r, r.merge()
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
