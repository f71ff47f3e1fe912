package crdt_test

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// The hash must never change, because it identifies the record at every site.
func TestNaturalIDIsPinned(t *testing.T) {
	text := func(all ...string) (out []value.Value) {
		for _, s := range all {
			out = append(out, value.Text(s))
		}
		return out
	}
	const want = "800f0e87f90fcfc5e9d9fbb8b386356a"
	if got := crdt.NaturalID("stock", "item", text("AB-1")).String(); got != want {
		t.Errorf("got %s", got)
	}
	if crdt.NaturalID("stock", "item", text(" AB-1\n")) != crdt.NaturalID("stock", "item", text("AB-1")) {
		t.Error("space around a key changes the ID")
	}
	ids := map[crdt.RecordID]bool{}
	for _, id := range []crdt.RecordID{
		crdt.NaturalID("stock", "item", text("AB-1")), crdt.NaturalID("other", "item", text("AB-1")),
		crdt.NaturalID("stock", "part", text("AB-1")), crdt.NaturalID("stock", "item", text("ab-1")),
		crdt.NaturalID("stock", "item", text("AB", "-1")), crdt.NaturalID("stock", "item", text("AB-1", "")),
		crdt.NaturalID("stock", "item", []value.Value{value.Int(1)}), crdt.NaturalID("stock", "item", text("1")),
		crdt.NaturalID("stoc", "kitem", text("AB-1")),
	} {
		ids[id] = true
	}
	if len(ids) != 9 {
		t.Errorf("different keys name %d records, want 9", len(ids))
	}
}
