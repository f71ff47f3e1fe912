package shadow

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Logs may use the same keys, and a tie whose key nobody told has one side only.
func TestEntriesAreTiedBothWays(t *testing.T) {
	parent := crdt.RecordID{1}
	comment := EntryLink{Collection: connectors.Comments, Key: "7", Child: crdt.RecordID{2}, ObservedDigest: "s", SharedDigest: "m", MissingMillis: 5, AtMillis: 3, CreatedHere: true}
	work := EntryLink{Collection: connectors.Worklogs, Key: "7", Child: crdt.RecordID{3}, Gone: true}
	nameless := EntryLink{Collection: connectors.Worklogs, Child: crdt.RecordID{4}}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for _, e := range []EntryLink{comment, work, nameless} {
			if err := PutEntryLink(tx, "desk", parent, &e); err != nil {
				return err
			}
		}
		for _, want := range []EntryLink{comment, work} {
			all, err := EntryLinks(tx, "desk", parent, want.Collection)
			if err != nil || len(all) != 1 || all["7"] != want {
				t.Errorf("%s: %+v (%v)", want.Collection, all, err)
			}
			if got, ok, err := EntryLinkOf(tx, "desk", parent, want.Child); got != want || !ok || err != nil {
				t.Errorf("child: %+v %v (%v)", got, ok, err)
			}
		}
		if got, ok, err := EntryLinkOf(tx, "desk", parent, nameless.Child); got.Key != "" || !ok || err != nil {
			t.Errorf("nameless: %+v %v (%v)", got, ok, err)
		}
		if err := UnlinkEntry(tx, "desk", parent, &comment); err != nil {
			return err
		}
		if _, ok, err := EntryLinkOf(tx, "desk", parent, comment.Child); ok || err != nil {
			t.Errorf("untied: %v (%v)", ok, err)
		}
		all, err := EntryLinks(tx, "desk", parent, connectors.Comments)
		if !all["7"].Gone {
			t.Error("what was untied may come back as news")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Version 2 knew neither when nor where an entry was written.
func TestEntryOfVersionTwo(t *testing.T) {
	w := pack.NewWriter(2)
	w.Record(crdt.RecordID{9})
	w.String("s")
	w.String("m")
	w.Int(5)
	w.Bool(true)
	want := EntryLink{Child: crdt.RecordID{9}, ObservedDigest: "s", SharedDigest: "m", MissingMillis: 5, Gone: true}
	if e, err := decodeEntry(w.Bytes()); err != nil || e != want {
		t.Errorf("%+v (%v)", e, err)
	}
}

// Version 1 tied comments, and remembered nothing of what they showed.
func TestEntryOfVersionOne(t *testing.T) {
	w := pack.NewWriter(1)
	w.Record(crdt.RecordID{9})
	if e, err := decodeEntry(w.Bytes()); err != nil || e != (EntryLink{Child: crdt.RecordID{9}}) {
		t.Errorf("%+v (%v)", e, err)
	}
	b := encodeEntry(&EntryLink{Child: crdt.RecordID{9}})
	b[0]++
	if _, err := decodeEntry(b); !errors.Is(err, pack.ErrNewer) {
		t.Errorf("a newer version: %v", err)
	}
}
