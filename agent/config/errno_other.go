//go:build !windows

package config

import "syscall"

const errAddressInUse = syscall.EADDRINUSE
