package shadow

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

func TestStrangersByNaturalKey(t *testing.T) {
	one, two := crdt.RecordID{1}, crdt.RecordID{2}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		put := func(natural crdt.RecordID, key connectors.Key, outside bool) {
			if err := PutUnlinked(tx, "desk", natural, Unlinked{Key: key, OutOfScope: outside}); err != nil {
				t.Fatal(err)
			}
		}
		want := func(natural crdt.RecordID, want ...Unlinked) {
			t.Helper()
			if got, err := ListUnlinked(tx, "desk", natural); err != nil || !slices.Equal(got, want) {
				t.Errorf("%v has %v (%v), want %v", natural, got, err, want)
			}
		}
		put(one, "7", true)
		put(one, "8", false)
		want(one, Unlinked{"7", true}, Unlinked{"8", false})
		put(two, "7", false) // its key changed
		want(one, Unlinked{"8", false})
		want(two, Unlinked{"7", false})
		if was, ok, err := DropUnlinked(tx, "desk", "7"); was != two || !ok || err != nil {
			t.Errorf("dropped %v %v %v", was, ok, err)
		}
		if _, ok, err := DropUnlinked(tx, "desk", "7"); ok || err != nil {
			t.Errorf("dropped twice: %v %v", ok, err)
		}
		want(two)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Another local record may be the same one later: its comments are its own, and
// what was shown is not shown again.
func TestUnlinkKeepsWhatWasShown(t *testing.T) {
	r, child := sample(), crdt.RecordID{9}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		if err := Put(tx, "desk", r); err != nil {
			return err
		}
		if err := PutEntryLink(tx, "desk", r.ID, &EntryLink{Key: "1", Child: child}); err != nil {
			return err
		}
		if err := Unlink(tx, "desk", r); err != nil {
			return err
		}
		_, linked, _ := ByKey(tx, "desk", r.Key)
		_, kept, _ := Get(tx, "desk", r.ID)
		entries, _ := EntryLinks(tx, "desk", r.ID, connectors.Comments)
		_, shown, err := EntryLinkOf(tx, "desk", r.ID, child)
		if linked || kept || len(entries) > 0 || !shown {
			t.Errorf("linked %v, kept %v, %d entries, shown %v", linked, kept, len(entries), shown)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
