package plan

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a record that is read for the first time after an administrator has changed the binding.
//
// A binding's revision identifies one state of the binding. pairs.go explains paired values.

// Rebind compares a record again if it was last synced under another revision of the binding, because its local values may now map
// to different pact values. It emits ops only for the fields that now map differently, and never for a field whose rule is
// unchanged. The intent in is the record's open write, or nil.
func Rebind(p *FieldPlanner, in *Intent) {
	revision := p.Sys.Binding.Revision()
	if p.Shadow.Binding == revision {
		return
	}
	p = newPass(p)
	// If the old revision is unknown, no field is converted again.
	known, oldRules := p.Shadow.Binding != 0, p.Shadow.Rules
	next := p.EditShadow()
	next.Binding, next.Rules = revision, model.RuleDigests(p.BindingOf(p.System))
	for _, h := range p.Record(p.Shadow.ID).Holds.Open {
		if p.IsUnbound(p.System, h.Field) && !strings.HasPrefix(h.Code, model.BrakePrefix) {
			// The binding no longer maps the field, so no other rule would close its hold.
			closeFieldHold(p, h.Field)
		}
	}
	for _, f := range p.Sys.Binding.Fields() {
		if isWriting(in, f) {
			// The field is left to the confirmation of the write, and to the next read.
			continue
		}
		closeMappingHold(p, f)
		if known {
			remapField(p, f, hasNewRule(p, f, oldRules))
		}
	}
}

// IsUnbound reports whether f is a register of a field for which a system's binding has no rule.
func (e *Env) IsUnbound(system string, f crdt.Field) bool {
	b := e.BindingOf(system)
	isOf := func(rule crdt.Field) bool { return f == rule || strings.HasPrefix(string(f), string(rule)+"/") }
	return f != "" && !f.Reserved() && !slices.ContainsFunc(b.Fields(), isOf) &&
		!slices.ContainsFunc(b.Collections(), func(r model.CollectionRule) bool { return isOf(r.Field()) })
}

// hasNewRule reports whether the rule for f has changed. oldRules has the concatenated digests of the rules under which the
// record was last synced. The shadow must already have the digests of the new rules.
func hasNewRule(p *FieldPlanner, f crdt.Field, oldRules string) bool {
	const size = model.RuleDigestBytes
	i := slices.Index(p.BindingOf(p.System).Fields(), ruleOf(f))
	if i < 0 || p.Shadow.Rules == "" {
		return true
	}
	for ; len(oldRules) >= size; oldRules = oldRules[size:] {
		if oldRules[:size] == p.Shadow.Rules[i*size:][:size] {
			return false
		}
	}
	return true
}

// closeMappingHold closes a field's hold that the new binding may fix. If the cause remains, the hold opens again. The hold of a
// brake stays until an operator resolves it.
func closeMappingHold(p *FieldPlanner, f crdt.Field) {
	h, ok := fieldHold(p, f)
	// Among the outgoing holds, a binding can fix only the holds of values that it could not convert, whose codes begin with
	// "value.".
	if !ok || h.Outgoing && !strings.HasPrefix(h.Code, "value.") {
		return
	}
	if !strings.HasPrefix(h.Code, model.BrakePrefix) {
		closeFieldHold(p, f)
		p.Decide(h.Record, h.Release(p.Now))
	}
}

// remapField converts the local values in a field's shadow with the new binding. newRule is true if the field's rule has changed.
// If it has, and the result differs from the shared version, applyNewRule decides what happens.
func remapField(p *FieldPlanner, f crdt.Field, newRule bool) {
	b, sh := p.Sys.Binding, p.Shadow.Fields.Get(f)
	observed, complete := sh.Observed.Tuple().Only(b.Locals(f))
	if sh.Observed == "" || !complete { // the rule now reads other local fields
		if sh.Observed != "" && !followRename(p, f) {
			// Without a shadow, the field goes through initial sync.
			setShadow(p, f, shadow.Field{})
		}
		return
	}
	if !KindOf(p.Pact, f).Versioned() {
		return // counters are not transformed by bindings
	}
	want := desiredRegister(p, f)
	if want.IsZero() && staysUnsent(p, f, observed) {
		return
	}
	wanted, ok := want.readable()
	if want.Op.ID() != sh.Version.ID || !ok && !want.IsZero() {
		// The pact has another version than the shadow anyway, or its version is unreadable.
		return
	}
	val, problem := p.Sys.Binding.Get(f, observed)
	// The system did not know the pact's person, and so has its own person, the fallback user or nobody. That value is never sent.
	if newRule && sh.PartnerHasOwn && sh.Person != shadow.PersonShared {
		if sh.Person == shadow.PersonFallback || isEmpty(observed) {
			// The new rule may find a local user for the pact's person, so Update writes that person again.
			editField(p, f).Version = shadow.Version{}
		}
		return
	}
	if problem != nil && problem.UnknownPerson {
		return // the person concerns only this site
	}
	if sh.Person != shadow.PersonShared && (problem != nil || val.IsNull()) {
		return // the person is this site's own, or the agent wrote the person and the address is hidden
	}
	if problem != nil && problem.Code == model.CodeRefUnresolved {
		return // not caused by the binding
	}
	if problem != nil {
		// The hold has the version, because there is no local edit that a user could revert.
		openFieldHold(p, model.Hold{
			Field: f, Code: problem.Code, Message: problem.Message,
			Outgoing: true, Quiet: problem.Keep, Version: sh.Version.ID, Value: problem.Value,
		})
		return
	}
	if newRule && !val.Equal(wanted) && !isTruncationOf(p, f, wanted, observed) {
		applyNewRule(p, f, observed, val, wanted)
	}
}

// staysUnsent reports whether a field that the pact has no value for is still not sent under the new binding. A default that the
// system gave to a copy is sent only if another system awaits it as a paired value, and the record is not from a backfill.
func staysUnsent(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	return !sendsField(p, f) || isSystemDefault(p, f) && (isBackfill(p) || !isPairAwaited(p, f, observed))
}

// applyNewRule handles a field whose local values now convert to val, although they were synced as the pact value wanted.
// Nothing happens if the local values still fit wanted. Otherwise val is sent as an edit. If the binding does not send the
// field, wanted is written again instead.
func applyNewRule(p *FieldPlanner, f crdt.Field, observed model.Tuple, val, wanted value.Value) {
	if rewritesPair(p, f, observed, wanted) {
		// Without a version in the shadow, Update writes the pact's value again.
		setSynced(p, f, observed, shadow.Version{})
		return
	}
	// The local values still fit wanted in four cases: wanted is a paired value, they are listed as one of its forms, writing
	// wanted would not change them, or they converted to wanted before a status was renamed. They are sent all the same if another
	// system needs them as a paired value.
	stays := isOwnValue(p, f, wanted) || standsFor(p, f, observed, wanted) || needsNoWrite(p, f, wanted, observed) ||
		convertedBeforeRename(p, f, observed, wanted)
	if stays && !isPairAwaited(p, f, observed) && !resendsPair(p, f, observed, wanted) {
		return
	}
	if !p.Sys.Binding.Sends(f) {
		// Without a version in the shadow, Update writes the pact's value again.
		setSynced(p, f, observed, shadow.Version{})
		return
	}
	sh := p.Shadow.Fields.Get(f)
	if sh.Unshared != "" || !sendsField(p, f) {
		// An earlier read has decided not to send this value, or another sync has written it.
		return
	}
	emitEdit(p, f, observed, val, editBase{version: sh.Version}, EditTime{Class: crdt.EvidencePoll})
}

// isSystemDefault reports whether the history proves that no user ever set a field of a record that
// the agent created.
func isSystemDefault(p *FieldPlanner, f crdt.Field) bool {
	locals := p.Locals(f)
	return p.Rec.CreatedBy.Self && !p.Sys.Binding.UsesNumberOrURL(f) && p.HasHistory(locals) &&
		!slices.ContainsFunc(p.Rec.History, func(c connectors.Change) bool {
			return slices.Contains(locals, c.Field) && !c.Actor.Self && !c.Actor.Automation
		})
}
