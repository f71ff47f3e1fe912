package operator

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file brings back deleted records. A delete only sets the lifecycle register, so the pact has the record's values until the
// record expires; see erasure.Expire.

// maxUndeleteDepth limits the chain of references along which one undelete brings back further records.
const maxUndeleteDepth = 32

// maxCascadeDepth limits the chain of foreign keys along which a rejection takes back a cascade.
const maxCascadeDepth = 4

// cascadeLead is how much sooner the agent may send the deletes of a cascade than it reads the deletes of their parents.
const cascadeLead = time.Minute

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
	if owner, err := links.KeyOwner(t, p, id); err != nil {
		return none, err
	} else if !owner.IsZero() {
		return effect.Refuse(effect.RefusedKeyTaken, "another row has the primary key of the deleted row now"), nil
	}
	subscriptions, err := findSubscriptions(t, p, id)
	if err != nil {
		return none, err
	}
	if slices.ContainsFunc(subscriptions, func(r crdt.Register) bool { f, _ := p.FieldForKey(r.Op.Key); return !f.MayWrite(t.Config.Site) }) {
		return effect.Refuse(effect.RefusedUnsubscribed, "the record would subscribe a person again, and only the partner may change that consent"), nil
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
		Restores: true,
	})
	if err != nil {
		return none, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the delete has the highest possible stamp and cannot be replaced"), nil
	}
	return effect.CommandResult{Op: live.ID}, recreate(t, systems, &life.Op, subscriptions)
}

// recreate has the systems create a record again whose delete was undone. It first empties the record's subscriptions, so that the
// new copies subscribe nobody.
func recreate(t *txn.Txn, systems []string, deleteOp *crdt.Op, subscriptions []crdt.Register) error {
	for i := range subscriptions {
		empty := &plan.Op{Key: subscriptions[i].Op.Key, When: plan.EditTime{Class: crdt.EvidenceCommit}, Restores: true}
		if err := record.Overwrite(t, systems[0], &subscriptions[i], empty); err != nil {
			return err
		}
	}
	for _, system := range systems {
		if err := keepSentColumns(t, system, deleteOp); err != nil {
			return err
		}
		if err := pipeline.Run(t, system, deleteOp.Key.Record, func(p *plan.FieldPlanner) { lifecycle.Recreate(p.Planner) }); err != nil {
			return err
		}
	}
	return nil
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

// undeleteParents brings back the deleted rows that a row refers to, because the row's held delete h was rejected. The deletes of
// those rows have passed, as when a cascade began in a small table.
func undeleteParents(t *txn.Txn, h *model.Hold) error {
	p := t.PactOf(h.System)
	if p == nil || !t.Config.Systems[h.System].Capabilities.Table {
		return nil
	}
	if life, err := t.Life(p, h.Record); err != nil || life.IsZero() || plan.IsDeleted(&life) {
		return err
	}
	return undeleteTargets(t, h.System, h.Record, nil)
}

// undeleteSent brings back one batch of the rows whose deletes a table had sent before it asked. n is their number. more is true if
// another call must follow.
func undeleteSent(t *txn.Txn, system string) (n int, more bool, err error) {
	since, err := waits.AskedSince(t, system)
	if err != nil || since == 0 || t.PactOf(system) == nil {
		return 0, false, err
	}
	if more, err := undeleteChildren(t, system, since); err != nil || more {
		return 0, more, err
	}
	ids, err := waits.TakeSentDeletes(t, system, since, resolveBrakeBatch, func(crdt.RecordID) (bool, error) { return true, nil })
	if err != nil {
		return 0, false, err
	}
	n, err = undeleteOwn(t, system, ids)
	return n, len(ids) > 0, err
}

// undeleteOwn brings back those of a table's rows that this agent has deleted, and returns their number. Another row may have come
// back since its delete, and have been deleted by a partner.
func undeleteOwn(t *txn.Txn, system string, ids []crdt.RecordID) (n int, err error) {
	p := t.PactOf(system)
	for _, id := range ids {
		life, err := t.LifeID(p, id)
		if err != nil {
			return 0, err
		}
		if !t.IsOwnAuthor(life.Author) {
			continue
		}
		result, err := Undelete(t, p, id)
		if err != nil {
			return 0, err
		}
		if result.Refusal.Code == "" {
			n++
		}
	}
	return n, nil
}

// undeleteChildren brings back one batch of the rows of other tables that refer to rows which a table has lost, directly or through
// further rows, and whose deletes were sent in the same span. A cascade deletes such rows, and their own tables may be too large or
// too small to ask. more is true if another call must follow.
func undeleteChildren(t *txn.Txn, parent string, sinceMillis int64) (more bool, err error) {
	for _, system := range t.SystemsOf(t.PactOf(parent).Name) {
		if system == parent || len(t.Config.Systems[system].KeyTargets) == 0 {
			continue
		}
		// The agent may have read the deletes of the children first.
		ids, err := waits.TakeSentDeletes(t, system, sinceMillis-cascadeLead.Milliseconds(), resolveBrakeBatch, func(id crdt.RecordID) (bool, error) {
			return refersToLost(t, system, id, parent, sinceMillis, maxCascadeDepth)
		})
		if err != nil {
			return false, err
		}
		if _, err := undeleteOwn(t, system, ids); err != nil || len(ids) > 0 {
			return true, err
		}
	}
	return false, nil
}

// refersToLost reports whether a chain of at most depth foreign keys leads from the shared record id to a row that the table parent
// has lost since the given time.
func refersToLost(t *txn.Txn, system string, id crdt.RecordID, parent string, sinceMillis int64, depth int) (bool, error) {
	targets, err := links.KeyTargets(t, system, id)
	if err != nil || depth == 0 {
		return false, err
	}
	for _, target := range targets {
		var lost bool
		if target.System == parent {
			lost, err = isLost(t, parent, target.ID(), sinceMillis)
		} else {
			lost, err = refersToLost(t, target.System, target.ID(), parent, sinceMillis, depth-1)
		}
		if err != nil || lost {
			return lost, err
		}
	}
	return false, nil
}

// isLost reports whether a table has lost a row since the given time. The row's delete is then held or was sent, and may have been
// taken back already.
func isLost(t *txn.Txn, system string, id crdt.RecordID, sinceMillis int64) (bool, error) {
	h, _, err := waits.LoadHold(t, system, id, "")
	if err != nil || h.Code == model.BrakeDeleteOut.Code() {
		return err == nil, err
	}
	life, err := t.Life(t.PactOf(system), id)
	isUndeleted := life.Op.Base != crdt.Base{} && life.Op.Stamp.Millis() >= sinceMillis
	return t.IsOwnAuthor(life.Op.Author) && (plan.IsDeleted(&life) || isUndeleted), err
}
