package atomicfile_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// wantFiles compares a directory's files and their content with want.
func wantFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			continue
		}
		got, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if text, ok := want[e.Name()]; err != nil || !ok || string(got) != text {
			t.Errorf("%s holds %q, %v; wanted %q", e.Name(), got, err, text)
		}
		delete(want, e.Name())
	}
	for name := range want {
		t.Errorf("%s is missing", name)
	}
}

func TestWriteFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "CURRENT")
	// A longer temporary file that a crash left is overwritten.
	if err := os.WriteFile(path+".new", []byte("half of something longer"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"first", "a longer second", "3", ""} {
		if err := atomicfile.WriteFile(path, []byte(content)); err != nil {
			t.Fatal(err)
		}
		wantFiles(t, dir, map[string]string{"CURRENT": content})
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if err := atomicfile.WriteFile(filepath.Join(dir, "no", "such"), nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a directory: %v", err)
	}
}

func TestFailedRenameLeavesNoTempFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "name")
	if err := os.MkdirAll(filepath.Join(path, "below"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := atomicfile.WriteFile(path, []byte("x")); err == nil {
		t.Error("a directory was replaced by a file")
	}
	wantFiles(t, dir, map[string]string{})
	if _, err := os.Stat(filepath.Join(path, "below")); err != nil {
		t.Error(err)
	}
}

// The file is removed whether the source or the file fails.
func TestFillFails(t *testing.T) {
	broken := errors.New("broken")
	text := func(w io.Writer) error {
		_, err := io.WriteString(w, "text")
		return err
	}
	for name, tc := range map[string]struct {
		mode  int
		write func(io.Writer) error
		want  error
	}{
		"the source fails after some bytes": {os.O_WRONLY, func(w io.Writer) error {
			return errors.Join(text(w), broken)
		}, broken},
		"the file is read-only": {os.O_RDONLY, text, nil},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			f, err := os.OpenFile(filepath.Join(dir, "f"), os.O_CREATE|tc.mode, 0o600)
			if err != nil {
				t.Fatal(err)
			}
			if err := atomicfile.Fill(f, tc.write); err == nil || tc.want != nil && !errors.Is(err, tc.want) {
				t.Errorf("%v", err)
			}
			if f.Fd() != ^uintptr(0) {
				t.Error("the file is still open")
			}
			wantFiles(t, dir, map[string]string{})
		})
	}
}

func TestSyncDir(t *testing.T) {
	if err := atomicfile.SyncDir(t.TempDir()); err != nil {
		t.Error(err)
	}
	if err := atomicfile.SyncDir(filepath.Join(t.TempDir(), "none")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%v", err)
	}
}

// Rewrite preserves the mode and symbolic links, and leaves no temporary file.
func TestRewrite(t *testing.T) {
	dir := t.TempDir()
	path, link := filepath.Join(dir, "a.yaml"), filepath.Join(dir, "b.yaml")
	if err := errors.Join(os.WriteFile(path, []byte("old"), 0o600), os.Chmod(path, 0o664), os.Symlink("a.yaml", link)); err != nil {
		t.Fatal(err)
	}
	if err := atomicfile.Rewrite(link, []byte("new")); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(path)
	info, statErr := os.Lstat(path)
	if err != nil || statErr != nil || string(got) != "new" || info.Mode() != 0o664 {
		t.Errorf("%q, %v, %v, %v", got, info, err, statErr)
	}
	if info, err := os.Lstat(link); err != nil || info.Mode()&os.ModeSymlink == 0 {
		t.Errorf("the link is %v, %v", info, err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 {
		t.Errorf("left: %v, %v", left, err)
	}
	if err := atomicfile.Rewrite(filepath.Join(dir, "none"), nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("no such file: %v", err)
	}
}
