package rig

import (
	"crypto/sha256"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// WatchFiles returns a function that fails the test if a file or directory below dir has been added, changed or
// removed since.
func WatchFiles(tb testing.TB, dir string) (checkUnchanged func()) {
	tb.Helper()
	before := hashFiles(tb, dir)
	return func() {
		tb.Helper()
		after := hashFiles(tb, dir)
		for _, files := range []map[string][32]byte{before, after} {
			for path := range files {
				if before[path] != after[path] {
					tb.Errorf("%s has changed", path)
				}
			}
		}
	}
}

// hashFiles returns the hash of each file and directory below dir.
func hashFiles(tb testing.TB, dir string) map[string][32]byte {
	tb.Helper()
	hashes := map[string][32]byte{}
	Must(tb, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var content []byte
		if err == nil && entry.Type().IsRegular() {
			content, err = os.ReadFile(path)
		}
		hashes[path] = sha256.Sum256(content)
		return err
	}))
	return hashes
}
