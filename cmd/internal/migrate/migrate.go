// Package migrate copies namespaces between accounts, JSON files and Miniflare's state.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// A batch ends with the pair that reaches one of these bounds.
const (
	batchKeys  = 1000
	batchBytes = 4 << 20
)

// A Source is a namespace to copy.
type Source struct {
	Title string
	// read yields the pairs that follow the key after, or all for "". Their order is always the same.
	read func(ctx context.Context, after string, yield func(pair) error) error
	// local is set if the source may hold anything, and can be read twice at little cost.
	local bool
}

func (s Source) String() string { return s.Title }

// A Destination is an *Account or a Folder.
type Destination interface {
	// begin and end enclose a copy. Only a complete copy ends. If the destination knows that at
	// is wrong, begin corrects it and fails.
	begin(from []Source, at *Position) error
	end() error
	// open creates a missing namespace, unless the copy resumes within it.
	open(ctx context.Context, title string, resume bool) (writer, error)
}

// A writer stores a batch durably. It returns the number of pairs that had not expired.
type writer func([]pair) (int, error)

// A Position is the last key that a copy has written. The zero Position is the start. It is a
// flag value, whose text needs no quotes in a shell.
type Position struct{ title, key string }

func (p *Position) String() string {
	if *p == (Position{}) {
		return ""
	}
	return url.QueryEscape(p.title) + "/" + url.QueryEscape(p.key)
}

// Type names the value in the help.
func (*Position) Type() string { return "position" }

// Set parses the result of String.
func (p *Position) Set(text string) error {
	title, key, ok := strings.Cut(text, "/")
	title, titleErr := url.QueryUnescape(title)
	key, keyErr := url.QueryUnescape(key)
	if !ok || title == "" || titleErr != nil || keyErr != nil {
		return errors.New("want NAMESPACE/KEY, as the interrupted command printed it")
	}
	*p = Position{title, key}
	return nil
}

// A Copy is one run from sources to a destination.
type Copy struct {
	// At is where Run begins. It advances with each batch, so another Run continues after an error.
	At Position `json:"-"`
	// Progress is called after each batch, unless it is nil.
	Progress func() `json:"-"`

	Namespaces []string `json:"namespaces"` // titles of the complete ones
	Keys       int      `json:"keys"`
	// Expired counts keys that were left out, because Workers KV refuses so early an expiration.
	Expired int `json:"expired"`
}

// Run copies the sources in order. It overwrites keys, and deletes none. It writes nothing if a
// file has an invalid pair.
func (c *Copy) Run(ctx context.Context, to Destination, from []Source) error {
	all, resume := from, c.At != Position{}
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
		if err := c.namespace(ctx, to, s, resume && i == 0); err != nil {
			return fmt.Errorf("namespace %q: %w", s.Title, err)
		}
		c.Namespaces = append(c.Namespaces, s.Title)
	}
	return to.end()
}

// ErrNoResume means that Copy.At does not fit the source or the destination.
var ErrNoResume = errors.New("cannot resume")

func (c *Copy) namespace(ctx context.Context, to Destination, from Source, resume bool) error {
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
		batch, size = nil, 0
		if c.Progress != nil {
			c.Progress()
		}
		return nil
	}
	err = from.read(ctx, c.At.key, func(p pair) error {
		batch = append(batch, p)
		if size += len(*p.Value); len(batch) < batchKeys && size < batchBytes {
			return nil
		}
		return flush()
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return flush()
}
