// Package badgertest helps to test stores that keep a Badger database in a directory.
//
// It imports nothing else of proto.
package badgertest

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// CrashCopy copies dir to a temporary directory, as a killed process would leave it, and returns
// that directory. The caller must not write to the store meanwhile. Badger flushes and compacts in
// the background, so CrashCopy retries until no file has appeared, disappeared or grown during the copy.
func CrashCopy(t testing.TB, dir string) string {
	t.Helper()
	for {
		to := t.TempDir()
		before, errBefore := fileSizes(dir)
		errCopy := os.CopyFS(to, os.DirFS(dir))
		after, errAfter := fileSizes(dir)
		for _, err := range []error{errBefore, errCopy, errAfter} {
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				t.Fatal(err)
			}
		}
		if errors.Join(errBefore, errCopy, errAfter) == nil && maps.Equal(before, after) {
			return to
		}
		if _, err := os.Stat(dir); err != nil {
			t.Fatal(err)
		}
	}
}

// fileSizes returns the sizes of the files below dir, by path.
func fileSizes(dir string) (map[string]int64, error) {
	sizes := map[string]int64{}
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			sizes[path] = info.Size()
		}
		return err
	})
	return sizes, err
}
