//go:build !linux

package live

import "syscall"

// nodeAttributes returns nil, because only Linux can tie the life of a process to that of its
// parent.
func nodeAttributes() *syscall.SysProcAttr { return nil }
