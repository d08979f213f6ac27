package rest_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"hearsay/node/server/api"
)

func TestNamespaceLifecycle(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("a <title>")
	c.refused(400, 10014, "a namespace with this account ID and title already exists", "POST", "", `{"title":"a <title>"}`)
	c.want("null", "PUT", ns+"/values/k", "v")

	renamed := fmt.Sprintf(`{"id":"%s","title":"b","supports_url_encoding":true}`, ns[1:])
	c.want(renamed, "PUT", ns, `{"title":"b"}`)
	c.want(renamed, "GET", ns, "")
	if got := c.do("GET", ns+"/values/k", ""); got.body != "v" {
		t.Errorf("value after a rename is %q, want v", got.body)
	}
	other := c.create("c")
	c.refused(400, 10014, "a namespace with this account ID and title already exists", "PUT", other, `{"title":"b"}`)

	c.want("null", "DELETE", ns, "")
	c.refused(404, 10013, "namespace not found", "DELETE", ns, "")
	c.refused(404, 10013, "get: 'namespace not found'", "GET", ns+"/values/k", "")
	if again := c.create("b"); again == ns {
		t.Errorf("id %s was used again", ns)
	}
}

func TestTitleBodies(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	tests := []struct {
		body    string
		code    int
		message string
	}{
		{`{}`, 10019, "a namespace needs a title"},
		{`{"title":""}`, 10019, "a namespace needs a title"},
		{`{"title":"` + strings.Repeat("t", 513) + `"}`, 10012, "a title may have at most 512 characters"},
		{``, 10012, `the body must be JSON: {"title": "..."}`},
		{`{"title":1}`, 10012, `the body must be JSON: {"title": "..."}`},
		{`[`, 10012, `the body must be JSON: {"title": "..."}`},
		{`{"title":"t","jurisdiction":"eu"}`, 10012, "jurisdictions are not supported: every node stores every namespace"},
		{`{"title":"t","mode":"instant"}`, 10012, `the mode "instant" is not supported: omit the mode to create a classic namespace`},
		{`{"title":"t","mode":"other"}`, 10012, `the mode "other" is not supported: omit the mode to create a classic namespace`},
	}
	for _, tt := range tests {
		c.refused(400, tt.code, tt.message, "POST", "", tt.body)
		c.refused(400, tt.code, tt.message, "PUT", ns, tt.body)
	}
	c.refused(413, 10012, "the body must be at most 65536 bytes", "POST", "", `{"title":"`+strings.Repeat("t", 64<<10)+`"}`)
	longest := strings.Repeat(`\u00e9`, 512)
	if got := c.do("POST", "", `{"title":"`+longest+`"}`); got.code != 200 {
		t.Errorf("create with 512 escaped characters: %d %s", got.code, got.body)
	}
}

// titles lists pages until an empty one, as clients do. total is the number of namespaces.
func (c testClient) titles(query string, total int) (all []string) {
	c.t.Helper()
	for page := 1; page < 100; page++ {
		var env struct {
			Result []struct{ Title string }
			Info   struct {
				Page       int `json:"page"`
				PerPage    int `json:"per_page"`
				Count      int `json:"count"`
				TotalCount int `json:"total_count"`
				TotalPages int `json:"total_pages"`
			} `json:"result_info"`
		}
		c.decode("GET", fmt.Sprintf("?%s&page=%d", query, page), "", &env)
		if env.Result == nil {
			c.t.Fatalf("page %d is null, want a list", page)
		}
		want := env.Info
		want.Page = page
		want.Count = len(env.Result)
		want.TotalCount = total
		want.TotalPages = (total + want.PerPage - 1) / want.PerPage
		if env.Info != want {
			c.t.Errorf("page %d of %q has the info %+v, want %+v", page, query, env.Info, want)
		}
		if len(env.Result) == 0 {
			return all
		}
		for _, n := range env.Result {
			all = append(all, n.Title)
		}
	}
	c.t.Fatalf("listing by %q has no end", query)
	return nil
}

func TestListNamespaces(t *testing.T) {
	c := start(t, api.Options{})
	const want = `{"success":true,"errors":[],"messages":[],"result":[],` +
		`"result_info":{"page":1,"per_page":20,"count":0,"total_count":0,"total_pages":0}}` + "\n"
	if got := c.do("GET", "", "").body; got != want {
		t.Errorf("empty list is %s, want %s", got, want)
	}
	byID := make(map[string]string)
	for _, title := range []string{"e", "b", "a", "d", "c"} {
		byID[c.create(title)] = title
	}
	var inOrder []string
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		inOrder = append(inOrder, byID[id])
	}
	reversed := slices.Clone(inOrder)
	slices.Reverse(reversed)
	tests := []struct {
		query string
		want  []string
	}{
		{"", inOrder},
		{"per_page=2", inOrder},
		{"per_page=2.0", inOrder},
		{"per_page=5&order=id", inOrder},
		{"per_page=1&direction=desc", reversed},
		{"per_page=100&order=title&direction=asc", []string{"a", "b", "c", "d", "e"}},
		{"per_page=2&order=title&direction=desc", []string{"e", "d", "c", "b", "a"}},
	}
	for _, tt := range tests {
		if got := c.titles(tt.query, len(byID)); !slices.Equal(got, tt.want) {
			t.Errorf("list by %q = %q, want %q", tt.query, got, tt.want)
		}
	}
	c.want("[]", "GET", "?page=1073741824&per_page=1000", "") // both at their limits
}

func TestListNamespacesRefuses(t *testing.T) {
	c := start(t, api.Options{})
	for query, message := range map[string]string{
		"page=0":          "page must be a number from 1 to 1073741824",
		"page=9999999999": "page must be a number from 1 to 1073741824",
		"per_page=0":      "per_page must be a number from 1 to 1000",
		"per_page=1001":   "per_page must be a number from 1 to 1000",
		"per_page=2.5":    "per_page must be a number from 1 to 1000",
		"per_page=NaN":    "per_page must be a number from 1 to 1000",
		"per_page=x":      "per_page must be a number from 1 to 1000",
		"order=size":      "order must be id or title",
		"direction=up":    "direction must be asc or desc",
	} {
		c.refused(400, 10012, "list namespaces: '"+message+"'", "GET", "?"+query, "")
	}
}
