package store_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/agent/store"
)

func TestOpenReportsCorruptFilesAsDamaged(t *testing.T) {
	for _, file := range []string{"KEYREGISTRY", "00001.mem", "000001.vlog"} {
		t.Run(file, func(t *testing.T) {
			dir := t.TempDir()
			if err := openBadger(t, dir).Close(); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "db", file), bytes.Repeat([]byte("garbage!"), 100), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := store.Open(dir); !errors.Is(err, store.ErrDamaged) {
				t.Errorf("got %v", err)
			}
		})
	}
}
