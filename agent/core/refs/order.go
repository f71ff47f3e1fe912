package refs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// valueGrace is how long a required reference may lack a value before its hold alerts. The site
	// that shared the record sends the value once it has shared the target.
	valueGrace = 30 * time.Second
	// maxCycleLength limits the search for a cycle of required references.
	maxCycleLength = 100
)

// A dependency is a reference whose target is not linked.
type dependency struct {
	mappedRef
	target place
}

// isEssential reports whether the record is unusable without the target. One reference in an item
// would hold all items.
func (r mappedRef) isEssential() bool { return r.ref.Required || r.ref != r.field }

// isOrdered reports whether the target of a reference of p.Record is created before the referring
// record, and deleted after it.
func isOrdered(p *pact.Pact, ref *pact.Field) bool { return ref.Required || p.Precedes(p.Target(ref)) }

// isUnderway reports whether the agent is about to link a record without anybody's help.
func isUnderway(t *txn.Txn, p place) (bool, error) {
	state, queued, err := waits.LoadWork(t, p.system, p.item)
	if err != nil || queued && !state.Missing {
		return true, err
	}
	if p.isShared() {
		if in, err := intents.Load(t, p.system, p.id()); err != nil || in != nil {
			return true, err
		}
	}
	h, _, err := waits.LoadHold(t, p.system, p.holdID(t), "")
	return (h.Code == model.CodeRefWaiting || h.IsRefusedCreate()) && h.Quiet, err
}

// DeferSharing reports whether the unlinked local record in rc must not be shared yet, because it
// refers to an unshared record of a type that precedes its own. It then opens a hold, which is quiet
// while the agent reads that record. A target that turns out not to be shared holds the record only
// if the reference is required or part of an item.
func DeferSharing(t *txn.Txn, rc *record.Context) (bool, error) {
	if t.IsPreview() { // a preview has only this record
		return false, nil
	}
	referrer := localPlace(rc.System, rc.Rec.Key)
	missing, err := unsharedTargets(t, rc, referrer)
	if err != nil {
		return false, err
	}
	h := model.Hold{System: rc.System, Record: referrer.holdID(t), Key: rc.Rec.Key, Number: rc.Rec.Number, Code: model.CodeRefWaiting, Outgoing: true}
	for _, d := range missing {
		underway, err := isUnderway(t, d.target)
		if err != nil {
			return false, err
		}
		ambiguity, err := whyAmbiguous(t, d.target)
		if err != nil {
			return false, err
		}
		subject := fmt.Sprintf("not shared yet: field %s refers to %s, which ", d.field.Name, d.target.describe(rc.Pact.Target(d.ref)))
		switch {
		case underway:
			h.Quiet, h.Message = true, subject+"is shared first"
			return true, holdUntilStalled(t, h, d.target, referrer)
		case d.isEssential():
			h.Message = subject + cmp.Or(ambiguity, "is not shared; it may be missing, held, or outside the binding's match")
			return true, waits.OpenHold(t, h)
		}
	}
	return false, nil
}

// unsharedTargets returns the unshared targets of preceding types that a local record refers to, and
// requests a read of each.
func unsharedTargets(t *txn.Txn, rc *record.Context, referrer place) (missing []dependency, err error) {
	b := rc.Sys.Binding
	for _, r := range mappedRefs(t, rc.Pact, rc.System) {
		observed, complete := model.TupleOf(rc.Rec.Fields, b.Locals(r.field.Name))
		if !complete || !b.Sends(r.field.Name) || !rc.Pact.Precedes(rc.Pact.Target(r.ref)) {
			continue
		}
		v, problem := b.Get(r.field.Name, observed)
		if problem != nil {
			continue // the field is held
		}
		system := targetSystem(t, rc.Pact, rc.System, r.ref)
		for _, key := range r.valuesIn(v) {
			id, err := resolveKey(t, system, connectors.Key(key.AsText()), referrer)
			if err != nil {
				return nil, err
			}
			if id.IsZero() {
				missing = append(missing, dependency{r, localPlace(system, connectors.Key(key.AsText()))})
			}
		}
	}
	return missing, nil
}

func holdUntilStalled(t *txn.Txn, h model.Hold, target, referrer place) error {
	if _, err := addPending(t, target, wait.Stalled, referrer); err != nil {
		return err
	}
	return waits.OpenHold(t, h)
}

// DeferCreate reports whether the shared record id must not be created yet, because the target of a
// reference does not exist here, and the reference is required or the target's type precedes its own.
// It then opens a hold, which is quiet while the agent creates the target. life is the version of the
// record's lifecycle register.
func DeferCreate(t *txn.Txn, rc *record.Context, id crdt.RecordID, life crdt.OpID) (bool, error) {
	referrer := sharedPlace(rc.System, id)
	d, err := firstMissingTarget(t, referrer)
	if err != nil {
		return false, err
	}
	if d == nil {
		return false, waits.CloseHoldWithCode(t, rc.System, id, model.CodeRefWaiting)
	}
	h := model.Hold{System: rc.System, Record: id, Code: model.CodeRefWaiting, Version: life}
	if d.target == (place{}) {
		return true, awaitValue(t, h, d.field.Name)
	}
	if _, err := addPending(t, d.target, wait.Linked, referrer); err != nil {
		return true, err
	}
	reason, err := whyStalled(t, referrer, d.target)
	if err != nil {
		return true, err
	}
	subject := fmt.Sprintf("not created yet: field %s refers to %s, which ", d.field.Name, d.target.describe(rc.Pact.Target(d.ref)))
	if reason != "" {
		h.Message = subject + reason
		return true, waits.OpenHold(t, h)
	}
	h.Quiet, h.Message = true, subject+"is created first"
	return true, holdUntilStalled(t, h, d.target, referrer)
}

// awaitValue opens the hold h of a record whose required reference f has no value.
func awaitValue(t *txn.Txn, h model.Hold, f crdt.Field) error {
	old, _, err := waits.LoadHold(t, h.System, h.Record, "")
	if err != nil {
		return err
	}
	alertMillis := t.Now + valueGrace.Milliseconds()
	if old.Code == h.Code {
		alertMillis = old.SinceMillis + valueGrace.Milliseconds()
	}
	h.Message = fmt.Sprintf("not created yet: the required field %s has no value; the site that shared the record may not share the one that it refers to", f)
	if h.Quiet = t.Now < alertMillis; h.Quiet {
		if err := waits.EnqueueAt(t, h.System, model.RecordItem(h.Record), alertMillis); err != nil {
			return err
		}
	}
	return waits.OpenHold(t, h)
}

// firstMissingTarget returns the first dependency that keeps a shared record from being created, or
// nil. Its target is zero if a required reference has no value.
func firstMissingTarget(t *txn.Txn, referrer place) (*dependency, error) {
	p, sys := t.PactOf(referrer.system), t.Config.Systems[referrer.system]
	for _, r := range mappedRefs(t, p, referrer.system) {
		if !sys.Binding.Receives(r.field.Name) || !isOrdered(p, r.ref) {
			continue
		}
		ids, err := sharedTargets(t, p, referrer.id(), r)
		if err != nil {
			return nil, err
		}
		if len(ids) == 0 && r.field.Required && r.field.Type == pact.TypeRef {
			return &dependency{mappedRef: r}, nil
		}
		system := targetSystem(t, p, referrer.system, r.ref)
		for _, id := range ids {
			id, key, err := localKeyOf(t, system, id)
			if err != nil {
				return nil, err
			}
			unshared, err := isUnshared(t, system, id)
			if err != nil {
				return nil, err
			}
			if key != "" && !unshared {
				continue
			}
			gone, err := isNoLongerShared(t, sharedPlace(system, id))
			if err != nil {
				return nil, err
			}
			if !gone || r.isEssential() {
				return &dependency{r, sharedPlace(system, id)}, nil
			}
		}
	}
	return nil, nil
}

// sharedTargets returns the records that the reference r of a shared record points to.
func sharedTargets(t *txn.Txn, p *pact.Pact, id crdt.RecordID, r mappedRef) (ids []crdt.RecordID, err error) {
	key := record.Key(p, id, r.field.Name)
	registers := make([]crdt.Register, 1)
	if r.field.Type.IsSet() {
		registers, err = t.PartRegisters(key)
	} else {
		registers[0], err = t.DesiredRegister(key)
	}
	for i := range registers {
		if v, ok := txn.ReadableValue(t, p, &registers[i]); ok && p.FieldOf(registers[i].Op.Key) == r.field.Name {
			for _, ref := range r.valuesIn(v) {
				ids = append(ids, recordIDOf(ref))
			}
		}
	}
	return ids, err
}

// valuesIn returns the references r in v, a value of its field or one element of a set.
func (r mappedRef) valuesIn(v value.Value) (refs []value.Value) {
	if v.Kind() != value.KindList {
		refs = append(refs, v)
	} else {
		for i := range v.Len() {
			ref := v.At(i)
			if r.ref != r.field {
				ref, _ = ref.Get(string(r.ref.Name))
			}
			refs = append(refs, ref)
		}
	}
	return slices.DeleteFunc(refs, value.Value.IsNull)
}

// Contains reports whether v, the value of a register of field, refers to the record id.
func Contains(field *pact.Field, v value.Value, id crdt.RecordID) bool {
	return slices.ContainsFunc(field.Refs(), func(ref *pact.Field) bool {
		return slices.ContainsFunc(mappedRef{field, ref}.valuesIn(v), func(v value.Value) bool { return recordIDOf(v) == id })
	})
}

func lifecycleOf(t *txn.Txn, p place) (crdt.Register, error) {
	return t.DesiredRegister(record.Key(t.PactOf(p.system), p.id(), crdt.FieldLifecycle))
}

// isDeleted reports whether a shared record is deleted in the pact.
func isDeleted(t *txn.Txn, p place) (bool, error) {
	life, err := lifecycleOf(t, p)
	l, invalid := crdt.DecodeLifecycle(life.Op.Value)
	return invalid == nil && l.Deleted, err
}

// isLeftOut reports whether a shared record is not in a system because its binding does not accept it, or a peer has it.
func isLeftOut(t *txn.Txn, p place) (bool, error) {
	if t.Config.Systems[p.system].Intake == nil {
		return false, nil
	}
	if sh, err := t.LoadShadow(p.system, p.id()); err != nil || sh != nil {
		return false, err
	}
	if life, err := lifecycleOf(t, p); err != nil || life.IsZero() {
		return false, err
	}
	placement, err := record.Place(t, p.system, p.id())
	return placement.IsLeftOut(), err
}

// isNoLongerShared reports whether a record is deleted in the pact, its origin or this system has
// stopped sharing it, or this system leaves it out.
func isNoLongerShared(t *txn.Txn, p place) (bool, error) {
	if unshared, err := isUnshared(t, p.system, p.id()); err != nil || unshared {
		return unshared, err
	}
	if leftOut, err := isLeftOut(t, p); err != nil || leftOut {
		return leftOut, err
	}
	end, err := txn.SharingEnd(t, record.Key(t.PactOf(p.system), p.id(), ""), p.system)
	return end != nil, err
}

// whyStalled returns why the target of a shared record is not about to be created, as the end of a
// sentence, or "" if it is.
func whyStalled(t *txn.Txn, referrer, target place) (string, error) {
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
		return "is not accepted in system " + target.system + ", or belongs in another project", err
	}
	if ended, err := isNoLongerShared(t, target); err != nil || ended {
		return "is no longer shared", err
	}
	if life, err := lifecycleOf(t, target); err != nil || life.IsZero() {
		return "has not been shared", err
	}
	if t.Config.Systems[target.system].LinkOnly {
		return "has no record with the same natural key in system " + target.system + "; its binding creates none", nil
	}
	return "does not exist in system " + target.system + "; entente record trace shows why", nil
}

// leadsTo reports whether the create of from waits for that of goal.
func leadsTo(t *txn.Txn, from, goal place) (bool, error) {
	if t.PactOf(goal.system).Precedes(t.PactOf(from.system).Record) {
		return false, nil
	}
	for range maxCycleLength {
		if from == goal {
			return true, nil
		}
		d, err := firstMissingTarget(t, from)
		if err != nil || d == nil || d.target == (place{}) {
			return false, err
		}
		from = d.target
	}
	return false, nil
}

// CloseHolds closes the holds that a deleted record has because of its references.
func CloseHolds(t *txn.Txn, system string, id crdt.RecordID) error {
	all, err := waits.HoldsOfRecord(t.Tx, system, id)
	if err != nil {
		return err
	}
	for _, h := range all {
		if h.Code == model.CodeReferenced {
			if err := withdrawUniqueValues(t, system, id); err != nil {
				return err
			}
		}
		field, _ := t.PactOf(system).Field(h.PactField())
		if h.Code == model.CodeRefWaiting || h.Code == model.CodeReferenced || field != nil && len(field.Dependencies()) > 0 && (h.Code == model.CodeRefUnresolved || h.IsUnapplied() || h.IsRefusal()) {
			if err := waits.CloseHold(t, system, id, h.Field); err != nil {
				return err
			}
		}
	}
	return nil
}
