package plan

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles fields that refer to other records, such as the parent of a subtask or the customer of an order. The record
// that has the field is the referrer, and the record that the field names is the target.
//
// A reference is a local key in a system, and a record ID in the pact. refBinding translates between the two forms, so the other
// rules treat a reference like any value. If the target is not linked yet, the field is held and waits for the target.

// Place is a record in one of the agent's systems. Its item is a model.RecordItem for a shared
// record, or a model.KeyItem for a local one.
type Place struct {
	System string
	Item   model.Item
}

// SharedPlace returns the place of a shared record.
func SharedPlace(system string, id crdt.RecordID) Place { return Place{system, model.RecordItem(id)} }

// LocalPlace returns the place of a local record.
func LocalPlace(system string, key connectors.Key) Place { return Place{system, model.KeyItem(key)} }

// IsShared reports whether p names a shared record.
func (p Place) IsShared() bool { return p.Item.Kind == model.ItemRecord }

// ID returns the ID of a shared record.
func (p Place) ID() crdt.RecordID { return p.Item.ID() }

// Describe names the record, which has the given type, in the message of a hold.
func (p Place) Describe(typ crdt.Type) string {
	if p.IsShared() {
		return fmt.Sprintf("the %s %s", typ, p.ID())
	}
	return fmt.Sprintf("the %s with key %s in system %s", typ, p.Item.Name, p.System)
}

// MappedRef is a reference that a binding maps. Field is the pact's field, and Ref is the reference in it. The two are the same,
// unless the reference is a part of the field's items, such as the product in an order line.
type MappedRef struct{ Field, Ref *pact.Field }

// MappedRefs returns the references of p.Record that a system maps, in the order of the pact's fields.
func MappedRefs(e *Env, p *pact.Pact, system string) (all []MappedRef) {
	// withoutRefs caches the last pact that was found to have no references at all.
	if e.withoutRefs == p {
		return nil
	}
	e.withoutRefs = p
	for i := range p.Fields {
		field := &p.Fields[i]
		for _, ref := range field.Refs() {
			e.withoutRefs = nil
			r := MappedRef{field, ref}
			if r.isMappedBy(e.BindingOf(system)) && TargetSystem(e, p, system, ref) != "" {
				all = append(all, r)
			}
		}
	}
	return all
}

func (r MappedRef) isMappedBy(b model.Binding) bool {
	if m, ok := b.(model.PartMapper); ok && r.Ref != r.Field {
		return slices.Contains(m.MappedParts(r.Field.Name), string(r.Ref.Name))
	}
	return slices.Contains(b.Fields(), r.Field.Name)
}

// TargetSystem returns the system whose links resolve the reference ref of a record in system.
func TargetSystem(e *Env, p *pact.Pact, system string, ref *pact.Field) string {
	if target := p.Target(ref); target != p.Record {
		return e.Config.Systems[system].Targets[target]
	}
	return system
}

// IsEssential reports whether the record is unusable without the target. That is true of a required reference. It is also true of
// a reference in an item, because one missing target holds all items of the field.
func (r MappedRef) IsEssential() bool { return r.Ref.Required || r.Ref != r.Field }

// IsOrdered reports whether the target of a reference of p.Record is created before the referring
// record, and deleted after it.
func IsOrdered(p *pact.Pact, ref *pact.Field) bool { return ref.Required || p.Precedes(p.Target(ref)) }

// IsParent reports whether ref, a reference of p.Record, is the parent of a ticket.
//
// A parent that is about to be synced is shared and created before its children. A tracker may choose the type of a copy by its
// parent, and may be unable to change the type later.
func IsParent(p *pact.Pact, ref *pact.Field) bool {
	return p.Record == "ticket" && ref.Name == model.Parent && ref.Type == pact.TypeRef && p.Target(ref) == p.Record && !ref.Required
}

// ValuesIn returns the values of the reference r in v, without nulls. v is a value of r.Field, or one element of a set.
func (r MappedRef) ValuesIn(v value.Value) (refs []value.Value) {
	if v.Kind() != value.KindList {
		refs = append(refs, v)
	} else {
		for i := range v.Len() {
			ref := v.At(i)
			if r.Ref != r.Field {
				ref, _ = ref.Get(string(r.Ref.Name))
			}
			refs = append(refs, ref)
		}
	}
	return slices.DeleteFunc(refs, value.Value.IsNull)
}

// RecordIDOf returns the ID in a reference, or in an element of a set, that the pact has validated.
func RecordIDOf(ref value.Value) (id crdt.RecordID) {
	if ref.Kind() == value.KindText {
		id, _ = crdt.ParseRecordID(ref.AsText())
	}
	copy(id[:], ref.AsBytes())
	return id
}

// refBinding wraps a Binding and translates references between local keys and record IDs.
type refBinding struct {
	model.Binding
	planner  *FieldPlanner
	pact     *pact.Pact
	refs     []MappedRef
	referrer Place
}

// refersTo reports whether the reference ref of field f points to key in the given local values.
func (b *refBinding) refersTo(f crdt.Field, ref *pact.Field, key connectors.Key, local model.Tuple) bool {
	field, _ := b.pact.Field(f)
	current, _ := b.Binding.Get(f, local) // null if there is a problem
	return slices.ContainsFunc(MappedRef{field, ref}.ValuesIn(current), func(v value.Value) bool { return v.AsText() == string(key) })
}

// A resolver translates v, a value of the reference ref to a record in system. If v has no translation, the resolver returns the
// missing target.
type resolver func(ref *pact.Field, system string, v value.Value) (out value.Value, missing *missingTarget)

// translate returns v, a value of f, with each reference replaced by the result of resolve. missing is the first reference that
// is unresolved, or nil. A part of an item that the binding does not map stays as it is.
func (b *refBinding) translate(f crdt.Field, v value.Value, resolve resolver) (out value.Value, missing *missingTarget) {
	at := slices.IndexFunc(b.refs, func(r MappedRef) bool { return r.Field.Name == f })
	if at < 0 || v.IsNull() {
		return v, nil
	}
	field := b.refs[at].Field
	one := func(ref *pact.Field, v value.Value) (value.Value, error) {
		if v.IsNull() || !slices.Contains(b.refs, MappedRef{field, ref}) {
			return v, nil
		}
		v, target := resolve(ref, TargetSystem(b.planner.Env, b.pact, b.referrer.System, ref), v)
		if missing == nil && target != nil {
			missing, target.ref = target, MappedRef{field, ref}
		}
		return v, nil
	}
	switch field.Type {
	case pact.TypeRef:
		out, _ = one(field, v)
	case pact.TypeRefSet:
		var elements []value.Value
		for _, text := range model.TextsOf(v) {
			element, _ := one(field, value.Text(text))
			elements = append(elements, element)
		}
		out = value.List(elements...)
	default:
		out, _ = field.MapRefs(v, one)
	}
	return out, missing
}

// Merge implements [model.Merger] if the wrapped binding does, and otherwise calls Get. A field with references always goes
// through Get, which translates them.
func (b *refBinding) Merge(f crdt.Field, had value.Value, before, after model.Tuple) (value.Value, *model.Problem) {
	if field, ok := b.pact.Field(f); ok && len(field.Refs()) == 0 {
		if m, ok := b.Binding.(model.Merger); ok {
			return m.Merge(f, had, before, after)
		}
	}
	return b.Get(f, after)
}

// ForeignKey is a mapped field that holds the primary key of a row in System. Unlike a reference, it is not translated: the pact
// has the key's value. To look up the target row, the agent hashes that value with the pact's ID key. The hash is called a natural
// ID, and is the same at every site; see [Env.NaturalID]. Package links has the rules for sharing and creating such rows.
type ForeignKey struct {
	Field  *pact.Field
	System string
}

// ForeignKeys returns the foreign keys that a system maps, if the agent syncs their targets.
func ForeignKeys(e *Env, system string) (all []ForeignKey) {
	targets := e.Config.Systems[system].KeyTargets
	if len(targets) == 0 {
		return nil
	}
	p, b := e.PactOf(system), e.BindingOf(system)
	for _, name := range b.Fields() {
		if f, ok := p.Field(name); ok && f.IsForeignKey() && targets[f.To] != "" {
			all = append(all, ForeignKey{f, targets[f.To]})
		}
	}
	return all
}

// LocalTarget returns the natural ID of the row that the foreign key names. local has the values of the referring row in system.
// ok is false if the key is null or cannot be converted.
func (k ForeignKey) LocalTarget(e *Env, system string, local map[string]value.Value) (natural crdt.RecordID, ok bool) {
	v, ok := model.PactValue(e.BindingOf(system), k.Field.Name, local)
	if !ok || v.IsNull() {
		return natural, false
	}
	return e.NaturalID(e.PactOf(k.System), []value.Value{v}), true
}

// Target is what a reference to a [Place] resolves to.
type Target struct {
	// ID is the shared record, or zero if the local record is not shared. For a merged record, it is the record that it was
	// merged into.
	ID crdt.RecordID
	// Key is the local record, or "" if the shared record does not exist in this system.
	Key connectors.Key
	// Unshared is true if the local record is out of scope or restricted. A partner cannot add a reference to such a record,
	// because a system shows the reference on the target too, and may copy values from the target.
	Unshared bool
	// Ambiguity is set if the target is unresolved because two local records have its natural key. It is the end of a sentence
	// for the message of a hold.
	Ambiguity string
	// Underway is true if the target is unresolved, but the agent is about to link it without anybody's help.
	Underway bool
}

// missingTarget is a reference that is not resolved.
type missingTarget struct {
	ref   MappedRef
	place Place
	Target
}

// withRefs returns b with a wrapper that translates references. It returns b itself if b has that wrapper, or maps no references.
func withRefs(p *FieldPlanner, b model.Binding) model.Binding {
	if _, wrapped := b.(*refBinding); wrapped {
		return b
	}
	if refs := MappedRefs(p.Env, p.Pact, p.System); len(refs) > 0 {
		return &refBinding{Binding: b, planner: p, pact: p.Pact, refs: refs, referrer: SharedPlace(p.System, p.ID)}
	}
	return b
}

// target returns what a reference to at resolves to. The stage fails if that fact was not loaded.
func (b *refBinding) target(at Place) Target {
	target, loaded := b.planner.Targets[at]
	if !loaded {
		b.planner.lacks("the target of a reference")
	}
	return target
}

// Get implements Binding, and translates local keys to record IDs. If a target is not shared, Get asks to have it read and shared,
// and returns a problem.
func (b *refBinding) Get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	v, problem := b.Binding.Get(f, local)
	if problem != nil {
		return v, problem
	}
	v, missing := b.translate(f, v, func(ref *pact.Field, system string, v value.Value) (value.Value, *missingTarget) {
		at := LocalPlace(system, connectors.Key(v.AsText()))
		switch target := b.target(at); {
		case target.ID.IsZero():
			b.planner.Do(RequestTarget{Target: at, Referrer: b.referrer, IsParent: IsParent(b.pact, ref)})
			return value.Null(), &missingTarget{place: at, Target: target}
		case ref.Type == pact.TypeRefSet:
			return value.Text(target.ID.String()), nil
		default:
			return value.Bytes(target.ID[:]), nil
		}
	})
	if missing != nil {
		return value.Null(), b.unresolved(missing, "the field refers to a local record that is not shared")
	}
	return v, nil
}

// Put implements Binding, and translates record IDs to local keys. If a target does not exist in this system, Put waits for it
// and returns a problem. An unshared target counts as missing, unless the field refers to it already.
func (b *refBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	v, missing := b.translate(f, v, func(ref *pact.Field, system string, v value.Value) (value.Value, *missingTarget) {
		target := b.target(SharedPlace(system, RecordIDOf(v)))
		if target.Key == "" || target.Unshared && !b.refersTo(f, ref, target.Key, model.Pick(local, b.Locals(f))) {
			return value.Null(), &missingTarget{place: SharedPlace(system, target.ID), Target: target}
		}
		if IsOrdered(b.pact, ref) {
			// The agent keeps an index of the referrers of each target, so that it deletes a target only after them. Reads fill
			// that index, but this write may take effect before a read shows it. So the referrer is added now.
			b.planner.Do(IndexReferrer{LocalPlace(system, target.Key), b.referrer})
		}
		return value.Text(string(target.Key)), nil
	})
	if missing != nil {
		// Only the first missing target is awaited. The field needs all of its targets, and a partner can name any number of
		// them.
		b.planner.Do(Await{missing.place.Until(wait.Linked), b.referrer})
		return nil, b.unresolved(missing, "the field refers to a shared record that does not exist in this system, or is no longer shared here")
	}
	return b.Binding.Put(f, v, local)
}

// unresolved returns the problem of a field with a missing target. The caller opens a hold for the problem. If the problem has
// Keep, that hold is quiet, and otherwise it alerts an operator.
func (b *refBinding) unresolved(m *missingTarget, message string) *model.Problem {
	name := m.place.Describe(b.pact.Target(m.ref.Ref))
	switch {
	case m.Ambiguity != "":
		// Two local records have the target's natural key. The hold alerts, because the agent cannot choose between them.
		return &model.Problem{Code: model.CodeRefUnresolved, Message: "the field refers to " + name + ", which " + m.Ambiguity}
	case m.place.System == b.referrer.System:
		// A target in the referrer's own system has the referrer's record type, like the parent of a ticket; see [TargetSystem].
		// Its hold is always quiet.
		return &model.Problem{Code: model.CodeRefUnresolved, Message: message, Keep: true}
	case m.Underway:
		// The agent is about to link the target. If that work stalls, the referrer is queued again, so that its hold can alert.
		b.planner.Do(Await{m.place.Until(wait.Stalled), b.referrer})
	}
	// The target has another record type, like the customer of an order. The hold alerts only if the referrer is unusable without
	// the target, and the agent is not about to link the target.
	return &model.Problem{Code: model.CodeRefUnresolved, Message: message + " (" + name + ")", Keep: m.Underway || !m.ref.IsEssential(), Transient: m.Underway}
}

// Until returns the condition of a wait that ends when the event e happens to the record.
func (p Place) Until(e wait.Event) wait.Until {
	return wait.Until{Owner: p.System, Event: e, Target: p.Item.String()}
}

// Dependency is a target that a record has to wait for, as an order waits for its customer.
type Dependency struct {
	// Field is the field that refers to the target.
	Field crdt.Field
	// Reason names the target, and says why it is missing. It is "" if a required reference has no value.
	Reason string
	// Underway is true if the wait is expected to end by itself.
	Underway bool
	// Until lists events, any of which ends the wait.
	Until []wait.Until
	// ListingMillis, unless it is 0, ends the wait too: once the agent has read a listing that started at or after this time. The
	// listing is that of the system Until[0].Owner.
	ListingMillis int64
}

// AwaitDependency opens the hold h, and has the record queued again when the wait for d ends. It appends d.Reason to the hold's
// message. The hold is quiet if the wait is expected to end by itself.
func (p *Planner) AwaitDependency(h model.Hold, d *Dependency) {
	referrer := SharedPlace(p.System, h.Record)
	// An unlinked local record must be queued by its local key. Its hold is stored under [Planner.LocalID], which may differ from
	// p.ID. If the two IDs are equal, the signs are that the record has no shadow and that the hold is outgoing: it keeps local
	// values from being sent. A shared record that awaits its create has no shadow either, but its hold is not outgoing.
	if h.Record != p.ID || p.Shadow == nil && h.Outgoing {
		referrer = LocalPlace(p.System, h.Key)
	}
	for _, until := range d.Until {
		p.Do(Await{until, referrer})
	}
	if d.ListingMillis != 0 {
		p.Do(AwaitListing{d.Until[0].Owner, d.ListingMillis, referrer})
	}
	h.Quiet, h.Message = d.Underway, h.Message+d.Reason
	p.OpenHold(h)
}
