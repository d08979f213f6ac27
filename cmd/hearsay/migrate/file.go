package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
	keys := make(map[string]listed)
	if path == "" {
		return keys, nil
	}
	return keys, readItems(path, func(_ *string, item []byte) error {
		var k listed
		if json.Unmarshal(item, &k) != nil || k.Name == "" {
			return fmt.Errorf("%s: want the output of 'wrangler kv key list'", path)
		}
		keys[k.Name] = k
		return nil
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
		err := readItems(path, func(name *string, item []byte) error {
			if name != nil && len(names) < 3 {
				names = append(names, *name)
			}
			p, err := parsePair(name, item, keys)
			switch {
			case err != nil:
				return fmt.Errorf("%s: %w", path, err)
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

// parsePair parses an item of 'wrangler kv bulk put', or a named one of 'wrangler kv bulk get'.
func parsePair(name *string, item []byte, keys map[string]listed) (p pair, err error) {
	if name == nil {
		if json.Unmarshal(item, &p) != nil || p.Value == nil {
			return p, fmt.Errorf(`found %.80q, want {"key", "value"} with strings, as for 'wrangler kv bulk put'`, item)
		}
		return p, nil
	}
	p = keys[*name].pair()
	if json.Unmarshal(item, &p.Value) != nil {
		var wrapped struct{ Value json.RawMessage } // with --local
		if json.Unmarshal(item, &wrapped) != nil || wrapped.Value == nil || json.Unmarshal(item, &p) != nil {
			return p, fmt.Errorf("key %q has %.80q, want a string, as from 'wrangler kv bulk get'", *name, item)
		}
	}
	p.Key = *name
	return p, nil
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
	for ; d.More(); in.N = maxItem {
		var name *string
		if open == json.Delim('{') {
			start := d.InputOffset()
			token, err := d.Token()
			if err != nil || !isUTF8(f, start, d.InputOffset()) {
				return invalid()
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

// isUTF8 reads a part of f again, because the JSON decoder silently replaces invalid bytes.
func isUTF8(f io.ReaderAt, start, end int64) bool {
	raw := make([]byte, end-start)
	_, err := f.ReadAt(raw, start)
	return err == nil && utf8.Valid(raw)
}
