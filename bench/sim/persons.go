package sim

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// assignee is the field that names a person, in the pact and in every system.
const assignee = "assignee"

// staff are the persons of a world. Each vocabulary lacks the account of one; all know the last.
func staff() []value.Value {
	return texts("ann@example.com", "bob@example.com", "cho@example.com", "dee@example.com")
}

// drawPersons draws, from chances of its own, whether people assign records, in worlds of the plain pact.
func (p *plan) drawPersons(seed uint64) {
	p.persons = chance(seed, 1<<46).IntN(12) == 0 && !p.terms.links && p.terms.policy == "" && p.sequel == ""
	for i := 0; p.persons && i < len(p.desks); i++ {
		d := &p.desks[i]
		d.standing = append(d.standing, memory.Fault{Kind: memory.Refuse, Field: assignee, Value: staff()[d.vocabulary]})
	}
}

// assign gives a record to somebody who has an account in its system.
func (w *world) assign(p place) {
	lacks := p.desk.plan.vocabulary
	w.choose(p, assignee, slices.Delete(staff(), lacks, lacks+1))
}

// unassignable reports whether a hold is of a person who has no account in d, and whom the pact
// still names, unless the record is deleted.
func (f *final) unassignable(d *desk, h *holds.Hold) bool {
	if h.Field != assignee {
		return false
	}
	who, err := crdt.OpenPlain(d.agent.desired(h.Record, assignee).Op.Value)
	return err == nil && who.Equal(staff()[d.plan.vocabulary]) || f.deleted[h.Record] || f.truth.deleted[place{d, f.links[d][h.Record]}]
}
