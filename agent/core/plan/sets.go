package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles sets, such as the labels of a ticket.
//
// A set is one local field, but has one register per element. In the view from [ExpandSets], each element is a field named after its
// register, so the rules for scalars (echoes, ambiguous writes, holds, brakes, undo) apply to each element. [CollapseSets]
// combines the writes of the elements again.
//
// An item is a string in the local list. Systems normalize elements, so one item may represent several registers, and several
// items may represent one register. An element's field is null if the element is absent, and otherwise has the element's shared
// text. If the local items differ from that text, the field is a list of the text followed by the items.
//
// A delta is a write that adds and removes items, and leaves the other items alone. Without deltas, the agent must replace the
// whole list. That is safe only in a conditional write, which fails if the record has changed since its read. An unconfirmed
// update timed out and was given up, but may still take effect.

// ExpandSets returns the view of the record that the rules for fields need: it has a field for each element of a set, and its
// binding translates references. The view depends on the shadow, so a stage that changes the shadow of a set calls ExpandSets again.
func ExpandSets(p *FieldPlanner) View {
	plain := p.View
	if b, expanded := p.Sys.Binding.(*expandedBinding); expanded {
		plain = b.plain
	}
	// The elements of a set may be references too, so the references are translated first.
	plain.Sys.Binding = withRefs(p, plain.Sys.Binding)
	if !p.Pact.HasType(pact.FieldType.IsSet) {
		return plain
	}
	// syncedBefore is true if the record was captured before under the present binding. It is always false in a system that has
	// neither update times nor revisions.
	syncedBefore := p.Shadow != nil && p.Shadow.Binding == p.Sys.Binding.Revision() && (p.Shadow.Updated != 0 || p.Shadow.Revision != "")
	b := &expandedBinding{Binding: plain.Sys.Binding, plain: plain, elements: map[crdt.Field]*setElement{}, sets: map[crdt.Field]*boundSet{}}
	for _, f := range b.Binding.Fields() {
		field := p.PactField(f)
		if !field.Type.IsSet() {
			b.fields = append(b.fields, f)
			continue
		}
		local := b.Binding.Locals(f)[0]
		observed, complete := plain.Rec.Fields[local]
		b.sets[f] = &boundSet{
			name: f, local: local, items: model.TextsOf(observed), observed: complete, refs: field.Type.IsRef(), owner: map[string]crdt.Field{},
			writable: p.Sys.Capabilities.Conditional || slices.Contains(p.Sys.Capabilities.Deltas, local),
			synced:   syncedBefore,
		}
	}
	if len(b.sets) == 0 {
		return plain
	}
	addSharedElements(p, b)
	addIntentElements(p, b)
	recoverRespellings(p, b)
	b.addShadowElements(p)
	b.addObservedElements(p)
	b.fields = append(b.fields, lists.SortedKeys(b.elements)...)
	b.matchItems(p.Sys.Capabilities.Normalizes)
	slices.Sort(b.fields)
	return b.expandRecord()
}

// addSharedElements adds the elements that have a register, including the elements that were removed from the set.
func addSharedElements(p *FieldPlanner, b *expandedBinding) {
	parts := p.Registers(p.KeyOf(p.ID, "")).Parts()
	for i := range parts {
		e := b.ensureElement(parts[i].Op.Key.Field)
		if e == nil {
			continue
		}
		if val, ok := p.Readable(&parts[i]); ok && !val.IsNull() {
			e.text, e.present, e.set.present = val.AsText(), true, true
			e.localForm, _ = b.localFormOf(e.set, e.text)
		}
	}
}

// addIntentElements adds the elements of the open write. It also notes the spellings of the elements that an unconfirmed update
// may still add.
func addIntentElements(p *FieldPlanner, b *expandedBinding) {
	for _, late := range p.Record(p.ID).Unconfirmed {
		for f, w := range late.Fields.All() {
			if e := b.elements[f]; e != nil {
				e.adoptSpelling(w.Writes.Get(string(f)))
			}
		}
	}
	in := p.Record(p.ID).Write
	if in == nil {
		return
	}
	for f, w := range in.Fields.All() {
		if e := b.ensureElement(f); e != nil {
			// The agent has set the whole set in a create, so any further item is an edit.
			e.set.synced = e.set.synced || in.Kind == connectors.WriteCreate
			e.written = in.State == IntentDone || in.Kind == connectors.WriteCreate
			if forms, adopted := e.adoptSpelling(w.Writes.Get(string(f))); !adopted && e.set.refs {
				// The reference's target may have another key by now, so the written keys count as the element's former items.
				e.oldItems = forms
			}
		}
	}
}

// adoptSpelling returns the items that a write of e has written. If e has been removed from the pact's set since, e takes its
// spelling from that write, and adopted is true.
func (e *setElement) adoptSpelling(written value.Value) (forms []string, adopted bool) {
	text, forms := DecodeElementValue(written)
	if adopted = !e.present && len(forms) > 0; adopted {
		e.text, e.localForm = text, forms[0]
	}
	return forms, adopted
}

// CollapseSets combines the elements of a write into a delta (items to add and to remove) if the system supports that. Otherwise
// it combines them into the whole set. replaces is true if a whole set is written, so the write must be conditional on the
// revision.
func CollapseSets(rc *Context, w *connectors.Write) (replaces bool) {
	b, ok := rc.Sys.Binding.(*expandedBinding)
	if !ok {
		return false
	}
	changed := map[string]*connectors.Delta{}
	for _, name := range lists.SortedKeys(w.Fields) {
		e := b.elements[crdt.Field(name)]
		if e == nil {
			continue
		}
		d := changed[e.set.local]
		if d == nil {
			d = &connectors.Delta{}
			changed[e.set.local] = d
		}
		if _, forms := DecodeElementValue(w.Fields[name]); len(forms) > 0 {
			d.Add = append(d.Add, forms...)
			// The element is a reference whose target has another local key now. The old key goes, unless another element needs
			// it.
			for _, observed := range outdatedItems(b, crdt.Field(name)) {
				if !b.isItemNeeded(e.set, observed) {
					d.Remove = append(d.Remove, observed)
				}
			}
		} else {
			d.Remove = append(d.Remove, e.items...)
		}
		delete(w.Fields, name)
	}
	for _, local := range lists.SortedKeys(changed) {
		d := changed[local]
		if w.Kind == connectors.WriteUpdate && slices.Contains(b.plain.Sys.Capabilities.Deltas, local) {
			SetInMap(&w.Deltas, local, *d)
			continue
		}
		w.Fields[local], replaces = d.Apply(b.plain.Rec.Fields[local]), true
	}
	return replaces
}

// recoverRespellings applies to a record whose shadow was lost. It restores from the shadow digest which local items are
// normalized forms of shared elements. Otherwise the item of an element that was removed elsewhere would look like a new element.
func recoverRespellings(p *FieldPlanner, b *expandedBinding) {
	if p.Shadow == nil || !p.IsRebuilding() {
		return
	}
	// A table's shadow digest is derived from the record's fields, which must not have the elements of an earlier expansion.
	defer p.useView(b.plain)()
	saved := p.ShadowDigest()
	for _, name := range lists.SortedKeys(b.sets) {
		for _, observed := range b.sets[name].items {
			local := model.ShortHash(string(name) + "/" + observed)
			for _, r := range saved.Respelled {
				if r.Local == local {
					e := b.ensureElement(p.Config.Keyring.IDKey(p.Pact.Name).ElementField(p.Pact.Name, p.Pact.Record, name, r.Text))
					e.text, e.oldItems = r.Text, append(e.oldItems, observed)
				}
			}
		}
	}
}

// describeSets returns the sets of a binding that [ExpandSets] has wrapped.
func describeSets(binding model.Binding) (sets []Set) {
	b, ok := binding.(*expandedBinding)
	if !ok {
		return nil
	}
	for _, name := range lists.SortedKeys(b.sets) {
		sets = append(sets, Set{Name: name, TooLarge: len(model.TextsOf(b.plain.Rec.Fields[b.sets[name].local])) > MaxSetElements})
	}
	return sets
}
