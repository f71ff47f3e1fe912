package volume

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// local is the path of a directory on this machine.
type local string

// newLocal converts the path of a file URL, which on Windows looks like /C:/data.
func newLocal(path string) local {
	if rest := strings.TrimPrefix(path, "/"); filepath.VolumeName(rest) != "" {
		path = rest
	}
	return local(filepath.FromSlash(path))
}

func (d local) run(_ context.Context, f func(fileSystem) error) error {
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return err
	}
	defer root.Close()
	return f(localDir{root})
}

func (local) close() {}

// localDir follows no symbolic link out of its directory, to which other accounts may write.
type localDir struct{ *os.Root }

func (d localDir) open(name string) (io.ReadCloser, error) { return d.Open(name) }

func (d localDir) list() ([]fs.FileInfo, error) {
	entries, err := os.ReadDir(d.Name())
	if err != nil {
		return nil, err
	}
	var infos []fs.FileInfo
	for _, entry := range entries {
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		infos = append(infos, info)
	}
	return infos, nil
}

func (d localDir) create(name string, content []byte, like fs.FileInfo) error {
	mode := fs.FileMode(0o666)
	if like != nil {
		mode = like.Mode().Perm()
	}
	f, err := d.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	defer f.Close()
	if like != nil {
		copyOwner(f, like)
		_ = f.Chmod(mode) // undoes the umask; network shares may have no modes
	}
	if _, err := f.Write(content); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	return f.Close()
}

// swap prefers an exchange, which also catches a file that another program renames to to at this moment.
func (d localDir) swap(from, to, keep string) error {
	if err := d.Rename(from, keep); err != nil {
		return err
	}
	if d.exchange(keep, to) {
		return nil
	}
	if err := d.Rename(keep, from); err != nil {
		return err
	}
	_ = d.Link(to, keep) // see fileSystem
	return d.rename(from, to)
}

func (d localDir) rename(from, to string) error {
	if err := d.Rename(from, to); err != nil {
		return err
	}
	if dir, err := d.Open("."); err == nil {
		_ = dir.Sync() // Windows and some network file systems cannot sync a directory
		_ = dir.Close()
	}
	return nil
}
