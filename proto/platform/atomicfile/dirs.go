package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// MakeDirs creates root and the named subdirectories and syncs their directory entries, without
// which their synced files could be lost. It syncs existing directories too, because an earlier
// call may have been interrupted by a power loss.
func MakeDirs(root string, subdirs ...string) error {
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	made := []string{root}
	for at := filepath.Dir(root); !exists(at); at = filepath.Dir(at) {
		made = append(made, at)
	}
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	for _, name := range subdirs {
		if err := os.MkdirAll(filepath.Join(root, name), 0o700); err != nil {
			return err
		}
	}
	if err := SyncDir(root); err != nil {
		return err
	}
	for _, dir := range made {
		// If this process cannot read the parent, it did not create the directory either.
		if err := SyncDir(filepath.Dir(dir)); err != nil && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
