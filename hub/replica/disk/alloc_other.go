//go:build !linux

package disk

import (
	"errors"
	"os"
)

func allocatedBytes(string) int64 { return 0 }

func preallocate(*os.File, int64) error { return errors.ErrUnsupported }
