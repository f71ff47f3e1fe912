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
	comment := Entry{Log: connectors.Comments, Key: "7", Child: crdt.RecordID{2}, Shown: "s", Means: "m", MissingMillis: 5, AtMillis: 3, Here: true}
	work := Entry{Log: connectors.Worklogs, Key: "7", Child: crdt.RecordID{3}, Gone: true}
	nameless := Entry{Log: connectors.Worklogs, Child: crdt.RecordID{4}}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for _, e := range []Entry{comment, work, nameless} {
			if err := PutEntry(tx, "desk", parent, &e); err != nil {
				return err
			}
		}
		for _, want := range []Entry{comment, work} {
			all, err := Entries(tx, "desk", parent, want.Log)
			if err != nil || len(all) != 1 || all["7"] != want {
				t.Errorf("%s: %+v (%v)", want.Log, all, err)
			}
			if got, ok, err := Child(tx, "desk", parent, want.Child); got != want || !ok || err != nil {
				t.Errorf("child: %+v %v (%v)", got, ok, err)
			}
		}
		if got, ok, err := Child(tx, "desk", parent, nameless.Child); got.Key != "" || !ok || err != nil {
			t.Errorf("nameless: %+v %v (%v)", got, ok, err)
		}
		if err := Untie(tx, "desk", parent, &comment); err != nil {
			return err
		}
		if _, ok, err := Child(tx, "desk", parent, comment.Child); ok || err != nil {
			t.Errorf("untied: %v (%v)", ok, err)
		}
		all, err := Entries(tx, "desk", parent, connectors.Comments)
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
	want := Entry{Child: crdt.RecordID{9}, Shown: "s", Means: "m", MissingMillis: 5, Gone: true}
	if e, err := decodeEntry(w.Bytes()); err != nil || e != want {
		t.Errorf("%+v (%v)", e, err)
	}
}

// Version 1 tied comments, and remembered nothing of what they showed.
func TestEntryOfVersionOne(t *testing.T) {
	w := pack.NewWriter(1)
	w.Record(crdt.RecordID{9})
	if e, err := decodeEntry(w.Bytes()); err != nil || e != (Entry{Child: crdt.RecordID{9}}) {
		t.Errorf("%+v (%v)", e, err)
	}
	b := encodeEntry(&Entry{Child: crdt.RecordID{9}})
	b[0]++
	if _, err := decodeEntry(b); !errors.Is(err, pack.ErrNewer) {
		t.Errorf("a newer version: %v", err)
	}
}
