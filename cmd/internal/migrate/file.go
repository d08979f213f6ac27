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
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// maxItem is in bytes. It allows for the longest value with every byte escaped.
const maxItem = 160 << 20

// Open returns the namespaces at path: a JSON file, a folder of such files, or Miniflare's state.
// A file's name is its title. The file listing, unless empty, has the output of 'wrangler kv key
// list'. It adds metadata and expirations to the output of 'wrangler kv bulk get'.
func Open(path, listing string) (sources []Source, err error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.Mode().IsRegular():
		keys, err := readListing(listing)
		return []Source{fileSource(path, keys)}, err
	case !info.IsDir():
		return nil, fmt.Errorf("%s cannot be read twice; save it to a file", path)
	case listing != "":
		return nil, fmt.Errorf("%s is a folder, but a list of keys belongs to one file", path)
	case filepath.Ext(filepath.Clean(path)) == partial:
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

func readListing(path string) (map[string]listed, error) {
	if path == "" {
		return nil, nil
	}
	keys := make(map[string]listed)
	return keys, readItems(path, func(_ *string, item []byte) error {
		var k listed
		var raw struct{ Name json.RawMessage }
		if json.Unmarshal(item, &k) != nil || k.Name == "" || json.Unmarshal(item, &raw) != nil {
			return fmt.Errorf("%s: want the output of 'wrangler kv key list'", path)
		}
		keys[k.Name] = k
		return checkEscapes(fmt.Sprintf("%s: the name %s", path, raw.Name), raw.Name)
	})
}

func fileSource(path string, keys map[string]listed) Source {
	title := strings.TrimSuffix(filepath.Base(path), ".json")
	if plain, err := url.PathUnescape(title); err == nil {
		title = plain
	}
	return Source{Title: title, local: true, read: func(_ context.Context, after string, yield func(pair) error) error {
		begun := after == ""
		var names []string // the first three
		record := 0
		err := readItems(path, func(name *string, item []byte) error {
			record++
			if name != nil && len(names) < 3 {
				names = append(names, *name)
			}
			p, err := parsePair(name, item, keys)
			switch {
			case err != nil:
				return fmt.Errorf("%s: record %d: %w", path, record, err)
			case name != nil && p.Value == nil: // the bulk read did not find it
				return nil
			case begun:
				return yield(p)
			}
			begun = p.Key == after
			return nil
		})
		if slices.Sort(names); err == nil && len(keys) == 0 && slices.Equal(names, []string{"key", "value"}) {
			return fmt.Errorf("%s has one pair; put [ and ] around it, or add --keys if 'wrangler kv bulk get' printed it", path)
		}
		if err == nil && !begun {
			return fmt.Errorf("%w: %s has no key %q", ErrNoResume, path, after)
		}
		return err
	}}
}

// parsePair parses an item of 'wrangler kv bulk put', or a named one of 'wrangler kv bulk get'. Keys
// is nil without a listing.
func parsePair(name *string, item []byte, keys map[string]listed) (p pair, err error) {
	if name == nil {
		var fields map[string]json.RawMessage
		switch {
		case keys != nil:
			return p, errors.New("the input of 'wrangler kv bulk put' has its own metadata and expirations; leave out --keys")
		case json.Unmarshal(item, &fields) == nil && fields["value"] != nil:
			err = p.setFields(fields)
		}
		if err == nil && p.Value == nil {
			err = fmt.Errorf(`found %.80q, want {"key", "value"} with strings, as for 'wrangler kv bulk put'`, item)
		}
		return p, err
	}
	k, isListed := keys[*name]
	p = k.pair()
	var wrapped map[string]json.RawMessage // with --local
	switch {
	case json.Unmarshal(item, &wrapped) == nil && wrapped["value"] != nil:
		err = p.setFields(wrapped)
	case json.Unmarshal(item, &p.Value) == nil:
		err = checkEscapes("the value", item)
	default:
		return p, fmt.Errorf("key %q has %.80q, want a string, as from 'wrangler kv bulk get'", *name, item)
	}
	p.Key = *name
	switch {
	case err != nil:
		return p, fmt.Errorf("key %q: %w", *name, err)
	case keys != nil && !isListed && p.Value != nil:
		return p, fmt.Errorf("key %q is not in the list of keys, so its expiration is unknown; use the list that 'wrangler kv bulk get' was given", *name)
	}
	return p, nil
}

// setFields decodes the fields of a record. It rejects unknown ones, because ignoring a misspelled
// expiration would keep the key for ever.
func (p *pair) setFields(fields map[string]json.RawMessage) error {
	targets := map[string]any{"key": &p.Key, "value": &p.Value, "base64": &p.Base64, "expiration": &p.Expiration, "expiration_ttl": &p.TTL, "metadata": &p.Metadata}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		target, known := targets[name]
		if !known {
			return fmt.Errorf("unknown field %q, want one of %s", name, strings.Join(slices.Sorted(maps.Keys(targets)), ", "))
		}
		if err := json.Unmarshal(fields[name], target); err != nil {
			return fmt.Errorf("field %q has the wrong type: %.80s", name, fields[name])
		}
		if name == "metadata" {
			continue // it stays JSON text, with its escapes
		}
		if err := checkEscapes(fmt.Sprintf("field %q", name), fields[name]); err != nil {
			return err
		}
	}
	return nil
}

// checkEscapes fails if valid JSON text has half of a UTF-16 surrogate pair. UTF-8 cannot represent
// that, and the decoder would silently replace it, so that different strings become equal.
func checkEscapes(what string, text []byte) error {
	const length = len(`\u0000`)
	escaped := func(text []byte) rune {
		if !bytes.HasPrefix(text, []byte(`\u`)) {
			return 0
		}
		r, _ := strconv.ParseUint(string(text[2:length]), 16, 16) // the text is valid
		return rune(r)
	}
	for i := bytes.IndexByte(text, '\\'); i >= 0; i = bytes.IndexByte(text, '\\') {
		text = text[i:]
		switch r := escaped(text); {
		case !utf16.IsSurrogate(r):
			text = text[2:]
		case utf16.DecodeRune(r, escaped(text[length:])) != utf8.RuneError:
			text = text[2*length:]
		default:
			return fmt.Errorf("%s has the unpaired surrogate %s, which UTF-8 cannot represent", what, text[:length])
		}
	}
	return nil
}

// readItems yields the elements of a JSON array without names, or the members of an object.
func readItems(path string, yield func(name *string, item []byte) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	in := &io.LimitedReader{R: f, N: maxItem}
	d := json.NewDecoder(in)
	invalid := func() error {
		return fmt.Errorf("%s is invalid after byte %d: want one JSON array or object in UTF-8, with items below %d MiB", path, d.InputOffset(), maxItem>>20)
	}
	open, _ := d.Token()
	if open != json.Delim('[') && open != json.Delim('{') {
		return invalid()
	}
	for record := 1; d.More(); record, in.N = record+1, maxItem {
		var name *string
		if open == json.Delim('{') {
			start := d.InputOffset()
			token, err := d.Token()
			// The decoder silently replaces what is not UTF-8, so the name is read again.
			raw := make([]byte, d.InputOffset()-start)
			if _, readErr := f.ReadAt(raw, start); err != nil || readErr != nil || !utf8.Valid(raw) {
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
	}
	_, closeErr := d.Token()
	rest, err := io.ReadAll(io.MultiReader(d.Buffered(), in))
	// wrangler 4.86 prints this word after a bulk read.
	if text := strings.TrimSpace(string(rest)); closeErr != nil || text != "" && text != "Success!" {
		return invalid()
	}
	return err
}
