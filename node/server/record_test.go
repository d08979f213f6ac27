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
		s, err := server.Open(cfg)
		if err == nil {
			err = s.Close()
		}
		if (err != nil) != refused || refused && strings.Contains(err.Error(), "left open") {
			t.Errorf("with %s: %v; want refused %t, and a closed store", name, err, refused)
		}
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			t.Errorf("%s is gone: %v", name, err)
		}
	}
}

func TestRecordingOfKillSurvivesRestarts(t *testing.T) {
	running := config(t.TempDir())
	running.Record = t.TempDir()
	write(t, open(t, running), "before the kill", "v")
	cfg := config(t.TempDir())
	cfg.Record = t.TempDir()
	if err := os.CopyFS(cfg.Record, os.DirFS(running.Record)); err != nil { // the state that a killed process leaves behind
		t.Fatal(err)
	}
	for range 3 {
		if err := open(t, cfg).Close(); err != nil {
			t.Fatal(err)
		}
	}
	steps, err := os.ReadFile(filepath.Join(cfg.Record, "crashed", "000001", "steps"))
	if !strings.Contains(string(steps), "before the kill") {
		t.Errorf("the recording of the kill is gone: %v", err)
	}
	if all, err := os.ReadDir(cfg.Record); len(all) != 3 {
		t.Errorf("the folder has %v (%v), want crashed, latest and previous", all, err)
	}
}
