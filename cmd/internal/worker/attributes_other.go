//go:build !linux

package worker

import "syscall"

// childAttributes give a child its own process group.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
