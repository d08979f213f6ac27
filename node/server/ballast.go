package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/zap"
)

// A ballast is a file that only takes up space, as in CockroachDB. Pebble cannot open on a full
// disk, because it first has to flush its write-ahead log to a table. A node that starts on a full
// disk therefore deletes the ballast, and recreates it once there is enough space.
type ballast struct {
	fs      vfs.FS
	dir     string
	size    int64 // size of the file in bytes; 0 for no ballast
	reserve int64 // see Config.DiskReserve
	log     *zap.Logger
}

const (
	ballastFile  = "ballast"
	ballastChunk = 1 << 20 // bytes that are written and synced at a time
	// ballastRetry is how often a node without a ballast checks whether there is room for it.
	ballastRetry = 10 * time.Second
)

func (s *Server) newBallast() ballast {
	b := ballast{fs: s.cfg.Store.FS, dir: s.dir.path, size: s.cfg.Ballast, reserve: s.cfg.DiskReserve, log: s.log}
	if b.fs == nil {
		b.fs = vfs.Default
	}
	return b
}

func (b ballast) path() string { return b.fs.PathJoin(b.dir, ballastFile) }

// releaseIfNeeded deletes the ballast if the disk has less free space than the ballast's size, or
// if the file does not have the configured size.
func (b ballast) releaseIfNeeded() error {
	info, err := b.fs.Stat(b.path())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info.Size() == b.size {
		// If the free space is unknown, assume that there is enough.
		if usage, err := b.fs.GetDiskUsage(b.dir); err != nil || usage.AvailBytes >= uint64(b.size) {
			return nil
		}
		b.log.Warn("the disk is full: deleting the ballast file, so that the node can start; free some space now",
			zap.String("file", b.path()))
	}
	return b.fs.Remove(b.path())
}

// keep creates the ballast if it is missing, retrying until it succeeds or ctx is done.
func (b ballast) keep(ctx context.Context, retry time.Duration) {
	if _, err := b.fs.Stat(b.path()); err == nil || b.size == 0 {
		return
	}
	for first := true; ; first = false {
		err := b.create(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if first {
			b.log.Warn("cannot create the ballast file, retrying; without it the node cannot start on a full disk", zap.Error(err))
		}
		select {
		case <-time.After(retry):
		case <-ctx.Done():
			return
		}
	}
}

// create writes the ballast file. The content is random, because a sparse or compressed file would
// not take up the space. It fails if the file would leave so little space that the node could
// become read-only.
func (b ballast) create(ctx context.Context) error {
	usage, err := b.fs.GetDiskUsage(b.dir)
	if err != nil {
		return fmt.Errorf("read the free space: %w", err)
	}
	if need := uint64(b.reserve + 2*b.size); usage.AvailBytes < need {
		return fmt.Errorf("%d MiB are free, but %d MiB are needed", usage.AvailBytes>>20, need>>20)
	}

	f, err := b.fs.Create(b.path(), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	random := rand.NewChaCha8([32]byte{})
	chunk := make([]byte, ballastChunk)
	for left := b.size; left > 0 && err == nil; left -= ballastChunk {
		if err = ctx.Err(); err != nil {
			break
		}
		_, _ = random.Read(chunk) // never fails
		_, err = f.Write(chunk[:min(left, ballastChunk)])
		err = errors.Join(err, f.SyncData()) // one large sync at the end would delay the store's syncs
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, b.fs.Remove(b.path()))
	}
	return nil
}
