package kv

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/store"
)

// Namespaces are stored as ordinary entries in system namespaces, which clients
// cannot access.
const (
	// systemNamespaces maps the ID of each namespace to its record.
	systemNamespaces = store.SystemPrefix + "namespaces"
	// systemRenamed contains the hash of every title that a namespace was ever
	// renamed to. ByTitle has to scan all namespaces for such a title. It can
	// look up any other title directly, because a namespace's ID is derived from
	// its original title.
	systemRenamed = store.SystemPrefix + "renamed"
)

const (
	// MaxTitle is the maximum length of a title, in characters.
	MaxTitle = 512
	// idLen is the length of a namespace ID in hexadecimal digits (128 bits).
	idLen     = 32
	maxNumber = 1 << 16
)

// A Namespace is a set of keys with a title.
type Namespace struct {
	// ID is a hash of the cluster, the original title and a counter. The counter
	// is the lowest number for which the creating node does not know the
	// resulting ID yet. Two regions that concurrently create the same title
	// therefore create the same namespace.
	ID string
	// Title is the name that clients see. If two namespaces end up with the same
	// title, the older keeps it and the other is shown as "title (id)".
	Title string
	// Created is the creation time, in nanoseconds since the Unix epoch.
	Created int64
}

// older reports whether n was created before m, breaking ties by ID.
func (n Namespace) older(m Namespace) bool {
	return cmp.Or(cmp.Compare(n.Created, m.Created), cmp.Compare(n.ID, m.ID)) < 0
}

type record struct {
	Title   string `json:"title"`
	Created int64  `json:"created,string"`
}

// Namespaces returns all live namespaces, ordered by ID. Its cost also grows
// with the number of deleted namespaces.
func (v *View) Namespaces() ([]Namespace, error) {
	var all []Namespace
	next := store.Key{Namespace: systemNamespaces}
	end := store.Key{Namespace: systemNamespaces, Name: "\xff"}
	for next != (store.Key{}) {
		live, after, err := node.Scan(v.Now, v.ReadView, next, end, scanStep)
		if err != nil {
			return nil, err
		}
		for _, e := range live {
			n, err := parseNamespace(e)
			if err != nil {
				return nil, err
			}
			all = append(all, n)
		}
		next = after
	}
	keeper := make(map[string]Namespace, len(all))
	for _, n := range all {
		if k, ok := keeper[n.Title]; !ok || n.older(k) {
			keeper[n.Title] = n
		}
	}
	for i, n := range all {
		if keeper[n.Title].ID != n.ID {
			all[i].Title = conflictTitle(n)
		}
	}
	return all, nil
}

// Namespace returns the live namespace with the given ID, or an *Error if there
// is none.
func (v *View) Namespace(id string) (Namespace, error) {
	n, err := v.live(id)
	if err != nil {
		return Namespace{}, err
	}
	keeper, err := v.ByTitle(n.Title)
	if err != nil {
		return Namespace{}, err
	}
	if keeper.ID != n.ID {
		n.Title = conflictTitle(n)
	}
	return n, nil
}

// Title is like Namespace, but returns only the title, and uses v.Lookups.
func (v *View) Title(id string) (string, error) {
	return lookUp(v, titleLookup(id), func(v *View, id string) (string, error) {
		n, err := v.Namespace(id)
		return n.Title, err
	})
}

// ByTitle returns the live namespace with the given title, or an *Error if
// there is none. It is slow, because it scans all namespaces, if a namespace
// was ever renamed to that title or if no namespace has the title.
func (v *View) ByTitle(title string) (Namespace, error) {
	mark, err := v.entry(renamedKey(title))
	if err != nil {
		return Namespace{}, err
	}
	if mark != nil {
		return v.scanFor(title)
	}
	var keeper Namespace
	for number := range uint64(maxNumber) {
		e, err := v.entry(namespaceKey(v.id(title, number)))
		if err != nil {
			return Namespace{}, err
		}
		if e == nil {
			break
		}
		if !e.Live(v.Wall()) {
			continue
		}
		n, err := parseNamespace(e)
		if err != nil {
			return Namespace{}, err
		}
		if n.Title == title && (keeper.ID == "" || n.older(keeper)) {
			keeper = n
		}
	}
	if keeper.ID == "" {
		return v.scanFor(title)
	}
	return keeper, nil
}

// CheckNamespace returns an *Error if there is no live namespace with the given
// ID.
func (v *View) CheckNamespace(id string) error {
	_, err := lookUp(v, checkLookup(id), func(v *View, id string) (string, error) {
		_, err := v.liveEntry(id)
		return "", err
	})
	return err
}

// Resolve returns the ID of the live namespace whose ID or title is ref, or an
// *Error if there is none.
func (v *View) Resolve(ref string) (id string, err error) {
	return lookUp(v, resolveLookup(ref), func(v *View, ref string) (string, error) {
		if err := v.CheckNamespace(ref); !isCode(err, CodeNamespaceNotFound) {
			return ref, err
		}
		n, err := v.ByTitle(ref)
		return n.ID, err
	})
}

// CreateNamespace returns a new namespace and the writes that create it, or an *Error.
func (v *View) CreateNamespace(title string) (Namespace, []node.Write, error) {
	switch err := v.checkTitle(title, ""); {
	case isCode(err, CodeTitleTaken):
		return v.retryCreate(title, err)
	case err != nil:
		return Namespace{}, nil, err
	}
	for number := range uint64(maxNumber) {
		n := Namespace{ID: v.id(title, number), Title: title, Created: v.Wall()}
		e, err := v.entry(namespaceKey(n.ID))
		if err != nil {
			return Namespace{}, nil, err
		}
		if e == nil {
			return n, []node.Write{n.write()}, nil
		}
	}
	return Namespace{}, nil, refuse(400, CodeInvalid, "Too many namespaces have been created with this title. Please use a different title.")
}

// retryCreate handles a request to create a namespace whose title is already in
// use. If an earlier attempt with the same v.Request created that namespace,
// retryCreate returns the namespace and repeats the write. Otherwise it returns
// its argument taken, which is the error for a duplicate title.
func (v *View) retryCreate(title string, taken error) (Namespace, []node.Write, error) {
	n, err := v.ByTitle(title)
	if err != nil {
		return Namespace{}, nil, err
	}
	if retry, err := v.isRetry(n.ID); !retry {
		return Namespace{}, nil, cmp.Or(err, taken)
	}
	return n, []node.Write{n.write()}, nil
}

// isRetry reports whether v.Request made the latest change to the namespace.
func (v *View) isRetry(id string) (bool, error) {
	if v.Request == "" {
		return false, nil
	}
	e, err := v.entry(namespaceKey(id))
	return e != nil && e.Request == v.Request, err
}

// RenameNamespace returns the renamed namespace and the writes that rename it, or an *Error.
func (v *View) RenameNamespace(id, title string) (Namespace, []node.Write, error) {
	n, err := v.live(id)
	if err != nil {
		return Namespace{}, nil, err
	}
	if err := v.checkTitle(title, id); err != nil {
		return Namespace{}, nil, err
	}
	n.Title = title
	// The entry in systemRenamed is written first, so that no replica has the new
	// title without it.
	return n, []node.Write{{Key: renamedKey(title)}, n.write()}, nil
}

// DeleteNamespace returns the writes that delete the namespace, or an *Error. The keys become
// unreachable, but stay on disk.
func (v *View) DeleteNamespace(id string) ([]node.Write, error) {
	if missing := v.CheckNamespace(id); missing != nil {
		if retry, err := v.isRetry(id); !retry {
			return nil, cmp.Or(err, missing)
		}
	}
	ws, unset := []node.Write{{Key: namespaceKey(id), Delete: true}}, profile.Unset(id)
	setting, err := v.entry(unset.Key)
	if setting != nil {
		ws = append(ws, unset)
	}
	return ws, err
}

// checkTitle returns an *Error if title is invalid, or if another namespace has
// it. self is the ID of the namespace that is to get the title, or empty for a
// new one.
func (v *View) checkTitle(title, self string) error {
	switch {
	case title == "":
		return refuse(400, CodeTitleMissing, "a namespace needs a title")
	case !utf8.ValidString(title):
		return refuse(400, CodeInvalid, "a title must be valid UTF-8")
	case utf8.RuneCountInString(title) > MaxTitle:
		return refuse(400, CodeInvalid, "a title may have at most %d characters", MaxTitle)
	}
	n, err := v.ByTitle(title)
	if isCode(err, CodeNamespaceNotFound) {
		return nil
	}
	if err != nil || n.ID == self {
		return err
	}
	return refuse(400, CodeTitleTaken, "a namespace with this account ID and title already exists")
}

func (v *View) scanFor(title string) (Namespace, error) {
	all, err := v.Namespaces()
	if err != nil {
		return Namespace{}, err
	}
	i := slices.IndexFunc(all, func(n Namespace) bool { return n.Title == title })
	if i < 0 {
		return Namespace{}, errNamespaceNotFound()
	}
	return all[i], nil
}

// live returns a live namespace with its stored title, which differs from the
// displayed title if there is a conflict.
func (v *View) live(id string) (Namespace, error) {
	e, err := v.liveEntry(id)
	if err != nil {
		return Namespace{}, err
	}
	return parseNamespace(e)
}

func (v *View) liveEntry(id string) (*store.Entry, error) {
	if len(id) != idLen {
		return nil, errNamespaceNotFound()
	}
	e, err := v.entry(namespaceKey(id))
	if err != nil {
		return nil, err
	}
	if e == nil || !e.Live(v.Wall()) {
		return nil, errNamespaceNotFound()
	}
	return e, nil
}

// entry returns the entry of key, even if it is a tombstone, or nil if there is
// none.
func (v *View) entry(key store.Key) (*store.Entry, error) {
	e, err := v.ReadView.Entries.Get(key)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return e, err
}

func (v *View) id(title string, number uint64) string {
	return digest(v.Cluster, title, string(binary.BigEndian.AppendUint64(nil, number)))
}

func namespaceKey(id string) store.Key {
	return store.Key{Namespace: systemNamespaces, Name: id}
}

func renamedKey(title string) store.Key {
	return store.Key{Namespace: systemRenamed, Name: digest(title)}
}

// digest hashes parts. Each part is prefixed with its length, so that different
// lists cannot produce the same input to the hash.
func digest(parts ...string) string {
	var b []byte
	for _, p := range parts {
		b = binary.BigEndian.AppendUint64(b, uint64(len(p)))
		b = append(b, p...)
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:idLen/2])
}

func (n Namespace) write() node.Write {
	value, err := json.Marshal(record{Title: n.Title, Created: n.Created})
	if err != nil {
		panic("kv: encode a namespace record: " + err.Error())
	}
	return node.Write{Key: namespaceKey(n.ID), Value: value}
}

func parseNamespace(e *store.Entry) (Namespace, error) {
	var r record
	if err := json.Unmarshal(e.Value, &r); err != nil {
		return Namespace{}, fmt.Errorf("parse namespace %s: %w", e.Key.Name, err)
	}
	return Namespace{ID: e.Key.Name, Title: r.Title, Created: r.Created}, nil
}

func conflictTitle(n Namespace) string {
	return n.Title + " (" + n.ID + ")"
}

func errNamespaceNotFound() error {
	return refuse(404, CodeNamespaceNotFound, "namespace not found")
}

func isCode(err error, code int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == code
}
