package undone

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

func sample() *Undo {
	by := crdt.Author{Site: "acme", Agent: "main", Incarnation: 7}
	return &Undo{
		Number: 3, AtMillis: 5, By: "ana", Reason: "r", Selection: "w", Pact: "p",
		Items: []Item{{Record: crdt.RecordID{1}, Field: "status", Reverted: crdt.OpID{Author: by, Seq: 1}, Op: crdt.OpID{Author: by, Seq: 2}}},
	}
}

func TestRowsRoundTrip(t *testing.T) {
	tabletest.Check(t, undos, *sample())
}

func TestPutDeletesOldestUndos(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		for i := range uint64(KeptMax + 2) {
			if n, err := Put(tx, *sample()); err != nil || n != i+1 {
				t.Fatalf("number %d, %v", n, err)
			}
		}
		all, err := List(tx)
		if err != nil || len(all) != KeptMax || all[0].Number != 3 {
			t.Errorf("%d stored, %v", len(all), err)
		}
		if _, err := Get(tx, 2); !errors.Is(err, ErrUnknown) {
			t.Errorf("a deleted undo: %v", err)
		}
		if u, err := Get(tx, 3); err != nil || u.By != "ana" {
			t.Errorf("%+v, %v", u, err)
		}
		if _, err := Put(tx, Undo{Items: make([]Item, ItemsMax+1)}); err == nil {
			t.Error("an oversized undo was accepted")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
