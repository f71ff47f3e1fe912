package migrate

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// lockFile only names the process that has a database open. Windows cannot read it while it is locked.
const lockFile = "LOCK"

// lockTree locks a store and its databases, which are its subdirectories.
func lockTree(store string) (release func(), err error) {
	entries, err := os.ReadDir(store)
	if err != nil {
		return nil, err
	}
	dirs := []string{store}
	for _, e := range entries {
		if e.IsDir() {
			dirs = append(dirs, filepath.Join(store, e.Name()))
		}
	}
	var unlocks []func() error
	release = func() {
		for _, unlock := range unlocks {
			_ = unlock() // it only closes a file
		}
	}
	for _, dir := range dirs {
		unlock, err := badgerdir.Lock(dir)
		if err != nil {
			release()
			return nil, err
		}
		unlocks = append(unlocks, unlock)
	}
	return release, nil
}

// treeSize returns the bytes of the files in a directory. It leaves out what it cannot read, on which copyTree fails.
func treeSize(dir string) (size int64) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
		return err
	})
	return size
}

// copyTree copies a file or a directory durably. Hard links would not do, because Badger truncates a file before deleting it.
func copyTree(ctx context.Context, to, from string, copied func(bytes int64)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return copyFile(to, from, copied)
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(to); err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == lockFile {
			continue
		}
		if err := copyTree(ctx, filepath.Join(to, e.Name()), filepath.Join(from, e.Name()), copied); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(to)
}

func copyFile(to, from string, copied func(bytes int64)) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return atomicfile.Fill(out, func(w io.Writer) error {
		n, err := io.Copy(w, in)
		copied(n)
		return err
	})
}

// move renames durably.
func move(from, to string) error {
	if err := atomicfile.Rename(from, to); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(filepath.Dir(to)); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(from))
}
