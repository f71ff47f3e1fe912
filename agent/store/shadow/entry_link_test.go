package shadow

import (
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Different collections may use the same keys. A link without a local key is stored in one
// direction only.
func TestEntryLinksGoBothWays(t *testing.T) {
	parent := crdt.RecordID{1}
	comment := EntryLink{Collection: connectors.Comments, Key: "7", Child: crdt.RecordID{2}, ObservedDigest: "s", SharedDigest: "m", MissingMillis: 5, AtMillis: 3, CreatedHere: true}
	work := EntryLink{Collection: connectors.Worklogs, Key: "7", Child: crdt.RecordID{3}, Gone: true}
	keyless := EntryLink{Collection: connectors.Worklogs, Child: crdt.RecordID{4}}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for _, e := range []EntryLink{comment, work, keyless} {
			if err := PutEntryLink(tx, "tracker", parent, &e); err != nil {
				return err
			}
		}
		for _, want := range []EntryLink{comment, work} {
			all, err := EntryLinks(tx, "tracker", parent, want.Collection)
			if err != nil || len(all) != 1 || all["7"] != want {
				t.Errorf("%s: %+v (%v)", want.Collection, all, err)
			}
			if got, ok, err := EntryLinkOf(tx, "tracker", parent, want.Child); got != want || !ok || err != nil {
				t.Errorf("child: %+v %v (%v)", got, ok, err)
			}
		}
		if got, ok, err := EntryLinkOf(tx, "tracker", parent, keyless.Child); got.Key != "" || !ok || err != nil {
			t.Errorf("without a key: %+v %v (%v)", got, ok, err)
		}
		if err := UnlinkEntry(tx, "tracker", parent, &comment); err != nil {
			return err
		}
		if _, ok, err := EntryLinkOf(tx, "tracker", parent, comment.Child); ok || err != nil {
			t.Errorf("unlinked: %v (%v)", ok, err)
		}
		all, err := EntryLinks(tx, "tracker", parent, connectors.Comments)
		if !all["7"].Gone {
			t.Error("the unlinked entry is not marked as gone")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
