package service

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
)

func TestOrderIsUncertainWhenEditTimesOverlap(t *testing.T) {
	const milli = crdt.Stamp(1 << 16)
	exact := crdt.Evidence{Class: crdt.EvidenceHistory}
	within := func(millis uint32) crdt.Evidence {
		return crdt.Evidence{Class: crdt.EvidenceCommit, UncertaintyMillis: millis}
	}
	for name, tc := range map[string]struct {
		loser, winner crdt.Evidence // the winner is stamped 100 ms later
		want          bool
	}{
		"both exact":      {exact, exact, false},
		"1 ms apart":      {exact, within(99), false},
		"touching":        {exact, within(100), true},
		"uncertain loser": {within(500), exact, false},
		"found by a poll": {exact, crdt.Evidence{Class: crdt.EvidencePoll}, true},
	} {
		key, author := crdt.Key{Pact: "p", Field: "title"}, crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
		winner := crdt.Register{Op: crdt.Op{Key: key, Author: author, Seq: 2, Stamp: 1100 * milli, Evidence: tc.winner}}
		conflict := crdt.NewConflict(&crdt.Register{Op: crdt.Op{Key: key, Stamp: 1000 * milli, Evidence: tc.loser}}, &winner)
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if got, err := orderUncertain(tx, &fields.Conflict{Conflict: conflict, Current: winner}); err != nil || got != tc.want {
				t.Errorf("%s: %v, %v", name, got, err)
			}
			if err := journal.Add(tx, key.Pact, key.Record, 1, []journal.Line{{Kind: journal.Edited, Op: winner.Op.ID(), Evidence: tc.winner}}); err != nil {
				return err
			}
			got, err := orderUncertain(tx, &fields.Conflict{Conflict: conflict})
			if got != tc.want {
				t.Errorf("%s, after the winner was overwritten: %v", name, got)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestDeleteIsTheCurrentVersionOfItsFields(t *testing.T) {
	key, author := crdt.Key{Pact: "p", Type: "t", Field: "title"}, crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
	edit := crdt.NewRegister(crdt.Op{Key: key, Author: author, Seq: 1, Stamp: 1}, crdt.Position{})
	for deleted, want := range map[bool]crdt.Field{true: crdt.FieldLifecycle, false: key.Field} {
		life := crdt.NewRegister(crdt.Op{
			Key: key.Sibling(crdt.FieldLifecycle), Author: author, Seq: 2, Stamp: 2, Value: crdt.Lifecycle{Deleted: deleted}.Envelope(),
		}, crdt.Position{Epoch: 1, Offset: 2})
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if _, err := localfeed.Put(tx, &life); err != nil {
				return err
			}
			c := fields.Conflict{Conflict: crdt.NewConflict(&edit, &life), Current: edit}
			got, err := c.ShownOp(tx)
			if err == nil && got.Key.Field != want {
				t.Errorf("deleted %t: the current version is that of %s", deleted, got.Key.Field)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
