package store

import (
	"bytes"
	"errors"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/entente-sync/entente/hub/state"
)

func snapshot(t testing.TB, h *testHub) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := WriteSnapshot(&b, h.Export); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// restoreState reads a snapshot into a new Machine.
func restoreState(b []byte) (*state.Machine, error) {
	img, err := state.ReadImage(SnapshotRows(bytes.NewReader(b)))
	if err != nil {
		return nil, err
	}
	m := state.New()
	return m, m.Restore(img)
}

func TestSnapshotRoundTrip(t *testing.T) {
	h := newHub(t)
	h.fill(t, 0, 80)
	b := snapshot(t, h)
	m, err := restoreState(b)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(m.Image(), h.Image()) {
		t.Fatal("the restored state differs")
	}
	var again bytes.Buffer
	if err := WriteSnapshot(&again, m.Export); err != nil || !bytes.Equal(again.Bytes(), b) {
		t.Fatalf("equal states have unequal snapshots (%v)", err)
	}
	s := mustOpen(t, t.TempDir())
	if err := s.Restore(SnapshotRows(bytes.NewReader(b)), m); err != nil {
		t.Fatal(err)
	}
	mustEqual(t, s, h.Image())
	again.Reset()
	if err := s.Stream(&again); err != nil || !bytes.Equal(again.Bytes(), b) {
		t.Fatalf("the store's snapshot differs from the state's: %v", err)
	}
}

func TestSnapshotDamage(t *testing.T) {
	t.Parallel()
	h := newHub(t)
	h.fill(t, 0, 3)
	b := snapshot(t, h)
	for n := range len(b) {
		if _, err := restoreState(b[:n]); !errors.Is(err, ErrDamaged) {
			t.Fatalf("cut to %d of %d bytes: %v, want ErrDamaged", n, len(b), err)
		}
	}
	for i := range b {
		flipped := bytes.Clone(b)
		flipped[i] ^= 0x04
		_, err := restoreState(flipped)
		isFormatByte := i == len(snapshotMagic)
		if isFormatByte != errors.Is(err, ErrNewer) || isFormatByte == errors.Is(err, ErrDamaged) {
			t.Fatalf("bit flipped in byte %d of %d: %v", i, len(b), err)
		}
	}
	if _, err := restoreState(append(bytes.Clone(b), 0)); !errors.Is(err, ErrDamaged) {
		t.Fatalf("a byte after the end: %v", err)
	}
}

// A bad snapshot leaves the store and the state unchanged, and no files behind.
func TestRestoreFromDamage(t *testing.T) {
	t.Parallel()
	h := newHub(t)
	h.fill(t, 0, 120)
	intact := snapshot(t, h)
	dir := t.TempDir()
	to := mustOpen(t, dir)
	own := newHubIn(t, to)
	own.fill(t, 0, 50)
	checkpoint(t, to, own.Machine)
	want := own.Image()
	try := func(what string, b []byte) {
		t.Helper()
		if err := to.Restore(SnapshotRows(bytes.NewReader(b)), own.Machine); !errors.Is(err, ErrBadSnapshot) {
			t.Fatalf("%s: %v", what, err)
		}
		mustEqual(t, to, want)
		if own.Index() != want.Meta.Index {
			t.Fatalf("%s: the state in memory changed", what)
		}
		if dirs := must(listGenerations(dir)); len(dirs) != 1 {
			t.Fatalf("%s: leftover directories %v", what, dirs)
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
	img.Rows = img.Rows[:len(img.Rows)-1]
	var b bytes.Buffer
	must(0, WriteSnapshot(&b, img.Export))
	try("missing change", b.Bytes())

	must(0, to.Restore(SnapshotRows(bytes.NewReader(intact)), own.Machine)) // a good snapshot still works
	mustEqual(t, to, h.Image())
}

func TestSnapshotSummary(t *testing.T) {
	h := newHub(t)
	h.fill(t, 0, 4) // four titles and a conflict record
	b := snapshot(t, h)
	got, err := state.Verify(SnapshotRows(bytes.NewReader(b)), nil)
	if want := (state.Summary{Meta: h.Image().Meta, Pacts: 1, Authors: 2, Registers: 5}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if meta, err := state.ReadMeta(SnapshotRows(bytes.NewReader(b))); err != nil || !reflect.DeepEqual(meta, got.Meta) {
		t.Errorf("ReadMeta = %+v, %v", meta, err)
	}
	if _, err := state.ReadMeta(SnapshotRows(bytes.NewReader(b[:40]))); !errors.Is(err, ErrDamaged) {
		t.Errorf("truncated: %v", err)
	}
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, os.ErrClosed }

func TestSnapshotWriteError(t *testing.T) {
	if err := WriteSnapshot(brokenWriter{}, newHub(t).Export); !errors.Is(err, os.ErrClosed) {
		t.Fatalf("got %v", err)
	}
}
