package rest

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
)

// maxTitleBody allows for a title with every character escaped.
const maxTitleBody = 64 << 10

type namespace struct {
	ID    string `json:"id"`
	Title string `json:"title"`
	// SupportsURLEncoding is always true: keys are unescaped.
	SupportsURLEncoding bool `json:"supports_url_encoding"`
}

func toNamespace(n kv.Namespace) namespace {
	return namespace{ID: n.ID, Title: n.Title, SupportsURLEncoding: true}
}

// pages is the result_info of a list in pages.
type pages struct {
	Page       int `json:"page"`
	PerPage    int `json:"per_page"`
	Count      int `json:"count"`
	TotalCount int `json:"total_count"`
	TotalPages int `json:"total_pages"`
}

func (c request) listNamespaces() (any, error) {
	q, err := api.Query(c.r)
	if err != nil {
		return nil, err
	}
	found, err := api.Read(c.w, c.r, c.Backend, (*kv.View).Namespaces)
	if err != nil {
		return nil, err
	}
	all := make([]namespace, len(found))
	for i, n := range found {
		all[i] = toNamespace(n)
	}
	switch q.Get("order") {
	case "", "id": // as they are
	case "title":
		slices.SortStableFunc(all, func(a, b namespace) int { return cmp.Compare(a.Title, b.Title) })
	default:
		return nil, api.Invalid("order must be id or title")
	}
	switch q.Get("direction") {
	case "", "asc": // as they are
	case "desc":
		slices.Reverse(all)
	default:
		return nil, api.Invalid("direction must be asc or desc")
	}
	return paginate(q, all)
}

// paginate returns an empty page after the last one, because clients stop there.
func paginate[T any](q url.Values, all []T) (paged, error) {
	page, err := count(q, "page", 1, 1<<30)
	if err != nil {
		return paged{}, err
	}
	perPage, err := count(q, "per_page", 20, 1000)
	if err != nil {
		return paged{}, err
	}
	first := min((page-1)*perPage, len(all))
	shown := all[first:min(first+perPage, len(all))]
	return paged{shown, pages{
		Page: page, PerPage: perPage, Count: len(shown),
		TotalCount: len(all), TotalPages: (len(all) + perPage - 1) / perPage,
	}}, nil
}

// count returns a parameter from 1 to most.
func count(q url.Values, name string, otherwise, most int) (int, error) {
	text := q.Get(name)
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		return 0, api.Invalid("%s must be a number from 1 to %d", name, most)
	}
	return n, nil
}

func (c request) getNamespace() (any, error) {
	n, err := api.Read(c.w, c.r, c.Backend, func(v *kv.View) (kv.Namespace, error) { return v.Namespace(c.namespace) })
	return toNamespace(n), err
}

func (c request) createNamespace() (any, error) { return c.writeTitle((*kv.View).CreateNamespace) }

func (c request) renameNamespace() (any, error) {
	return c.writeTitle(func(v *kv.View, title string) (kv.Namespace, []node.Write, error) {
		return v.RenameNamespace(c.namespace, title)
	})
}

func (c request) deleteNamespace() (any, error) {
	return nil, c.Write(c.w, c.r, func(v *kv.View) ([]node.Write, error) { return v.DeleteNamespace(c.namespace) })
}

// writeTitle writes what plan returns for the title in the body.
func (c request) writeTitle(plan func(v *kv.View, title string) (kv.Namespace, []node.Write, error)) (any, error) {
	var body struct {
		Title        string `json:"title"`
		Jurisdiction string `json:"jurisdiction"`
		Mode         string `json:"mode"` // omitted for a classic namespace; the API has no name for that mode
	}
	if err := c.readJSON(maxTitleBody, &body, `{"title": "..."}`); err != nil {
		return nil, err
	}
	if body.Jurisdiction != "" {
		return nil, api.Invalid("jurisdictions are not supported: every node holds every namespace")
	}
	if body.Mode != "" {
		return nil, api.Invalid("the mode %q is not supported: omit the mode to create a classic namespace", body.Mode)
	}
	var n kv.Namespace
	err := c.Write(c.w, c.r, func(v *kv.View) (ws []node.Write, err error) {
		n, ws, err = plan(v, body.Title)
		return ws, err
	})
	return toNamespace(n), err
}
