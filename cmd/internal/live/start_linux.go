package live

import "syscall"

// nodeAttributes makes the kernel kill a node when the thread that started it exits, so that a
// killed run leaves no nodes behind.
func nodeAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
