package backup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/store"
)

// An undoer makes the keys of one namespace equal to those in a backup. It walks through both in
// key order, and writes like any client, without a node.Condition.
type undoer struct {
	*restorer
	source, target string // the IDs of the namespace in the backup and in the cluster

	page     []*store.Entry // the cluster's next live keys
	nextPage store.Key      // zero after the last page
	previous string         // the last key of the backup
}

func (r *restorer) undo() error {
	if r.in.Header().Partial {
		return errors.New("this backup has only the writes that a removed node had not shared, " +
			"so an undo would delete all other keys; merge it instead, without --namespace")
	}
	namespaces, first, err := r.readNamespaces()
	if err != nil {
		return err
	}
	u := undoer{restorer: r}
	if err := u.chooseNamespaces(namespaces); err != nil {
		return err
	}

	u.nextPage = store.Key{Namespace: u.target, Name: u.Prefix}
	for e := first; e != nil; {
		if err := u.undoEntry(e); err != nil {
			return fmt.Errorf("%v: %w", e.Key(), err)
		}
		*e, err = u.in.Next()
		switch {
		case errors.Is(err, io.EOF):
			e = nil
		case err != nil:
			return err
		}
	}

	if err := u.deleteWhile(func(string) bool { return true }); err != nil {
		return err
	}
	if u.Prefix != "" && entriesHandled(&u.report) == 0 && len(u.batch) == 0 {
		return fmt.Errorf("no key of the namespace begins with %q, either in the backup or in the cluster; check --prefix", u.Prefix)
	}
	if err := u.flush(); err != nil || u.DryRun {
		return err
	}
	v := u.to.View()
	defer v.Close()
	if err := v.CheckNamespace(u.target); err != nil {
		return fmt.Errorf("the namespace was deleted during the undo: %w", err)
	}
	return nil
}

// chooseNamespaces sets u.source and u.target, and creates the target if necessary.
func (u *undoer) chooseNamespaces(entries []*store.Entry) error {
	saved, err := kv.LiveNamespaces(entries)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(saved, func(n kv.Namespace) bool { return n.ID == u.Namespace })
	if i < 0 {
		i = slices.IndexFunc(saved, func(n kv.Namespace) bool { return n.Title == u.Namespace })
	}
	if i < 0 {
		return fmt.Errorf("the backup has no namespace %q; name it by its id, or by the title that it had then", u.Namespace)
	}
	source := saved[i]
	target, writes, err := u.findTarget(source, saved)
	if err != nil {
		return err
	}
	u.source = source.ID
	u.target = target.ID
	u.titles = map[string]string{target.ID: target.Title}

	step := namespaceStep{creates: len(writes) > 0, writes: writes}
	if err := u.writeNamespaces([]namespaceStep{step}); err != nil {
		return err
	}
	note := client.NamespaceNote{ID: source.ID, Title: source.Title, HereID: target.ID, HereTitle: target.Title}
	switch {
	case step.creates:
		u.report.Namespaces++
		note.Outcome = client.NamespaceCreated
	case target.ID != source.ID || target.Title != source.Title:
		note.Outcome = client.NamespaceElsewhere
	default:
		return nil
	}
	u.report.Notes.Add(note)
	return nil
}

// findTarget returns the namespace that receives the keys of source, which is one of the namespaces
// in saved. If the target does not exist, it also returns the writes that create it.
func (u *undoer) findTarget(source kv.Namespace, saved []kv.Namespace) (kv.Namespace, []node.Write, error) {
	v := u.to.View()
	defer v.Close()
	id := source.ID
	title := source.Title
	switch {
	case u.As != "":
		id = u.As
		title = u.As
	case u.report.Foreign:
		id = "" // it may mean a different namespace here
	}
	if target, err := v.Namespace(id); !isMissing(err) {
		return target, nil, err
	}
	target, err := v.ByTitle(title)
	if isMissing(err) {
		return v.CreateNamespace(title)
	}
	isTarget := func(n kv.Namespace) bool { return n.ID == target.ID }
	if u.As == "" && !u.report.Foreign && slices.ContainsFunc(saved, isTarget) {
		return target, nil, fmt.Errorf("namespace %q was deleted, and another one has been renamed to that title; "+
			"choose a title with --as", title)
	}
	return target, nil, err
}

// undoEntry restores e, and deletes the keys before it that only the cluster has.
func (u *undoer) undoEntry(e *Entry) error {
	name := string(e.Name)
	if e.Namespace != u.source || !strings.HasPrefix(name, u.Prefix) || e.Tombstone {
		return nil
	}
	if name <= u.previous {
		return fmt.Errorf("%w: its keys are not in order", ErrDamaged)
	}
	u.previous = name

	v := u.to.View()
	passed := v.ReadView.PassedAt(v.Now)
	v.Close()
	key := store.Key{Namespace: u.target, Name: name}
	if !e.saved().Live(passed) {
		u.report.Expired.Add(u.keyRef(key))
		return nil
	}

	if err := u.deleteWhile(func(held string) bool { return held < name }); err != nil {
		return err
	}
	var held *store.Entry
	if len(u.page) > 0 && u.page[0].Key == key {
		held = u.page[0]
		u.page = u.page[1:]
	}
	return u.put(key, e, held)
}

// put writes e to key, unless the key has that content already. held is the key's live entry, or
// nil. Large values are compared only by their versions.
func (u *undoer) put(key store.Key, e *Entry, held *store.Entry) error {
	if held != nil && held.Version == e.Version {
		u.report.Kept++
		return nil
	}
	w := node.Write{Key: key, Metadata: e.Metadata, Expires: e.Expires}
	small := e.Size <= store.MaxInline
	if small || !u.DryRun { // a dry run must not stage a large value
		if err := u.readValue(&w, e.Size); err != nil {
			return err
		}
	}
	if small && held != nil && hasContent(held, w) {
		u.report.Kept++
		return nil
	}
	return u.write(w, held != nil)
}

// hasContent reports whether e has the small value, the metadata and the expiration of w.
func hasContent(e *store.Entry, w node.Write) bool {
	return e.Manifest == nil && bytes.Equal(e.Value, w.Value) && bytes.Equal(e.Metadata, w.Metadata) && e.Expires == w.Expires
}

// deleteWhile deletes the cluster's next keys for as long as matches returns true. Afterwards
// u.page begins with the following key, if there is one.
func (u *undoer) deleteWhile(matches func(name string) bool) error {
	for {
		switch {
		case len(u.page) > 0 && matches(u.page[0].Key.Name):
			if err := u.write(node.Write{Key: u.page[0].Key, Delete: true}, true); err != nil {
				return err
			}
			u.page = u.page[1:]
		case len(u.page) == 0 && u.nextPage != (store.Key{}):
			if err := u.readPage(); err != nil {
				return err
			}
		default:
			return nil
		}
	}
}

func (u *undoer) readPage() (err error) {
	v := u.to.View()
	defer v.Close()
	u.page, u.nextPage, err = node.Scan(v.Now, v.ReadView, u.nextPage, store.Key{Namespace: u.target + "\x00"}, scanStep)
	if end := slices.IndexFunc(u.page, func(e *store.Entry) bool { return !strings.HasPrefix(e.Key.Name, u.Prefix) }); end >= 0 {
		u.page = u.page[:end]
		u.nextPage = store.Key{}
	}
	return cmp.Or(err, u.ctx.Err())
}

// write counts w, and adds it to the batch unless this is a dry run. If replaces is true, the key
// has a value.
func (u *undoer) write(w node.Write, replaces bool) error {
	a := attempt{key: u.keyRef(w.Key), deletes: w.Delete, replaces: replaces, undoes: true}
	if u.DryRun {
		a.count(&u.report, node.NotSkipped)
		return nil
	}
	return u.add(w, a)
}
