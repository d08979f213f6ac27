// Package migrate implements 'hearsay kv import' and 'hearsay kv export'. It copies namespaces from
// an account, JSON files or Miniflare's state to an account or a directory. See DESIGN.md.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// A batch is written as soon as it reaches one of these limits.
const (
	batchKeys  = 1000
	batchBytes = 4 << 20
)

// A Source is a namespace to copy.
type Source struct {
	Title string
	// read calls yield for each key-value pair, in the same order every time. If the argument after
	// is not empty, read skips all pairs up to and including that key.
	read func(ctx context.Context, after string, yield func(pair) error) error
	// local is true for a source on the local disk. Its content has not been validated by a server,
	// and it is cheap to read twice, so Run validates it before writing anything.
	local bool
}

func (s Source) String() string { return s.Title }

// A Destination is an *Account or a Directory.
type Destination interface {
	// begin is called before a copy, and end after it has succeeded. The argument at is the
	// position from which the copy resumes. If the destination can tell that this position is
	// wrong, begin corrects *at and returns an error.
	begin(from []Source, at *Position) error
	end() error
	// open returns a writer for a namespace. It creates the namespace if necessary, unless the copy
	// is resuming within it.
	open(ctx context.Context, title string, resume bool) (writer, error)
}

// A writer stores a batch durably. It skips pairs that are about to expire, and returns the number
// of pairs that it stored.
type writer func([]pair) (int, error)

// A Position is the last key that a copy has written. The zero Position is the start of the copy.
// It implements pflag.Value, and its text needs no quoting in a shell.
type Position struct{ title, key string }

func (p *Position) String() string {
	if *p == (Position{}) {
		return ""
	}
	return url.QueryEscape(p.title) + "/" + url.QueryEscape(p.key)
}

// Type returns the name of the flag's type for help texts.
func (*Position) Type() string { return "position" }

// Set parses the result of String.
func (p *Position) Set(text string) error {
	title, key, ok := strings.Cut(text, "/")
	title, titleErr := url.QueryUnescape(title)
	key, keyErr := url.QueryUnescape(key)
	if !ok || title == "" || titleErr != nil || keyErr != nil {
		return errors.New("want NAMESPACE/KEY, as the interrupted command printed it")
	}
	*p = Position{title: title, key: key}
	return nil
}

// A Copy copies sources to a destination and records its progress.
type Copy struct {
	// At is the position after which Run starts. It advances after each batch, so calling Run again
	// after an error resumes the copy.
	At Position `json:"-"`
	// Progress, if not nil, is called after each batch.
	Progress func() `json:"-"`

	Namespaces []string `json:"namespaces"` // the titles of the namespaces that were copied completely
	Keys       int      `json:"keys"`
	// Expired counts the keys that were skipped because they expire sooner than Workers KV allows
	// for a write.
	Expired int `json:"expired"`
}

// Run copies the sources in order. It overwrites existing keys but never deletes any. If a local
// source contains an invalid pair, Run writes nothing.
func (c *Copy) Run(ctx context.Context, to Destination, from []Source) error {
	all := from
	resume := c.At != Position{}
	if resume {
		i := slices.IndexFunc(from, func(s Source) bool { return s.Title == c.At.title })
		if i < 0 {
			return fmt.Errorf("%w: the source has no namespace %q", ErrNoResume, c.At.title)
		}
		from = from[i:]
	}
	for _, s := range from {
		if !s.local {
			continue
		}
		if err := s.read(ctx, "", func(p pair) error { return errors.Join(ctx.Err(), p.check()) }); err != nil {
			return fmt.Errorf("namespace %q: %w; nothing was written", s.Title, err)
		}
	}

	if err := to.begin(all, &c.At); err != nil {
		return err
	}
	for i, s := range from {
		if err := c.copyNamespace(ctx, to, s, resume && i == 0); err != nil {
			return fmt.Errorf("namespace %q: %w", s.Title, err)
		}
		c.Namespaces = append(c.Namespaces, s.Title)
	}
	return to.end()
}

// ErrNoResume is returned by Run if Copy.At does not match the source or the destination.
var ErrNoResume = errors.New("cannot resume")

// copyNamespace copies one source in batches. If resume is set, it continues after c.At.
func (c *Copy) copyNamespace(ctx context.Context, to Destination, from Source, resume bool) error {
	write, err := to.open(ctx, from.Title, resume)
	if err != nil {
		return err
	}
	if !resume {
		c.At = Position{title: from.Title}
	}

	var batch []pair
	var size int
	flush := func() error {
		n, err := write(batch)
		if err != nil {
			return err
		}
		c.At.key = batch[len(batch)-1].Key
		c.Keys += n
		c.Expired += len(batch) - n
		batch = nil
		size = 0
		if c.Progress != nil {
			c.Progress()
		}
		return nil
	}

	err = from.read(ctx, c.At.key, func(p pair) error {
		batch = append(batch, p)
		size += len(*p.Value)
		if len(batch) < batchKeys && size < batchBytes {
			return nil
		}
		return flush()
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return flush()
}
