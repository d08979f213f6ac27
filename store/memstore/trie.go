package memstore

import (
	"math"
	"math/bits"
	"slices"

	"hearsay/store"
)

// A trie is an immutable set of entries in the order of their keys. A change returns a new trie,
// which shares all branches with the old one except those above the changed key. The zero value is
// empty.
//
// It is a qp-trie (Finch, "QP tries are smaller and faster than crit-bit tries", 2015): a branch
// tests the first four bits in which the keys below it differ, and skips what they have in common.
// A lookup therefore compares only one key, at its end. That was a sixth of a run with many reads
// when the entries were in a B-tree.
type trie struct {
	entry  *store.Entry // set if the trie has exactly one entry
	branch *branch      // set if it has more
}

// A branch divides keys that are equal before its position by their symbol at that position.
type branch struct {
	position position
	symbols  symbols // those that occur
	children []trie  // one for each symbol, in order
}

// A position counts the half bytes of a key. Those of the name begin at nameStart.
type position int32

const (
	nameStart position = 1 << 30
	nowhere   position = math.MaxInt32 // where equal keys differ
)

// symbols is a set of symbols. Bit 0 stands for the end of the namespace or the name, which sorts
// first, and bit n+1 for a half byte of the value n.
type symbols uint32

// symbolAt returns the set that has only the symbol of key at p.
func symbolAt(key *store.Key, p position) symbols {
	text := key.Namespace
	if p >= nameStart {
		text = key.Name
		p -= nameStart
	}
	i := int(p >> 1)
	switch {
	case i >= len(text):
		return 1
	case p&1 == 0:
		return 2 << (text[i] >> 4)
	}
	return 2 << (text[i] & 0xf)
}

// firstDifference returns the first position at which a and b have different symbols.
func firstDifference(a, b *store.Key) position {
	var p position
	switch {
	case a.Namespace != b.Namespace:
	case a.Name != b.Name:
		p = nameStart
	default:
		return nowhere
	}
	for symbolAt(a, p) == symbolAt(b, p) {
		p++
	}
	return p
}

// find returns the index of the child for key, or the index that such a child would get.
func (b *branch) find(key *store.Key) (i int, found bool) {
	symbol := symbolAt(key, b.position)
	return bits.OnesCount32(uint32(b.symbols & (symbol - 1))), b.symbols&symbol != 0
}

// nearest returns an entry whose key has the longest prefix in common with key, or nil if t is
// empty.
func (t trie) nearest(key *store.Key) *store.Entry {
	for t.branch != nil {
		i, found := t.branch.find(key)
		if !found {
			i = 0 // all children are equally near
		}
		t = t.branch.children[i]
	}
	return t.entry
}

// get returns the entry of key, or nil.
func (t trie) get(key *store.Key) *store.Entry {
	if e := t.nearest(key); e != nil && e.Key == *key {
		return e
	}
	return nil
}

// with returns t with e in place of any entry of the same key.
func (t trie) with(e *store.Entry) trie {
	near := t.nearest(&e.Key)
	if near == nil {
		return trie{entry: e}
	}
	return t.insert(e, &near.Key, firstDifference(&e.Key, &near.Key))
}

// insert implements with. The key of e differs first at p from near, which is the nearest in t.
func (t trie) insert(e *store.Entry, near *store.Key, p position) trie {
	var b branch
	switch {
	case t.branch != nil && t.branch.position <= p:
		b = *t.branch
	case p == nowhere:
		return trie{entry: e}
	default: // all keys of t have the symbol of near at p
		b = branch{position: p, symbols: symbolAt(near, p), children: []trie{t}}
	}
	if i, found := b.find(&e.Key); found {
		b.children = slices.Clone(b.children)
		b.children[i] = b.children[i].insert(e, near, p)
	} else {
		b.symbols |= symbolAt(&e.Key, p)
		b.children = slices.Concat(b.children[:i], []trie{{entry: e}}, b.children[i:])
	}
	return trie{branch: new(b)}
}

// without returns t without the entry of key, which t must have.
func (t trie) without(key *store.Key) trie {
	if t.branch == nil {
		return trie{}
	}
	b := *t.branch
	i, _ := b.find(key)
	b.children = slices.Clone(b.children)
	b.children[i] = b.children[i].without(key)
	if b.children[i] == (trie{}) {
		b.symbols &^= symbolAt(key, b.position)
		b.children = slices.Delete(b.children, i, i+1)
	}
	if len(b.children) == 1 {
		return b.children[0]
	}
	return trie{branch: &b}
}

// each calls visit for the entries of t in order. It stops and returns false if visit does.
func (t trie) each(visit func(*store.Entry) bool) bool {
	if t.branch == nil {
		return t.entry == nil || visit(t.entry)
	}
	return eachOf(t.branch.children, visit)
}

func eachOf(tries []trie, visit func(*store.Entry) bool) bool {
	for _, t := range tries {
		if !t.each(visit) {
			return false
		}
	}
	return true
}

// eachFrom is like each, but skips the keys before start.
func (t trie) eachFrom(start *store.Key, visit func(*store.Entry) bool) {
	if near := t.nearest(start); near != nil {
		t.seek(start, &near.Key, firstDifference(start, &near.Key), visit)
	}
}

// seek implements eachFrom. The key start differs first at p from near, which is the nearest in t.
func (t trie) seek(start, near *store.Key, p position, visit func(*store.Entry) bool) bool {
	if t.branch == nil || t.branch.position > p { // all keys of t are on the same side of start
		return near.Compare(*start) < 0 || t.each(visit)
	}
	i, found := t.branch.find(start)
	rest := t.branch.children[i:]
	if found {
		return rest[0].seek(start, near, p, visit) && eachOf(rest[1:], visit)
	}
	return eachOf(rest, visit)
}
