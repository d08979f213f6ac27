package auth

import (
	"errors"
	"net/http"

	"hearsay/node/kv"
)

// CheckNamespace is like v.CheckNamespace, but also requires that the token of
// r covers the namespace. For any other ID it returns the same error, whether
// or not there is such a namespace.
func CheckNamespace(r *http.Request, v *kv.View, id string) error {
	token := TokenOf(r)
	if token.Covers(id, "") {
		return v.CheckNamespace(id)
	}
	title, err := v.Title(id)
	if isMissing(err) || err == nil && !token.Covers(id, title) {
		return ForbidNamespace(r)
	}
	return err
}

// Resolve is like v.Resolve, but also requires that the token of r covers the
// namespace whose ID or title is ref. It reports a missing namespace only if
// the token lists ref, and otherwise returns the same error as for a namespace
// that is not covered.
func Resolve(r *http.Request, v *kv.View, ref string) (id string, err error) {
	token := TokenOf(r)
	switch {
	case !token.Limited() || token.Covers("", ref): // a covered title cannot be the ID of another namespace
		return v.Resolve(ref)
	case token.Covers(ref, ""): // must not fall back to a namespace that has this ID as its title
		err = v.CheckNamespace(ref)
	default:
		if ref, err = v.Resolve(ref); err == nil {
			err = CheckNamespace(r, v, ref)
		} else if isMissing(err) {
			err = ForbidNamespace(r)
		}
	}
	if err != nil {
		return "", err
	}
	return ref, nil
}

func isMissing(err error) bool {
	e, ok := errors.AsType[*kv.Error](err)
	return ok && e.Code == kv.CodeNamespaceNotFound
}
