//go:build servers

package store_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/badgertest"
)

// The volume has enough inodes for the tables of level 0, and too few for those of their compaction.
func TestVolumeWithoutInodesLosesNothing(t *testing.T) {
	const rowsPerUpdate, levelZeroTables = 200, 20
	mount := func() string {
		root := t.TempDir()
		if err := syscall.Mount("tmpfs", root, "tmpfs", 0, "size=1g,nr_inodes=50"); err != nil {
			t.Fatalf("this test needs root, to mount a volume: %v", err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(root, syscall.MNT_DETACH) })
		return root
	}
	root, output, code := badgertest.RunInChild(t, mount, func(root string) {
		s, random, value := openBadger(t, filepath.Join(root, "store")), rand.NewChaCha8([32]byte{}), make([]byte, 2000)
		db := filepath.Join(root, "store", "db")
		for len(badgertest.Tables(t, db)) < levelZeroTables {
			err := s.Update(func(tx store.Tx) (err error) {
				for range rowsPerUpdate {
					err = errors.Join(err, tx.Set(fmt.Appendf(nil, "r%x", random.Uint64()), value))
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			_, _ = os.Stdout.WriteString("committed\n")
		}
		for filepath.Base(badgertest.Tables(t, db)[0]) == "000001.sst" { // until the compaction has deleted its input
			time.Sleep(10 * time.Millisecond)
		}
	})
	acked := rowsPerUpdate * strings.Count(output, "committed\n")
	// Of the reasons to stop, only the check of a compaction has two numbers: the files that it has, and those that it needs.
	tooFewFiles := regexp.MustCompile(`(?m)` + regexp.QuoteMeta(filepath.Join(root, "store", "db")) + `[^/\d\n]+\d+[^\d\n]+\d+[^\d\n]*$`)
	if output = strings.ReplaceAll(output, "committed\n", ""); code != 1 || !tooFewFiles.MatchString(output) {
		t.Errorf("the process ended with code %d: %s", code, output)
	}
	if err := syscall.Mount("", root, "", syscall.MS_REMOUNT, "nr_inodes=1000"); err != nil {
		t.Fatal(err)
	}
	s, found := openBadger(t, filepath.Join(root, "store")), 0
	err := s.View(func(tx store.Tx) error {
		return tx.Scan([]byte("r"), nil, func(_, _ []byte) error { found++; return nil })
	})
	if err := errors.Join(err, s.Verify(t.Context())); err != nil || found != acked {
		t.Errorf("the store has %d of %d acknowledged rows: %v", found, acked, err)
	}
}
