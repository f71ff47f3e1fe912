//go:build !linux

package disk

import (
	"errors"
	"os"
)

func allocated(string) int64 { return 0 }

func allocate(*os.File, int64) error { return errors.ErrUnsupported }
