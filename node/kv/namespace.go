package kv

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"sort"
	"unicode/utf8"

	"hearsay/node"
	"hearsay/node/kv/profile"
	"hearsay/store"
)

// Namespaces are stored as ordinary entries in system namespaces, which clients cannot access. An
// ID has up to three entries, and the first one in the order below that exists decides its state,
// whatever their timestamps. A creation therefore cannot undo a rename, and nothing can undo a
// deletion. Any of the three may reach a replica without the others. An ID is called used if it has
// any of them.
const (
	// systemDeleted has a tombstone for each deleted namespace.
	systemDeleted = store.SystemPrefix + "deleted"
	// systemTitles has the record of each namespace that was renamed or restored.
	systemTitles = store.SystemPrefix + "titles"
	// systemCreated has the record that each namespace was created with.
	systemCreated = store.SystemPrefix + "namespaces"
)

// precedence lists the system namespaces that have the entries of an ID.
var precedence = [...]string{systemDeleted, systemTitles, systemCreated}

// systemRenamed contains the hash of every title that a namespace was ever renamed to. ByTitle has
// to search the Index for such a title. It can look up any other title directly, because a
// namespace's ID is derived from its original title.
const systemRenamed = store.SystemPrefix + "renamed"

const (
	// MaxTitle is the maximum length of a title, in characters.
	MaxTitle = 512
	// MaxNamespaces is the number of live namespaces at which a node refuses to create another. It
	// is four times the limit of a Cloudflare account. Concurrent creations and restores can exceed
	// it.
	MaxNamespaces = 4000
	// MaxDeletedNamespaces is the number of deleted namespaces at which a node refuses to create
	// another. Their records stay forever, because a late write or a restore could otherwise revive
	// an ID, and a restore must hold them all.
	MaxDeletedNamespaces = 100_000
	// idLen is the length of a namespace ID in hexadecimal digits (128 bits).
	idLen = 32
	// maxNumber limits the counter from which an ID is derived; see Namespace.ID.
	maxNumber = 1 << 16
	// directNumbers is how many values of that counter are tried one by one, before a lookup
	// resorts to the Index and a creation to a binary search.
	directNumbers = 8
)

// A Namespace is a set of keys with a title.
type Namespace struct {
	// ID is a hash of the cluster, the original title and a counter. The counter is the lowest
	// number for which the creating node does not know the resulting ID yet. Two regions that
	// concurrently create the same title therefore create the same namespace.
	ID string
	// Title is the name that clients see. If two namespaces end up with the same title, one keeps
	// it and the other is shown as "title (id)". A renamed namespace takes precedence, and
	// otherwise the older one does.
	Title string
	// Created is the creation time, in nanoseconds since the Unix epoch.
	Created int64
	// Renamed is set if the title comes from a rename or a restore.
	Renamed bool
}

// outranks reports whether n keeps a title that m has too.
func (n Namespace) outranks(m Namespace) bool {
	if n.Renamed != m.Renamed {
		return n.Renamed
	}
	return cmp.Or(cmp.Compare(n.Created, m.Created), cmp.Compare(n.ID, m.ID)) < 0
}

// A record is the value of a namespace's entry in systemCreated or systemTitles.
type record struct {
	Title   string `json:"title"`
	Created int64  `json:"created,string"`
}

// Namespaces returns all live namespaces, ordered by ID.
func (v *View) Namespaces() ([]Namespace, error) {
	index, err := v.ReadIndex()
	if err != nil {
		return nil, err
	}
	var all []Namespace
	for i := range index.Len() {
		all = append(all, index.InIDOrder(i))
	}
	return all, nil
}

// LiveNamespaces returns the live namespaces with their displayed titles, given the entries from
// NamespaceEntries.
func LiveNamespaces(deciding []*store.Entry) ([]Namespace, error) {
	var all []Namespace
	for _, e := range deciding {
		if e.Tombstone {
			continue
		}
		n, err := parseNamespace(e)
		if err != nil {
			return nil, err
		}
		all = append(all, n)
	}
	keeper := make(map[string]Namespace, len(all))
	for _, n := range all {
		if k, ok := keeper[n.Title]; !ok || n.outranks(k) {
			keeper[n.Title] = n
		}
	}
	for i, n := range all {
		if keeper[n.Title].ID != n.ID {
			all[i].Title = n.ConflictTitle()
		}
	}
	return all, nil
}

// Namespace returns the live namespace with the given ID, or an *Error if there is none.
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
		n.Title = n.ConflictTitle()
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

// ByTitle returns the live namespace with the given title, or an *Error if there is none. It first
// tries the IDs that are derived from the title, because a result from the Index makes the client's
// bookmark depend on all namespaces.
func (v *View) ByTitle(title string) (Namespace, error) {
	renamed, err := v.entry(renamedKey(title))
	if err != nil {
		return Namespace{}, err
	}
	if renamed != nil {
		return v.searchIndex(title)
	}

	var keeper Namespace
	for number := 0; ; number++ {
		if number == directNumbers {
			return v.searchIndex(title)
		}
		e, err := v.decidingEntry(v.id(title, number))
		if err != nil {
			return Namespace{}, err
		}
		if e == nil {
			break
		}
		if e.Tombstone {
			continue
		}
		n, err := parseNamespace(e)
		if err != nil {
			return Namespace{}, err
		}
		if n.Title == title && (keeper.ID == "" || n.outranks(keeper)) {
			keeper = n
		}
	}
	if keeper.ID == "" {
		return v.searchIndex(title)
	}
	return keeper, nil
}

// CheckNamespace returns an *Error if there is no live namespace with the given ID.
func (v *View) CheckNamespace(id string) error {
	_, err := lookUp(v, checkLookup(id), func(v *View, id string) (string, error) {
		_, err := v.liveEntry(id)
		return "", err
	})
	return err
}

// Resolve returns the ID of the live namespace whose ID or title is ref, or an *Error if there is
// none.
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

	index, err := v.PeekIndex()
	if err != nil {
		return Namespace{}, nil, err
	}
	if index.Len() >= MaxNamespaces {
		return Namespace{}, nil, refuse(statusBadRequest, CodeInvalid,
			"A cluster may have at most %d namespaces. Please delete one first.", MaxNamespaces)
	}
	if index.deleted >= MaxDeletedNamespaces {
		return Namespace{}, nil, refuse(statusBadRequest, CodeInvalid,
			"This cluster has deleted %d namespaces, and cannot create any more. "+
				"Please reuse a namespace, or move the data to a new cluster with 'hearsay kv export'.", MaxDeletedNamespaces)
	}

	id, err := v.NewID(title, func(string) bool { return false })
	if err != nil {
		return Namespace{}, nil, err
	}
	n := Namespace{ID: id, Title: title, Created: v.Wall()}
	return n, []node.Write{n.write()}, nil
}

// NewID returns the first ID derived from title that is neither used nor reserved, or an *Error.
// The counters of a title are used in ascending order, so NewID switches to a binary search after
// directNumbers. That search may skip an ID that only seems unused, because its entry has not
// arrived from another node yet.
func (v *View) NewID(title string, reserved func(id string) bool) (string, error) {
	var failure error
	isFree := func(number int) bool {
		id := v.id(title, number)
		e, err := v.decidingEntry(id)
		failure = cmp.Or(failure, err)
		return e == nil && !reserved(id)
	}
	number := 0
	for number < directNumbers && !isFree(number) {
		number++
	}
	if number == directNumbers {
		number = sort.Search(maxNumber, isFree)
	}
	if failure != nil {
		return "", failure
	}
	if number < maxNumber {
		return v.id(title, number), nil
	}
	return "", refuse(statusBadRequest, CodeInvalid,
		"Too many namespaces have been created with this title. Please use a different title.")
}

// retryCreate handles a request to create a namespace whose title is already in use. If an earlier
// attempt with the same v.Request created that namespace, retryCreate returns the namespace and
// repeats the write. Otherwise it returns its argument taken, which is the error for a duplicate
// title.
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
	e, err := v.decidingEntry(id)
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
	if err := v.checkNotReused(id, systemTitles); err != nil {
		return Namespace{}, nil, err
	}
	n.Title = title
	n.Renamed = true
	return n, n.Retitle(), nil
}

// DeleteNamespace returns the writes that delete the namespace, or an *Error. The deletion is
// final. The keys become unreachable at once, and Reap removes them later.
func (v *View) DeleteNamespace(id string) ([]node.Write, error) {
	if missing := v.CheckNamespace(id); missing != nil {
		if retry, err := v.isRetry(id); !retry {
			return nil, cmp.Or(err, missing)
		}
	}
	if err := v.checkNotReused(id, systemDeleted); err != nil {
		return nil, err
	}
	return v.Deletion(id)
}

// checkNotReused returns node.ErrRequestReused if the request, which writes the entry of id in
// system, has the ID of another kind of operation on that namespace. The node compares request IDs
// only within one key.
func (v *View) checkNotReused(id, system string) error {
	e, err := v.decidingEntry(id)
	sameRequest := e != nil && v.Request != "" && e.Request == v.Request
	if sameRequest && e.Key.Namespace != system {
		return node.ErrRequestReused
	}
	return err
}

// Deletion returns the writes that delete id, which may be unused.
func (v *View) Deletion(id string) ([]node.Write, error) {
	ws := []node.Write{{Key: store.Key{Namespace: systemDeleted, Name: id}, Delete: true}}
	unset := profile.Unset(id)
	setting, err := v.entry(unset.Key)
	if setting != nil {
		ws = append(ws, unset)
	}
	return ws, err
}

// checkTitle returns an *Error if title is invalid, or if another namespace has it. self is the ID
// of the namespace that is to get the title, or empty for a new one.
func (v *View) checkTitle(title, self string) error {
	switch {
	case title == "":
		return refuse(statusBadRequest, CodeTitleMissing, "a namespace needs a title")
	case !utf8.ValidString(title):
		return refuse(statusBadRequest, CodeInvalid, "a title must be valid UTF-8")
	case utf8.RuneCountInString(title) > MaxTitle:
		return refuse(statusBadRequest, CodeInvalid, "a title may have at most %d characters", MaxTitle)
	}
	n, err := v.ByTitle(title)
	if isCode(err, CodeNamespaceNotFound) {
		return nil
	}
	if err != nil || n.ID == self {
		return err
	}
	return refuse(statusBadRequest, CodeTitleTaken, "a namespace with this account ID and title already exists")
}

func (v *View) searchIndex(title string) (Namespace, error) {
	index, err := v.ReadIndex()
	if err != nil {
		return Namespace{}, err
	}
	n, found := index.ByTitle(title)
	if !found {
		return Namespace{}, errNamespaceNotFound()
	}
	return n, nil
}

// live returns a live namespace with its stored title, which differs from the displayed title if
// there is a conflict.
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
	e, err := v.decidingEntry(id)
	if err != nil {
		return nil, err
	}
	if e == nil || e.Tombstone {
		return nil, errNamespaceNotFound()
	}
	return e, nil
}

// decidingEntry returns the entry that decides the state of id, or nil if the ID is unused. The
// entry of a deleted namespace is a tombstone.
func (v *View) decidingEntry(id string) (*store.Entry, error) {
	for _, system := range precedence {
		e, err := v.entry(store.Key{Namespace: system, Name: id})
		if e != nil || err != nil {
			return e, err
		}
	}
	return nil, nil
}

// NamespaceEntries yields the entry that decides the state of each used ID. The entry of a deleted
// namespace is a tombstone. It ends after an error.
func (v *View) NamespaceEntries() iter.Seq2[*store.Entry, error] {
	return func(yield func(*store.Entry, error) bool) {
		for _, system := range precedence {
			for e, err := range v.systemEntries(system) {
				deciding := e
				if err == nil && system != systemDeleted {
					deciding, err = v.decidingEntry(e.Key.Name)
				}
				if err != nil {
					yield(nil, err)
					return
				}
				if deciding != nil && deciding.Key == e.Key && !yield(e, nil) {
					return
				}
			}
		}
	}
}

// systemEntries yields all entries of a system namespace, including tombstones. It ends after an
// error.
func (v *View) systemEntries(system string) iter.Seq2[*store.Entry, error] {
	return func(yield func(*store.Entry, error) bool) {
		for next := (store.Key{Namespace: system}); next != (store.Key{}); {
			page, after, err := v.scanNamespace(next)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, e := range page {
				if !yield(e, nil) {
					return
				}
			}
			next = after
		}
	}
}

// scanNamespace returns up to scanStep entries of start's namespace, beginning at start and
// including tombstones. next is the start of the following page, or the zero Key after the last
// one.
func (v *View) scanNamespace(start store.Key) (page []*store.Entry, next store.Key, err error) {
	page, err = v.ReadView.Entries.Scan(start, store.Key{Namespace: start.Namespace + "\x00"}, scanStep)
	if err != nil {
		return nil, store.Key{}, fmt.Errorf("scan from %v: %w", start, err)
	}
	if len(page) == scanStep {
		next = page[scanStep-1].Key
		next.Name += "\x00"
	}
	return page, next, nil
}

// entry returns the entry of key, even if it is a tombstone, or nil if there is none.
func (v *View) entry(key store.Key) (*store.Entry, error) {
	e, err := v.ReadView.Entries.Get(key)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return e, err
}

// id derives a namespace ID; see Namespace.ID.
func (v *View) id(title string, number int) string {
	return digest(v.Cluster, title, string(binary.BigEndian.AppendUint64(nil, uint64(number))))
}

func renamedKey(title string) store.Key {
	return store.Key{Namespace: systemRenamed, Name: digest(title)}
}

// digest hashes parts. Each part is prefixed with its length, so that different lists cannot
// produce the same input to the hash.
func digest(parts ...string) string {
	var b []byte
	for _, p := range parts {
		b = binary.BigEndian.AppendUint64(b, uint64(len(p)))
		b = append(b, p...)
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:idLen/2])
}

// write returns the write that stores the record of n.
func (n Namespace) write() node.Write {
	value, err := json.Marshal(record{Title: n.Title, Created: n.Created})
	if err != nil {
		panic("kv: encode a namespace record: " + err.Error())
	}
	key := store.Key{Namespace: systemCreated, Name: n.ID}
	if n.Renamed {
		key.Namespace = systemTitles
	}
	return node.Write{Key: key, Value: value}
}

func parseNamespace(e *store.Entry) (Namespace, error) {
	var r record
	if err := json.Unmarshal(e.Value, &r); err != nil {
		return Namespace{}, fmt.Errorf("parse namespace %s: %w", e.Key.Name, err)
	}
	return Namespace{ID: e.Key.Name, Title: r.Title, Created: r.Created, Renamed: IsRename(e.Key)}, nil
}

// ConflictTitle returns the title that n is shown with if another namespace keeps n.Title.
func (n Namespace) ConflictTitle() string {
	return n.Title + " (" + n.ID + ")"
}

func errNamespaceNotFound() error {
	return refuse(statusNotFound, CodeNamespaceNotFound, "namespace not found")
}

func isCode(err error, code int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == code
}
