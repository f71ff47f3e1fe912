package state

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// No agent creates a copy of a record that lacks its lifecycle register or a required field, so no user
// or brake would notice a flood of them. The registers of such a record are orphans, which have a small
// limit of their own.

// requiredFields returns, for each record type, the fields that every member's new records have had in
// all versions of a pact. A type with a natural key needs only that, because a binding may just link
// records. A type's fields can only become fewer from one version to the next.
func requiredFields(p *pact.Pact) map[crdt.Type][]crdt.Field {
	required := map[crdt.Type][]crdt.Field{}
	for version := p; version != nil; version = version.Previous {
		for _, t := range version.RecordTypes() {
			later, seen := required[t.Name]
			var fields []crdt.Field
			for i := range t.Fields {
				f := &t.Fields[i]
				single := !f.Type.IsRef() && !f.Type.IsSet() && !f.Type.IsCollection() && f.Type != pact.TypeCounter
				limited := slices.ContainsFunc(version.Members, func(site crdt.Site) bool { return !f.MayWrite(site) })
				if f.Required && single && !limited && (len(t.Key) == 0 || slices.Contains(t.Key, f.Name)) && (!seen || slices.Contains(later, f.Name)) {
					fields = append(fields, f.Name)
				}
			}
			required[t.Name] = fields
		}
	}
	return required
}

// isComplete reports whether a record is no orphan once it has the register added, which may be "".
func (mg *merger) isComplete(rec *record, added crdt.Field) bool {
	lacks := func(field crdt.Field) bool { return field != added && mg.register(rec, field) == nil }
	return added.IsTombstone() || !lacks(crdt.FieldLifecycle) && !slices.ContainsFunc(rec.pact.required[rec.key.Type], lacks)
}

// markCreated stops counting the registers of a record as orphans.
func (mg *merger) markCreated(rec *record) {
	for _, reg := range mg.registers(rec) {
		rec.pact.owner(reg).orphans -= reg.size
	}
	rec.created = true
	mg.markRecord(rec)
}

// updateRequired applies the required fields of p.pact to the existing records.
func (mg *merger) updateRequired(p *pactState) {
	before := p.required
	if p.required = requiredFields(p.pact); maps.EqualFunc(before, p.required, slices.Equal) {
		return
	}
	for _, key := range mg.incompleteRecords(p) {
		if rec := mg.record(p, &key); mg.isComplete(rec, "") {
			mg.markCreated(rec)
		}
	}
}
