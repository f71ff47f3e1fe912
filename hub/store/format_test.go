package store

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// checkGolden compares got with a file in testdata, which -update rewrites.
func checkGolden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got != string(must(os.ReadFile(path))) {
		t.Errorf("%s: the encoding has changed; that needs a new format version", name)
	}
}

// checkGoldenStore compares the rows and the snapshot of the newest checkpoint with
// golden files, and returns the snapshot.
func checkGoldenStore(t *testing.T, s *Store, rowsFile, snapshotFile string) []byte {
	t.Helper()
	var rows, snap bytes.Buffer
	err := scanRows(s.db, s.ts, nil, func(key, row []byte) error {
		_, err := fmt.Fprintf(&rows, "%x %x\n", key, row)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Stream(&snap); err != nil {
		t.Fatal(err)
	}
	checkGolden(t, rowsFile, rows.String())
	checkGolden(t, snapshotFile, fmt.Sprintf("%x\n", snap.Bytes()))
	return snap.Bytes()
}

func TestGoldenState(t *testing.T) {
	s, h := mustOpen(t, t.TempDir()), newHub(t)
	h.fill(t, 0, 6)
	h.addMembership(t)
	checkpoint(t, s, h)
	m, err := restoreState(checkGoldenStore(t, s, "rows-v1.hex", "snapshot-v1.hex"))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(m.Image(), h.Image()) {
		t.Error("the golden snapshot decodes to a different state")
	}
}

func TestGoldenHistory(t *testing.T) {
	h := newHistoryNode(t, 2)
	for i := range 4 {
		h.edit(now+int64(i)*1000, []crdt.Site{"acme", "globex"}[i%2], 0, i == 2)
	}
	h.checkpoint()
	snap := checkGoldenStore(t, h.store, "rows-v1-history.hex", "snapshot-v1-history.hex")
	summary, err := CheckSnapshot(bytes.NewReader(snap))
	if err != nil || summary.History != 5 {
		t.Fatalf("%d history versions, want 4 titles and a conflict record: %v", summary.History, err)
	}
	s := mustOpen(t, t.TempDir())
	h.Machine = state.New()
	if err := s.RestoreFrom(bytes.NewReader(snap), h.Machine, s); err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		h.checkAsOf(now + int64(i)*1000)
	}
}
