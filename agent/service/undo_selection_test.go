package service

import (
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// The stamp of an opt-in is far older than its edit.
func TestOptInIsSelectedByItsTimeInTheJournal(t *testing.T) {
	p := &pact.Pact{Name: "crm", Record: "contact", Fields: []pact.Field{{Name: "consent", Type: pact.TypeConsent}}}
	op := crdt.Op{
		Key: crdt.Key{Pact: "crm", Type: "contact", Record: crdt.RecordID{1}, Field: "consent"}, Stamp: 1,
		Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: 1,
	}
	for since, want := range map[int64]bool{4000: true, 6000: false} {
		sel := &selection{req: &adminv1.UndoEditsRequest{}, pact: p, sinceMillis: since, untilMillis: 9000, journaled: map[crdt.OpID]int64{}}
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if err := journal.Add(tx, "crm", op.Key.Record, 5000, []journal.Line{{Kind: journal.Received, Field: "consent", Op: op.ID()}}); err != nil {
				return err
			}
			return sel.dateConsent(tx, op.Key)
		})
		if got := sel.matches(&op, nil); err != nil || got != want {
			t.Errorf("since %d: matches = %t, %v; want %t", since, got, err, want)
		}
	}
}
