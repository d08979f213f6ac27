package kv

import (
	"slices"
	"strings"

	"hearsay/node"
	"hearsay/store"
)

// An Index has the live namespaces of a read view in memory, so that no request has to scan them.
// It is immutable, and therefore safe for concurrent use.
type Index struct {
	// Both lists have the stored titles, not the displayed ones; see Namespace.Title. Among the
	// namespaces with the same title, the one that keeps that title comes first in byTitle.
	byID, byTitle []*Namespace
	// seen has the entries that the index was made from.
	seen  store.Bookmark
	epoch uint64 // the number of the view's membership epoch
	// deleted counts the deleted namespaces. Below MaxDeletedNamespaces it may be too high, because
	// two nodes can delete the same one.
	deleted int
}

// NewIndex scans the namespaces of view. Its time also grows with the number of deleted namespaces,
// but its memory does not.
func NewIndex(view *node.ReadView) (*Index, error) {
	x := &Index{epoch: view.Epoch.Number}
	v := &View{ReadView: view}
	for _, system := range precedence {
		for e, err := range v.systemEntries(system) {
			if err != nil {
				return nil, err
			}
			if err := x.load(v, e.Key.Name); err != nil {
				return nil, err
			}
		}
	}
	return x, x.countDeleted(v)
}

func (x *Index) countDeleted(v *View) error {
	x.deleted = 0
	for _, err := range v.systemEntries(systemDeleted) {
		if err != nil {
			return err
		}
		x.deleted++
	}
	return nil
}

// Next returns the index of view, which must directly follow the view of x. It normally reads only
// the namespaces that have changed, and returns x itself if nothing has.
func (x *Index) Next(view *node.ReadView) (*Index, error) {
	if view.Epoch.Number == x.epoch && !slices.ContainsFunc(view.SystemChanges, IsNamespace) {
		return x, nil
	}
	// No node can serve a bookmark with a discarded write, so x.seen must not name such a write
	// after its entry has been replaced.
	if slices.ContainsFunc(x.seen.Dots, func(s store.SeenWrite) bool { return view.Epoch.DiscardsAny(s.Origin, s.Seq) }) {
		return NewIndex(view)
	}

	next := &Index{
		byID:    slices.Clone(x.byID),
		byTitle: slices.Clone(x.byTitle),
		seen:    x.seen,
		epoch:   view.Epoch.Number,
		deleted: x.deleted,
	}
	v := &View{ReadView: view}
	for _, key := range view.SystemChanges {
		if !IsNamespace(key) {
			continue
		}
		if err := next.load(v, key.Name); err != nil {
			return nil, err
		}
		if key.Namespace == systemDeleted {
			next.deleted++
		}
	}
	if x.deleted < MaxDeletedNamespaces && next.deleted >= MaxDeletedNamespaces {
		return next, next.countDeleted(v) // the count must be exact before it refuses anything
	}
	return next, nil
}

// load replaces what x has for id with its state in v.
func (x *Index) load(v *View, id string) error {
	i, found := x.searchID(id)
	if found {
		j, _ := slices.BinarySearchFunc(x.byTitle, x.byID[i], compareTitles)
		x.byID = slices.Delete(x.byID, i, i+1)
		x.byTitle = slices.Delete(x.byTitle, j, j+1)
	}

	e, err := v.decidingEntry(id)
	if e == nil {
		return err
	}
	x.seen = x.seen.WithEntry(e)
	if e.Tombstone {
		return nil
	}
	n, err := parseNamespace(e)
	if err != nil {
		return err
	}
	j, _ := slices.BinarySearchFunc(x.byTitle, &n, compareTitles)
	x.byID = slices.Insert(x.byID, i, &n)
	x.byTitle = slices.Insert(x.byTitle, j, &n)
	return nil
}

func compareTitles(n, m *Namespace) int {
	switch {
	case n.Title != m.Title || n.ID == m.ID:
		return strings.Compare(n.Title, m.Title)
	case n.outranks(*m):
		return -1
	}
	return 1
}

// Len returns the number of live namespaces.
func (x *Index) Len() int { return len(x.byID) }

// InIDOrder returns the namespace at position i in the order of the IDs.
func (x *Index) InIDOrder(i int) Namespace { return x.displayed(x.byID[i]) }

// InTitleOrder returns the namespace at position i in the order of the titles. A namespace that has
// lost its title follows the one that keeps it.
func (x *Index) InTitleOrder(i int) Namespace { return x.displayed(x.byTitle[i]) }

// ByID returns the namespace with the given ID, or false if there is none.
func (x *Index) ByID(id string) (Namespace, bool) {
	if i, found := x.searchID(id); found {
		return x.InIDOrder(i), true
	}
	return Namespace{}, false
}

// ByTitle returns the namespace that is displayed with the given title, or false if there is none.
func (x *Index) ByTitle(title string) (Namespace, bool) {
	if i, found := x.searchTitle(title); found {
		return *x.byTitle[i], true
	}
	rest := strings.TrimSuffix(title, ")") // a ConflictTitle ends with the ID in parentheses
	id := rest[max(0, len(rest)-idLen):]
	if n, found := x.ByID(id); found && n.Title == title {
		return n, true
	}
	return Namespace{}, false
}

// displayed returns a namespace with the title that clients see.
func (x *Index) displayed(stored *Namespace) Namespace {
	n := *stored
	if keeper, _ := x.searchTitle(n.Title); x.byTitle[keeper] != stored {
		n.Title = n.ConflictTitle()
	}
	return n
}

func (x *Index) searchID(id string) (int, bool) {
	return slices.BinarySearchFunc(x.byID, id, func(n *Namespace, id string) int { return strings.Compare(n.ID, id) })
}

func (x *Index) searchTitle(title string) (int, bool) {
	return slices.BinarySearchFunc(x.byTitle, title, func(n *Namespace, title string) int { return strings.Compare(n.Title, title) })
}

// ReadIndex returns the index of v, and adds all namespaces to the client's bookmark.
func (v *View) ReadIndex() (*Index, error) {
	x, err := v.PeekIndex()
	if err != nil {
		return nil, err
	}
	v.see(x.seen)
	return x, nil
}

// PeekIndex returns the index of v for a decision that does not show its contents to the client,
// whose bookmark therefore need not cover them.
func (v *View) PeekIndex() (*Index, error) {
	if v.Index != nil {
		return v.Index, nil
	}
	return NewIndex(v.ReadView)
}
