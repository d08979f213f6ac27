package pebblestore

import (
	"fmt"
	"sync"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/msgpack"
)

// A record is the value of a Pebble key. It consists of a format byte followed by fields in the
// encoding of store.Codec, and it omits whatever the key already contains.
//
//	entry      format entry
//	row        format timestamp namespace name
//	vector     format seq
//	newest     format timestamp
//	bucket     format count sum newest
//	upload     format namespace name
//	garbage    format bytes
//
// The codec is lenient, because validating entries is the job of the layers above the store.
type record struct{ store.Codec }

const recordFormat = 2

// newEncoder returns a record that encodes.
func newEncoder() *record {
	return &record{store.Codec{Cursor: msgpack.Writer(nil, msgpack.Lenient)}}
}

// create prepares the encoder r for a new record, which overwrites the previous one.
func (r *record) create() { r.Reset(append(r.Written()[:0], recordFormat)) }

// open prepares r to decode b, and checks the format byte.
func (r *record) open(b []byte) {
	if r.Reading() {
		r.Reset(b)
	} else {
		r.Cursor = msgpack.Reader(b, msgpack.Lenient)
	}
	var format uint64
	r.Uint("format", &format)
	if format != recordFormat {
		r.Fail("", "format %d, this release reads only %d; use the release that wrote this directory", format, recordFormat)
	}
}

// done finishes decoding and returns the first error.
func (r *record) done() error {
	if err := r.Done(); err != nil {
		return fmt.Errorf("pebblestore: unreadable record: %w", err)
	}
	return nil
}

func (r *record) entry(key store.Key, e *store.Entry) {
	r.Entry("", e, &store.Implied{Key: key, HasNamespace: true, HasName: true})
	if e.Key != key {
		r.Fail("key", "is %v", e.Key)
	}
}

func (r *record) row(row *store.Row) {
	r.Timestamp("timestamp", &row.Timestamp)
	r.key(&row.Key)
}

func (r *record) key(key *store.Key) {
	r.Text("namespace", &key.Namespace, 0, store.MaxNamespace)
	r.Text("name", &key.Name, 0, store.MaxName)
}

func (r *record) bucket(b *store.Bucket) {
	r.Uint("count", &b.Count)
	r.Uint("sum", &b.Sum[0])
	r.Uint("sum", &b.Sum[1])
	r.Timestamp("newest", &b.Newest)
}

// The functions below that encode a record take an encoder, and their result is valid until its
// next use. Those that parse a record do not retain b.

func entryRecord(r *record, e *store.Entry) []byte {
	r.create()
	r.entry(e.Key, e)
	return r.Written()
}

// entryParsers is a pool of *record, which saves each read the allocation of a decoder.
var entryParsers = sync.Pool{New: func() any { return new(record) }}

func parseEntry(key store.Key, b []byte) (*store.Entry, error) {
	r := entryParsers.Get().(*record)
	defer func() {
		r.Reset(nil) // b belongs to Pebble, which may free it
		entryParsers.Put(r)
	}()
	r.open(b)
	e := new(store.Entry)
	r.entry(key, e)
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("entry %v: %w", key, err)
	}
	return e, nil
}

func rowRecord(r *record, row store.Row) []byte {
	r.create()
	r.row(&row)
	return r.Written()
}

func parseRow(seq uint64, b []byte) (store.Row, error) {
	var r record
	r.open(b)
	row := store.Row{Seq: seq}
	r.row(&row)
	return row, r.done()
}

func bucketRecord(r *record, b store.Bucket) []byte {
	r.create()
	r.bucket(&b)
	return r.Written()
}

// uploadRecord returns the record of an upload to which the entry of key refers.
func uploadRecord(r *record, key store.Key) []byte {
	r.create()
	r.key(&key)
	return r.Written()
}

func seqRecord(r *record, seq uint64) []byte {
	r.create()
	r.Uint("seq", &seq)
	return r.Written()
}

func garbageRecord(r *record, bytes uint64) []byte {
	r.create()
	r.Uint("bytes", &bytes)
	return r.Written()
}

func newestRecord(r *record, t clock.Timestamp) []byte {
	r.create()
	r.Timestamp("newest", &t)
	return r.Written()
}

// parse decodes a record by calling fields. It allocates more than the specialized functions, so it
// is used only for records that are rarely read.
func parse(b []byte, fields func(*record)) error {
	var r record
	r.open(b)
	fields(&r)
	return r.done()
}
