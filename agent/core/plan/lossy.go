package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a system that stores only a part of a shared value, such as the start of a long description, or an address
// without its region. When a user edits such a value, the missing part must not be deleted at the other sites.

// mergeLossyEdit returns the pact value of an edit in a system that cannot represent the whole value. If the shadow's version is
// still current, it applies the user's change to that version. Otherwise it returns c.val, the value mapped from the local fields
// alone.
//
// The merge is needed even if the system had the whole value, because the edit may have pushed the end of a text over the
// system's length limit.
func mergeLossyEdit(p *FieldPlanner, f crdt.Field, observed model.Tuple, c *change) (value.Value, *model.Problem) {
	sh, val, had := p.Shadow.Fields.Get(f), c.val, c.wanted
	// The merge needs the pact's value, and the local values that stood for that very version before the edit. A person whom the
	// binding cannot map is sent as null, without a merge.
	if !c.readable || hasUnmappedPerson(p, f, observed) || sh.Observed == "" || c.want.Op.ID() != sh.Version.ID {
		return val, nil
	}
	if field := p.PactField(f); field.Type.HasParts() {
		if before, problem := p.Sys.Binding.Get(f, sh.Observed.Tuple()); problem == nil && !hasMoved(before, val) {
			// Parts that the user did not change stay as in the pact.
			val, _ = mergeParts(field, withSplitStreet(before, had), withSplitStreet(val, had), had)
		}
		return val, nil
	}
	if m, ok := mergerOf(p, f); ok {
		return m.Merge(f, had, sh.Observed.Tuple(), observed)
	}
	return val, nil
}

// mergerOf returns the binding as a Merger. It reports false if the binding cannot merge edits, or if f contains references.
func mergerOf(p *FieldPlanner, f crdt.Field) (model.Merger, bool) {
	m, ok := p.Sys.Binding.(model.Merger)
	field, known := p.Pact.FieldForRegister(f)
	return m, ok && (!known || len(field.Refs()) == 0)
}

// MinTruncatedBytes is the shortest length at which a system is assumed to cut a text, if its connector declares no limit. If
// less than that remains of a written text, the change counts as a user's edit.
const MinTruncatedBytes = 32

// truncaterOf returns the binding for the record, if it is a Truncater.
func truncaterOf(p *FieldPlanner) (model.Truncater, bool) {
	truncater, ok := model.ForRecord(p.BindingOf(p.System), p.Rec).(model.Truncater)
	return truncater, ok
}

// isTruncationOf reports whether observed is the text full without its end.
func isTruncationOf(p *FieldPlanner, f crdt.Field, full value.Value, observed model.Tuple) bool {
	truncater, ok := truncaterOf(p)
	return ok && truncater.Truncated(f, full, observed)
}

// truncatedBySystem reports whether the system truncated the text that was written.
func truncatedBySystem(p *FieldPlanner, f crdt.Field, written, observed model.Tuple) bool {
	locals := p.Locals(f)
	if len(locals) != 1 || len(observed.Get(locals[0]).AsText()) < MinTruncatedBytes {
		return false
	}
	full, problem := p.Sys.Binding.Get(f, written)
	return problem == nil && isTruncationOf(p, f, full, observed)
}

// storedBeforeEdit returns what the system stored of a write that a user has edited since. That is the truncated text if the
// history shows a truncation, and otherwise written.
func storedBeforeEdit(p *FieldPlanner, f crdt.Field, written model.Tuple) model.Tuple {
	locals := p.Locals(f)
	stored := InitialValues(p.Rec.History, locals, written)
	for _, c := range p.Rec.History {
		if c.Actor.Self && slices.Contains(locals, c.Field) {
			stored.Set(c.Field, c.New)
		}
	}
	if truncatedBySystem(p, f, written, stored) {
		return stored
	}
	return written
}

// restoreTruncatedEnd returns the pact value of a local text whose base version is unknown or no longer stored. val is the value
// mapped from the local text alone, and is the usual result.
//
// If the pact's current version exceeds the system's declared limit, no user of this system has seen the end of that version. The
// result then keeps that end.
func restoreTruncatedEnd(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value) value.Value {
	truncater, ok := truncaterOf(p)
	if !ok || val.Kind() != value.KindText {
		return val
	}
	current := desiredRegister(p, f)
	if sh := p.Shadow.Fields.Get(f); sh.Observed != "" && sh.Version.ID == current.Op.ID() {
		return val // mergeLossyEdit has the exact base
	}
	full, ok := current.readable()
	if !ok {
		return val
	}
	short, ok := truncater.Shortened(f, full)
	if !ok {
		return val
	}
	local := p.Locals(f)[0]
	if truncater.Truncated(f, full, observed) && 2*len(observed.Get(local).AsText()) >= len(short.Get(local).AsText()) {
		// The text is the start of the pact's text, and at least half as long as the limit allows. So the system has cut it, and
		// not a user.
		return full
	}
	if merged, problem := truncater.Merge(f, full, short, observed); problem == nil {
		return merged
	}
	return val
}

// emitClipped sends the start of a required text that exceeds the pact's length limit, so that other sites can create the record.
// A part of the natural key is never clipped, because it would then name another record. The field itself stays held.
func emitClipped(p *FieldPlanner, f crdt.Field, observed model.Tuple, when EditTime) {
	truncater, ok := truncaterOf(p)
	if !ok || !p.PactField(f).Required || slices.Contains(p.Pact.Key, f) {
		return
	}
	val, ok := truncater.Clipped(f, observed)
	if !ok {
		return
	}
	version, sent := emitFieldOp(p, f, val, editBase{}, when)
	if sent {
		// The shadow gets no local values, because the local text differs from this version.
		setShadow(p, f, shadow.Field{Version: version})
	}
}
