//go:build !linux

package unlink

import "os"

// Only Linux shrinks files. Windows cannot remove a file that is open.
func openToShrink(string) *os.File { return nil }

func unlinkedSize(*os.File) int64 { return 0 }
