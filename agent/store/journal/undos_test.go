package journal

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

func sampleUndo() *Undo {
	by := crdt.Author{Site: "acme", Agent: "main", Incarnation: 7}
	return &Undo{
		Number: 3, AtMillis: 5, By: "ana", Reason: "r", Selection: "w", Pact: "p",
		Records: []crdt.RecordID{{1}}, Changes: 2, FirstOp: crdt.OpID{Author: by, Seq: 1}, LastSeq: 2,
	}
}

func TestUndoRowsRoundTrip(t *testing.T) {
	storetest.CheckRows(t, undos, *sampleUndo())
}

func TestPutDeletesOldestUndos(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		for i := range uint64(UndosKeptMax + 2) {
			if n, err := PutUndo(tx, Undo{By: "ana"}); err != nil || n != i+1 {
				t.Fatalf("number %d, %v", n, err)
			}
		}
		all, err := ListUndos(tx)
		if err != nil || len(all) != UndosKeptMax || all[0].Number != 3 {
			t.Errorf("%d stored, %v", len(all), err)
		}
		if _, err := GetUndo(tx, 2); !errors.Is(err, ErrUnknownUndo) {
			t.Errorf("a deleted undo: %v", err)
		}
		if u, err := GetUndo(tx, 3); err != nil || u.By != "ana" {
			t.Errorf("%+v, %v", u, err)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
