//go:build !windows

package cliconfig

import "syscall"

const errAddressInUse = syscall.EADDRINUSE
