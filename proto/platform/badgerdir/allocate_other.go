//go:build !linux

package badgerdir

import "errors"

func allocate(string, int64) error { return errors.ErrUnsupported }
