package store

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

// checkpoint writes and verifies a checkpoint, as a replica does.
func checkpoint(t testing.TB, s *Store, h *testHub) {
	t.Helper()
	c := h.TakeChanges()
	if err := errors.Join(s.Checkpoint(c), s.Verify()); err != nil {
		t.Fatal(err)
	}
	h.MarkPersisted(c)
}

// A Machine that reads all pages from the store behaves like one that keeps them in memory, across
// checkpoints that compact and remove pages.
func TestPagesAreReadBack(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	h, reference := newHub(t), newHub(t)
	reference.Machine, h.Machine = h.Machine, state.New()
	if err := s.Checkpoint(reference.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	if err := s.LoadInto(h.Machine, s); err != nil {
		t.Fatal(err)
	}
	h.SetPageCacheSize(0)
	const records = 400
	for round := range 12 {
		for i := range 300 {
			n := (i*7 + round*131) % records
			title := strings.Repeat("x", 40+i%60)
			h.edit(t, "acme", n, title)
			reference.edit(t, "acme", n, title)
			if i%17 == 0 { // conflicts with a version that is only in the store
				h.edit(t, "globex", (n+199)%records, title)
				reference.edit(t, "globex", (n+199)%records, title)
			}
		}
		snap := h.Snapshot()
		before := reference.Image()
		checkpoint(t, s, h)
		if got := h.Image(); !reflect.DeepEqual(got, before) {
			t.Fatalf("round %d: the state differs from that of a machine in memory", round)
		}
		mustEqual(t, s, before)
		if got, err := snap.Image(); err != nil || !reflect.DeepEqual(got, before) {
			t.Fatalf("round %d: a snapshot taken before the checkpoint changed: %v", round, err)
		}
		snap.Close()
	}
	if len(s.pins) != 0 || len(s.timestamps) > 2 {
		t.Fatalf("%d pins and %d timestamps remain", len(s.pins), len(s.timestamps))
	}
}

// Page returns the bytes as of the requested checkpoint while that is pinned, and ErrPageGone
// afterward. Newer bytes would not match the caller's index.
func TestPinnedCheckpointKeepsItsPages(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	h := newHub(t)
	h.fill(t, 0, 20)
	c := h.TakeChanges()
	if err := s.Checkpoint(c); err != nil {
		t.Fatal(err)
	}
	old, name := s.Index(), c.Pages[0].PageKey
	before := must(s.Page(name, old))
	release := s.Pin(old)
	for i := range 4 {
		h.fill(t, 20+i, 5)
		checkpoint(t, s, h)
	}
	if got, err := s.Page(name, old); err != nil || !bytes.Equal(got, before) {
		t.Fatalf("a pinned page changed or is missing: %v", err)
	}
	if now, err := s.Page(name, s.Index()); err != nil || bytes.Equal(now, before) {
		t.Fatalf("the current page did not change: %v", err)
	}
	release()
	h.fill(t, 30, 1)
	checkpoint(t, s, h)
	if _, err := s.Page(name, old); !errors.Is(err, state.ErrPageGone) {
		t.Fatalf("got %v for an unpinned checkpoint, want ErrPageGone", err)
	}
}

// The hand-written page encoder produces a valid RegisterPage message, byte for byte as package
// protobuf would.
func TestPagesMatchProtobufSchema(t *testing.T) {
	h := newHub(t)
	h.fill(t, 0, 70)
	c := h.TakeChanges()
	img := h.Image()
	want := map[crdt.Offset]*state.StoredRegister{}
	for _, r := range img.Registers {
		want[r.Offset] = r
	}
	found := 0
	for _, p := range c.Pages {
		var again []byte
		var page storagev1.RegisterPage
		if err := proto.Unmarshal(p.Data, &page); err != nil {
			t.Fatal(err)
		}
		for _, m := range page.Registers {
			r := must(readRegister(must(proto.Marshal(m)), newInterner()))
			message := appendRegister(nil, r)
			again = append(protowire.AppendTag(again, 1, protowire.BytesType), protowire.AppendBytes(nil, message)...)
			if w, ok := want[r.Offset]; ok {
				found++
				if !reflect.DeepEqual(r, w) {
					t.Fatalf("offset %d: %+v, want %+v", r.Offset, r, *w)
				}
			}
		}
		if !bytes.Equal(again, p.Data) {
			t.Fatalf("page %d differs from its protobuf encoding", p.First)
		}
	}
	if found != len(want) || found == 0 {
		t.Fatalf("%d of %d registers are in pages", found, len(want))
	}
}
