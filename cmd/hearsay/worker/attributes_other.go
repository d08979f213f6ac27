//go:build !linux

package worker

import "syscall"

// childAttributes keep Ctrl-C for the parent.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
