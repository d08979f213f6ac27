package server

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"go.uber.org/zap"
)

// permissionsInterval is how often a node checks the modes of its files, which a rotation may
// change.
const permissionsInterval = 10 * time.Second

// Bits of a file's mode.
const (
	othersRead         fs.FileMode = 0o004
	groupOrOthersWrite fs.FileMode = 0o022
)

// watchPermissions warns about keys that other users can read, and about credentials that they can
// change, until ctx is done. It repeats a warning only if the mode changes. The group may read a
// key, because that is how Kubernetes and the systemd unit give it to the node.
func (c *Config) watchPermissions(ctx context.Context, log *zap.Logger) {
	keys := []string{c.Security.Key, c.Security.APIKey, c.Security.ClusterKey}
	all := append([]string{c.TokensFile, c.Security.CA, c.Security.Cert, c.Security.APICert}, keys...)
	modes := make(map[string]fs.FileMode)
	for {
		for _, path := range all {
			info, err := os.Stat(path)
			if err != nil || info.Mode() == modes[path] { // the reload reports a missing file
				continue
			}
			mode := info.Mode()
			modes[path] = mode
			file := []zap.Field{zap.String("file", path), zap.String("mode", fmt.Sprintf("%04o", mode.Perm()))}
			if mode&othersRead != 0 && slices.Contains(keys, path) {
				log.Warn("other users can read this key; run 'chmod o-r' on the file", file...)
			}
			if mode&groupOrOthersWrite != 0 {
				log.Warn("other users can change this file, which controls access to the node; run 'chmod go-w' on it", file...)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(permissionsInterval):
		}
	}
}
