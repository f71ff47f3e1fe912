package refs

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file makes a new record wait for the records that it refers to. For example, an order is shared and created after its
// customer. [UnsharedTargets] finds the target that a local record waits for before it is shared. [MissingTarget] finds the target
// that a shared record waits for before it is created.
//
// A record type precedes another type if its records can always be created first, because no chain of references leads back. A
// reference is ordered if it is required, or if its target's type precedes the referrer's type. A reference is essential if it
// is required, or is part of an item in a list.
//
// A target is underway while it is about to be linked, and has stalled when that is no longer so. A record's parent is, for
// example, the epic of a story.

const (
	// maxCycleLength limits the search for a cycle of required references.
	maxCycleLength = 100
)

// isUnderway reports whether the agent is about to link a record without anybody's help. That is so if the record is queued and
// its last read has not reported it missing, has an open write, or has a quiet hold for a reference or for a refused create.
func isUnderway(t *txn.Txn, p plan.Place) (bool, error) {
	state, queued, err := waits.LoadWork(t, p.System, p.Item)
	if err != nil || queued && !state.Missing {
		return true, err
	}
	if p.IsShared() {
		if in, err := intents.Load(t, p.System, p.ID()); err != nil || in != nil {
			return true, err
		}
	}
	h, _, err := waits.LoadHold(t, p.System, holdID(t, p), "")
	return (h.Code == model.CodeRefWaiting || h.IsRefusedCreate()) && h.Quiet, err
}

// firstMissingTarget returns the first dependency that keeps a shared record from being created, or nil. It checks the ordered
// references first, and then the parent. A target that is no longer shared counts only if the reference is essential. The
// target of the result is zero if a required reference has no value.
func firstMissingTarget(t *txn.Txn, referrer plan.Place) (*dependency, error) {
	p, sys := t.PactOf(referrer.System), t.Config.Systems[referrer.System]
	for _, r := range plan.MappedRefs(&t.Env, p, referrer.System) {
		if !sys.Binding.Receives(r.Field.Name) || !plan.IsOrdered(p, r.Ref) {
			continue
		}
		ids, err := sharedTargets(t, p, referrer.ID(), r)
		if err != nil {
			return nil, err
		}
		if len(ids) == 0 && r.Field.Required && r.Field.Type == pact.TypeRef {
			return &dependency{MappedRef: r}, nil
		}
		system := plan.TargetSystem(&t.Env, p, referrer.System, r.Ref)
		for _, id := range ids {
			id, key, err := localKeyOf(t, system, id)
			if err != nil {
				return nil, err
			}
			unshared, err := isUnshared(t, system, id)
			if err != nil {
				return nil, err
			}
			// The target exists here, and is neither out of scope nor restricted.
			if key != "" && !unshared {
				continue
			}
			gone, err := isNoLongerShared(t, plan.SharedPlace(system, id))
			if err != nil {
				return nil, err
			}
			if !gone || r.IsEssential() {
				return &dependency{r, plan.SharedPlace(system, id)}, nil
			}
		}
	}
	return uncreatedParent(t, referrer)
}

// SharedTargets returns the records that the shared record id depends on: the targets of its references, other than those in sets.
func SharedTargets(t *txn.Txn, system string, id crdt.RecordID) (all []plan.Place, err error) {
	p := t.PactOf(system)
	for _, r := range plan.MappedRefs(&t.Env, p, system) {
		target := plan.TargetSystem(&t.Env, p, system, r.Ref)
		if r.Ref.Type == pact.TypeRefSet || t.PactOf(target) == nil {
			continue
		}
		ids, err := sharedTargets(t, p, id, r)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			all = append(all, plan.SharedPlace(target, id))
		}
	}
	return all, nil
}

// sharedTargets returns the records that the reference r of a shared record points to.
func sharedTargets(t *txn.Txn, p *pact.Pact, id crdt.RecordID, r plan.MappedRef) (ids []crdt.RecordID, err error) {
	key := plan.RegisterKey(p, id, r.Field.Name)
	registers := make([]crdt.Register, 1)
	if r.Field.Type.IsSet() {
		registers, err = t.PartRegisters(key)
	} else {
		registers[0], err = t.DesiredRegister(key)
	}
	for i := range registers {
		if v, ok := txn.ReadableValue(t, p, &registers[i]); ok && p.FieldOf(registers[i].Op.Key) == r.Field.Name {
			for _, ref := range r.ValuesIn(v) {
				ids = append(ids, plan.RecordIDOf(ref))
			}
		}
	}
	return ids, err
}

// Contains reports whether v, the value of a register of field, refers to the record id.
func Contains(field *pact.Field, v value.Value, id crdt.RecordID) bool {
	return slices.ContainsFunc(field.Refs(), func(ref *pact.Field) bool {
		return slices.ContainsFunc(plan.MappedRef{Field: field, Ref: ref}.ValuesIn(v), func(v value.Value) bool { return plan.RecordIDOf(v) == id })
	})
}

func lifecycleOf(t *txn.Txn, p plan.Place) (crdt.Register, error) {
	return t.Life(t.PactOf(p.System), p.ID())
}

// isDeleted reports whether a shared record is deleted in the pact.
func isDeleted(t *txn.Txn, p plan.Place) (bool, error) {
	life, err := lifecycleOf(t, p)
	return plan.IsValidDelete(&life), err
}

// isLeftOut reports whether a shared record is not in a system because the system's binding does not accept the record, or
// because the record belongs in another project of that binding.
func isLeftOut(t *txn.Txn, p plan.Place) (bool, error) {
	if t.Config.Systems[p.System].Intake == nil {
		return false, nil
	}
	if sh, err := t.LoadShadow(p.System, p.ID()); err != nil || sh != nil {
		return false, err
	}
	if life, err := lifecycleOf(t, p); err != nil || life.IsZero() {
		return false, err
	}
	placement, err := record.Place(t, p.System, p.ID())
	return placement.IsLeftOut(), err
}

// isNoLongerShared reports whether a shared record is unavailable as a target in p's system. That is so if the record is
// deleted in the pact, if the system that it came from or this system has stopped sharing it, or if this system leaves it out.
func isNoLongerShared(t *txn.Txn, p plan.Place) (bool, error) {
	if unshared, err := isUnshared(t, p.System, p.ID()); err != nil || unshared {
		return unshared, err
	}
	if leftOut, err := isLeftOut(t, p); err != nil || leftOut {
		return leftOut, err
	}
	end, err := txn.SharingEnd(t, plan.RegisterKey(t.PactOf(p.System), p.ID(), ""), p.System)
	return end != nil, err
}

// whyStalled returns why the target of the shared record referrer is not about to be created, as the end of a sentence. It
// returns "" if the target is about to be created.
func whyStalled(t *txn.Txn, referrer, target plan.Place) (string, error) {
	if cyclic, err := leadsTo(t, target, referrer); err != nil || cyclic {
		return "needs this record first; change a reference of this cycle, or create one of the records by hand and link it", err
	}
	if underway, err := isUnderway(t, target); err != nil || underway {
		return "", err
	}
	if ambiguity, err := whyAmbiguous(t, target); err != nil || ambiguity != "" {
		return ambiguity, err
	}
	if deleted, err := isDeleted(t, target); err != nil || deleted {
		return "was deleted", err
	}
	if leftOut, err := isLeftOut(t, target); err != nil || leftOut {
		return "is not accepted in system " + target.System + ", or belongs in another project", err
	}
	if ended, err := isNoLongerShared(t, target); err != nil || ended {
		return "is no longer shared", err
	}
	if life, err := lifecycleOf(t, target); err != nil || life.IsZero() {
		return "has not been shared", err
	}
	if t.Config.Systems[target.System].LinkOnly {
		return "has no record with the same natural key in system " + target.System + "; its rules create none", nil
	}
	return "does not exist in system " + target.System + "; its timeline shows why", nil
}

// leadsTo reports whether the create of from waits, directly or through other records, for the create of goal.
func leadsTo(t *txn.Txn, from, goal plan.Place) (bool, error) {
	// No chain of references leads back from a preceding type.
	if t.PactOf(goal.System).Precedes(t.PactOf(from.System).Record) {
		return false, nil
	}
	for range maxCycleLength {
		if from == goal {
			return true, nil
		}
		d, err := firstMissingTarget(t, from)
		if err != nil || d == nil || d.target == (plan.Place{}) {
			return false, err
		}
		from = d.target
	}
	return false, nil
}

// A dependency is a reference whose target is not linked.
type dependency struct {
	plan.MappedRef
	target plan.Place
}

// UnsharedTargets returns the records that the unlinked record in rc refers to, and that are not shared yet. It considers only
// the record's parent and the targets of preceding types.
//
// first is the first of those targets that the record has to wait for, or nil. The record waits for a target that is about to
// be shared, and for any target of an essential reference.
func UnsharedTargets(t *txn.Txn, rc *plan.Context) (unshared []plan.Place, first *plan.Dependency, err error) {
	b := rc.Sys.Binding
	for _, r := range plan.MappedRefs(&t.Env, rc.Pact, rc.System) {
		isParent := plan.IsParent(rc.Pact, r.Ref)
		if !b.Sends(r.Field.Name) || !isParent && !rc.Pact.Precedes(rc.Pact.Target(r.Ref)) {
			continue
		}
		for _, at := range localTargets(t, rc.System, r, rc.Rec.Fields) {
			target, err := Resolve(t, at, plan.LocalPlace(rc.System, rc.Rec.Key))
			if err != nil {
				return nil, nil, err
			}
			if !target.ID.IsZero() {
				continue
			}
			if isParent {
				if target.Underway, err = isParentUnderway(t, at, plan.LocalPlace(rc.System, rc.Rec.Key)); err != nil {
					return nil, nil, err
				}
			}
			mustWait := target.Underway || r.IsEssential()
			// Every unshared target is listed, but only the first target that must be awaited is described.
			if unshared = append(unshared, at); first != nil || !mustWait {
				continue
			}
			first = &plan.Dependency{Field: r.Field.Name, Reason: at.Describe(rc.Pact.Target(r.Ref)) + ", which ", Underway: target.Underway}
			if target.Underway {
				first.Reason, first.Until = first.Reason+"is shared first", []wait.Until{at.Until(wait.Stalled)}
			} else {
				first.Reason += cmp.Or(target.Ambiguity, "is not shared; it may be missing, wait in the inbox, or not meet the condition for sharing")
			}
		}
	}
	return unshared, first, nil
}

// MissingTarget returns the first reference that keeps a shared record from being created, or nil. A reference whose target
// does not exist here delays the create in three cases: the reference is required, the target's type precedes the record's
// type, or the target is a parent that is about to be created.
func MissingTarget(t *txn.Txn, system string, id crdt.RecordID) (*plan.Dependency, error) {
	referrer := plan.SharedPlace(system, id)
	d, err := firstMissingTarget(t, referrer)
	if err != nil || d == nil {
		return nil, err
	}
	missing := &plan.Dependency{Field: d.Field.Name}
	if d.target == (plan.Place{}) {
		return missing, nil
	}
	reason, err := whyStalled(t, referrer, d.target)
	// The parent is not about to be created, and a child can do without its parent.
	if reason != "" && plan.IsParent(t.PactOf(system), d.Ref) {
		return nil, err
	}
	missing.Reason = d.target.Describe(t.PactOf(system).Target(d.Ref)) + ", which " + cmp.Or(reason, "is created first")
	// The record waits until the target is linked. If the target is underway, the record is also woken when the target stalls,
	// so that its hold can then give the reason.
	if missing.Until, missing.Underway = []wait.Until{d.target.Until(wait.Linked)}, reason == ""; missing.Underway {
		missing.Until = append(missing.Until, d.target.Until(wait.Stalled))
	}
	return missing, err
}
