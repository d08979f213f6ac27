package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"hearsay/node/security/bounded"
)

// maxItem is the maximum size in bytes of one JSON item. It is enough for the largest value even if
// every byte is escaped.
const maxItem = 160 << 20

// Open returns the namespaces at path, which is a JSON file, a directory of such files, or
// Miniflare's state. The name of a file becomes the title of its namespace.
//
// If listing is not empty, it names a file with the output of 'wrangler kv key list'. That file
// supplies the metadata and expirations that are missing from the output of 'wrangler kv bulk get'.
func Open(path, listing string) (sources []Source, err error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.Mode().IsRegular():
		keys, err := readListing(listing, maxListing)
		return []Source{fileSource(path, keys)}, err
	case !info.IsDir():
		return nil, fmt.Errorf("%s is not a regular file, and an import has to read it twice; save it to a file first", path)
	case listing != "":
		return nil, fmt.Errorf("%s is a directory, but --keys-file applies only to a single file", path)
	case filepath.Ext(filepath.Clean(path)) == partialSuffix:
		return nil, fmt.Errorf("%s is an incomplete export; resume it first", path)
	}
	if dir := findMiniflare(path); dir != "" {
		return openMiniflare(dir)
	}
	names, err := fs.Glob(os.DirFS(path), "*.json")
	for _, name := range names {
		sources = append(sources, fileSource(filepath.Join(path, name), nil))
	}
	return sources, err
}

// maxListing limits the items of --keys-file, which are held in memory, in bytes.
const maxListing = 1 << 30

// readListing reads the output of 'wrangler kv key list', by key. It returns nil if path is empty.
func readListing(path string, limit int64) (map[string]listedKey, error) {
	if path == "" {
		return nil, nil
	}
	keys := make(map[string]listedKey)
	held := bounded.Total{Limit: limit}
	err := readItems(path, func(_ *string, item []byte) error {
		if err := held.Add(len(item)); err != nil {
			return fmt.Errorf("%s: %w; import the keys in several parts", path, err)
		}
		var k listedKey
		var raw struct{ Name json.RawMessage }
		if json.Unmarshal(item, &k) != nil || k.Name == "" || json.Unmarshal(item, &raw) != nil {
			return fmt.Errorf("%s: expected the output of 'wrangler kv key list'", path)
		}
		keys[k.Name] = k
		return checkEscapes(fmt.Sprintf("%s: the name %s", path, raw.Name), raw.Name)
	})
	return keys, err
}

// fileSource returns the namespace in one JSON file. keys is the result of readListing.
func fileSource(path string, keys map[string]listedKey) Source {
	title := strings.TrimSuffix(filepath.Base(path), ".json")
	if plain, err := url.PathUnescape(title); err == nil {
		title = plain
	}
	read := func(_ context.Context, after string, yield func(pair) error) error {
		return readPairs(path, keys, after, yield)
	}
	return Source{Title: title, local: true, read: read}
}

// readPairs implements Source.read for the JSON file at path.
func readPairs(path string, keys map[string]listedKey, after string, yield func(pair) error) error {
	// A file that is one bare pair looks like the output of 'wrangler kv bulk get' for these two
	// keys.
	barePair := []string{"key", "value"}
	var names []string // of the first members, if the file is an object; one more than barePair suffices

	started := after == ""
	record := 0
	err := readItems(path, func(name *string, item []byte) error {
		record++
		if name != nil && len(names) <= len(barePair) {
			names = append(names, *name)
		}
		p, err := parsePair(name, item, keys)
		switch {
		case err != nil:
			return fmt.Errorf("%s: record %d: %w", path, record, err)
		case name != nil && p.Value == nil: // 'wrangler kv bulk get' prints null for a key that it did not find
			return nil
		case started:
			return yield(p)
		}
		started = p.Key == after
		return nil
	})

	slices.Sort(names)
	switch {
	case err != nil:
		return err
	case len(keys) == 0 && slices.Equal(names, barePair):
		return fmt.Errorf("%s contains a single pair instead of an array; "+
			"put [ and ] around it, or add --keys-file if 'wrangler kv bulk get' printed it", path)
	case !started:
		return fmt.Errorf("%w: %s has no key %q", ErrNoResume, path, after)
	}
	return nil
}

// parsePair parses one item of readItems. keys has the metadata and expirations from the file given
// with --keys-file, and is nil without that flag.
func parsePair(name *string, item []byte, keys map[string]listedKey) (pair, error) {
	switch {
	case name != nil:
		return parseBulkGetMember(*name, item, keys)
	case keys != nil:
		return pair{}, errors.New("this file is in the format of 'wrangler kv bulk put', " +
			"which already includes metadata and expirations; leave out --keys-file")
	}
	return parseBulkPutElement(item)
}

// parseBulkPutElement parses an element of the array that 'wrangler kv bulk put' reads.
func parseBulkPutElement(item []byte) (p pair, err error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(item, &fields) == nil && fields["value"] != nil {
		err = p.setFields(fields)
	}
	if err == nil && p.Value == nil {
		err = fmt.Errorf(`found %.80q, want {"key", "value"} with strings, as for 'wrangler kv bulk put'`, item)
	}
	return p, err
}

// parseBulkGetMember parses a member of the object that 'wrangler kv bulk get' prints.
func parseBulkGetMember(name string, item []byte, keys map[string]listedKey) (p pair, err error) {
	k, isListed := keys[name]
	p = k.pair()
	var wrapped map[string]json.RawMessage // the format that wrangler prints with --local
	switch {
	case json.Unmarshal(item, &wrapped) == nil && wrapped["value"] != nil:
		err = p.setFields(wrapped)
	case json.Unmarshal(item, &p.Value) == nil:
		err = checkEscapes("the value", item)
	default:
		return p, fmt.Errorf("key %q has %.80q, want a string, as from 'wrangler kv bulk get'", name, item)
	}
	p.Key = name
	switch {
	case err != nil:
		return p, fmt.Errorf("key %q: %w", name, err)
	case keys != nil && !isListed && p.Value != nil:
		return p, fmt.Errorf("key %q is not in the list of keys, so its expiration is unknown; "+
			"pass the same list to --keys-file that you passed to 'wrangler kv bulk get'", name)
	}
	return p, nil
}

// setFields decodes the fields of a record. It rejects unknown fields, because ignoring a
// misspelled expiration would keep the key forever.
func (p *pair) setFields(fields map[string]json.RawMessage) error {
	targets := map[string]any{
		"key":            &p.Key,
		"value":          &p.Value,
		"base64":         &p.Base64,
		"expiration":     &p.Expiration,
		"expiration_ttl": &p.TTL,
		"metadata":       &p.Metadata,
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		target, known := targets[name]
		if !known {
			return fmt.Errorf("unknown field %.80q, want one of %s", name, strings.Join(slices.Sorted(maps.Keys(targets)), ", "))
		}
		if err := json.Unmarshal(fields[name], target); err != nil {
			return fmt.Errorf("field %q has the wrong type: %.80s", name, fields[name])
		}
		if name == "metadata" {
			continue // metadata remains JSON text, so its escapes are preserved
		}
		if err := checkEscapes(fmt.Sprintf("field %q", name), fields[name]); err != nil {
			return err
		}
	}
	return nil
}

// checkEscapes returns an error if text, which must be valid JSON, contains half of a UTF-16
// surrogate pair. UTF-8 cannot represent that, and encoding/json would silently replace it, which
// could make different keys equal.
func checkEscapes(what string, text []byte) error {
	const length = len(`\u0000`)
	escaped := func(text []byte) rune {
		if !bytes.HasPrefix(text, []byte(`\u`)) {
			return 0
		}
		r, _ := strconv.ParseUint(string(text[2:length]), 16, 16) // cannot fail, because text is valid JSON
		return rune(r)
	}
	for i := bytes.IndexByte(text, '\\'); i >= 0; i = bytes.IndexByte(text, '\\') {
		text = text[i:]
		switch r := escaped(text); {
		case !utf16.IsSurrogate(r):
			text = text[2:] // also skips the escaped character, which may be a backslash
		case utf16.DecodeRune(r, escaped(text[length:])) != utf8.RuneError:
			text = text[2*length:]
		default:
			return fmt.Errorf("%s has the unpaired surrogate %s, which UTF-8 cannot represent", what, text[:length])
		}
	}
	return nil
}

// skipByteOrderMark returns the content of f without the mark that Windows puts before UTF-8.
func skipByteOrderMark(f io.ReaderAt) *io.SectionReader {
	const mark = "\ufeff"
	var start int64
	first := make([]byte, len(mark))
	if _, err := f.ReadAt(first, 0); err == nil && string(first) == mark {
		start = int64(len(mark))
	}
	return io.NewSectionReader(f, start, math.MaxInt64)
}

// readItems streams the JSON file at path. It yields each element of an array with a nil name, or
// each member of an object with its name.
func readItems(path string, yield func(name *string, item []byte) error) error {
	f, err := bounded.OpenRegular(path)
	if err != nil {
		return err
	}
	defer f.Close()
	content := skipByteOrderMark(f)
	in := &io.LimitedReader{R: content, N: maxItem}
	d := json.NewDecoder(in)
	invalid := func() error {
		return fmt.Errorf("%s is invalid after byte %d: want one JSON array or object in UTF-8, with items below %d MiB",
			path, d.InputOffset(), maxItem>>20)
	}

	opening, _ := d.Token()
	if opening != json.Delim('[') && opening != json.Delim('{') {
		return invalid()
	}
	for record := 1; d.More(); record++ {
		var name *string
		if opening == json.Delim('{') {
			start := d.InputOffset()
			token, err := d.Token()
			// The decoder silently replaces invalid UTF-8, so read the name's raw bytes to check
			// them.
			raw := make([]byte, d.InputOffset()-start)
			_, readErr := content.ReadAt(raw, start)
			if err != nil || readErr != nil || !utf8.Valid(raw) {
				return invalid()
			}
			if err := checkEscapes("the key", raw); err != nil {
				return fmt.Errorf("%s: record %d: %w", path, record, err)
			}
			name = new(token.(string))
		}
		var item json.RawMessage
		if d.Decode(&item) != nil || !utf8.Valid(item) {
			return invalid()
		}
		if err := yield(name, item); err != nil {
			return err
		}
		in.N = maxItem // the limit applies to each item
	}

	_, closeErr := d.Token()
	rest, err := bounded.ReadAll(io.MultiReader(d.Buffered(), in), maxItem)
	// Tolerate "Success!" after the JSON, because wrangler 4.86 prints it after a bulk read.
	if text := strings.TrimSpace(string(rest)); closeErr != nil || (text != "" && text != "Success!") {
		return invalid()
	}
	return err
}
