package admin_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"hearsay/node/server/admin"
)

func TestCommands(t *testing.T) {
	no := errors.New("no majority")
	tests := []struct {
		name       string
		node       node
		path, body string
		wantStatus int
		wantText   string
	}{
		{"forget", node{}, "forget", `{"nodes":["a","b"]}`, http.StatusOK, "[a b]false"},
		{"forget by force", node{}, "forget", `{"nodes":["a"],"force":true}`, http.StatusOK, "[a]true"},
		{"forget no node", node{}, "forget", `{"nodes":[]}`, http.StatusBadRequest, "give the names or ids"},
		{"no body", node{}, "forget", "", http.StatusBadRequest, "body must be"},
		{"a long body", node{}, "forget", `{"nodes":["` + strings.Repeat("x", 64<<10) + `"]}`, http.StatusBadRequest, "body must be"},
		{"refused", node{refusal: no}, "forget", `{"nodes":["a"]}`, http.StatusConflict, "no majority"},
		{"drain", node{}, "drain", "", http.StatusOK, "{}"},
		{"drain and wait", node{}, "drain?wait=1m", "", http.StatusOK, `"left": true`},
		{"drain with a bad wait", node{}, "drain?wait=soon", "", http.StatusBadRequest, "positive duration"},
		{"drain refused", node{refusal: no}, "drain", "", http.StatusConflict, "no majority"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			status, text := ask(admin.New(tt.node, admin.Options{}), "POST", "/admin/v1/"+tt.path, tt.body)
			if status != tt.wantStatus || !strings.Contains(compactJSON(text), compactJSON(tt.wantText)) {
				t.Errorf("POST %s = %d %q, want %d with %q", tt.path, status, text, tt.wantStatus, tt.wantText)
			}
		})
	}
}

// compactJSON removes the white space of JSON.
func compactJSON(text string) string { return strings.NewReplacer(" ", "", "\n", "").Replace(text) }
