package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file writes restorations. A restoration is an op with which an operator brings back an earlier version, by an undo or from a
// conflict. Its predecessor is that earlier version. A system then gets the local values that it had in that version, and not the
// values that its binding would choose. For example, In Progress and In Review both mean "in progress", and an issue that was In
// Review is In Review again. Each agent has those values in its journal, so this works at a partner too.

// IsRestoration reports whether op is a restoration. Such an op has no binding revision, because no binding has produced its value.
func IsRestoration(op *crdt.Op) bool {
	return op.Binding == 0 && op.Evidence.Class == crdt.EvidenceCommit
}

// KeepsLocals reports whether a restoration of f needs the old local values. It does not if the shared value determines them, as for
// most columns. A consent is never restored in this way, because that could subscribe somebody.
func KeepsLocals(e *Env, rc *Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(ruleOf(f))
	if !ok || field.Type == pact.TypeCounter || field.Type == pact.TypeConsent {
		return false
	}
	b := e.BindingOf(rc.System)
	lossy, known := b.(model.LossyBinding)
	switch {
	case !b.Receives(field.Name):
		return RestoresSent(e, rc.System, field)
	case field.Type.IsSet(), b.UsesNumberOrURL(f), known && lossy.IsUnwritable(f):
		return false
	case field.Type.IsRef(), field.IsForeignKey(): // the target may have another local key by now
		return false
	}
	return !rc.Sys.Capabilities.Table || !b.Sends(f) || known && lossy.Translates(f)
}

// RestoresSent reports whether an undo can write a field that a system only sends. The write of a set or a counter must not erase a
// concurrent edit.
func RestoresSent(e *Env, system string, field *pact.Field) bool {
	sys, f := e.Config.Systems[system], field.Name
	b, caps := sys.Binding, &sys.Capabilities
	lossy, known := b.(model.LossyBinding)
	if sys.ReadOnly || !slices.Contains(b.Fields(), f) || b.UsesNumberOrURL(f) || known && lossy.IsUnwritable(f) {
		return false
	}
	keepsEdits := caps.Conditional || slices.ContainsFunc(b.Locals(f), func(local string) bool { return slices.Contains(caps.Deltas, local) })
	switch {
	case field.Type.IsSet():
		return keepsEdits && !field.Type.IsRef()
	case field.Type == pact.TypeCounter:
		return keepsEdits || (&Context{View: View{Sys: sys}}).HasHistory(b.Locals(f))
	}
	return field.Type != pact.TypeConsent
}

// CounterReversal returns the approval with which an undo has the sum of the counter f written to the system that only sends it. The
// approval lasts until that system shows the sum.
func CounterReversal(f crdt.Field) model.Decision {
	return model.Decision{Field: f + "/undone", Kind: model.Approved}
}

func awaitsReversal(p *FieldPlanner, f crdt.Field) bool {
	return model.IsCounter(p.Pact, f) && p.Record(p.ID).Holds.Approval(CounterReversal(f).Field).Kind == model.Approved
}

// DueRestorations returns the restorations that a linked record lacks, and that need old local values. A system that does not
// receive a field gets only the restorations of its own agent.
func DueRestorations(p *FieldPlanner) (due []crdt.Op) {
	if p.Shadow.IsFollower() {
		return nil
	}
	for f := range p.Shadow.Fields.All() {
		if !isOutdated(p, f) {
			continue
		}
		if r := ownRegisters(p).Desired(f); needsOldLocals(p, f, &r.Op) {
			due = append(due, r.Op)
		}
	}
	return due
}

func needsOldLocals(p *FieldPlanner, f crdt.Field, op *crdt.Op) bool {
	return IsRestoration(op) && KeepsLocals(p.Env, p.Context, f) && (p.Sys.Binding.Receives(f) || p.IsOwnAuthor(op.Author))
}

// restoredLocals returns the local values that the restoration of f brings back, or nil if f is written as usual.
func restoredLocals(p *FieldPlanner, f crdt.Field) model.Tuple {
	kept, due := p.Restored[f]
	if !due || isDerived(p, f) {
		return nil
	}
	// An element that was never in its set has no old values.
	if _, isElement := f.ElementOf(); isElement {
		if v, ok := desiredRegister(p, f).readable(); ok && v.IsNull() {
			return model.Tuple{{Name: string(f), Value: value.Null()}}
		}
	}
	if kept == "" {
		return nil
	}
	old, sameLocals := kept.Tuple().Only(p.Locals(f))
	if !sameLocals {
		return nil
	}
	// Values that were never shared, such as a default, mean something else than the restoration. A partner cannot bring them back.
	r := desiredRegister(p, f)
	wasUnshared := !p.Sys.Binding.Sends(f) || r.Op.Base.Pred.IsZero()
	if mapsTo(p, f, old, r) || wasUnshared && p.IsOwnAuthor(r.Op.Author) {
		return old
	}
	return nil
}

// planRestoration returns the write that gives f the local values old, which stand for the restoration in r.
func planRestoration(p *FieldPlanner, f crdt.Field, observed, old model.Tuple, r *Register) (w FieldWrite, ok bool) {
	if model.EqualTuple(observed, old) {
		adoptRegister(p, f, observed, r)
		markRestoredUnshared(p, f, observed)
		closeIncomingHold(p, f)
		return w, false
	}
	// Put supplies the fields that go along with a status. If it fails, the old values are written alone.
	writes := model.Tuple{}
	if p.Sys.Binding.Receives(f) {
		extras, _ := put(p, f, r.Value, p.Rec.Fields)
		writes.SetAll(extras)
	}
	writes.SetAll(old)
	return admitWrite(p, f, observed, model.ChangedValues(writes, p.Rec.Fields), r)
}

// markRestoredUnshared notes in the shadow of f that a restoration has brought back local values that were never shared, if it has.
func markRestoredUnshared(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	r := desiredRegister(p, f)
	switch {
	case !IsRestoration(&r.Op), r.Op.ID() != p.Shadow.Field(f).Version.ID, mapsTo(p, f, observed, r):
	case !p.Sys.Binding.Sends(f):
		editField(p, f).Unshared = shadow.UnsharedOneWay
	case r.Op.Base.Pred.IsZero():
		editField(p, f).Unshared = shadow.UnsharedDefault
	}
}
