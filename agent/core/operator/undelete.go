package operator

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file brings back deleted records. A delete only sets the lifecycle register, so the pact has the record's values until the
// record expires; see erasure.Expire.

// maxUndeleteDepth limits the chain of references along which one undelete brings back further records.
const maxUndeleteDepth = 32

// Undelete brings back the deleted shared record id, whose type is p.Record. Every system that may create records gets it again
// from the pact's values: the systems of this agent, including the one where it was deleted, and those of the partners. The
// deleted records that it refers to come back too, and are created first.
//
// The result has the new lifecycle op, or AlreadyDone if the record is live. It has a refusal if the record is unknown or erased,
// or if another record has its primary key now. The caller must not call Undelete before the pact's first handshake.
func Undelete(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (effect.CommandResult, error) {
	return undelete(t, p, id, nil)
}

// undelete is Undelete. referrers is the chain of records that has led to id.
func undelete(t *txn.Txn, p *pact.Pact, id crdt.RecordID, referrers []crdt.RecordID) (none effect.CommandResult, err error) {
	systems, key := t.SystemsFor(p.Name, p.Record), plan.RegisterKey(p, id, crdt.FieldLifecycle)
	erased, err := txn.IsErased(t, key)
	if err != nil {
		return none, err
	}
	life, err := t.Life(p, id)
	switch {
	case err != nil:
		return none, err
	case erased:
		return effect.Refuse(effect.RefusedDeleted, "the record was erased, so Entente no longer has its values"), nil
	case life.IsZero() || len(systems) == 0:
		return effect.Refuse(effect.RefusedNoRecord, "Entente does not sync this record"), nil
	case !plan.IsDeleted(&life):
		return effect.CommandResult{AlreadyDone: true, Op: life.Op.ID()}, nil
	}
	if taken, err := links.IsKeyOwned(t, p, id); err != nil {
		return none, err
	} else if taken {
		return effect.Refuse(effect.RefusedAlreadyLinked, "another row has the primary key of the deleted row now"), nil
	}
	// The ops of the targets go first, so that a partner does not try to create the record without them.
	if err := undeleteTargets(t, systems[0], id, referrers); err != nil {
		return none, err
	}
	seen, err := t.ShadowVersionOf(&life)
	if err != nil {
		return none, err
	}
	live, ok, err := record.EmitOp(t, systems[0], &plan.Op{
		Key: key, Value: crdt.Lifecycle{}.Value(), When: plan.EditTime{Class: crdt.EvidenceCommit}, Base: seen.Base(), Above: life.Op.Stamp,
	})
	if err != nil {
		return none, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the delete has the highest possible stamp and cannot be replaced"), nil
	}
	for _, system := range systems {
		if err := pipeline.Run(t, system, id, func(p *plan.FieldPlanner) { lifecycle.Recreate(p.Planner) }); err != nil {
			return none, err
		}
	}
	return effect.CommandResult{Op: live.ID}, nil
}

// undeleteTargets brings back the deleted records that the shared record id refers to in a system. A target that cannot come back
// is left to the create, which waits for it in the inbox. referrers is as for undelete.
func undeleteTargets(t *txn.Txn, system string, id crdt.RecordID, referrers []crdt.RecordID) error {
	if referrers = append(slices.Clip(referrers), id); len(referrers) > maxUndeleteDepth {
		return nil
	}
	rows, err := links.KeyTargets(t, system, id)
	if err != nil {
		return err
	}
	records, err := refs.SharedTargets(t, system, id)
	if err != nil {
		return err
	}
	for _, target := range append(rows, records...) {
		if slices.Contains(referrers, target.ID()) { // a cycle
			continue
		}
		if _, err := undelete(t, t.PactOf(target.System), target.ID(), referrers); err != nil {
			return err
		}
	}
	return nil
}
