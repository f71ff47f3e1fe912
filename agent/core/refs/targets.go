package refs

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file translates references in advance for the rules of the stages. The pact names a reference's target by record ID, and
// a system names it by local key. A plan.Place is either of these names, together with a system. A model.Tuple has the local
// values that one field of the pact maps to.

// LoadTargets resolves every reference that the rules may come across for the record p.ID, and adds the results to p.Targets.
// The rules cannot use the store, so it resolves all candidates in advance: the references in rec and its history, and the
// references in the record's registers, shadow, writes and conflicts. rec is the local record as it was read, or nil.
func LoadTargets(t *txn.Txn, p *plan.FieldPlanner, rec *connectors.Record) error {
	referrer := plan.SharedPlace(p.System, p.ID)
	for _, r := range plan.MappedRefs(&t.Env, p.Pact, p.System) {
		system := plan.TargetSystem(&t.Env, p.Pact, p.System, r.Ref)
		todo := lists.Map(sharedValues(p, r), func(id crdt.RecordID) plan.Place { return plan.SharedPlace(system, id) })
		for _, local := range localValues(p, r.Field, rec) {
			todo = append(todo, localTargets(t, p.System, r, local.Map())...)
		}
		for i := 0; i < len(todo); i++ {
			if _, loaded := p.Targets[todo[i]]; loaded {
				continue
			}
			target, err := Resolve(t, todo[i], referrer)
			if err != nil {
				return err
			}
			plan.SetInMap(&p.Targets, todo[i], target)
			// A rule may convert a value back, to see whether the system would store it in the same way.
			todo = append(todo, plan.SharedPlace(system, target.ID))
			if target.Key != "" {
				todo = append(todo, plan.LocalPlace(system, target.Key))
			}
		}
	}
	return nil
}

// writesOf returns all writes of the record that a rule may look at: the open write, a write that was set aside, the last
// write, and the unconfirmed writes, which may still take effect.
func writesOf(p *plan.FieldPlanner) []*plan.Intent {
	r := p.Record(p.ID)
	return slices.DeleteFunc(append([]*plan.Intent{r.Write, p.Suspended, p.LastWrite}, r.Unconfirmed...), func(in *plan.Intent) bool { return in == nil })
}

// localValues returns the local values that a field has or had. For a set, it returns the current items only, each in a tuple
// of its own.
func localValues(p *plan.FieldPlanner, field *pact.Field, rec *connectors.Record) (all []model.Tuple) {
	rec = cmp.Or(rec, new(connectors.Record))
	locals := p.BindingOf(p.System).Locals(field.Name)
	if field.Type.IsSet() {
		for _, item := range model.TextsOf(rec.Fields[locals[0]]) {
			all = append(all, model.Tuple{{Name: locals[0], Value: value.List(value.Text(item))}})
		}
		return all
	}
	current, _ := model.TupleOf(rec.Fields, locals)
	all = append(all, current)
	if sh := cmp.Or(p.Shadow, p.Record(p.ID).Shadow); sh != nil {
		all = append(all, sh.Field(field.Name).Observed.Tuple())
	}
	for _, c := range rec.History {
		if slices.Contains(locals, c.Field) {
			all = append(all, model.Overlay(current, model.Tuple{{Name: c.Field, Value: c.Old}}), model.Overlay(current, model.Tuple{{Name: c.Field, Value: c.New}}))
		}
	}
	for _, in := range writesOf(p) {
		w := in.Fields.Get(field.Name)
		all = append(all, w.Before, model.Overlay(current, w.Writes))
	}
	return all
}

// sharedValues returns the records that the reference r points to in the versions of its field that are still known.
func sharedValues(p *plan.FieldPlanner, r plan.MappedRef) (ids []crdt.RecordID) {
	add := func(v value.Value) { ids = append(ids, lists.Map(r.ValuesIn(v), plan.RecordIDOf)...) }
	// Each element of a set is stored as a field of its own, in a shadow and in a write.
	addElement := func(f crdt.Field, local value.Value) {
		if set, isElement := f.ElementOf(); isElement && set == r.Field.Name {
			text, _ := plan.DecodeElementValue(local)
			add(value.Text(text))
		}
	}
	registers := p.Registers(p.KeyOf(p.ID, ""))
	for _, f := range registers.Fields(func(f crdt.Field) bool { return p.Pact.FieldOf(registers.Key.Sibling(f)) == r.Field.Name }) {
		// Desired includes the agent's ops in the outbox, and Delivered is the version in the local feed.
		for _, version := range []crdt.Register{registers.Desired(f), registers.Delivered(f)} {
			v, _ := p.Readable(&version)
			add(v)
		}
	}
	// These are the conflicts that this agent's edits have lost.
	for _, c := range p.Lost {
		if p.Pact.FieldOf(c.Loser.Key) == r.Field.Name {
			add(c.Value)
		}
	}
	if sh := cmp.Or(p.Shadow, p.Record(p.ID).Shadow); sh != nil {
		for f, field := range sh.Fields.All() {
			addElement(f, field.Observed.Get(string(f)))
		}
	}
	for _, in := range writesOf(p) {
		for f, w := range in.Fields.All() {
			addElement(f, w.Writes.Get(string(f)))
		}
	}
	return ids
}
