package chaos

import "syscall"

// childAttributes puts the child into its own process group, so that Ctrl-C reaches only the
// parent. It also makes the kernel kill the child when the parent dies, because a paused child
// would not notice that its standard input has closed.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
