package migrate

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"hearsay/node/io/bounded"
)

// A Path names local namespaces: a JSON file, a directory of such files, or Miniflare's state.
type Path struct {
	Name  string // "-" stands for Stdin
	Stdin io.Reader
	// Listing, if not empty, names a file with the output of 'wrangler kv key list'. It supplies
	// the metadata and expirations that are missing from the output of 'wrangler kv bulk get'.
	Listing string
	// ID is one that a namespace in Miniflare's state may have, although no configuration names it.
	ID string
	// Log receives warnings.
	Log io.Writer

	file *File
}

// Open returns the namespaces at p. The name of a file becomes the title of its namespace, and that
// of a pipe has no title. The caller must close p.
func (p *Path) Open() ([]Source, error) {
	if info, err := os.Stat(p.Name); p.Name == "-" || err != nil || !info.IsDir() {
		return p.openFile()
	}
	switch dir := findMiniflare(p.Name); {
	case p.Listing != "":
		return nil, fmt.Errorf("%s is a directory, but --keys-file applies only to a single file", p.Name)
	case filepath.Ext(filepath.Clean(p.Name)) == partialSuffix:
		return nil, fmt.Errorf("%s is an incomplete export; resume it first", p.Name)
	case dir != "":
		return openMiniflare(dir, p.ID, p.Log)
	}
	return p.openDirectory()
}

func (p *Path) openDirectory() (sources []Source, err error) {
	entries, err := os.ReadDir(p.Name)
	nameByTitle := make(map[string]string)
	for _, entry := range entries {
		name := entry.Name()
		path := filepath.Join(p.Name, name)
		if !strings.EqualFold(filepath.Ext(name), ".json") {
			p.passOver(entry)
			continue
		}
		if isAppleDouble(path) {
			continue
		}
		s := (&File{name: path}).pairs(nil, pair.check)
		s.Title = titleOf(name)
		if other, ok := nameByTitle[s.Title]; ok { // a Position could not tell them apart
			return nil, fmt.Errorf("%s and %s in %s both have the title %q; rename one, or import them one after the other",
				other, name, p.Name, s.Title)
		}
		nameByTitle[s.Title] = name
		sources = append(sources, s)
	}
	return sources, err
}

// passOver warns that an entry of the directory is not imported, unless it is hidden.
func (p *Path) passOver(entry fs.DirEntry) {
	if strings.HasPrefix(entry.Name(), ".") {
		return
	}
	reason := "its name does not end in .json"
	if entry.IsDir() {
		reason = "it is a directory; import it by itself"
	}
	fmt.Fprintf(p.Log, "warning: passed over %s, because %s\n", filepath.Join(p.Name, entry.Name()), reason)
}

// isAppleDouble reports whether macOS keeps the attributes of another file at path. The name does
// not suffice, because a title may begin with "._" too.
func isAppleDouble(path string) bool {
	const magic = "\x00\x05\x16\x07"
	other, ok := strings.CutPrefix(filepath.Base(path), "._")
	if !ok {
		return false
	}
	f, err := bounded.OpenRegular(path)
	if err != nil {
		return false // the check of the source reports the error
	}
	defer f.Close()
	start := make([]byte, len(magic))
	_, err = io.ReadFull(f, start)
	if errors.Is(err, io.EOF) { // an empty one counts only beside the file that it belongs to
		_, err := os.Stat(filepath.Join(filepath.Dir(path), other))
		return err == nil
	}
	return err == nil && string(start) == magic
}

func (p *Path) openFile() (_ []Source, err error) {
	var keys listing
	if p.Listing == "-" && p.Name == "-" {
		return nil, errors.New("standard input cannot have both the values and --keys-file; save one of them to a file")
	}
	if p.Listing != "" {
		f, err := OpenFile(p.Listing, p.Stdin)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		if keys, err = f.readListing(maxListing); err != nil {
			return nil, err
		}
	}
	if p.file, err = OpenFile(p.Name, p.Stdin); err != nil {
		return nil, err
	}
	s := p.file.pairs(keys, pair.check)
	if p.file.pipe == nil {
		s.Title = titleOf(p.Name)
	}
	return []Source{s}, nil
}

// Close releases what Open has opened.
func (p *Path) Close() {
	if p.file != nil {
		p.file.Close()
	}
}

// titleOf is the inverse of fileName.
func titleOf(path string) string {
	title := filepath.Base(path)
	if extension := filepath.Ext(title); strings.EqualFold(extension, ".json") {
		title = strings.TrimSuffix(title, extension)
	}
	if plain, err := url.PathUnescape(title); err == nil {
		return plain
	}
	return title
}
