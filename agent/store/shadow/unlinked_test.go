package shadow

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

func TestListUnlinkedByNaturalKey(t *testing.T) {
	one, two := crdt.RecordID{1}, crdt.RecordID{2}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		put := func(natural crdt.RecordID, key connectors.Key, outOfScope bool) {
			if err := PutUnlinked(tx, "tracker", natural, Unlinked{Key: key, OutOfScope: outOfScope}); err != nil {
				t.Fatal(err)
			}
		}
		want := func(natural crdt.RecordID, want ...Unlinked) {
			t.Helper()
			if got, err := ListUnlinked(tx, "tracker", natural); err != nil || !slices.Equal(got, want) {
				t.Errorf("%v has %v (%v), want %v", natural, got, err, want)
			}
		}
		put(one, "7", true)
		put(one, "8", false)
		want(one, Unlinked{"7", true}, Unlinked{"8", false})
		put(two, "7", false) // its natural key changed
		want(one, Unlinked{"8", false})
		want(two, Unlinked{"7", false})
		if was, ok, err := DropUnlinked(tx, "tracker", "7"); was != two || !ok || err != nil {
			t.Errorf("dropped %v %v %v", was, ok, err)
		}
		if _, ok, err := DropUnlinked(tx, "tracker", "7"); ok || err != nil {
			t.Errorf("dropped twice: %v %v", ok, err)
		}
		want(two)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The record may later be linked to another local record. That record has its own comments, and
// children that were already written must not be written again.
func TestUnlinkKeepsChildMapping(t *testing.T) {
	r, child := sample(), crdt.RecordID{9}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		if err := PutIndex(tx, "tracker", r); err != nil {
			return err
		}
		if err := PutEntryLink(tx, "tracker", r.ID, &EntryLink{Key: "1", Child: child}); err != nil {
			return err
		}
		if err := Unlink(tx, "tracker", r); err != nil {
			return err
		}
		_, linked, _ := ByKey(tx, "tracker", r.Key)
		entries, _ := EntryLinks(tx, "tracker", r.ID, connectors.Comments)
		_, childKnown, err := EntryLinkOf(tx, "tracker", r.ID, child)
		if linked || len(entries) > 0 || !childKnown {
			t.Errorf("linked %v, %d entries, child known %v", linked, len(entries), childKnown)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
