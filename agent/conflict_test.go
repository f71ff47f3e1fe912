package agent

import (
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	sandbox "github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

func TestOrderIsUncertainWhereSpansOverlap(t *testing.T) {
	const milli = crdt.Stamp(1 << 16)
	exact := crdt.Evidence{Class: crdt.EvidenceHistory}
	within := func(millis uint32) crdt.Evidence {
		return crdt.Evidence{Class: crdt.EvidenceCommit, UncertaintyMillis: millis}
	}
	for name, tc := range map[string]struct {
		lost, won crdt.Evidence // the winner is stamped 100 ms later
		want      bool
	}{
		"both exact":       {exact, exact, false},
		"just apart":       {exact, within(99), false},
		"touching":         {exact, within(100), true},
		"a vague loser":    {within(500), exact, false},
		"found by looking": {exact, crdt.Evidence{Class: crdt.EvidencePoll}, true},
	} {
		key, by := crdt.Key{Pact: "p", Field: "title"}, crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
		winner := crdt.Register{Op: crdt.Op{Key: key, Author: by, Seq: 2, Stamp: 1100 * milli, Evidence: tc.won}}
		lost := crdt.NewConflict(&crdt.Register{Op: crdt.Op{Key: key, Stamp: 1000 * milli, Evidence: tc.lost}}, &winner)
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if got, err := orderUncertain(tx, &conflicts.Conflict{Conflict: lost, Current: winner}); err != nil || got != tc.want {
				t.Errorf("%s: %v, %v", name, got, err)
			}
			if err := journal.Add(tx, key.Pact, key.Record, 1, []journal.Line{{Kind: journal.Edited, Op: winner.Op.ID(), Evidence: tc.won}}); err != nil {
				return err
			}
			got, err := orderUncertain(tx, &conflicts.Conflict{Conflict: lost})
			if got != tc.want {
				t.Errorf("%s, after the winner was replaced: %v", name, got)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// The conflicts of a record are found however many the pact has before them.
func TestConflictsOfARecordBehindTheList(t *testing.T) {
	a, stop := start(t, configure(t, &hub{}, sandbox.New(sandbox.Config{Name: "desk"})))
	defer stop()
	var last crdt.RecordID
	err := a.store.Update(func(tx store.Tx) error {
		for i := range conflicts.ListMax + 1 {
			last = crdt.RecordID{1, byte(i >> 8), byte(i)}
			loser := crdt.Register{Op: crdttest.Op(crdt.StampOf(1000, 0), "globex", 1, "printer")}
			loser.Op.Key = crdt.Key{Pact: "tickets", Type: "ticket", Record: last, Field: "title"}
			winner := loser
			winner.Op.Seq, winner.Op.Stamp = 2, crdt.StampOf(2000, 0)
			lost := crdt.NewConflict(&loser, &winner)
			if _, err := inbox.Put(tx, new(crdt.NewRegister(lost.Op(), crdt.Position{}))); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if all, err := a.Conflicts(admin.ConflictsAsked{}); err != nil || len(all) != admin.ListMax || holds.ListMax != admin.ListMax {
		t.Errorf("%d of the pact, %v", len(all), err)
	}
	if all, err := a.Conflicts(admin.ConflictsAsked{Record: last.String()}); err != nil || len(all) != 1 {
		t.Errorf("%d of the last record, %v", len(all), err)
	}
}
