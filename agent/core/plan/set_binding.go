package plan

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// expandedBinding wraps a binding so that each element of a set, such as each label of a ticket, is a field of its own.
// [ExpandSets] builds it. Each element gets a synthetic local field, which has the name of the element's register; see
// encodeElementValue.
//
// An "element" is a register in the pact, and an "item" is a string in the local list. The two may be spelled differently, as when
// a system stores the element "Needs Review" as the item "needs-review". One element can have several items, and several elements
// can share one item.
//
// An element is present if the pact has it in the set, and absent otherwise. Its local form is the item that the binding writes
// for it. A system normalizes a field if it changes the spelling of what it stores.
type expandedBinding struct {
	model.Binding
	plain    View // the record and the system before expansion
	fields   []crdt.Field
	elements map[crdt.Field]*setElement
	sets     map[crdt.Field]*boundSet
}

// boundSet is the local state of one mapped set.
type boundSet struct {
	// name is the set's field in the pact.
	name crdt.Field
	// local is the name of the local field, and items has its strings.
	local string
	items []string
	// observed is true if the system has returned the local field, and the field is not too large.
	observed bool
	// writable is true if an element can be written without overwriting other elements.
	writable bool
	// present is true if the pact has at least one element in the set.
	present bool
	// refs is true if the elements are references to records.
	refs bool
	// synced is true if the set was synced before, so that a new item is an edit.
	synced bool
	// owner maps an item to the element that the binding converts it to. A private item, which the binding does not send, has no
	// owner.
	owner map[string]crdt.Field
}

// setElement is one register of a set.
type setElement struct {
	set       *boundSet
	locals    []string       // the name of the element's synthetic local field
	text      string         // the pact's spelling
	present   bool           // true if the pact has the element in the set
	written   bool           // true if a successful write of the element is not confirmed yet
	localForm string         // the local spelling, if the element is present or being written
	oldItems  []string       // the element's items in the shadow
	items     []string       // the element's items in this read
	problem   *model.Problem // why the binding cannot convert the element's item, or nil
}

func (b *expandedBinding) Fields() []crdt.Field { return b.fields }

func (b *expandedBinding) Locals(f crdt.Field) []string {
	if e := b.elements[f]; e != nil {
		return e.locals
	}
	return b.Binding.Locals(f)
}

func (b *expandedBinding) Sends(f crdt.Field) bool {
	if e := b.elements[f]; e != nil {
		f = e.set.name
	}
	return b.Binding.Sends(f)
}

func (b *expandedBinding) Receives(f crdt.Field) bool {
	if e := b.elements[f]; e != nil {
		return e.set.writable && b.Binding.Receives(e.set.name)
	}
	return b.Binding.Receives(f)
}

// Get implements Binding. An element is present if its synthetic field has a value.
func (b *expandedBinding) Get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	e := b.elements[f]
	switch {
	case e == nil:
		return b.Binding.Get(f, local)
	case local.Get(string(f)).IsNull():
		return crdt.Absent(), nil
	case e.problem != nil:
		return value.Null(), e.problem
	}
	text, _ := DecodeElementValue(local.Get(string(f)))
	return crdt.Present(text), nil
}

// Put implements Binding. For an element, it returns a write of the synthetic field, which [CollapseSets] turns into a write of
// the set.
func (b *expandedBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	e := b.elements[f]
	if e == nil {
		return b.Binding.Put(f, v, local)
	}
	if v.IsNull() {
		if !e.set.refs && len(e.items) > 0 { // the binding may refuse the removal
			if _, problem := b.Binding.Put(e.set.name, value.List(), map[string]value.Value{e.set.local: connectors.SetOf(e.items)}); problem != nil {
				return nil, problem
			}
		}
		return model.Tuple{{Name: string(f), Value: v}}, nil
	}
	form, problem := b.localFormOf(e.set, v.AsText())
	if problem != nil || form == "" { // private elements are not written
		return nil, problem
	}
	return model.Tuple{{Name: string(f), Value: encodeElementValue(v.AsText(), []string{form})}}, nil
}

// Merge implements Merger by delegating to the wrapped binding where possible.
func (b *expandedBinding) Merge(f crdt.Field, base value.Value, before, after model.Tuple) (value.Value, *model.Problem) {
	if m, ok := b.Binding.(model.Merger); ok && b.elements[f] == nil {
		return m.Merge(f, base, before, after)
	}
	return b.Get(f, after)
}

// localFormOf returns the item to write for an element, or "" if the element is not written.
func (b *expandedBinding) localFormOf(s *boundSet, text string) (string, *model.Problem) {
	writes, problem := b.Binding.Put(s.name, value.List(value.Text(text)), nil)
	forms := model.TextsOf(writes.Get(s.local))
	if problem != nil || len(forms) == 0 {
		return "", problem
	}
	return forms[0], nil
}

// ensureElement returns the element whose register is f, and adds it if needed. It returns nil if f is not an element of a mapped
// set.
func (b *expandedBinding) ensureElement(f crdt.Field) *setElement {
	name, ok := f.ElementOf()
	set := b.sets[name]
	if !ok || set == nil {
		return nil
	}
	e := b.elements[f]
	if e == nil {
		e = &setElement{set: set, locals: []string{string(f)}}
		b.elements[f] = e
	}
	return e
}

// addShadowElements adds the elements that the shadow has.
func (b *expandedBinding) addShadowElements(p *FieldPlanner) {
	if p.Shadow == nil {
		return
	}
	for f, field := range p.Shadow.Fields.All() {
		if e := b.ensureElement(f); e != nil {
			// The shadow of a recreated record describes the deleted record with the same natural key, and so proves no earlier
			// sync.
			e.set.synced = e.set.synced || !p.Recreated
			text, items := DecodeElementValue(field.Observed.Get(string(f)))
			if e.oldItems = append(e.oldItems, items...); e.text == "" {
				e.text = text
			}
		}
	}
}

// addObservedElements adds the elements for the observed items, and fills boundSet.owner.
func (b *expandedBinding) addObservedElements(p *FieldPlanner) {
	for _, name := range lists.SortedKeys(b.sets) {
		set := b.sets[name]
		if len(set.items) > MaxSetElements {
			set.items, set.observed = nil, false
			continue
		}
		for _, item := range set.items {
			val, problem := b.Binding.Get(name, model.Tuple{{Name: set.local, Value: value.List(value.Text(item))}})
			text := item
			if problem == nil {
				read := model.TextsOf(val)
				if len(read) == 0 {
					continue
				}
				text = read[0]
			}
			f := p.Config.Keyring.IDKey(p.Pact.Name).ElementField(p.Pact.Name, p.Pact.Record, name, text)
			e := b.ensureElement(f)
			e.text, e.problem = text, problem
			set.owner[item] = f
		}
	}
}

// matchItems assigns the observed items to elements. normalizes lists the local fields whose values the system normalizes. There
// are four passes:
//
//   - A present element gets the items that convert to it, equal its local form, or were its items before.
//   - A present element that got no item gets differently spelled items, if the agent wrote the element or the system
//     normalizes the field.
//   - An absent element gets the unassigned items that were its items before, or are its respellings.
//   - An absent element that got no item gets the unassigned items that convert to it.
func (b *expandedBinding) matchItems(normalizes []string) {
	// assigned has the items that are taken. Each later pass first collects its items in loose, so that several elements can get
	// the same item within one pass.
	assigned, loose := map[string]bool{}, map[string]bool{}
	assign := func(present bool, matches func(f crdt.Field, e *setElement, item string) bool, mark map[string]bool) {
		for _, f := range b.fields {
			e := b.elements[f]
			if e == nil || e.present != present || len(e.items) > 0 {
				continue
			}
			for _, item := range e.set.items {
				if matches(f, e, item) {
					e.items = append(e.items, item)
					mark[e.set.local+"\x00"+item] = true
				}
			}
		}
	}
	unassigned := func(e *setElement, item string) bool { return !assigned[e.set.local+"\x00"+item] }
	hadItem := func(_ crdt.Field, e *setElement, item string) bool { return slices.Contains(e.oldItems, item) }
	assign(true, func(f crdt.Field, e *setElement, item string) bool {
		return e.isOwnItem(f, item) || hadItem(f, e, item) && !b.isReassigned(e, item)
	}, assigned)
	respelled := func(_ crdt.Field, e *setElement, item string) bool {
		known := e.written || slices.Contains(normalizes, e.set.local) && unassigned(e, item)
		return known && sameIgnoringCaseAndSpace(item, e.localForm)
	}
	assign(true, respelled, loose)
	maps.Copy(assigned, loose)
	assign(false, func(f crdt.Field, e *setElement, item string) bool {
		return (hadItem(f, e, item) || respelled(f, e, item)) && unassigned(e, item)
	}, loose)
	maps.Copy(assigned, loose)
	assign(false, func(f crdt.Field, e *setElement, item string) bool {
		return e.set.owner[item] == f && unassigned(e, item)
	}, loose)
}

// isOwnItem reports whether an item converts to e, whose register is f, or equals its local form.
func (e *setElement) isOwnItem(f crdt.Field, item string) bool {
	return e.set.owner[item] == f || item == e.localForm
}

// isReassigned reports whether a former item of the reference e now belongs only to another element. That is so if the set has
// the local form of e, and a present element needs the item.
func (b *expandedBinding) isReassigned(e *setElement, item string) bool {
	return e.set.refs && slices.Contains(e.set.items, e.localForm) && b.isItemNeeded(e.set, item)
}

// isItemNeeded reports whether an item converts to a present element, or is the local form of a present element.
func (b *expandedBinding) isItemNeeded(set *boundSet, item string) bool {
	if e := b.elements[set.owner[item]]; e != nil && e.present {
		return true
	}
	return slices.ContainsFunc(b.fields, func(f crdt.Field) bool {
		e := b.elements[f]
		return e != nil && e.set == set && e.present && e.localForm == item
	})
}

// outdatedItems returns the items of the reference element f that point to another record than its target. That other record was
// merged with the target when the items were written.
func outdatedItems(binding model.Binding, f crdt.Field) []string {
	b, ok := binding.(*expandedBinding)
	if !ok {
		return nil
	}
	e := b.elements[f]
	if e == nil || !e.set.refs || !e.present {
		return nil
	}
	return lists.Without(e.items, func(item string) bool { return e.isOwnItem(f, item) })
}

// sameIgnoringCaseAndSpace reports whether two items differ only in case, white space, hyphens and
// underscores, which systems commonly change.
func sameIgnoringCaseAndSpace(a, b string) bool {
	normalize := func(s string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) || r == '-' || r == '_' {
				return -1
			}
			return unicode.ToLower(r)
		}, s)
	}
	return b != "" && normalize(a) == normalize(b)
}

// expandRecord returns the record and the system with one field for each element.
func (b *expandedBinding) expandRecord() View {
	rec, sys := *b.plain.Rec, b.plain.Sys
	c := &sys.Capabilities
	rec.Fields = maps.Clone(rec.Fields)
	if rec.Fields == nil {
		rec.Fields = map[string]value.Value{}
	}
	c.HistoryFields = slices.Clone(c.HistoryFields)
	recorded := map[string][]crdt.Field{}
	for _, f := range b.fields {
		e := b.elements[f]
		if e == nil {
			continue
		}
		if e.set.observed {
			rec.Fields[string(f)] = encodeElementValue(e.text, e.items)
		}
		recorded[e.set.local] = append(recorded[e.set.local], f)
		if slices.Contains(c.HistoryFields, e.set.local) {
			c.HistoryFields = append(c.HistoryFields, string(f))
		}
	}
	// Each change of a set in the history also becomes a change of each element that it has added or removed.
	rec.History = make([]connectors.Change, 0, len(b.plain.Rec.History))
	for _, h := range b.plain.Rec.History {
		for _, f := range recorded[h.Field] {
			e := b.elements[f]
			change := h
			change.ID, change.Field = "", string(f) // the change of the whole set follows and keeps the ID
			change.Old, change.New = e.valueIn(h.Old), e.valueIn(h.New)
			if !change.Old.Equal(change.New) {
				rec.History = append(rec.History, change)
			}
		}
		rec.History = append(rec.History, h)
	}
	sys.Binding = b
	return View{Sys: sys, Rec: &rec}
}

// valueIn returns the value of e's synthetic field for a past value of the local list.
func (e *setElement) valueIn(list value.Value) value.Value {
	var items []string
	for _, item := range model.TextsOf(list) {
		// Items are matched by their text too, because a rebuilt store has no oldItems.
		bare := strings.TrimSpace(item)
		named := item == e.text || bare != "" && (bare == e.text || bare == e.localForm)
		assigned := slices.Contains(e.oldItems, item) || slices.Contains(e.items, item)
		if named || assigned || e.written && sameIgnoringCaseAndSpace(item, e.localForm) {
			items = append(items, item)
		}
	}
	return encodeElementValue(e.text, items)
}

// encodeElementValue returns the value of an element's synthetic field. The value is null if the element has no items. It is the
// element's text if that text is the only item. Otherwise it is a list of the text followed by the items.
func encodeElementValue(text string, items []string) value.Value {
	switch {
	case len(items) == 0:
		return value.Null()
	case len(items) == 1 && items[0] == text:
		return value.Text(text)
	}
	list := []value.Value{value.Text(text)}
	for _, item := range items {
		list = append(list, value.Text(item))
	}
	return value.List(list...)
}

// DecodeElementValue is the inverse of encodeElementValue.
func DecodeElementValue(v value.Value) (text string, items []string) {
	if v.Kind() == value.KindText {
		return v.AsText(), []string{v.AsText()}
	}
	all := model.TextsOf(v)
	if len(all) < 2 {
		return "", nil
	}
	return all[0], all[1:]
}
