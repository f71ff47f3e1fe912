package store

import (
	"bytes"
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
)

// A restored snapshot equals the sender's state, in memory and on disk, and accepts further
// checkpoints.
func TestRestoreFrom(t *testing.T) {
	for name, fill := range map[string]func(*testing.T, *testHub){
		"many":       func(t *testing.T, h *testHub) { h.fill(t, 0, 700) },
		"few":        func(t *testing.T, h *testHub) { h.fill(t, 0, 3) },
		"nothing":    func(*testing.T, *testHub) {},
		"membership": func(t *testing.T, h *testHub) { h.fill(t, 0, 40); h.addMembership(t) },
	} {
		t.Run(name, func(t *testing.T) {
			from, h := mustOpen(t, t.TempDir()), newHub(t)
			fill(t, h)
			checkpoint(t, from, h)
			var b bytes.Buffer
			if err := from.Stream(&b); err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			to, other := mustOpen(t, dir), newHub(t)
			other.fill(t, 0, 90)
			checkpoint(t, to, other)
			if err := to.RestoreFrom(&b, other.Machine, to); err != nil {
				t.Fatal(err)
			}
			if err := to.Verify(); err != nil {
				t.Fatal(err)
			}
			mustEqual(t, to, h.Image())
			if !reflect.DeepEqual(other.Image(), h.Image()) {
				t.Errorf("the state in memory differs: index %d, want %d", other.Index(), h.Index())
			}
			h.Machine = other.Machine
			h.fill(t, 10, 60)
			checkpoint(t, to, h)
			mustEqual(t, to, h.Image())
			want := h.Image()
			if err := to.Close(); err != nil {
				t.Fatal(err)
			}
			mustEqual(t, mustOpen(t, dir), want)
		})
	}
}

func TestRestoreFromHistory(t *testing.T) {
	a := newHistoryNode(t, 2)
	for i := range 30 {
		a.edit(now+int64(i)*1000, "acme", i%3, false)
	}
	a.checkpoint()
	var b bytes.Buffer
	if err := a.store.Stream(&b); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	t.Setenv("TMPDIR", filepath.Join(dir, "nowhere")) // the spool must use the store's own volume, because history can be large
	to, m := mustOpen(t, dir), state.New()
	if err := errors.Join(to.RestoreFrom(&b, m, to), to.Verify()); err != nil {
		t.Fatal(err)
	}
	a.Machine = m
	for i := range 30 {
		a.checkAsOf(now + int64(i)*1000)
	}
}

// A bad snapshot leaves the store and the state unchanged, and no files behind.
func TestRestoreFromDamage(t *testing.T) {
	from, h := mustOpen(t, t.TempDir()), newHub(t)
	h.fill(t, 0, 120)
	checkpoint(t, from, h)
	var b bytes.Buffer
	if err := from.Stream(&b); err != nil {
		t.Fatal(err)
	}
	intact := b.Bytes()
	dir := t.TempDir()
	to, own := mustOpen(t, dir), newHub(t)
	own.fill(t, 0, 50)
	checkpoint(t, to, own)
	want, index := own.Image(), own.Index()
	try := func(what string, b []byte) {
		t.Helper()
		if err := to.RestoreFrom(bytes.NewReader(b), own.Machine, to); !errors.Is(err, ErrBadSnapshot) {
			t.Fatalf("%s: %v", what, err)
		}
		mustEqual(t, to, want)
		if own.Index() != index {
			t.Fatalf("%s: the state in memory changed", what)
		}
		if dirs := must(filepath.Glob(filepath.Join(dir, "state-*"))); len(dirs) != 1 {
			t.Fatalf("%s: leftover directories %q", what, dirs)
		}
	}
	try("nothing", nil)
	for i := range 40 {
		at := len(intact) * i / 40
		try("truncated", intact[:at])
		flipped := slices.Clone(intact)
		flipped[at] ^= 4
		try("flipped", flipped)
	}
	try("trailing byte", append(slices.Clone(intact), 0))
	img := h.Image()
	img.Registers = img.Registers[1:]
	b.Reset()
	if err := WriteSnapshot(&b, img); err != nil {
		t.Fatal(err)
	}
	try("missing register", b.Bytes())
	h.fill(t, 0, 10) // a good snapshot still works
	checkpoint(t, from, h)
	b.Reset()
	if err := errors.Join(from.Stream(&b), to.RestoreFrom(&b, own.Machine, to)); err != nil {
		t.Fatal(err)
	}
	mustEqual(t, to, h.Image())
}

func TestRestoreFromRefusesUnorderedRegisters(t *testing.T) {
	h := newHub(t)
	h.fill(t, 0, 60)
	img := h.Image()
	slices.Reverse(img.Registers)
	var b bytes.Buffer
	if err := WriteSnapshot(&b, img); err != nil {
		t.Fatal(err)
	}
	to := mustOpen(t, t.TempDir())
	if err := to.RestoreFrom(&b, state.New(), to); !errors.Is(err, table.ErrUnordered) || !errors.Is(err, ErrBadSnapshot) {
		t.Fatal(err)
	}
	if to.Index() != 0 {
		t.Errorf("the store has a checkpoint at entry %d", to.Index())
	}
}

// Failing to create the new database is a local fault, not ErrBadSnapshot, and blocks further
// writes.
func TestRestoreFromLocalFailureIsFatal(t *testing.T) {
	from, h := mustOpen(t, t.TempDir()), newHub(t)
	h.fill(t, 0, 30)
	checkpoint(t, from, h)
	var b bytes.Buffer
	if err := from.Stream(&b); err != nil {
		t.Fatal(err)
	}
	to := mustOpen(t, t.TempDir())
	to.dir = filepath.Join(to.dir, currentFile, "below a file")
	if err := to.RestoreFrom(&b, state.New(), to); err == nil || errors.Is(err, ErrBadSnapshot) {
		t.Errorf("got %v", err)
	}
	if err := to.Checkpoint(h.TakeChanges()); err == nil && h.Index() > to.Index() {
		t.Error("the store accepted a checkpoint after a fatal error")
	}
}
