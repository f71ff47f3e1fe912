package plan

import (
	"maps"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file plans an update without reading the record first, which saves a table one read for each changed row. The shadow
// stands in for the read. If the row has changed meanwhile, the write fails, because it is conditional on the shadow's revision.
//
// A field is outdated if its shadow lacks the pact's version. If the result is empty, the agent reads the record and plans as
// usual.

// maxFromShadowBytes limits the old and new values of an update that is planned without a read. If a record is too large for a
// transaction, only the step of a read can put it on hold. In any other step, such a record would stop the agent.
const maxFromShadowBytes = 64 << 10

// UpdateFromShadow plans an update as if a read had returned the shadow, and returns the fields to write. The write must be
// conditional on the shadow's revision. The result is empty unless every outdated field can be written in this way.
func UpdateFromShadow(p *FieldPlanner) FieldWrites {
	p = newPass(p)
	p.pass.fromShadow = true
	// updateAll fills this record with the shadow's values, one field at a time.
	standIn := &connectors.Record{Key: p.Shadow.Key, Revision: p.Shadow.Revision, Fields: map[string]value.Value{}}
	defer p.useView(View{Sys: p.Sys, Rec: standIn})()
	// A field that an expression computes can be outdated without a new version, so the shadow cannot show whether it needs a
	// write.
	if len(p.Sys.Derived) > 0 {
		return FieldWrites{}
	}
	return updateAll(p, listOutdated(p))
}

// updateAll plans the write of each outdated field from its shadow. The result is empty if that fails for any of them.
func updateAll(p *FieldPlanner, outdated []crdt.Field) (write FieldWrites) {
	for _, f := range outdated {
		clear(p.Rec.Fields)
		maps.Insert(p.Rec.Fields, p.Shadow.Field(f).Observed.Tuple().All())
		w, ok := KindOf(p.Pact, f).update(p, f)
		if !ok {
			return FieldWrites{}
		}
		for name := range w.Writes.All() {
			if _, known := p.Rec.Fields[name]; !known { // the rule also sets another local field, whose value only a read can show
				return FieldWrites{}
			}
		}
		write.Set(f, w)
	}
	// The brake comes last. If a field above had failed, the read that follows would count the changes a second time.
	for _, f := range outdated {
		if applyIncomingBrake(p, f, write.Get(f).Version.ID) {
			return FieldWrites{}
		}
	}
	return write
}

// listOutdated returns the received scalar fields whose shadows lack the pact's version. It returns nil if any of those fields
// cannot be planned without a read.
func listOutdated(p *FieldPlanner) (outdated []crdt.Field) {
	size := 0
	for _, f := range p.Sys.Binding.Fields() {
		if !isOutdated(p, f) {
			continue
		}
		want, sh := desiredRegister(p, f), p.Shadow.Fields.Get(f)
		if needsOldLocals(p, f, &want.Op) || awaitsReversal(p, f) { // only a read loads the old values
			return nil
		}
		if want.IsZero() || !p.Sys.Binding.Receives(f) {
			continue
		}
		size += len(sh.Observed) + want.Op.EnvelopeBytes()
		// A read is needed if the shadow has no values, or if a local edit is waiting until it stops changing (a debounce). An
		// edit that has lost a conflict may have to be held.
		if sh.Observed == "" || sh.Debounce != nil || hasLostVersion(p, f) || size > maxFromShadowBytes || !isSelfContained(p, f) {
			return nil
		}
		outdated = append(outdated, f)
	}
	return outdated
}

// isSelfContained reports whether the write of f depends only on its register and its local values,
// and not on a conflict policy, a workflow, other records or entries.
func isSelfContained(p *FieldPlanner, f crdt.Field) bool {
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
