package store

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// dumpHistoryRows returns the history rows and the meta row in hex, one per line.
func dumpHistoryRows(t *testing.T, h *historyNode) string {
	t.Helper()
	w := &goldenRows{}
	err := scanRows(h.store.db, h.store.ts, nil, func(key, row []byte) error {
		if key[0] == kindHistory || key[0] == kindMeta {
			return w.Set(bytes.Clone(key), bytes.Clone(row))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return w.String()
}

// The encoding of history in rows and snapshots must not change without a new format version.
func TestGoldenHistory(t *testing.T) {
	h := newHistoryNode(t, 2)
	for i := range 4 {
		h.edit(now+int64(i)*1000, []crdt.Site{"acme", "globex"}[i%2], 0, i == 2)
	}
	h.checkpoint()
	var b bytes.Buffer
	if err := h.store.Stream(&b); err != nil {
		t.Fatal(err)
	}
	for file, now := range map[string]string{
		"rows-v4-history.hex":     dumpHistoryRows(t, h),
		"snapshot-v2-history.hex": hex.EncodeToString(b.Bytes()),
	} {
		path := filepath.Join("testdata", file)
		if *update {
			writeGolden(t, path, now)
		}
		if old := string(must(os.ReadFile(path))); strings.TrimSpace(old) != strings.TrimSpace(now) {
			t.Errorf("%s: the encoding has changed", file)
		}
	}
	readRowsAs(t, "rows-v3-history.hex", "rows-v4-history.hex")
	old := must(hex.DecodeString(strings.TrimSpace(string(must(os.ReadFile(filepath.Join("testdata", "snapshot-v2-history.hex")))))))
	checked, err := CheckSnapshot(bytes.NewReader(old))
	if err != nil || checked.History != 5 {
		t.Fatalf("%d versions of history, want 4 titles and a conflict record: %v", checked.History, err)
	}
	img, err := ReadSnapshot(bytes.NewReader(old))
	if err != nil {
		t.Fatal(err)
	}
	s := mustOpen(t, t.TempDir())
	m := state.New()
	if err := s.Restore(img); err != nil {
		t.Fatal(err)
	}
	if err := s.LoadInto(m, s); err != nil {
		t.Fatal(err)
	}
	h.Machine = m
	for i := range 4 {
		h.checkAsOf(now + int64(i)*1000)
	}
}

// readRowsAs compares what rows of an older format say with what those of a newer
// one say.
func readRowsAs(t *testing.T, older, newer string) {
	t.Helper()
	values := func(file string) (out []string) {
		for line := range strings.Lines(string(must(os.ReadFile(filepath.Join("testdata", file))))) {
			words := strings.Fields(line)
			key := must(hex.DecodeString(words[0]))
			value := must(openRow(key, must(hex.DecodeString(words[1]))))
			if key[0] == kindMeta { // it tells of the pages besides
				m, _, _, err := readMetaRow(value)
				out = append(out, fmt.Sprint(m, err))
				continue
			}
			out = append(out, words[0]+" "+hex.EncodeToString(value))
		}
		return out
	}
	if got, want := values(older), values(newer); !slices.Equal(got, want) {
		t.Errorf("%s is read as %q, want %q", older, got, want)
	}
}

// Any flipped bit in a snapshot with history is detected.
func TestHistorySnapshotDamage(t *testing.T) {
	h := newHistoryNode(t, 2)
	h.edit(now, "acme", 0, false)
	var b bytes.Buffer
	f := h.Snapshot()
	defer f.Close()
	if err := StreamSnapshot(&b, f); err != nil {
		t.Fatal(err)
	}
	for i := range b.Len() {
		flipped := bytes.Clone(b.Bytes())
		flipped[i] ^= 1
		if _, err := ReadSnapshot(bytes.NewReader(flipped)); err == nil {
			t.Fatalf("byte %d flipped: no error", i)
		}
	}
}
