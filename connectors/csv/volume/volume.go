// Package volume gives access to the files of one directory, on this machine or on an SFTP server.
//
// Within connectors, it may import connectors and kit/...
package volume

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// MaxSize is the size of the largest file that is read or written, in bytes.
const MaxSize = 256 << 20

// Errors of Read and Replace.
var (
	// ErrChanged means that another program changed the file. Nothing was written.
	ErrChanged = errors.New("another program changed the file")
	// ErrAmbiguous means that the file may have been replaced.
	ErrAmbiguous = errors.New("the rename was not confirmed")
	// ErrTooLarge means that the file exceeds MaxSize.
	ErrTooLarge = errors.New("the file is larger than 256 MiB")
)

// fileSystem is a directory. Names are relative to it.
type fileSystem interface {
	Stat(name string) (fs.FileInfo, error)
	Lstat(name string) (fs.FileInfo, error)
	list() ([]fs.FileInfo, error)
	open(name string) (io.ReadCloser, error)
	// create fails if the file exists. The file gets the mode of like, unless that is nil, and also its
	// owner and group as far as the account may set them.
	create(name string, content []byte, like fs.FileInfo) error
	rename(from, to string) error
	// swap renames from to to. The file that was at to gets the name keep, if the file system can do that.
	swap(from, to, keep string) error
	use(name string) Use
	Remove(name string) error
}

// backend runs functions on a fileSystem, one at a time.
type backend interface {
	run(ctx context.Context, f func(fileSystem) error) error
	close()
}

// Volume is a directory. It is safe for concurrent use, and runs one operation at a time.
type Volume struct {
	backend backend
	timeout time.Duration
	busy    chan struct{}
}

// Open returns the directory at env.URL, without any I/O. hostKeys are the public keys that an SFTP
// server may have, in the format of known_hosts or of a .pub file.
func Open(env connectors.Env, hostKeys []string) (*Volume, error) {
	v := &Volume{timeout: env.Timeout, busy: make(chan struct{}, 1)}
	u, err := url.Parse(env.URL)
	switch {
	case err != nil || u.User != nil || u.RawQuery != "" || u.Fragment != "":
	case u.Scheme == "file" && u.Host == "" && u.Path != "":
		v.backend = newLocal(u.Path)
		return v, nil
	case u.Scheme == "sftp" && u.Hostname() != "":
		if v.backend, err = newRemote(env, u, hostKeys); err != nil {
			return nil, err
		}
		return v, nil
	}
	return nil, env.BadSetting("url", "write file:///DIRECTORY or sftp://HOST[:PORT]/DIRECTORY, without a user name")
}

// Close waits for the running operation and closes the connection, if there is one.
func (v *Volume) Close() {
	v.busy <- struct{}{}
	defer func() { <-v.busy }()
	v.backend.close()
}

func (v *Volume) do(ctx context.Context, f func(fileSystem) error) error {
	select {
	case v.busy <- struct{}{}:
		defer func() { <-v.busy }()
	case <-ctx.Done():
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, v.timeout)
	defer cancel()
	return v.backend.run(ctx, f)
}

// Info identifies a state of a file. Two states differ in their Info unless they have the same size and
// were written within the resolution of the modification time, which is one second with SFTP.
type Info struct {
	Name string
	Size int64
	// Modified is in Unix nanoseconds, on the file server's clock.
	Modified int64
}

func infoOf(name string, fi fs.FileInfo) Info { return Info{name, fi.Size(), fi.ModTime().UnixNano()} }

// Stat describes a file. The error for a missing one wraps fs.ErrNotExist.
func (v *Volume) Stat(ctx context.Context, name string) (info Info, err error) {
	err = v.do(ctx, func(dir fileSystem) error {
		fi, err := dir.Stat(name)
		if err != nil {
			return err
		}
		if !fi.Mode().IsRegular() {
			return errors.New("not a regular file")
		}
		info = infoOf(name, fi)
		return nil
	})
	return info, err
}

// List describes the regular files of the directory.
func (v *Volume) List(ctx context.Context) (infos []Info, err error) {
	err = v.do(ctx, func(dir fileSystem) error {
		all, err := dir.list()
		for _, fi := range all {
			if fi.Mode().IsRegular() {
				infos = append(infos, infoOf(fi.Name(), fi))
			}
		}
		return err
	})
	return infos, err
}

// Read returns the content of a file, or ErrChanged if info no longer describes it afterward.
func (v *Volume) Read(ctx context.Context, info Info) (content []byte, err error) {
	err = v.do(ctx, func(dir fileSystem) error {
		content, err = read(dir, info)
		return err
	})
	return content, err
}

func read(dir fileSystem, info Info) ([]byte, error) {
	if info.Size < 0 || info.Size > MaxSize {
		return nil, ErrTooLarge
	}
	f, err := dir.open(info.Name)
	if err != nil {
		return nil, changedIfMissing(err)
	}
	content := make([]byte, info.Size)
	_, err = io.ReadFull(f, content)
	_ = f.Close() // nothing was written
	fi, statErr := dir.Stat(info.Name)
	if statErr != nil {
		return nil, changedIfMissing(statErr)
	}
	if infoOf(info.Name, fi) != info {
		return nil, ErrChanged
	}
	return content, err
}

func changedIfMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return ErrChanged
	}
	return err
}

// Use is whether a program has a file open for writing.
type Use uint8

// The values of Use.
const (
	MaybeOpen Use = iota // the file system does not tell
	StillOpen
	Closed
)

// Use returns whether a program has a file open for writing.
func (v *Volume) Use(ctx context.Context, name string) (use Use) {
	_ = v.do(ctx, func(dir fileSystem) error { // a failure leaves it unknown
		use = dir.use(name)
		return nil
	})
	return use
}

// Remove removes a file.
func (v *Volume) Remove(ctx context.Context, name string) error {
	return v.do(ctx, func(dir fileSystem) error { return dir.Remove(name) })
}

// HiddenName returns a new name for a file that belongs to the named one.
func HiddenName(name string) string { return "." + name + "." + rand.Text()[:8] + ".entente" }

// Replace writes content to a temporary file and renames that to old.Name. It returns ErrChanged unless
// the file still has the Info old and the content before. If before is nil, the file must not exist.
// Unless the error wraps ErrAmbiguous, a failure leaves the file as it was.
//
// No file system can compare and rename in one step, and a program may have the file open. So the old file gets the name
// keep, unless that is empty or the file system has no hard links. After a failure or a crash, keep may instead name the
// present file or the new content.
func (v *Volume) Replace(ctx context.Context, old Info, before, content []byte, keep string) (info Info, err error) {
	if len(content) > MaxSize {
		return info, ErrTooLarge
	}
	err = v.do(ctx, func(dir fileSystem) error {
		temp := HiddenName(old.Name)
		info, err = replace(dir, temp, keep, old, before, content)
		if err != nil {
			_ = dir.Remove(temp) // a leftover is never read
		}
		return err
	})
	return info, err
}

func replace(dir fileSystem, temp, keep string, old Info, before, content []byte) (Info, error) {
	like, err := dir.Lstat(old.Name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return Info{}, err
	case !like.Mode().IsRegular():
		return Info{}, errors.New("a symbolic link cannot be replaced; name the file itself")
	}
	if err := dir.create(temp, content, like); err != nil {
		return Info{}, fmt.Errorf("write a temporary file: %w", err)
	}
	written, err := dir.Stat(temp)
	if err != nil {
		return Info{}, err
	}
	if written.Size() != int64(len(content)) {
		return Info{}, io.ErrShortWrite
	}
	if err := checkUnchanged(dir, old, before); err != nil {
		return Info{}, err
	}
	if keep == "" {
		err = dir.rename(temp, old.Name)
	} else {
		err = dir.swap(temp, old.Name, keep)
	}
	if err != nil {
		return Info{}, err
	}
	return infoOf(old.Name, written), nil
}

func checkUnchanged(dir fileSystem, old Info, before []byte) error {
	if before == nil {
		_, err := dir.Lstat(old.Name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return cmp.Or(err, ErrChanged)
	}
	current, err := read(dir, old)
	if err != nil {
		return err
	}
	if !bytes.Equal(current, before) {
		return ErrChanged
	}
	return nil
}
