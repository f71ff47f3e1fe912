package replica

import (
	"os"
	"path/filepath"
)

// IsEmpty reports whether no replica has run on dir and nothing was restored into it.
func IsEmpty(dir string) bool {
	return !exists(filepath.Join(dir, dirLog)) && CheckComplete(dir) == nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
