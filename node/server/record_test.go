package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/node/server"
)

func TestRecordKeepsForeignFiles(t *testing.T) {
	for name, refused := range map[string]bool{"previous/thesis": true, "latest/000001/thesis": true, "previous": true, "probe": false} {
		cfg := config(t.TempDir())
		cfg.Record = t.TempDir()
		path := filepath.Join(cfg.Record, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		h, err := server.Open(cfg)
		if err == nil {
			err = h.Close()
		}
		if (err != nil) != refused || refused && strings.Contains(err.Error(), "left open") {
			t.Errorf("with %s: %v; want refused %t, and a closed store", name, err, refused)
		}
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			t.Errorf("%s is gone: %v", name, err)
		}
	}
}
