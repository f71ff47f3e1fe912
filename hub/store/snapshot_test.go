package store

import (
	"bytes"
	"errors"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/pact"
)

func snapshot(t testing.TB, h *testHub) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := WriteSnapshot(&b, h.Image()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// restoreState reads a snapshot into a new Machine.
func restoreState(b []byte) (*state.Machine, error) {
	img, err := ReadSnapshot(bytes.NewReader(b))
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
	if err := WriteSnapshot(&again, m.Image()); err != nil || !bytes.Equal(again.Bytes(), b) {
		t.Fatalf("equal states have unequal snapshots (%v)", err)
	}
	s := mustOpen(t, t.TempDir())
	if err := s.Restore(m.Image()); err != nil {
		t.Fatal(err)
	}
	mustEqual(t, s, h.Image())
	again.Reset()
	if err := s.Stream(&again); err != nil || !bytes.Equal(again.Bytes(), b) {
		t.Fatalf("the store's snapshot differs from the state's: %v", err)
	}
}

func TestSnapshotDamage(t *testing.T) {
	h := newHub(t)
	h.fill(t, 0, 3)
	b := snapshot(t, h)
	for n := range len(b) {
		if _, err := ReadSnapshot(bytes.NewReader(b[:n])); !errors.Is(err, ErrDamaged) {
			t.Fatalf("cut to %d of %d bytes: %v, want ErrDamaged", n, len(b), err)
		}
	}
	for i := range b {
		flipped := bytes.Clone(b)
		flipped[i] ^= 0x04
		_, err := ReadSnapshot(bytes.NewReader(flipped))
		isFormatByte := i == len(snapshotMagic)
		if isFormatByte != errors.Is(err, ErrNewer) || isFormatByte == errors.Is(err, ErrDamaged) {
			t.Fatalf("bit flipped in byte %d of %d: %v", i, len(b), err)
		}
	}
	if _, err := ReadSnapshot(bytes.NewReader(append(bytes.Clone(b), 0))); !errors.Is(err, ErrDamaged) {
		t.Fatalf("a byte after the end: %v", err)
	}
}

// A snapshot with valid records is refused if they do not match the digests in its meta record.
func TestSnapshotMustMatchItsDigests(t *testing.T) {
	h := newHub(t)
	h.fill(t, 0, 3)
	img := h.Image()
	img.Registers = img.Registers[1:]
	var b bytes.Buffer
	if err := WriteSnapshot(&b, img); err != nil {
		t.Fatal(err)
	}
	if _, err := restoreState(b.Bytes()); !errors.Is(err, ErrDamaged) {
		t.Fatalf("restore with a missing register = %v, want ErrDamaged", err)
	}
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, os.ErrClosed }

func TestSnapshotWriteError(t *testing.T) {
	if err := WriteSnapshot(brokenWriter{}, newHub(t).Image()); !errors.Is(err, os.ErrClosed) {
		t.Fatalf("got %v", err)
	}
}

// FuzzRow checks that decoding any value of any kind either succeeds or returns a known error.
func FuzzRow(f *testing.F) {
	h := newHub(f)
	h.fill(f, 0, 2)
	h.addMembership(f)
	img := h.Image()
	f.Add(byte(kindMembership), appendMembership(nil, img.Membership))
	f.Add(byte(kindMeta), appendMeta(nil, &img.Meta))
	f.Add(byte(kindPact), appendPact(nil, &img.Pacts[0]))
	f.Add(byte(kindAuthor), appendAuthor(nil, &img.Authors[1]))
	f.Add(byte(kindRegister), appendRegister(nil, img.Registers[0]))
	f.Fuzz(func(t *testing.T, kind byte, value []byte) {
		got := &state.Image{}
		err := decodeRow(got, kind, value, newInterner())
		if err == nil {
			err = state.New().Restore(got)
		}
		known := []error{nil, ErrDamaged, ErrNewer, pact.ErrMalformed, pact.ErrNewer, pact.ErrInvalid}
		if !slices.ContainsFunc(known, func(k error) bool { return errors.Is(err, k) }) {
			t.Fatalf("untyped error: %v", err)
		}
	})
}
