package unlink

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func largeFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, make([]byte, 2*stepBytes), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestGraduallyRemovesAndShrinks(t *testing.T) {
	path := largeFile(t)
	observer, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer observer.Close()
	if err := Gradually(path); err != nil {
		t.Fatal(err)
	}
	if err := Gradually(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("second removal: %v, want %v", err, fs.ErrNotExist)
	}
	for deadline := time.Now().Add(time.Minute); unlinkedSize(observer) > 0; time.Sleep(pause) {
		if time.Now().After(deadline) {
			t.Fatalf("the file has %d bytes, want 0", unlinkedSize(observer))
		}
	}
}

func TestShrinkKeepsFileWithAnotherLink(t *testing.T) {
	path := largeFile(t)
	f := openToShrink(path)
	if err := errors.Join(os.Link(path, path+".copy"), os.Remove(path)); err != nil {
		t.Fatal(err)
	}
	if size := unlinkedSize(f); size != 0 {
		t.Errorf("%d bytes would be freed", size)
	}
	release(f)
	if data, err := os.ReadFile(path + ".copy"); err != nil || len(data) != 2*stepBytes {
		t.Errorf("the other link has %d bytes, %v", len(data), err)
	}
}
