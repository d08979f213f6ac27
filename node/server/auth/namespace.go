package auth

import (
	"errors"
	"iter"
	"net/http"

	"hearsay/node/kv"
)

// CheckNamespace is like v.CheckNamespace, but also requires that the token of r covers the
// namespace. For any other ID it returns the same error, whether or not there is such a namespace.
func CheckNamespace(r *http.Request, v *kv.View, id string) error {
	token := TokenOf(r)
	if token.Covers(id, "") {
		return v.CheckNamespace(id)
	}
	if err := checkListed(r, v, id); err != nil {
		return err
	}
	title, err := v.Title(id)
	if isMissing(err) || (err == nil && !token.Covers(id, title)) {
		return ForbidNamespace(r)
	}
	return err
}

// Resolve is like v.Resolve, but also requires that the token of r covers the namespace whose ID or
// title is ref. It reports a missing namespace only if the token lists ref, and otherwise returns
// the same error as for a namespace that is not covered.
func Resolve(r *http.Request, v *kv.View, ref string) (id string, err error) {
	token := TokenOf(r)
	if !token.Limited() || token.Covers("", ref) { // a covered title cannot be the ID of another namespace
		return v.Resolve(ref)
	}
	if token.Covers(ref, "") { // must not fall back to a namespace that has this ID as its title
		if err := v.CheckNamespace(ref); err != nil {
			return "", err
		}
		return ref, nil
	}

	// The token may list the namespace by its title while ref is its ID, or the other way round.
	if err := checkListed(r, v, ref); err != nil {
		return "", err
	}
	id, err = v.Resolve(ref)
	if isMissing(err) {
		return "", ForbidNamespace(r)
	}
	if err != nil {
		return "", err
	}
	if err := CheckNamespace(r, v, id); err != nil {
		return "", err
	}
	return id, nil
}

// checkListed refuses a limited token unless ref is the ID or the title of one of its namespaces.
// It looks up only what the token lists, so the time of a refusal does not tell whether ref exists.
func checkListed(r *http.Request, v *kv.View, ref string) error {
	index, err := v.PeekIndex()
	if err != nil {
		return err
	}
	for n := range TokenOf(r).Listed(index) {
		if n.ID == ref || n.Title == ref {
			return nil
		}
	}
	return ForbidNamespace(r)
}

// Listed yields the live namespaces that the elements of t.Namespaces name. t must be limited.
func (t *Token) Listed(index *kv.Index) iter.Seq[kv.Namespace] {
	return func(yield func(kv.Namespace) bool) {
		for _, element := range t.Namespaces {
			find := index.ByTitle
			if isID(element) {
				find = index.ByID
			}
			if n, found := find(element); found && !yield(n) {
				return
			}
		}
	}
}

func isMissing(err error) bool {
	e, ok := errors.AsType[*kv.Error](err)
	return ok && e.Code == kv.CodeNamespaceNotFound
}
