//go:build !linux

package chaos

import "syscall"

// childAttributes puts the child into its own process group, so that Ctrl-C reaches only the
// parent.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
