//go:build !linux

package containers

import "syscall"

func ownProcessGroup() *syscall.SysProcAttr { return nil }
