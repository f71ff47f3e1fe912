package store

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
	"github.com/entente-sync/entente/hub/store/pagefile"
	"github.com/entente-sync/entente/proto/platform/badgerdir/badgertest"
)

var smallOptions = Options{MemTableBytes: 1 << 20}

func mustOpen(t testing.TB, dir string) *Store {
	t.Helper()
	s, err := Open(dir, smallOptions)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// loadState returns the state that a store holds.
func loadState(s *Store) (*state.Machine, error) {
	img, err := s.Load()
	if err != nil {
		return nil, err
	}
	m := state.New()
	return m, m.Restore(img)
}

func mustEqual(t testing.TB, s *Store, want *state.Image) {
	t.Helper()
	m, err := loadState(s)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.Image(); !reflect.DeepEqual(got, want) {
		t.Fatalf("loaded index %d with %d registers, want %d with %d",
			got.Meta.Index, len(got.Registers), want.Meta.Index, len(want.Registers))
	}
}

func TestCheckpointRoundTrip(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	mustEqual(t, s, state.New().Image())
	h := newHub(t)
	for round := range 4 {
		h.fill(t, 40*round, 50) // overlaps, so that rows are overwritten
		if round == 1 {
			h.addMembership(t) // later rounds leave the membership unchanged
		}
		if err := s.Checkpoint(h.TakeChanges()); err != nil {
			t.Fatal(err)
		}
		mustEqual(t, s, h.Image())
		if err := s.Verify(); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	again := mustOpen(t, dir)
	if again.Index() != h.Index() {
		t.Fatalf("index %d after reopening, want %d", again.Index(), h.Index())
	}
	mustEqual(t, again, h.Image())
	if _, err := s.Load(); !errors.Is(err, ErrClosed) {
		t.Fatalf("Load on a closed store = %v, want ErrClosed", err)
	}
}

// A crash in the middle of a checkpoint leaves the previous one. Later checkpoints are complete,
// whether their index is below or above that of the interrupted one.
func TestCrashBetweenBatches(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h, ahead := newHub(t), newHub(t) // h is the node after the crash; ahead is the node before it, which had applied more
	for i := range 60 {
		h.step(t, i)
		ahead.step(t, i)
	}
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	ahead.TakeChanges()
	for i := 60; i < 120; i++ {
		ahead.step(t, i)
	}
	w := &checkpointWriter{db: s.db, files: s.files, prevTS: s.ts, ts: ahead.Index(), pages: s.pages, batch: s.db.NewWriteBatchAt(ahead.Index())}
	if err := errors.Join(w.writeRows(ahead.TakeChanges()), w.batch.Flush()); err != nil { // omits the meta row
		t.Fatal(err)
	}
	mustEqual(t, s, h.Image())
	s = mustOpen(t, badgertest.CrashCopy(t, dir))
	mustEqual(t, s, h.Image())
	h.Machine = state.New() // its page boundaries differ from those before the crash
	if err := s.LoadInto(h.Machine, s); err != nil {
		t.Fatal(err)
	}
	for i := 60; i < 180; i++ {
		h.step(t, i)
		if i%25 == 0 {
			checkpoint(t, s, h)
			mustEqual(t, s, h.Image())
		}
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A flipped bit in any file either causes an error or leaves the state intact.
func TestBitFlips(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHub(t)
	h.fill(t, 0, 100)
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	want := h.Image()
	log := badgertest.CrashCopy(t, dir) // the data is still in the write-ahead log
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	flips := 24 // per file
	if testing.Short() {
		flips = 4
	}
	found := 0
	for _, from := range []string{dir, log} { // data in a table, and in the log
		for _, pattern := range []string{"*.sst", "*.mem", "pages-*"} {
			for _, file := range must(filepath.Glob(filepath.Join(from, "*", pattern))) {
				raw := must(os.ReadFile(file))
				used := len(bytes.TrimRight(raw, "\x00"))
				for i := range flips {
					at := used * i / flips
					err := loadWithFlippedBit(t, from, file, at, want)
					if err == nil {
						continue
					}
					found++
					if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNewer) {
						t.Logf("%s byte %d: Badger error: %v", pattern, at, err)
					}
				}
			}
		}
	}
	if found == 0 {
		t.Fatal("no flipped bit caused an error, so the test is ineffective")
	}
}

func loadWithFlippedBit(t *testing.T, from, file string, at int, want *state.Image) error {
	dir := badgertest.CrashCopy(t, from)
	rel := must(filepath.Rel(from, file))
	raw := must(os.ReadFile(file))
	raw[at] ^= 0x10
	if err := os.WriteFile(filepath.Join(dir, rel), raw, 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := Open(dir, smallOptions)
	if err != nil {
		return err
	}
	defer s.Close()
	m, err := loadState(s)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(m.Image(), want) {
		t.Fatalf("%s: a flipped bit at byte %d changed the state without an error", rel, at)
	}
	return nil
}

// The digests detect missing and stale rows.
func TestMissingAndStaleRows(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, *Store, *state.Image){
		"missing page": func(t *testing.T, s *Store, img *state.Image) {
			deleteRow(t, s, pageKey(table.PageKey{Pact: "tickets", First: img.Registers[0].Offset - 1}))
		},
		"stale page": func(t *testing.T, s *Store, img *state.Image) {
			name := table.PageKey{Pact: "tickets", First: img.Registers[0].Offset - 1}
			data := must(readPage(s.db, s.files, name, s.ts))
			putPage(t, s, name, data[:len(data)/2])
		},
		"extra page": func(t *testing.T, s *Store, img *state.Image) {
			putPage(t, s, table.PageKey{Pact: "tickets", First: 1 << 40}, nil)
		},
		"missing author": func(t *testing.T, s *Store, img *state.Image) { deleteRow(t, s, authorKey(&img.Authors[0])) },
		"missing pact":   func(t *testing.T, s *Store, img *state.Image) { deleteRow(t, s, pactKey(img.Pacts[0].Pact)) },
		"stale author": func(t *testing.T, s *Store, img *state.Image) {
			row := img.Authors[0]
			row.State.Seen--
			row.State.Applied = row.State.Seen
			putRow(t, s, authorKey(&row), appendAuthor(newRow(64), &row))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustOpen(t, t.TempDir())
			h := newHub(t)
			h.fill(t, 0, 10)
			if err := s.Checkpoint(h.TakeChanges()); err != nil {
				t.Fatal(err)
			}
			damage(t, s, h.Image())
			if _, err := loadState(s); !errors.Is(err, ErrDamaged) {
				t.Fatalf("got %v, want ErrDamaged", err)
			}
			if err := s.Verify(); !errors.Is(err, ErrDamaged) {
				t.Fatalf("Verify: got %v, want ErrDamaged", err)
			}
		})
	}
}

// putPage stores a well-formed page and its row, without updating the meta row.
func putPage(t *testing.T, s *Store, name table.PageKey, data []byte) {
	t.Helper()
	loc := must(s.files.Append(pageKey(name), data))
	if err := s.files.Sync(); err != nil {
		t.Fatal(err)
	}
	putRow(t, s, pageKey(name), pagefile.AppendLocation(newRow(0), loc))
}

func putRow(t *testing.T, s *Store, key, row []byte) {
	t.Helper()
	txn := s.db.NewTransactionAt(math.MaxUint64, true)
	if err := errors.Join(setRow(txn, key, row), txn.CommitAt(s.Index(), nil)); err != nil {
		t.Fatal(err)
	}
}

func deleteRow(t *testing.T, s *Store, key []byte) {
	t.Helper()
	txn := s.db.NewTransactionAt(math.MaxUint64, true)
	if err := errors.Join(txn.Delete(key), txn.CommitAt(s.Index(), nil)); err != nil {
		t.Fatal(err)
	}
}

func TestNewerRow(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	h := newHub(t)
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	txn := s.db.NewTransactionAt(math.MaxUint64, true)
	row := newRow(0)
	row[0] = Format + 1
	if err := errors.Join(setRow(txn, []byte("p"), row), txn.CommitAt(s.Index(), nil)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Load(); !errors.Is(err, ErrNewer) || errors.Is(err, ErrDamaged) {
		t.Fatalf("got %v, want ErrNewer", err)
	}
}

// Restore replaces the whole state, and Open removes the files of an interrupted restore.
func TestRestore(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHub(t)
	h.fill(t, 0, 30)
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	other := newHub(t)
	other.fill(t, 100, 5)
	if err := s.Restore(other.Image()); err != nil {
		t.Fatal(err)
	}
	mustEqual(t, s, other.Image())
	if err := s.LoadInto(other.Machine, s); err != nil {
		t.Fatal(err)
	}
	other.fill(t, 200, 5)
	if err := s.Checkpoint(other.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	half := stateDir(dir, 77) // never activated
	if err := errors.Join(os.Mkdir(half, 0o700), os.WriteFile(filepath.Join(half, "000001.sst"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, dir)
	mustEqual(t, s, other.Image())
	if left := must(listGenerations(dir)); len(left) != 1 {
		t.Fatalf("databases %v are left", left)
	}
	if err := s.Restore(&state.Image{}); !errors.Is(err, ErrDamaged) {
		t.Fatalf("empty image: %v", err)
	}
}

func TestCurrentFile(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       error
	}{
		{"newer", fmt.Sprintf("%d anything\n", Format+1), ErrNewer},
		{"empty", "", ErrDamaged},
		{"too few fields", "1 state-1\n", ErrDamaged},
		{"directory is gone", "1 state-00000000000000ff 1\n", ErrDamaged},
		{"checkpoint is gone", "1 state-0000000000000001 999\n", ErrDamaged},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := closedStoreDir(t)
			if err := os.WriteFile(filepath.Join(dir, currentFile), []byte(c.text), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := Open(dir, smallOptions); !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
		})
	}
	t.Run("missing", func(t *testing.T) {
		dir := closedStoreDir(t)
		if err := os.Remove(filepath.Join(dir, currentFile)); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir, smallOptions); !errors.Is(err, ErrDamaged) {
			t.Fatalf("got %v, want ErrDamaged", err)
		}
	})
}

// closedStoreDir returns the directory of a closed store with one checkpoint.
func closedStoreDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHub(t)
	if err := errors.Join(s.Checkpoint(h.TakeChanges()), s.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// The old state stays active until the restored one is completely durable.
func TestRestoreThatFailsChangesNothing(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHub(t)
	h.fill(t, 0, 30)
	want := h.Image()
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	other := newHub(t)
	other.fill(t, 100, 5)
	img := other.Image()
	img.History = brokenArchive{}
	if err := s.Restore(img); !errors.Is(err, errArchive) {
		t.Fatalf("Restore with an unreadable archive = %v, want errArchive", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, dir)
	mustEqual(t, s, want)
}

// `entente hub recover` opens the store to find out whether a node is running. That must not delete
// the database that the node is writing for a restore.
func TestSecondOpenKeepsStagedDatabase(t *testing.T) {
	dir := t.TempDir()
	staged, err := mustOpen(t, dir).stage(1)
	if err != nil {
		t.Fatal(err)
	}
	defer staged.close()
	if _, err := Open(dir, smallOptions); !errors.Is(err, ErrLocked) {
		t.Errorf("second Open: %v, want ErrLocked", err)
	}
	if _, err := os.Stat(staged.dir); err != nil {
		t.Errorf("the second Open removed the staged database: %v", err)
	}
}

// brokenArchive makes a restore fail partway through.
type brokenArchive struct{}

var errArchive = errors.New("the archive cannot be read")

func (brokenArchive) Each(func(message []byte) error) error { return errArchive }

func TestNoWritesAfterFailedWrite(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	h := newHub(t)
	checkpoint(t, s, h)
	h.fill(t, 0, 5)
	if err := s.db.Close(); err != nil {
		t.Fatal(err)
	}
	first := s.Checkpoint(h.TakeChanges())
	if !errors.Is(first, badger.ErrBlockedWrites) && !errors.Is(first, badger.ErrDBClosed) {
		t.Fatalf("checkpoint on a closed database: %v", first)
	}
	if second := s.Restore(h.Image()); second != first {
		t.Fatalf("got %v, want the first error again", second)
	}
}

// Repeated checkpoints larger than a memtable survive a restart, and overwritten data is reclaimed.
func TestLargeCheckpoints(t *testing.T) {
	const records, rounds, valueBytes = 2000, 20, 400
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHub(t)
	checkpoint(t, s, h)
	if err := s.LoadInto(h.Machine, s); err != nil {
		t.Fatal(err)
	}
	h.SetPageCacheSize(0)
	for range rounds {
		for i := range records {
			h.edit(t, "acme", i, strings.Repeat("x", valueBytes))
		}
		checkpoint(t, s, h)
	}
	want := h.Image()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, dir)
	mustEqual(t, s, want)
	if err := s.db.Flatten(1); err != nil { // compact now instead of in the background
		t.Fatal(err)
	}
	mustEqual(t, s, want)
	var tables int64
	for _, table := range s.db.Tables() {
		tables += int64(table.OnDiskSize)
	}
	if written := int64(rounds * records * valueBytes); tables > written/2 {
		t.Fatalf("%d bytes of tables where %d were written and most overwritten", tables, written)
	}
}
