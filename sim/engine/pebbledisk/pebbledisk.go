// Package pebbledisk implements the simulator's disks with the real Pebble. Its file system is in
// memory and loses unsynced data in a crash.
//
// A run that syncs every step is identical on memstore and Pebble: its results depend only on what
// was committed. With delayed syncs, runs may differ, because Pebble flushes tables by itself.
package pebbledisk

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/sim"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

// A Disk is a sim.Disk. It panics on unexpected errors, because the file system is in memory.
type Disk struct {
	*pebblestore.Store
	fs       *vfs.MemFS
	unsynced bool
	failure  failure
}

// A failure is the injected failure of the next commit.
type failure struct {
	err  error // nil if the commit succeeds
	kept bool  // the commit is durable although it fails
	done bool  // the commit has failed
}

var _ sim.Disk = (*Disk)(nil)

// New returns an empty disk. Its tables are small, so that short runs flush and compact.
func New() sim.Disk {
	d := &Disk{fs: vfs.NewCrashableMem()}
	d.open()
	return d
}

func (d *Disk) open() {
	opt := pebblestore.DefaultOptions()
	opt.VerifyBytes = 0 // the invariants check large values, and storetest makes up their manifests
	opt.FS = d.fs
	opt.CacheBytes = 1 << 20
	opt.EntryCacheBytes = 64 << 10 // so that a run has both hits and misses
	opt.MemTableBytes = 256 << 10
	opt.Compactions = 1
	s, err := pebblestore.Open("data", opt)
	must(err)
	d.Store = s
}

// Crash implements sim.Disk.
func (d *Disk) Crash() {
	left := d.fs.CrashClone(vfs.CrashCloneCfg{})
	must(d.Close())
	d.fs = left
	d.unsynced = false
	d.failure = failure{}
	d.open()
}

// Copy implements sim.Disk.
func (d *Disk) Copy() store.Store {
	c := &Disk{fs: d.fs.CrashClone(vfs.CrashCloneCfg{})}
	c.open()
	return c
}

// Unsynced implements sim.Disk.
func (d *Disk) Unsynced() bool { return d.unsynced }

// Fail implements sim.Disk. The error is injected above Pebble, so Pebble itself never fails; the
// tests of pebblestore cover that case.
func (d *Disk) Fail(err error, kept bool) { d.failure = failure{err: err, kept: kept} }

// Uploads implements sim.Disk.
func (d *Disk) Uploads() []store.Upload {
	staged, err := d.Store.Uploads()
	must(err)
	return staged
}

// BitRot implements sim.Disk.
func (d *Disk) BitRot(key store.Key, e *store.Entry) {
	digest, err := d.Digest()
	must(err)
	bucket := digest.At(key.Bucket())
	b := d.Store.NewBatch()
	if e == nil {
		must(b.Remove(key))
	} else {
		must(b.Put(e))
	}
	must(b.SetBucket(key.Bucket(), bucket))
	must(b.Commit(true))
	must(b.Close())
}

// NewBatch implements store.Store.
func (d *Disk) NewBatch() store.Batch { return &batch{Batch: d.Store.NewBatch(), disk: d} }

type batch struct {
	store.Batch
	disk *Disk
}

// Commit implements store.Batch.
func (b *batch) Commit(sync bool) error {
	f := &b.disk.failure
	if f.err == nil {
		return b.commit(sync)
	}
	if !f.done {
		f.done = true
		if f.kept {
			if err := b.commit(true); err != nil {
				return err
			}
		}
	}
	return f.err
}

func (b *batch) commit(sync bool) error {
	if err := b.Batch.Commit(sync); err != nil {
		return err
	}
	b.disk.unsynced = !sync
	return nil
}

func must(err error) {
	if err != nil {
		panic(fmt.Sprintf("pebbledisk: %v", err))
	}
}
