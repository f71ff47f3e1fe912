package pactrows_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
)

func TestErasureDeletesTheWaitsOfItsRecords(t *testing.T) {
	db, erased, kept := store.NewMemory(), crdt.RecordID{1}, crdt.RecordID{2}
	expired, forgotten := wait.OfPact("ops", wait.Expired), wait.Until{Owner: "desk", Event: wait.Forgotten}
	err := db.Update(func(tx store.Tx) (err error) {
		for _, id := range []crdt.RecordID{erased, kept} {
			subject := wait.Register(crdt.Key{Type: "ticket", Record: id})
			err = errors.Join(err, expired.At(1, subject).Put(tx, nil), forgotten.At(1, table.ID(id)+"title").Put(tx, nil))
		}
		return err
	})
	err = errors.Join(err, pactrows.EraseRecords(db, "ops", map[crdt.RecordID]bool{erased: true}, map[string]map[string]bool{"desk": nil}))
	for _, u := range []wait.Until{expired, forgotten} {
		err = errors.Join(err, db.View(func(tx store.Tx) error {
			left, err := u.First(tx, 2)
			if len(left) != 1 || !strings.Contains(left[0].Subject, table.ID(kept)) {
				t.Errorf("%v has the waits %v, want that of the other record", u, left)
			}
			return err
		}))
	}
	if err != nil {
		t.Fatal(err)
	}
}
