package auth

import (
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// A Scope is a kind of access. Scopes are independent of each other, except that Admin includes all
// others.
type Scope string

// The scopes of a token.
const (
	// Read allows reading and listing keys.
	Read Scope = "read"
	// Write allows writing and deleting keys, and managing namespaces.
	Write Scope = "write"
	// Metrics allows reading a node's metrics and status, which contain no keys or values.
	Metrics Scope = "metrics"
	// Admin allows everything. It includes the other scopes because a backup reads all data and a
	// restore can overwrite it.
	Admin Scope = "admin"
)

// Scopes returns all scopes.
func Scopes() []Scope { return []Scope{Read, Write, Metrics, Admin} }

// A Token is a named permission. A nil *Token has every scope and covers every namespace.
type Token struct {
	// Name identifies the token in logs. It has 1 to 64 letters, digits and characters of "._@-",
	// and is unique within its file.
	Name string `json:"name"`
	// SHA256 is the hash of the secret, in hexadecimal.
	SHA256 string  `json:"sha256"`
	Scopes []Scope `json:"scopes"`
	// Namespaces, if not nil, limits Read and Write to these namespaces. An element of 32
	// hexadecimal digits is an ID, and follows its namespace through renames. Any other element is
	// a title, and stands for whichever namespace has that title at the time of a request.
	Namespaces []string `json:"namespaces,omitempty"`
}

// Has reports whether t includes scope.
func (t *Token) Has(scope Scope) bool {
	return t == nil || slices.Contains(t.Scopes, scope) || slices.Contains(t.Scopes, Admin)
}

// Limited reports whether t is limited to some namespaces.
func (t *Token) Limited() bool { return t != nil && t.Namespaces != nil }

// Covers reports whether t may use the namespace that has this ID and title. Either may be empty if
// it is unknown.
func (t *Token) Covers(id, title string) bool {
	if !t.Limited() {
		return true
	}
	// Anybody who can create namespaces can choose a title that looks like an ID, so an element is
	// never compared with both.
	listsID := slices.Contains(t.Namespaces, id) && isID(id)
	return listsID || (slices.Contains(t.Namespaces, title) && !isID(title))
}

// isID reports whether s has the form of a namespace ID.
func isID(s string) bool {
	const digits = 32
	for _, c := range []byte(s) {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return len(s) == digits
}

var validName = regexp.MustCompile(`^[A-Za-z0-9._@-]{1,64}$`)

// validate returns an error if any field of t is invalid, and otherwise t.SHA256 in binary.
func (t *Token) validate() (h hash, err error) {
	for _, s := range t.Scopes {
		if !slices.Contains(Scopes(), s) {
			return h, fmt.Errorf("unknown scope %q, want read, write, metrics or admin", s)
		}
	}
	sum, err := hex.DecodeString(t.SHA256)
	switch {
	case !validName.MatchString(t.Name):
		return h, errors.New(`the name must have 1 to 64 letters, digits or characters of "._@-"`)
	case err != nil || len(sum) != len(h):
		return h, errors.New("sha256 must have 64 hexadecimal digits")
	case len(t.Scopes) == 0:
		return h, errors.New("the token has no scope; use read, write, metrics or admin")
	case !t.Limited():
	case len(t.Namespaces) == 0 || slices.Contains(t.Namespaces, ""):
		return h, errors.New("the list of namespaces is empty or has an empty element; leave it out to allow all namespaces")
	case !utf8.ValidString(strings.Join(t.Namespaces, " ")):
		return h, errors.New("a namespace is not valid UTF-8")
	case t.Has(Admin):
		return h, errors.New("the scope admin cannot be limited to namespaces, because a backup contains all of them")
	case !t.Has(Read) && !t.Has(Write):
		return h, errors.New("namespaces limit only the scopes read and write, and the token has neither")
	}
	return hash(sum), nil
}
