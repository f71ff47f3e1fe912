package plan

import (
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// maxFromShadowBytes limits the old and new values of an update that is planned without a read. The step
// of a read holds a record that is too large for a transaction; other steps would stop the agent.
const maxFromShadowBytes = 64 << 10

// UpdateFromShadow plans an update as if a read had returned the shadow; s.Rec is not used. The write must be
// conditional on the shadow's revision. The plan has no write unless it covers all outdated fields.
func UpdateFromShadow(s *State) Plan {
	p := newPlanner(s)
	p.fromShadow = true
	p.Rec = &connectors.Record{Key: s.Shadow.Key, Revision: s.Shadow.Revision}
	if outdated := listOutdated(p); len(p.plan.Needs) == 0 && !updateAll(p, outdated) {
		p.plan.Write = shadow.SortedMap[crdt.Field, FieldWrite]{}
	}
	return p.finish()
}

// updateAll plans the write of each field from its shadow, and reports whether that was possible.
func updateAll(p *planner, outdated []crdt.Field) bool {
	for _, f := range outdated {
		p.Rec.Fields = p.Shadow.Fields.Get(f).Observed.Tuple()
		w, ok := KindOf(p.Pact, f).update(p, f)
		if !ok {
			return false
		}
		for name := range w.Writes {
			if _, known := p.Rec.Fields[name]; !known { // the rule sets a further field, unless that has the value
				return false
			}
		}
		p.plan.Write.Set(f, w)
	}
	for _, f := range outdated { // last, because a read would count the changes again
		if applyIncomingBrake(p, f, p.plan.Write.Get(f).Version.ID) {
			return false
		}
	}
	return true
}

// listOutdated returns the received scalar fields whose shadows lack the pact's version. It returns
// none if one of them cannot be planned without a read.
func listOutdated(p *planner) (outdated []crdt.Field) {
	size := 0
	for _, f := range p.record(FactOutdated).Outdated {
		if !p.Sys.Binding.Receives(f) || !p.require(f, updateFacts) {
			continue
		}
		want, sh := p.register(f), p.Shadow.Fields.Get(f)
		if want.IsZero() {
			continue
		}
		size += len(sh.Observed) + want.Op.EnvelopeBytes()
		if sh.Observed == "" || sh.Debounce != nil || size > maxFromShadowBytes || !isSelfContained(p, f) {
			return nil
		}
		outdated = append(outdated, f)
	}
	return outdated
}

// isSelfContained reports whether the write of f depends only on its register and its local values,
// and not on a conflict policy, a workflow, other records or entries.
func isSelfContained(p *planner, f crdt.Field) bool {
	field, ok := p.Pact.Field(f)
	if !ok || field.Policy() != pact.PolicyNewest || field.IsForeignKey() || p.Sys.Binding.UsesTransitions(f) {
		return false
	}
	switch field.Type {
	case pact.TypeText, pact.TypeNumber, pact.TypeDecimal, pact.TypeBool, pact.TypeDate, pact.TypeDateTime, pact.TypeJSON,
		pact.TypeEmail, pact.TypeMoney, pact.TypeTextList:
		return true
	case pact.TypeEnum, pact.TypeRichText: // entries are written before a status, and images refer to attachments
		return len(p.Sys.Binding.Collections()) == 0
	}
	return false
}
