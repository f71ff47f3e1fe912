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

// Rebind compares a record again if it was last synced under another binding revision,
// because its local values may now map to different pact values. It emits ops only for those
// fields, and never for one whose rule is unchanged.
func Rebind(p *FieldPlanner, in *Intent) {
	revision := p.Sys.Binding.Revision()
	if p.Shadow.Binding == revision {
		return
	}
	p = newPass(p)
	known, oldRules := p.Shadow.Binding != 0, p.Shadow.Rules
	next := p.EditShadow()
	next.Binding, next.Rules = revision, model.RuleDigests(p.BindingOf(p.System))
	for _, h := range p.Record(p.Shadow.ID).Holds.Open {
		if p.IsUnbound(p.System, h.Field) && !strings.HasPrefix(h.Code, model.BrakePrefix) { // nothing else could close it
			closeFieldHold(p, h.Field)
		}
	}
	for _, f := range p.Sys.Binding.Fields() {
		if isWriting(in, f) {
			continue // left to the write's confirmation and the next read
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

// hasNewRule reports whether the digest of the rule for f is missing from oldRules.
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

// closeMappingHold closes a field's hold that the new binding may fix. If it does not, the hold
// opens again. Holds of brakes stay until an operator resolves them.
func closeMappingHold(p *FieldPlanner, f crdt.Field) {
	h, ok := fieldHold(p, f)
	if !ok || h.Outgoing && !strings.HasPrefix(h.Code, "value.") {
		return
	}
	if !strings.HasPrefix(h.Code, model.BrakePrefix) {
		closeFieldHold(p, f)
		p.Decide(h.Record, h.Release(p.Now))
	}
}

// remapField maps a field's shadow with the new binding. If the field has a new rule, and the result
// differs from the shared version, it emits an edit.
func remapField(p *FieldPlanner, f crdt.Field, newRule bool) {
	b, sh := p.Sys.Binding, p.Shadow.Fields.Get(f)
	observed, complete := sh.Observed.Tuple().Only(b.Locals(f))
	if sh.Observed == "" || !complete { // the rule now reads other local fields
		if sh.Observed != "" && !followRename(p, f) {
			setShadow(p, f, shadow.Field{}) // forces an initial sync
		}
		return
	}
	if !KindOf(p.Pact, f).Versioned() {
		return // counters are not transformed by bindings
	}
	want := desiredRegister(p, f)
	if want.IsZero() && (!sendsField(p, f) || isSystemDefault(p, f) && (isBackfill(p) || !isPairAwaited(p, f, observed))) {
		return
	}
	wanted, ok := want.readable()
	if want.Op.ID() != sh.Version.ID || !ok && !want.IsZero() {
		return // another version is pending anyway, or this one is unreadable
	}
	val, problem := p.Sys.Binding.Get(f, observed)
	if newRule && sh.PartnerHasOwn && sh.Person != shadow.PersonShared {
		if sh.Person == shadow.PersonFallback || isEmpty(observed) { // the new rule may find the pact's person, so Update writes it again
			editField(p, f).Version = shadow.Version{}
		}
		return
	}
	if problem != nil && problem.UnknownPerson || sh.Person != shadow.PersonShared && (problem != nil || val.IsNull()) {
		return // it concerns only this site, or is a person that the agent wrote and whose address is hidden
	}
	if problem != nil && problem.Code == model.CodeRefUnresolved {
		return // not caused by the binding
	}
	if problem != nil {
		openFieldHold(p, model.Hold{ // with the version, since there is no local edit to revert
			Field: f, Code: problem.Code, Message: problem.Message,
			Outgoing: true, Quiet: problem.Keep, Version: sh.Version.ID, Value: problem.Value,
		})
		return
	}
	if newRule && !val.Equal(wanted) && !isTruncationOf(p, f, wanted, observed) {
		applyNewRule(p, f, observed, val, wanted)
	}
}

// applyNewRule handles a field whose local values now convert to val, although they were synced as wanted.
func applyNewRule(p *FieldPlanner, f crdt.Field, observed model.Tuple, val, wanted value.Value) {
	if rewritesPair(p, f, observed, wanted) {
		setSynced(p, f, observed, shadow.Version{}) // Update writes it
		return
	}
	stays := isOwnValue(p, f, wanted) || standsFor(p, f, observed, wanted) || needsNoWrite(p, f, wanted, observed) ||
		convertedBeforeRename(p, f, observed, wanted)
	if stays && !isPairAwaited(p, f, observed) && !resendsPair(p, f, observed, wanted) {
		return
	}
	if !p.Sys.Binding.Sends(f) {
		setSynced(p, f, observed, shadow.Version{}) // Update writes it
		return
	}
	sh := p.Shadow.Fields.Get(f)
	if sh.Unshared != "" || !sendsField(p, f) {
		return // it was decided not to send this value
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
