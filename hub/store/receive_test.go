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

// TestRestoreFrom: a state that came as a snapshot is the one that was sent, in
// memory and on disk, and goes on.
func TestRestoreFrom(t *testing.T) {
	for name, fill := range map[string]func(*testing.T, *hub){
		"many":    func(t *testing.T, h *hub) { h.fill(t, 0, 700) },
		"few":     func(t *testing.T, h *hub) { h.fill(t, 0, 3) },
		"nothing": func(*testing.T, *hub) {},
		"roster":  func(t *testing.T, h *hub) { h.fill(t, 0, 40); h.tell(t) },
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
				t.Errorf("the state in memory is another: of %d, want %d", other.Index(), h.Index())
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

// TestRestoreFromHistory: what a pact remembers comes along.
func TestRestoreFromHistory(t *testing.T) {
	a := newAnnals(t, 2)
	for i := range 30 {
		a.edit(now+int64(i)*1000, "acme", i%3, false)
	}
	a.checkpoint()
	var b bytes.Buffer
	if err := a.store.Stream(&b); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	t.Setenv("TMPDIR", filepath.Join(dir, "nowhere")) // history may be large: its place is the store's own volume
	to, m := mustOpen(t, dir), state.New()
	if err := errors.Join(to.RestoreFrom(&b, m, to), to.Verify()); err != nil {
		t.Fatal(err)
	}
	a.Machine = m
	for i := range 30 {
		a.compare(now + int64(i)*1000)
	}
}

// TestRestoreFromDamage: whatever is wrong with a snapshot, nothing is touched, and
// what was being written is gone.
func TestRestoreFromDamage(t *testing.T) {
	from, h := mustOpen(t, t.TempDir()), newHub(t)
	h.fill(t, 0, 120)
	checkpoint(t, from, h)
	var b bytes.Buffer
	if err := from.Stream(&b); err != nil {
		t.Fatal(err)
	}
	whole := b.Bytes()
	dir := t.TempDir()
	to, own := mustOpen(t, dir), newHub(t)
	own.fill(t, 0, 50)
	checkpoint(t, to, own)
	want, generation := own.Image(), own.Index()
	try := func(what string, b []byte) {
		t.Helper()
		if err := to.RestoreFrom(bytes.NewReader(b), own.Machine, to); !errors.Is(err, ErrBadSnapshot) {
			t.Fatalf("%s: %v", what, err)
		}
		mustEqual(t, to, want)
		if own.Index() != generation {
			t.Fatalf("%s: the state in memory is another", what)
		}
		if dirs := must(filepath.Glob(filepath.Join(dir, "state-*"))); len(dirs) != 1 {
			t.Fatalf("%s: it left %q", what, dirs)
		}
	}
	try("nothing", nil)
	for i := range 40 {
		at := len(whole) * i / 40
		try("cut off", whole[:at])
		flipped := slices.Clone(whole)
		flipped[at] ^= 4
		try("flipped", flipped)
	}
	try("more behind it", append(slices.Clone(whole), 0))
	img := h.Image()
	img.Registers = img.Registers[1:]
	b.Reset()
	if err := WriteSnapshot(&b, img); err != nil {
		t.Fatal(err)
	}
	try("a register less", b.Bytes())
	h.fill(t, 0, 10) // and it goes on
	checkpoint(t, from, h)
	b.Reset()
	if err := errors.Join(from.Stream(&b), to.RestoreFrom(&b, own.Machine, to)); err != nil {
		t.Fatal(err)
	}
	mustEqual(t, to, h.Image())
}

// TestRestoreFromAnotherOrder: versions in the order of their keys, as older programs
// wrote them, are refused as that, and nothing is touched.
func TestRestoreFromAnotherOrder(t *testing.T) {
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
		t.Errorf("a checkpoint of %d is in force", to.Index())
	}
}

// TestRestoreFromIntoNothing: a database that cannot be made is the node's own fault,
// and it must stop.
func TestRestoreFromIntoNothing(t *testing.T) {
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
		t.Error("it writes on")
	}
}
