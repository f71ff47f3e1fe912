package backup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"

	"github.com/entente-sync/entente/hub/store"
)

func TestCreate(t *testing.T) {
	m := newState(t, 10)
	id := newIdentity(t)
	for _, recipients := range [][]age.Recipient{nil, {id.Recipient()}} {
		dir := t.TempDir()
		path := filepath.Join(dir, "one.backup")
		report, err := createFile(path, headerOf(m), recipients, bodyOf(m))
		if err != nil || report.Registers != 10 {
			t.Fatalf("%+v, %v", report, err)
		}
		again, err := VerifyFile(path, []age.Identity{id})
		if err != nil || again.SHA256 != report.SHA256 || again.Bytes != report.Bytes {
			t.Fatalf("%+v, %v, want %+v", again, err, report)
		}
		if _, err := createFile(path, headerOf(m), recipients, bodyOf(m)); !hasCode(err, CodeExists) {
			t.Errorf("written twice: %v", err)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
			t.Errorf("left behind: %v, %v", left, err)
		}
	}
}

// A failed createFile leaves no file behind.
func TestCreateFails(t *testing.T) {
	m := newState(t, 10)
	id := newIdentity(t)
	mismatched := headerOf(m)
	mismatched.Index++
	full := bodyOf(m)
	race := func(path string) func(io.Writer) error {
		return func(w io.Writer) error {
			return errors.Join(full(w), os.WriteFile(path, []byte("mine"), 0o600))
		}
	}
	for name, c := range map[string]struct {
		header Header
		body   func(path string) func(io.Writer) error
		code   Code
		want   error
	}{
		"body fails": {headerOf(m), func(string) func(io.Writer) error { return func(io.Writer) error { return store.ErrClosed } }, "", store.ErrClosed},
		"truncated body": {headerOf(m), func(string) func(io.Writer) error {
			return func(w io.Writer) error {
				_ = full(&brokenWriter{left: 0})
				_, err := w.Write([]byte("entente hub state\n\x01"))
				return err
			}
		}, CodeUnverified, nil},
		"mismatched header":      {mismatched, func(string) func(io.Writer) error { return full }, CodeUnverified, nil},
		"file appears meanwhile": {headerOf(m), race, CodeExists, nil},
	} {
		for _, recipients := range [][]age.Recipient{nil, {id.Recipient()}} {
			dir := t.TempDir()
			path := filepath.Join(dir, "one.backup")
			_, err := createFile(path, c.header, recipients, c.body(path))
			if c.code != "" && !hasCode(err, c.code) || c.want != nil && !errors.Is(err, c.want) || err == nil {
				t.Errorf("%s: %v", name, err)
			}
			left, err := os.ReadDir(dir)
			if err != nil || len(left) > 1 || len(left) == 1 && c.code != CodeExists {
				t.Errorf("%s: left behind: %v, %v", name, left, err)
			}
		}
	}
	if _, err := createFile(filepath.Join(t.TempDir(), "nowhere", "x"), headerOf(m), nil, full); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("no such directory: %v", err)
	}
}
