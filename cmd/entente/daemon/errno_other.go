//go:build !windows

package daemon

import "syscall"

const errAddressInUse = syscall.EADDRINUSE
