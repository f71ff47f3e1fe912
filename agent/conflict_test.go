package agent

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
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
			if _, err := localfeed.Put(tx, new(crdt.NewRegister(conflict.Op(), crdt.Position{}))); err != nil {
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
	items, err := a.FindItems(t.Context(), admin.CodeConflictsOpen, false)
	if err != nil || len(items) != 1 || items[0].Field.Name != "title" || items[0].Changes != total || items[0].Since.AsTime().UnixMilli() != 2000 {
		t.Fatalf("items = %v, %v", items, err)
	}
	if status, err := a.Status(t.Context()); err != nil || !problem.NeedsAction(status.Problems) || status.Problems[0].Count != total {
		t.Errorf("the inbox needs a person, but the problems are %v, %v", status.GetProblems(), err)
	}
	a.wantMetrics(`entente_agent_inbox_items{kind="conflict",pact="tickets"} 1`)
	seen := map[string]bool{}
	for req, more := (&adminv1.GetInboxItemRequest{Id: all[0].Item, PageSize: adminrpc.MaxPageSize}), true; more; more = req.PageToken != "" {
		page, err := a.GetInboxItem(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range page.Records {
			seen[r.Id] = true
		}
		req.PageToken = page.NextPageToken
	}
	if len(seen) != total {
		t.Errorf("the item has %d records, want %d", len(seen), total)
	}
	if all, err := a.Conflicts(t.Context(), &adminv1.ListConflictsRequest{Record: last.String()}); err != nil || len(all) != 1 {
		t.Errorf("got %d conflicts of the last record, %v", len(all), err)
	}
}
