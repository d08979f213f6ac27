package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/bounded"
	"hearsay/store"
	"hearsay/store/memstore"
)

// A node.Node consists of plain data, except for its function values and its
// store, which cannot be encoded. The encoding only marks their places, and the
// decoder fills in the ones that its caller provides.

var (
	errorType = reflect.TypeFor[error]()
	// batchType is the type of a step's open batch. A new node has one, but a
	// node is recorded only between steps, when it has none.
	batchType = reflect.TypeFor[store.Batch]()
	// outsideTypes lists the interface types that, like functions, are not
	// encoded.
	outsideTypes = []reflect.Type{reflect.TypeFor[store.Store](), reflect.TypeFor[store.Snapshot]()}
)

// dynamicTypes returns, by name, the concrete types that may occur in the
// interface values that are encoded.
var dynamicTypes = sync.OnceValue(func() map[string]reflect.Type {
	types := make(map[string]reflect.Type)
	for _, v := range []any{
		node.WriteRequest{}, node.Received{}, node.PeerUp{}, node.PeerDown{}, node.VerifyDisk{}, node.RejectedAsCopy{},
		node.Deferred{}, node.DiskSpace{}, node.ForgetRequest{}, node.DrainRequest{}, node.CancelDrainRequest{},
		node.InitRequest{}, node.RecoverRequest{}, node.ReleaseRequest{}, node.Abandoned{},
		&gossip.LogBatch{}, &gossip.Status{}, &gossip.Pull{}, &gossip.Fetch{}, &gossip.Chunk{}, &gossip.Offer{}, &gossip.Has{},
		&gossip.Mark{}, &gossip.Echo{}, &gossip.Cancel{}, &gossip.Importing{}, &gossip.Signal{},
		&gossip.SnapshotRequest{}, &gossip.SnapshotPage{}, &gossip.LogTruncated{},
		&gossip.Comparison{}, &gossip.MembershipMessage{}, &gossip.LeaseMessage{},
	} {
		types[reflect.TypeOf(v).String()] = reflect.TypeOf(v)
	}
	// The parts of a node refer to each other through interfaces whose concrete
	// types are unexported, so find those in a throwaway node.
	cfg := node.DefaultConfig()
	cfg.Rand = NewRand(0)
	n, err := node.New(cfg, memstore.New())
	if err != nil {
		panic(err)
	}
	addDynamicTypes(types, reflect.ValueOf(n), make(map[pointer]bool))
	return types
})

// addDynamicTypes adds to types the concrete type of every interface that is
// reachable from v through pointers and struct fields.
func addDynamicTypes(types map[string]reflect.Type, v reflect.Value, seen map[pointer]bool) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			addDynamicTypes(types, v.Field(i), seen)
		}
	case reflect.Pointer:
		if p := (pointer{at: v.UnsafePointer(), of: v.Type()}); !v.IsNil() && !seen[p] {
			seen[p] = true
			addDynamicTypes(types, v.Elem(), seen)
		}
	case reflect.Interface:
		if !v.IsNil() && !slices.Contains(outsideTypes, v.Type()) && v.Type() != batchType {
			types[v.Elem().Type().String()] = v.Elem().Type()
			addDynamicTypes(types, v.Elem(), seen)
		}
	}
}

// layout returns a checksum of the field names and types of everything that is
// recorded. Builds with the same layout can read each other's recordings.
var layout = sync.OnceValue(func() uint32 {
	text := crc32.New(castagnoli)
	for _, t := range recordedTypes() {
		fmt.Fprintln(text, t, t.Kind())
		if t.Kind() == reflect.Struct {
			for f := range t.Fields() {
				fmt.Fprintln(text, f.Name, f.Type)
			}
		}
	}
	return text.Sum32()
})

func recordedTypes() (all []reflect.Type) {
	var add func(t reflect.Type)
	add = func(t reflect.Type) {
		if slices.Contains(all, t) {
			return
		}
		all = append(all, t)
		switch t.Kind() {
		case reflect.Struct:
			for i := range t.NumField() {
				add(t.Field(i).Type)
			}
		case reflect.Map:
			add(t.Key())
			add(t.Elem())
		case reflect.Pointer, reflect.Slice, reflect.Array:
			add(t.Elem())
		}
	}
	add(reflect.TypeFor[start]())
	add(reflect.TypeFor[step]())
	for _, name := range slices.Sorted(maps.Keys(dynamicTypes())) {
		add(dynamicTypes()[name])
	}
	return all
}

type pointer struct {
	at unsafe.Pointer
	of reflect.Type
}

// An encoder encodes plain data by reflection, including unexported fields.
// Equal data always has the same encoding.
type encoder struct {
	buf  []byte
	seen map[pointer]uint64 // pointers already encoded, numbered from 1
	// values, if not nil, makes the encoder redact clients' data. The fields
	// that valueFields lists are then written to this second encoder, and buf
	// gets zeros in their place.
	values *encoder
}

func newRedactor() *encoder { return &encoder{values: &encoder{}} }

// encode encodes the value that v points to. The result is valid until the next
// call.
func (e *encoder) encode(v any) (encoded []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("encode %T: %v", v, p)
		}
	}()
	if e.seen == nil {
		e.seen = make(map[pointer]uint64)
	}
	e.buf = e.buf[:0]
	clear(e.seen)
	if e.values != nil {
		e.values.buf = e.values.buf[:0]
	}
	e.value(reflect.ValueOf(v).Elem())
	return e.buf, nil
}

func (e *encoder) uint(n uint64) { e.buf = binary.AppendUvarint(e.buf, n) }

func (e *encoder) text(s string) {
	e.uint(uint64(len(s)))
	e.buf = append(e.buf, s...)
}

// bool writes b and returns it.
func (e *encoder) bool(b bool) bool {
	if b {
		e.uint(1)
	} else {
		e.uint(0)
	}
	return b
}

func (e *encoder) value(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		e.bool(v.Bool())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		e.buf = binary.AppendVarint(e.buf, v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		e.uint(v.Uint())
	case reflect.String:
		e.text(v.String())
	case reflect.Struct:
		e.fields(v)
	case reflect.Array:
		for i := range v.Len() {
			e.value(v.Index(i))
		}
	case reflect.Slice:
		if !e.bool(!v.IsNil()) {
			return
		}
		e.uint(uint64(v.Len()))
		if v.Type().Elem().Kind() == reflect.Uint8 {
			e.buf = append(e.buf, v.Bytes()...)
			return
		}
		for i := range v.Len() {
			e.value(v.Index(i))
		}
	case reflect.Map:
		if e.bool(!v.IsNil()) {
			e.sorted(v)
		}
	case reflect.Pointer:
		e.pointer(v)
	case reflect.Interface:
		if e.bool(!v.IsNil()) {
			e.dynamic(v)
		}
	case reflect.Func:
		e.bool(!v.IsNil())
	default:
		panic(fmt.Sprintf("%v is not plain data", v.Type()))
	}
}

func (e *encoder) fields(v reflect.Value) {
	var hidden []string
	if e.values != nil {
		hidden = valueFields(v.Type())
	}
	for i := range v.NumField() {
		field := v.Field(i)
		if hidden != nil && slices.Contains(hidden, v.Type().Field(i).Name) {
			e.values.value(field)
			field = blank(field)
		}
		e.value(field)
	}
}

// sorted encodes a map in a deterministic order. Keys are ordered by their own
// encoding, which for a pointer is the content that it points to.
func (e *encoder) sorted(v reflect.Value) {
	type pair struct {
		order      []byte
		key, value reflect.Value
	}
	pairs := make([]pair, 0, v.Len())
	seen := make(map[pointer]uint64)
	for key, value := range v.Seq2() {
		clear(seen)
		alone := encoder{seen: seen}
		alone.value(key)
		pairs = append(pairs, pair{order: alone.buf, key: key, value: value})
	}
	slices.SortFunc(pairs, func(a, b pair) int { return bytes.Compare(a.order, b.order) })
	e.uint(uint64(len(pairs)))
	for _, p := range pairs {
		e.value(p.key)
		e.value(p.value)
	}
}

func (e *encoder) pointer(v reflect.Value) {
	if v.IsNil() {
		e.uint(0)
		return
	}
	p := pointer{at: v.UnsafePointer(), of: v.Type()}
	number, known := e.seen[p]
	if !known {
		number = uint64(len(e.seen)) + 1
		e.seen[p] = number
	}
	e.uint(number)
	if !known {
		e.value(v.Elem())
	}
}

func (e *encoder) dynamic(v reflect.Value) {
	switch name := v.Elem().Type().String(); {
	case slices.Contains(outsideTypes, v.Type()):
	case v.Type() == errorType:
		e.text(v.Interface().(error).Error()) // panics for an unexported field, which only a failed node has set
	case dynamicTypes()[name] == nil:
		panic("unknown type " + name)
	default:
		e.text(name)
		e.value(v.Elem())
	}
}

// A decoder reads what an encoder wrote.
type decoder struct {
	buf     []byte
	seen    []reflect.Value
	outside []any // functions and stores to fill in, matched by type

	depth     int   // of the value that is being decoded
	allocated int64 // bytes of slices, maps and the targets of pointers
}

// maxDepth limits the nesting of decoded values, because a stack overflow cannot be recovered.
const maxDepth = 100_000

// reserve accounts for n values of type t before they are allocated.
func (d *decoder) reserve(t reflect.Type, n int) {
	d.allocated += int64(t.Size()) * int64(n)
	if d.allocated > maxRecord {
		panic(bounded.TooLarge(maxRecord))
	}
}

// allocate is like reflect.New, but calls reserve first.
func (d *decoder) allocate(t reflect.Type) reflect.Value {
	d.reserve(t, 1)
	return reflect.New(t)
}

var errShort = errors.New("the data is truncated")

// decode decodes encoded into the value that v points to.
func (d *decoder) decode(encoded []byte, v any) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("decode %T: %v", v, p)
		}
	}()
	*d = decoder{buf: encoded, outside: d.outside}
	d.value(reflect.ValueOf(v).Elem())
	return nil
}

func (d *decoder) uint() uint64 {
	n, size := binary.Uvarint(d.buf)
	if size <= 0 {
		panic(errShort)
	}
	d.buf = d.buf[size:]
	return n
}

// length reads a number of elements. Each element takes at least one byte, so a
// number above the remaining length is invalid.
func (d *decoder) length() int {
	n := d.uint()
	if n > uint64(len(d.buf)) {
		panic(errShort)
	}
	return int(n)
}

func (d *decoder) text() string {
	n := d.length()
	s := string(d.buf[:n])
	d.buf = d.buf[n:]
	return s
}

// value decodes into v, which must be addressable.
func (d *decoder) value(v reflect.Value) {
	d.depth++
	if d.depth > maxDepth {
		panic(fmt.Errorf("%w of %d nested values", bounded.ErrTooLarge, maxDepth))
	}
	v = reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem() // makes unexported fields settable
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(d.uint() == 1)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		n, size := binary.Varint(d.buf)
		if size <= 0 {
			panic(errShort)
		}
		d.buf = d.buf[size:]
		v.SetInt(n)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(d.uint())
	case reflect.String:
		v.SetString(d.text())
	case reflect.Struct:
		for i := range v.NumField() {
			d.value(v.Field(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			d.value(v.Index(i))
		}
	case reflect.Pointer:
		d.pointer(v)
	default:
		if d.uint() == 1 {
			d.present(v)
		}
	}
	d.depth--
}

// present decodes a non-nil slice, map, function or interface into v.
func (d *decoder) present(v reflect.Value) {
	t := v.Type()
	switch {
	case t.Kind() == reflect.Func || slices.Contains(outsideTypes, t):
		i := slices.IndexFunc(d.outside, func(o any) bool { return reflect.TypeOf(o).ConvertibleTo(t) })
		v.Set(reflect.ValueOf(d.outside[i]).Convert(t))
	case t == errorType:
		v.Set(reflect.ValueOf(errors.New(d.text())))
	case t.Kind() == reflect.Interface:
		dynamic := d.allocate(dynamicTypes()[d.text()]).Elem()
		d.value(dynamic)
		v.Set(dynamic)
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		for range d.length() {
			key, value := d.allocate(t.Key()).Elem(), d.allocate(t.Elem()).Elem()
			d.value(key)
			d.value(value)
			v.SetMapIndex(key, value)
		}
	case t.Elem().Kind() == reflect.Uint8:
		v.SetBytes([]byte(d.text()))
	default:
		n := d.length()
		d.reserve(t.Elem(), n)
		v.Set(reflect.MakeSlice(t, n, n))
		for i := range n {
			d.value(v.Index(i))
		}
	}
}

func (d *decoder) pointer(v reflect.Value) {
	number := d.uint()
	switch known := uint64(len(d.seen)); {
	case number == 0:
	case number <= known:
		v.Set(d.seen[number-1])
	default:
		target := d.allocate(v.Type().Elem())
		d.seen = append(d.seen, target)
		v.Set(target)
		d.value(target.Elem())
	}
}
