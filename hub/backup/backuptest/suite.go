// Package backuptest helps to test backup destinations. Run is the conformance suite, and
// Bucket a fake S3 service with fault injection.
//
// Within hub, it may import backup.
package backuptest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/entente-sync/entente/hub/backup"
)

// PartBytes is the part size that a destination under test should use, so that the suite exercises
// multipart uploads.
const PartBytes = 16 << 10

// Run checks that a destination meets the backup.Destination contract. open must return a new,
// empty destination for each call.
func Run(t *testing.T, open func(t *testing.T) backup.Destination) {
	for name, test := range map[string]func(*testing.T, backup.Destination){
		"sizes": testSizes, "replace": testReplace, "failed put": testFailedPut, "missing": testMissing, "canceled": testCanceled, "many": testPagination,
	} {
		t.Run(name, func(t *testing.T) { test(t, open(t)) })
	}
}

func testSizes(t *testing.T, d backup.Destination) {
	for _, n := range []int{0, 1, PartBytes - 1, PartBytes, PartBytes + 1, 3*PartBytes + 7} {
		content := randomBytes(n)
		// Include readers that return short reads, or data together with io.EOF.
		for name, r := range map[string]io.Reader{
			"whole.backup": bytes.NewReader(content), "half.backup": iotest.HalfReader(bytes.NewReader(content)),
			"with-eof.backup": iotest.DataErrReader(bytes.NewReader(content)),
		} {
			if err := d.Put(t.Context(), name, r); err != nil {
				t.Fatalf("%d bytes: %v", n, err)
			}
			if got := read(t, d, name); !bytes.Equal(got, content) {
				t.Errorf("%s: the %d bytes stored differ from the %d read", name, n, len(got))
			}
		}
	}
	wantNames(t, d, "half.backup", "whole.backup", "with-eof.backup")
}

func testReplace(t *testing.T, d backup.Destination) {
	if err := d.Delete(t.Context(), "a.backup"); err != nil {
		t.Errorf("Delete in an empty destination: %v", err)
	}
	for _, n := range []int{2 * PartBytes, 5, 3 * PartBytes} {
		content := randomBytes(n)
		put(t, d, "a.backup", content)
		if got := read(t, d, "a.backup"); !bytes.Equal(got, content) {
			t.Errorf("after a replacement: %d bytes, want %d", len(got), n)
		}
		wantNames(t, d, "a.backup")
	}
}

// testFailedPut checks that a failed Put leaves the name unchanged.
func testFailedPut(t *testing.T, d backup.Destination) {
	broken := errors.New("read failed")
	for _, n := range []int{0, 10, PartBytes, 2*PartBytes + 5} {
		r := io.MultiReader(bytes.NewReader(randomBytes(n)), iotest.ErrReader(broken))
		if err := d.Put(t.Context(), "new.backup", r); !errors.Is(err, broken) {
			t.Errorf("after %d bytes: %v", n, err)
		}
	}
	wantNames(t, d)
	put(t, d, "old.backup", []byte("old"))
	r := io.MultiReader(bytes.NewReader(randomBytes(2*PartBytes)), iotest.ErrReader(broken))
	if err := d.Put(t.Context(), "old.backup", r); !errors.Is(err, broken) {
		t.Errorf("replace: %v", err)
	}
	if got := read(t, d, "old.backup"); string(got) != "old" {
		t.Errorf("the old content is %d bytes", len(got))
	}
}

func testMissing(t *testing.T, d backup.Destination) {
	wantNames(t, d)
	if r, err := d.Get(t.Context(), "none.backup"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("get: %v, %v", r, err)
	}
	put(t, d, "a.backup", nil)
	for range 2 {
		if err := d.Delete(t.Context(), "a.backup"); err != nil {
			t.Errorf("delete: %v", err)
		}
	}
	wantNames(t, d)
}

func testCanceled(t *testing.T, d backup.Destination) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := d.Put(ctx, "a.backup", bytes.NewReader(randomBytes(2*PartBytes))); !errors.Is(err, context.Canceled) {
		t.Errorf("put: %v", err)
	}
	wantNames(t, d)
}

// testPagination checks that List returns all names, however the service pages them.
func testPagination(t *testing.T, d backup.Destination) {
	var names []string
	for i := range 25 {
		name := string(rune('a'+i)) + ".backup"
		names = append(names, name)
		put(t, d, name, []byte(name))
	}
	wantNames(t, d, names...)
}

func wantNames(t *testing.T, d backup.Destination, names ...string) {
	t.Helper()
	got, err := d.List(t.Context())
	if err != nil || !slices.Equal(got, names) {
		t.Errorf("list: %v, %v, want %v", got, err, names)
	}
}

func put(t *testing.T, d backup.Destination, name string, content []byte) {
	t.Helper()
	if err := d.Put(t.Context(), name, bytes.NewReader(content)); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, d backup.Destination, name string) []byte {
	t.Helper()
	r, err := d.Get(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// randomBytes returns n random bytes.
func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}
