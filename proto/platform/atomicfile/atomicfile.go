// Package atomicfile writes files so that a crash leaves either the old or the new content. It
// writes a temporary file, syncs it, renames it, and syncs the directory. It also has helpers for
// creating directories durably and measuring disk space.
//
// It imports nothing else of proto.
package atomicfile

import (
	"bufio"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// tempSuffix ends the name of an unfinished file. WriteFile always uses the same name, so a crash
// leaves at most one such file, which the next call overwrites.
const tempSuffix = ".new"

// TempName returns the name of the temporary file that WriteFile uses for path. A file that a crash
// left there can be ignored.
func TempName(path string) string { return path + tempSuffix }

// WriteFile atomically replaces the file at path, with mode 0600. After an error the file is
// unchanged, unless only the directory sync failed; then a crash may leave either version. Calls
// for the same path must not run concurrently.
func WriteFile(path string, content []byte) error {
	f, err := os.OpenFile(TempName(path), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	err = Fill(f, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
	if err != nil {
		return err
	}
	return Replace(f.Name(), path)
}

// Rewrite is like WriteFile for an existing file that a user manages. It preserves the file's mode
// and owner, and follows symbolic links. A crash may leave a hidden temporary file next to it.
func Rewrite(path string, content []byte) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*"+tempSuffix)
	if err != nil {
		return err
	}
	err = Fill(f, func(w io.Writer) error {
		_, err := w.Write(content)
		CopyOwner(f, info)
		return errors.Join(err, f.Chmod(info.Mode().Perm()))
	})
	if err != nil {
		return err
	}
	return Replace(f.Name(), path)
}

// Fill calls write to fill the new file f, and then syncs and closes it. After an error it removes
// the file.
func Fill(f *os.File, write func(io.Writer) error) error {
	buf := bufio.NewWriterSize(f, 256<<10)
	err := write(buf)
	if err == nil {
		err = buf.Flush()
	}
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}

// Replace durably renames the synced file temp to path, which must be in the same directory. If the
// rename fails, it removes temp.
func Replace(temp, path string) error {
	if err := Rename(temp, path); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return SyncDir(filepath.Dir(path))
}
