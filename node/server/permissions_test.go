package server

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/node/testsupport/bubble"
)

func TestLoosePermissionsAreLogged(t *testing.T) {
	// Kubernetes mounts each file of a Secret as a symbolic link, whose own mode is 0777.
	target := filepath.Join(t.TempDir(), "target")
	path := filepath.Join(t.TempDir(), "link")
	if err := os.WriteFile(target, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(target, path); err != nil {
		t.Fatal(err)
	}
	// The Helm chart uses the mode 0440, and the installation guide uses 0640.
	private := map[fs.FileMode]int{0o600: 0, 0o440: 0, 0o640: 0, 0o644: 1, 0o660: 1, 0o666: 2}
	public := map[fs.FileMode]int{0o440: 0, 0o644: 0, 0o664: 1, 0o646: 1}
	for name, test := range map[string]struct {
		cfg      Config
		warnings map[fs.FileMode]int
	}{
		"key":         {cfg: Config{Security: Security{Key: path}}, warnings: private},
		"API key":     {cfg: Config{Security: Security{APIKey: path}}, warnings: private},
		"cluster key": {cfg: Config{Security: Security{ClusterKey: path}}, warnings: private},
		"CA":          {cfg: Config{Security: Security{CA: path}}, warnings: public},
		"tokens":      {cfg: Config{TokensFile: path}, warnings: public},
	} {
		bubble.Test(t, func(t *testing.T) {
			core, logs := observer.New(zap.WarnLevel)
			chmod := func(mode fs.FileMode) {
				if err := os.Chmod(target, mode); err != nil {
					t.Fatal(err)
				}
			}
			chmod(0o400)
			go test.cfg.watchPermissions(t.Context(), zap.New(core))
			for mode, want := range test.warnings {
				chmod(mode)
				<-time.After(3 * permissionsInterval)
				if got := logs.TakeAll(); len(got) != want {
					t.Errorf("%s with mode %04o: got %v, want %d warnings", name, mode, got, want)
				}
			}
		})
	}
}
