package operate

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"hearsay/node/client"
	"hearsay/node/io/atomicfile"
	"hearsay/node/server/backup"
)

// A Backup describes a backup that has been verified.
type Backup struct {
	backup.Header
	backup.Totals
}

// CheckBackup reads and verifies a whole backup.
func CheckBackup(in io.Reader) (Backup, error) {
	header, totals, err := backup.Check(in)
	return Backup{Header: header, Totals: totals}, err
}

// bufferSize is the number of bytes of a backup that are written at once.
const bufferSize = 1 << 20

// StreamBackup copies a backup of the node to out, and verifies it on the way.
func StreamBackup(ctx context.Context, admin *client.Admin, out io.Writer) (Backup, error) {
	in, err := admin.Backup(ctx)
	if err != nil {
		return Backup{}, err
	}
	defer in.Close()
	buffered := bufio.NewWriterSize(out, bufferSize)
	b, err := CheckBackup(io.TeeReader(in, buffered))
	return b, errors.Join(err, buffered.Flush())
}

// SaveBackup writes a verified backup of the node to a file, and a copy of its bytes to progress.
func SaveBackup(ctx context.Context, admin *client.Admin, path string, progress io.Writer) (b Backup, err error) {
	err = atomicfile.Write(path, func(f *os.File) (err error) {
		b, err = StreamBackup(ctx, admin, io.MultiWriter(f, progress))
		return err
	})
	return b, err
}

// AwaitWrites waits until the node has every write that the members which it reaches have made so
// far, or until the duration wait has passed. It returns the names of the members whose writes may
// still be missing.
func AwaitWrites(ctx context.Context, admin *client.Admin, wait time.Duration) (unheard []string, err error) {
	start := time.Now()
	errBehind := errors.New("the node is behind")
	err = Retry{Wait: wait}.Do(ctx, func() error {
		elapsed := time.Since(start).Seconds()
		s, err := admin.Flush(ctx)
		unheard = nil
		for _, m := range s.Freshness.Members {
			if m.CompleteAge != nil && *m.CompleteAge <= elapsed { // the node has all that m wrote before start
				continue
			}
			unheard = append(unheard, m.Label())
			if m.Unreachable == nil { // only a reachable member is worth waiting for
				err = errBehind
			}
		}
		return err
	})
	if errors.Is(err, errBehind) {
		return unheard, nil
	}
	return unheard, err
}
