package rest

import (
	"cmp"
	"math"
	"net/url"
	"slices"
	"strconv"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/auth"
	"hearsay/node/server/internal/budget"
)

// maxTitleBody is the maximum size of a body with a title. It fits the longest title, fully
// escaped.
const maxTitleBody = 64 << 10

type namespace struct {
	ID    string `json:"id"`
	Title string `json:"title"`
	// SupportsURLEncoding is always true, because keys in paths are always URL-decoded.
	SupportsURLEncoding bool `json:"supports_url_encoding"`
}

func toNamespace(n kv.Namespace) namespace {
	return namespace{ID: n.ID, Title: n.Title, SupportsURLEncoding: true}
}

// pageInfo is the result_info of a paginated list.
type pageInfo struct {
	Page       int `json:"page"`
	PerPage    int `json:"per_page"`
	Count      int `json:"count"`
	TotalCount int `json:"total_count"`
	TotalPages int `json:"total_pages"`
}

// listedBytes is the memory for a namespace with the longest title in a page.
const listedBytes = kv.MaxRecord + 1<<10

func (req request) listNamespaces() (any, error) {
	q, err := api.Query(req.r)
	if err != nil {
		return nil, err
	}
	perPage, err := pageSize(q)
	if err != nil {
		return nil, err
	}
	index, err := api.Read(req.w, req.r, req.Backend, (*kv.View).ReadIndex)
	if err != nil {
		return nil, err
	}
	if err := budget.Reserve(req.r.Context(), int64(min(perPage, index.Len()))*listedBytes); err != nil {
		return nil, err
	}

	total := index.Len()
	at := index.InIDOrder
	compare := func(a, b kv.Namespace) int { return cmp.Compare(a.ID, b.ID) }
	switch q.Get("order") {
	case "", "id":
	case "title":
		at = index.InTitleOrder
		compare = func(a, b kv.Namespace) int { return cmp.Compare(a.Title, b.Title) }
	default:
		return nil, api.Invalid("order must be id or title")
	}
	if token := auth.TokenOf(req.r); token.Limited() {
		own := slices.Compact(slices.SortedFunc(token.Listed(index), compare)) // a token may list both the ID and the title
		total = len(own)
		at = func(i int) kv.Namespace { return own[i] }
	}
	switch q.Get("direction") {
	case "", "asc":
		return paginate(q, total, func(i int) namespace { return toNamespace(at(i)) })
	case "desc":
		return paginate(q, total, func(i int) namespace { return toNamespace(at(total - 1 - i)) })
	}
	return nil, api.Invalid("direction must be asc or desc")
}

// The limits of the parameters page and per_page.
const (
	maxPage         = 1 << 30
	defaultPageSize = 20
	maxPageSize     = 1000
)

// paginate returns the page that the query q asks for, from a list of total items that at returns
// by position. Pages past the end are empty, which is how clients detect the end.
func paginate[T any](q url.Values, total int, at func(i int) T) (paged, error) {
	page, err := parseCount(q, "page", 1, maxPage)
	if err != nil {
		return paged{}, err
	}
	perPage, err := pageSize(q)
	if err != nil {
		return paged{}, err
	}
	first := min((page-1)*perPage, total)
	shown := make([]T, min(perPage, total-first))
	for i := range shown {
		shown[i] = at(first + i)
	}
	info := pageInfo{
		Page:       page,
		PerPage:    perPage,
		Count:      len(shown),
		TotalCount: total,
		TotalPages: (total + perPage - 1) / perPage,
	}
	return paged{count: len(shown), item: func(i int) any { return shown[i] }, info: info}, nil
}

func pageSize(q url.Values) (int, error) {
	return parseCount(q, "per_page", defaultPageSize, maxPageSize)
}

// parseCount parses the query parameter with the given name as a number from 1 to limit. It returns
// fallback if the parameter is absent.
func parseCount(q url.Values, name string, fallback, limit int) (int, error) {
	text := q.Get(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.ParseFloat(text, 64) // Cloudflare's Python SDK sends 5 as 5.0
	if err != nil || n != math.Trunc(n) || n < 1 || n > float64(limit) {
		return 0, api.Invalid("%s must be a number from 1 to %d", name, limit)
	}
	return int(n), nil
}

func (req request) getNamespace() (any, error) {
	n, err := api.Read(req.w, req.r, req.Backend, func(v *kv.View) (kv.Namespace, error) {
		if _, err := req.checkNamespace(v); err != nil {
			return kv.Namespace{}, err
		}
		return v.Namespace(req.namespace)
	})
	return toNamespace(n), err
}

func (req request) createNamespace() (any, error) {
	return req.writeTitle(func(v *kv.View, title string) (kv.Namespace, []node.Write, error) {
		if !auth.TokenOf(req.r).Covers("", title) {
			return kv.Namespace{}, nil, auth.ForbidNamespace(req.r)
		}
		return v.CreateNamespace(title)
	})
}

func (req request) renameNamespace() (any, error) {
	return req.writeTitle(func(v *kv.View, title string) (kv.Namespace, []node.Write, error) {
		return v.RenameNamespace(req.namespace, title)
	})
}

func (req request) deleteNamespace() (any, error) {
	return nil, req.Write(req.w, req.r, func(v *kv.View) ([]node.Write, error) { return v.DeleteNamespace(req.namespace) })
}

// writeTitle reads a title from the body, and submits the writes that plan returns for it.
func (req request) writeTitle(plan func(v *kv.View, title string) (kv.Namespace, []node.Write, error)) (any, error) {
	var body struct {
		Title        string `json:"title"`
		Jurisdiction string `json:"jurisdiction"`
		Mode         string `json:"mode"` // omitted for a classic namespace; the API has no name for that mode
	}
	if err := req.readJSON(maxTitleBody, &body, `{"title": "..."}`); err != nil {
		return nil, err
	}
	if body.Jurisdiction != "" {
		return nil, api.Invalid("jurisdictions are not supported: every node stores every namespace")
	}
	if body.Mode != "" {
		return nil, api.Invalid("the mode %q is not supported: omit the mode to create a classic namespace", body.Mode)
	}
	var n kv.Namespace
	err := req.Write(req.w, req.r, func(v *kv.View) (ws []node.Write, err error) {
		n, ws, err = plan(v, body.Title)
		return ws, err
	})
	return toNamespace(n), err
}
