package pebblestore

import (
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Some disk failures leave Pebble's mutexes in an inconsistent state. Returning, panicking or
// calling runtime.Goexit would then crash the process with a message that hides the cause. The
// store therefore passes the error to Options.Fatal first, on the goroutine that failed.

// A fatalHandler passes the disk failures that Pebble cannot survive to Options.Fatal. While the
// store is still opening, it makes Open return them instead. It also serves as Pebble's logger.
type fatalHandler struct {
	onFatal func(error) // may be nil
	opened  atomic.Bool
	openErr chan error // the first failure before the store was open
}

func newFatalHandler(onFatal func(error)) *fatalHandler {
	return &fatalHandler{onFatal: onFatal, openErr: make(chan error, 1)}
}

// report passes err to the handler, which does not return. It does nothing if there is no handler
// or the store is not open.
func (h *fatalHandler) report(err error) {
	if h.opened.Load() && h.onFatal != nil {
		h.onFatal(err)
	}
}

func (*fatalHandler) Infof(string, ...any)  {}
func (*fatalHandler) Errorf(string, ...any) {}

// commitFailed is the message that Pebble logs for a failed commit. It is safe to recover from a
// panic at that point.
const commitFailed = "pebble: fatal commit error: %v"

// Fatalf implements pebble.Logger. It must not return, because Pebble would continue as if nothing
// had happened.
func (h *fatalHandler) Fatalf(format string, args ...any) {
	var cause error
	for _, a := range args {
		if err, ok := a.(error); ok {
			cause = err
		}
	}
	if cause == nil {
		cause = fmt.Errorf(format, args...)
	}
	switch {
	case !h.opened.Load():
		h.failOpen(cause)
		select {} // the database is abandoned, so block this goroutine forever
	case format != commitFailed:
		h.report(cause)
	}
	panic(cause)
}

// openPebble opens the database. If a fatal error occurs meanwhile, it abandons the database, and
// the directory stays locked until the process exits.
func (h *fatalHandler) openPebble(dir string, opt *pebble.Options) (db *pebble.DB, abandoned bool, err error) {
	type result struct {
		db  *pebble.DB
		err error
	}
	opened := make(chan result, 1)
	go func() {
		db, err := pebble.Open(dir, opt)
		opened <- result{db, err}
	}()
	select {
	case r := <-opened:
		return r.db, false, r.err
	case err := <-h.openErr:
		return nil, true, err
	}
}

// failOpen makes openPebble return err, unless there was an earlier failure.
func (h *fatalHandler) failOpen(err error) {
	select {
	case h.openErr <- err:
	default:
	}
}

// watchEvents reports a failure to create a WAL file. While the database is opening, it also
// reports background errors, which Pebble would otherwise retry forever.
func (h *fatalHandler) watchEvents(events *pebble.EventListener) {
	onBackgroundError := events.BackgroundError
	events.BackgroundError = func(err error) {
		onBackgroundError(err)
		// A corrupt table fails only compactions, which Open does not wait for. An abandoned
		// database would keep retrying them, and so keep writing to the directory.
		if !h.opened.Load() && !pebble.IsCorruptionError(err) {
			h.failOpen(err)
		}
	}
	onWALCreated := events.WALCreated
	events.WALCreated = func(i pebble.WALCreateInfo) {
		if onWALCreated != nil {
			onWALCreated(i)
		}
		if i.Err != nil {
			h.report(fmt.Errorf("pebblestore: create log: %w", i.Err))
		}
	}
}

// walFS wraps each WAL file in a paddedFile, and in a walFile to detect a WAL that cannot be
// closed.
type walFS struct {
	vfs.FS
	fatal *fatalHandler
}

func (f walFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.Create(name, category)
	return f.wrap(name, file, err)
}

func (f walFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.ReuseForWrite(oldname, newname, category)
	return f.wrap(newname, file, err)
}

func (f walFS) wrap(name string, file vfs.File, err error) (vfs.File, error) {
	if err != nil || !strings.HasSuffix(name, ".log") {
		return file, err
	}
	return &walFile{File: newPaddedFile(file), fatal: f.fatal}, nil
}

// Unwrap implements vfs.FS.
func (f walFS) Unwrap() vfs.FS { return f.FS }

// A walFile is a WAL file that remembers its first I/O error. Pebble returns that error from the
// commit, so it is not fatal yet. It becomes fatal when Pebble next syncs or closes the file.
type walFile struct {
	vfs.File
	fatal  *fatalHandler
	failed atomic.Pointer[error]
}

func (f *walFile) reportFailure() {
	if err := f.failed.Load(); err != nil {
		f.fatal.report(fmt.Errorf("pebblestore: close log: %w", *err))
	}
}

func (f *walFile) recordError(err error) error {
	if err != nil {
		f.failed.CompareAndSwap(nil, &err)
	}
	return err
}

func (f *walFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.recordError(err)
}

func (f *walFile) SyncData() error {
	f.reportFailure()
	return f.recordError(f.File.SyncData())
}

func (f *walFile) SyncTo(length int64) (bool, error) {
	f.reportFailure()
	full, err := f.File.SyncTo(length)
	return full, f.recordError(err)
}

func (f *walFile) Close() error {
	f.reportFailure()
	return f.File.Close()
}
