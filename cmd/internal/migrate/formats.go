package migrate

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hearsay/node/io/bounded"
)

// Keys returns the keys in f, which is the input of 'wrangler kv bulk get' and 'bulk delete'.
func (f *File) Keys() Keys {
	return func(yield func(string) error) error {
		return f.readKeys(func(_ *reader, p pair, _ bool) error { return yield(p.Key) })
	}
}

// readKeys reads an array of keys, or of objects as 'wrangler kv key list' prints them. The pairs
// have no values.
func (f *File) readKeys(yield func(r *reader, p pair, isObject bool) error) error {
	return f.readItems(func(r *reader, name *string) (err error) {
		var p pair
		isObject := r.PeekKind() == '{'
		switch {
		case name != nil:
			return r.errorf(`want an array of keys, or of objects with a "name"`)
		case isObject:
			p, err = r.listedKey()
		default:
			p.Key, err = r.key()
		}
		if err != nil {
			return err
		}
		if err := p.check(); err != nil {
			return r.errorf("%w", err)
		}
		return yield(r, p, isObject)
	})
}

func (r *reader) key() (string, error) {
	key, err := r.text("the key")
	return string(key), err
}

func (r *reader) listedKey() (p pair, err error) {
	hasName := false
	err = r.item(func(field string) (err error) {
		switch field {
		case "name":
			p.Key, err = r.key()
			hasName = true
		case "expiration":
			p.Expiration, err = r.seconds("the expiration")
		case "metadata":
			p.Metadata, err = r.metadata()
		default:
			err = r.SkipValue()
		}
		return err
	})
	if err == nil && !hasName {
		err = r.errorf(`this item has no "name", as in the output of 'wrangler kv key list'; ` +
			`for a file of pairs, use jq 'map(.key)'`)
	}
	return p, err
}

// maxListing limits the items of --keys-file, which are held in memory, in bytes.
const maxListing = 1 << 30

// A listing has the metadata and the expiration of each key.
type listing map[string]pair

// readListing reads the output of 'wrangler kv key list'.
func (f *File) readListing(limit int64) (listing, error) {
	keys := make(listing)
	held := bounded.Total{Limit: limit}
	return keys, f.readKeys(func(r *reader, p pair, isObject bool) error {
		if !isObject {
			return r.errorf("this key has no expiration or metadata: want the output of 'wrangler kv key list'")
		}
		if err := held.Add(len(p.Key) + len(p.Metadata)); err != nil {
			return r.errorf("%w; import the keys in several parts", err)
		}
		keys[p.Key] = p
		return nil
	})
}

// Pairs returns the namespace in f for 'kv bulk put', which leaves out nothing. A pair whose
// expiration the API would refuse therefore makes the file invalid.
func (f *File) Pairs() Source { return f.pairs(nil, pair.checkWritable) }

// pairs returns the namespace in f, which is the input of 'wrangler kv bulk put' or the output of
// 'bulk get'. If keys is not nil, it supplies what the output of 'bulk get' lacks. The file is
// invalid if one of its pairs fails check.
func (f *File) pairs(keys listing, check func(pair) error) Source {
	all := func(yield func(pair) error) error { return f.readPairs(keys, check, yield) }
	last := &lastPairs{name: f.name, all: all, limit: maxPairs}
	return Source{local: true, read: last.read, check: last.check}
}

// readPairs calls yield for each pair of f. The value is nil if 'bulk get' did not find the key.
func (f *File) readPairs(keys listing, check, yield func(pair) error) error {
	// A file that is one bare pair looks like the output of 'bulk get' for keys with the names of
	// its fields.
	isBarePair, members := keys == nil, 0
	absent := maps.Clone(keys)
	err := f.readItems(func(r *reader, name *string) (err error) {
		var p pair
		switch {
		case name != nil:
			members++
			isBarePair = isBarePair && (strings.EqualFold(*name, "name") || slices.Contains(pairFields, strings.ToLower(*name)))
			p, err = r.bulkGetMember(*name, keys)
		case keys != nil:
			return r.errorf("this file is in the format of 'wrangler kv bulk put', " +
				"which already includes metadata and expirations; leave out --keys-file")
		default:
			p, err = r.bulkPutElement()
		}
		if err != nil {
			return err
		}
		if p.Value != nil {
			if err := check(p); err != nil {
				return r.errorf("%w", err)
			}
		} else if _, isListed := keys[p.Key]; isListed {
			p.missing = errDeleted
		}
		delete(absent, p.Key)
		return yield(p)
	})
	if isBarePair && members > 0 {
		return fmt.Errorf("%s has pairs without an array; put [ and ] around them and commas between them, as 'jq --slurp' does, "+
			"or import it with --keys-file if 'wrangler kv bulk get' printed it", f.name)
	}
	for key := range absent {
		if err == nil {
			err = yield(pair{Key: key, missing: errDeleted})
		}
	}
	return err
}

var pairFields = []string{"key", "value", "base64", "expiration", "expiration_ttl", "metadata"}

// bulkPutElement reads an element of the array that 'wrangler kv bulk put' reads.
func (r *reader) bulkPutElement() (p pair, err error) {
	const want = `want {"key": "…", "value": "…"}, as for 'wrangler kv bulk put'`
	if r.PeekKind() != '{' {
		v, err := r.value()
		if err != nil {
			return p, err
		}
		return p, r.errorf("this item is %.80s, %s", v, want)
	}
	if err = r.fields(&p); err == nil && p.Value == nil {
		err = r.errorf("the value is null, %s", want)
	}
	return p, err
}

// bulkGetMember reads a member of the object that 'wrangler kv bulk get' prints.
func (r *reader) bulkGetMember(key string, keys listing) (p pair, err error) {
	p, isListed := keys[key]
	if r.PeekKind() == '{' { // with --local
		err = r.fields(&p)
	} else {
		p.Value, err = r.optionalValue()
	}
	p.Key = key
	if err == nil && keys != nil && !isListed && p.Value != nil {
		err = r.errorf("key %q is not in the list of keys, so its expiration is unknown; "+
			"pass the same list to --keys-file that you passed to 'wrangler kv bulk get'", key)
	}
	return p, err
}

// optionalValue reads the value of a key, or returns nil for null.
func (r *reader) optionalValue() ([]byte, error) {
	if r.PeekKind() == 'n' {
		return nil, r.SkipValue()
	}
	return r.text("the value")
}

// item is like object, but refuses a second field with the same name, which would replace the
// first. It ignores repeats of a name that no format has.
func (r *reader) item(member func(field string) error) error {
	seen := make([]string, 0, 4)
	return r.object(func(field string) error {
		if slices.Contains(seen, field) {
			return r.errorf("this item has a second %q; put }, { between two items", field)
		}
		if field == "name" || slices.Contains(pairFields, field) {
			seen = append(seen, field)
		}
		return member(field)
	})
}

// fields reads the fields of a pair. It rejects unknown ones, because ignoring a misspelled
// expiration would keep the key forever.
func (r *reader) fields(p *pair) error {
	var isBase64, hasValue bool
	err := r.item(func(field string) (err error) {
		switch field {
		case "key":
			p.Key, err = r.key()
		case "value":
			p.Value, err = r.optionalValue()
			hasValue = true
		case "base64":
			isBase64, err = r.flag("base64")
		case "expiration":
			p.Expiration, err = r.seconds("the expiration")
		case "expiration_ttl":
			p.TTL, err = r.seconds("expiration_ttl")
		case "metadata":
			p.Metadata, err = r.metadata()
		default:
			err = r.errorf("unknown field %.80q, want one of %q", field, pairFields)
		}
		return err
	})
	if err == nil && !hasValue {
		return r.errorf(`this item has no "value"`)
	}
	if err != nil || !isBase64 || p.Value == nil {
		return err
	}
	if p.Value, err = base64.StdEncoding.AppendDecode([]byte{}, p.Value); err != nil {
		return r.errorf("the value of key %q: %w; want the alphabet with + and /, and padding with =", p.Key, err)
	}
	return nil
}
