package agent

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestConflictsArePaged(t *testing.T) {
	t.Parallel()
	const total = 2*adminrpc.MaxPageSize + 5
	a := start(t, newConfig(t, &hub{}, newDesk()))
	var last crdt.RecordID
	err := a.agent.store.Update(func(tx store.Tx) error {
		for i := range total {
			last = crdt.RecordID{1, byte(i >> 8), byte(i)}
			loser := crdt.Register{Op: crdttest.Op(crdt.StampOf(1000, 0), "globex", 1, "printer")}
			loser.Op.Key = crdt.Key{Pact: "tickets", Type: "ticket", Record: last, Field: "title"}
			winner := loser
			winner.Op.Seq, winner.Op.Stamp = 2, crdt.StampOf(2000, 0)
			conflict := crdt.NewConflict(&loser, &winner)
			if _, err := inbox.Put(tx, new(crdt.NewRegister(conflict.Op(), crdt.Position{}))); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	all, err := a.Conflicts(t.Context(), &adminv1.ListConflictsRequest{})
	distinct := slices.CompactFunc(all, func(a, b *adminv1.Conflict) bool { return a.Record == b.Record })
	if err != nil || len(all) != total || len(distinct) != total {
		t.Errorf("got %d conflicts, %d distinct, %v; want %d", len(all), len(distinct), err, total)
	}
	groups, err := a.ConflictGroups(t.Context())
	if err != nil || len(groups) != 1 || groups[0].Field != "title" || groups[0].Conflicts != total || groups[0].Since.AsTime().UnixMilli() != 2000 {
		t.Errorf("groups = %v, %v", groups, err)
	}
	if all, err := a.Conflicts(t.Context(), &adminv1.ListConflictsRequest{Record: last.String()}); err != nil || len(all) != 1 {
		t.Errorf("got %d conflicts of the last record, %v", len(all), err)
	}
}
