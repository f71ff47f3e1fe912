package localfeed

import (
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// A store that reads the feed late gets only the last version of a lifecycle register. It must count
// the same conflicts as one that received every version.
func TestDuplicateCreateIsHiddenInAnyOrder(t *testing.T) {
	lifecycle := func(stamp crdt.Stamp, l crdt.Lifecycle) crdt.Register {
		op := register(stamp, 0).Op
		op.Key.Field, op.Value = crdt.FieldLifecycle, l.Envelope()
		return crdt.NewRegister(op, crdt.Position{})
	}
	conflict := func(loser, winner crdt.Register) crdt.Register {
		c := crdt.NewConflict(&loser, &winner)
		return crdt.NewRegister(c.Op(), crdt.Position{})
	}
	first, second, deleted := lifecycle(5, crdt.Lifecycle{}), lifecycle(6, crdt.Lifecycle{}), lifecycle(7, crdt.Lifecycle{Deleted: true})
	undelete := first
	undelete.Op.Base.Origin = crdt.Position{Epoch: 1, Offset: 1}
	deletedAgain := lifecycle(8, crdt.Lifecycle{Deleted: true})
	for _, test := range []struct {
		name string
		feed []crdt.Register
		want int
	}{
		{"every version", []crdt.Register{first, conflict(first, second), second, deleted}, 0},
		{"only the delete", []crdt.Register{conflict(first, second), deleted}, 0},
		{"the delete first", []crdt.Register{deleted, conflict(first, second)}, 0},
		{"lost to the delete", []crdt.Register{first, conflict(first, deleted), deleted}, 1},
		{"two deletes", []crdt.Register{deleted, conflict(deleted, deletedAgain), deletedAgain}, 0},
		{"a delete lost to a live record", []crdt.Register{conflict(deleted, lifecycle(8, crdt.Lifecycle{})), lifecycle(8, crdt.Lifecycle{})}, 1},
		{"an undelete lost to two deletes", []crdt.Register{conflict(undelete, deleted), deleted, deletedAgain}, 1},
	} {
		err := store.NewMemory().Update(func(tx store.Tx) error {
			for i := range test.feed {
				if _, err := Put(tx, &test.feed[i]); err != nil {
					return err
				}
			}
			got, err := CountConflicts(tx, "ops")
			if got != test.want {
				t.Errorf("%s: %d open conflicts, want %d", test.name, got, test.want)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
