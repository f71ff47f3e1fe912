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

// checkGoldenStore compares the snapshot of the newest checkpoint, which has all its rows, with a golden
// file, and returns it.
func checkGoldenStore(t *testing.T, s *Store, snapshotFile string) []byte {
	t.Helper()
	var snap bytes.Buffer
	if err := s.Stream(&snap); err != nil {
		t.Fatal(err)
	}
	checkGolden(t, snapshotFile, fmt.Sprintf("%x\n", snap.Bytes()))
	return snap.Bytes()
}

func TestGoldenState(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	h := newHubIn(t, s)
	h.fill(t, 0, 6)
	h.addMembership(t)
	checkpoint(t, s, h.Machine)
	m, err := restoreState(checkGoldenStore(t, s, "snapshot.hex"))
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
	snap := checkGoldenStore(t, h.store, "snapshot-history.hex")
	summary, err := state.Verify(SnapshotRows(bytes.NewReader(snap)), nil)
	if err != nil || summary.History+summary.Registers != 5 {
		t.Fatalf("%+v, want 4 titles and a conflict record: %v", summary, err)
	}
	s := mustOpen(t, t.TempDir())
	h.Machine = state.New()
	if err := s.Restore(SnapshotRows(bytes.NewReader(snap)), h.Machine); err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		h.checkAsOf(now + int64(i)*1000)
	}
}
