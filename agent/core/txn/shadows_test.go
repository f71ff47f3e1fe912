package txn

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

func TestForkHasItsOwnCopyOfUnsavedShadow(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		step := New(table.BufferOf(tx), new(model.Config), 0)
		sh := &shadow.Record{ID: crdt.RecordID{1}, Key: "12"}
		sh.Fields.Set("title", shadow.Field{Reverts: 1})
		if err := step.LinkShadow("tracker", sh); err != nil {
			return err
		}
		forked, err := step.ForkDryRun().LoadShadow("tracker", sh.ID)
		if err != nil || forked == nil || forked.Fields.Get("title").Reverts != 1 {
			t.Fatalf("the fork loaded %+v, %v", forked, err)
		}
		if forked.Fields.Delete("title"); sh.Fields.Len() != 1 {
			t.Error("the fork changed the step's shadow")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestChangedShadowUpdatesItsIndex(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		tx = table.BufferOf(tx)
		id, step := crdt.RecordID{1}, New(tx, nil, 0)
		if err := localfeed.PutShadow(tx, "tracker", &shadow.Record{ID: id, Key: "12"}); err != nil {
			return err
		}
		sh, err := step.LoadShadow("tracker", id)
		if err != nil {
			return err
		}
		sh.Number = "OPS-12"
		step.MarkShadowDirty("tracker", sh)
		if err := errors.Join(sh.Apply(shadow.OnLeftScope), step.saveShadows()); err != nil {
			return err
		}
		_, inactive, countErr := shadow.Count(tx, "tracker")
		found, err := shadow.ByNumber(tx, "tracker", "OPS-12")
		if inactive != 1 || len(found) != 1 {
			t.Errorf("%d inactive records and %d with the number, want 1 and 1", inactive, len(found))
		}
		return errors.Join(countErr, err)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Two systems of one agent take turns for each field of a record.
func TestEachShadowIsSavedOnce(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		step := New(table.BufferOf(tx), new(model.Config), 0)
		shadows := map[string]*shadow.Record{"left": {ID: crdt.RecordID{1}, Key: "12"}, "right": {ID: crdt.RecordID{1}, Key: "34"}}
		for range 90 {
			for _, system := range []string{"left", "right"} {
				step.MarkShadowDirty(system, shadows[system])
			}
		}
		if n := len(step.changedShadows); n != len(shadows) {
			t.Errorf("%d saves of %d shadows", n, len(shadows))
		}
		return step.Err()
	})
	if err != nil {
		t.Fatal(err)
	}
}
