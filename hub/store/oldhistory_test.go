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

// keptRows is the rows of a history, one a line, and the meta row last.
func keptRows(t *testing.T, a *annals) string {
	t.Helper()
	w := &goldenRows{}
	err := scanRows(a.store.db, a.store.ts, nil, func(key, row []byte) error {
		if key[0] == kindKept || key[0] == kindMeta {
			return w.Set(bytes.Clone(key), bytes.Clone(row))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return w.String()
}

// Bytes of the first history, rows of format 3 and a snapshot of format 2, are
// written and read as they were for ever.
func TestOldHistory(t *testing.T) {
	a := newAnnals(t, 2)
	for i := range 4 {
		a.edit(now+int64(i)*1000, []crdt.Site{"acme", "globex"}[i%2], 0, i == 2)
	}
	a.checkpoint()
	var b bytes.Buffer
	if err := a.store.Stream(&b); err != nil {
		t.Fatal(err)
	}
	for file, now := range map[string]string{
		"rows-v4-history.hex":     keptRows(t, a),
		"snapshot-v2-history.hex": hex.EncodeToString(b.Bytes()),
	} {
		path := filepath.Join("testdata", file)
		if *update {
			writeGolden(t, path, now)
		}
		if old := string(must(os.ReadFile(path))); strings.TrimSpace(old) != strings.TrimSpace(now) {
			t.Errorf("%s: other bytes than it had", file)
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
	a.Machine = m
	for i := range 4 {
		a.compare(now + int64(i)*1000)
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
			value := must(open(key, must(hex.DecodeString(words[1]))))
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

// A snapshot without one of its versions, or with another one, is refused, and a
// newer one named so.
func TestHistorySnapshotDamage(t *testing.T) {
	a := newAnnals(t, 2)
	a.edit(now, "acme", 0, false)
	var b bytes.Buffer
	f := a.Snapshot()
	defer f.Close()
	if err := WriteFrozen(&b, f); err != nil {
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
