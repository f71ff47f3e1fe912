package lifecycle

import (
	"maps"
	"math"
	"math/bits"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file breaks deadlocks between the delete of a row and other writes. For example, another side has replaced a customer with
// a new customer that has the same e-mail address, and has moved the orders over. The old row cannot be deleted while the orders
// refer to it. The orders cannot move until the new row exists, and the new row cannot be created while the old row has the
// address. Two deleted rows that refer to each other block each other too.
//
// The agent then updates the row before it deletes it, to free the unique value or to clear the foreign key. This is called
// unblocking the delete. That update is never sent, and is undone if the row is restored.

// planUnblocking returns the local values to write before the next attempt to delete the row p.Rec. The result is empty if no
// update is needed, or if the system has no conditional writes, which fail if the row has changed since it was read.
func planUnblocking(p *plan.Planner, d *plan.RemoteDeletion) map[string]value.Value {
	writes := map[string]value.Value{}
	if !p.Sys.Capabilities.Conditional {
		return writes
	}
	// The offer lets a create that is refused for a taken value claim that value from this row. d.Claimed has the unique constraints
	// that creates have claimed so far.
	p.Do(plan.OfferUniqueValues)
	for _, constraint := range d.Claimed {
		maps.Copy(writes, freeUniqueValue(p, constraint, uint64(p.Self.NextIntent)))
	}
	// Foreign keys are cleared only in every second attempt, so that a system that rejects the update still gets the delete.
	if p.Attempts%2 == 0 {
		return writes
	}
	// The target of each of these foreign keys is deleted too, and may in turn refer to this row.
	for _, name := range d.DeadTargets {
		// A target whose type is created before this row's type is not part of a cycle, so its foreign key need not be cleared.
		if f, _ := p.Pact.Field(name); p.Pact.Precedes(f.To) || !isNullable(f) || !mayOverwrite(p, f) {
			continue
		}
		if local, problem := p.Sys.Binding.Put(name, value.Null(), p.Rec.Fields); problem == nil {
			maps.Insert(writes, local.All())
		}
	}
	return writes
}

func isNullable(f *pact.Field) bool { return !f.Required && (f.Column == nil || !f.Column.NotNull) }

// mayOverwrite reports whether the agent may put a temporary value into the field f. The binding must receive the field, and the
// field must be neither a part of the key nor computed. It must not be the target of a foreign key either, because ON UPDATE
// CASCADE would change other rows.
func mayOverwrite(p *plan.Planner, f *pact.Field) bool {
	for _, view := range p.Pact.Whole().Views() {
		if view.Table != nil && slices.ContainsFunc(view.Table.ForeignKeys, func(k pact.ForeignKey) bool {
			return k.To == p.Pact.Record && slices.Contains(k.Targets, f.Name)
		}) {
			return false
		}
	}
	return p.Sys.Binding.Receives(f.Name) && !slices.Contains(p.Pact.Key, f.Name) && (f.Column == nil || f.Column.Generate != "computed")
}

// freeUniqueValue returns the local values that change one field of a unique constraint, or nil if no field can change. It prefers
// null to a made-up value. seed varies the made-up value from attempt to attempt, because the system may reject any particular
// value.
func freeUniqueValue(p *plan.Planner, constraint []crdt.Field, seed uint64) map[string]value.Value {
	b := p.Sys.Binding
	// The last field is tried first, because the first fields tend to name a group, such as a tenant.
	for _, name := range slices.Backward(constraint) {
		f, ok := p.Pact.Field(name)
		if !ok || !mayOverwrite(p, f) {
			continue
		}
		var candidates []value.Value
		if isNullable(f) {
			candidates = append(candidates, value.Null())
		}
		// A foreign key gets no made-up value, because that value would refer to no row.
		if !f.IsForeignKey() && !slices.ContainsFunc(p.Pact.Table.ForeignKeys, func(k pact.ForeignKey) bool { return slices.Contains(k.Fields, name) }) {
			observed, _ := p.Observed(name)
			current, _ := b.Get(name, observed) // null if there is a problem
			candidates = append(candidates, temporaryValues(current, seed)...)
		}
		for _, v := range candidates {
			if local, problem := b.Put(name, v, p.Rec.Fields); problem == nil {
				return local.Map()
			}
		}
	}
	return nil
}

// temporaryValues returns values of the shape of current that another row is unlikely to have, the best first.
func temporaryValues(current value.Value, seed uint64) (all []value.Value) {
	// Multiplying by this constant turns consecutive seeds into numbers that look random.
	const goldenRatio = 0x9e3779b97f4a7c15
	noise := bits.RotateLeft64((seed+1)*goldenRatio, 32)
	switch current.Kind() {
	case value.KindInt:
		// The column's width is unknown, so the candidates lie in the upper halves of the ranges of 32, 16 and 8 bits. The seed chooses
		// the width to begin with.
		limits := []int64{math.MaxInt32, math.MaxInt16, math.MaxInt8}
		for _, limit := range limits[noise>>32%3:] {
			all = append(all, value.Int(limit-int64(noise%uint64(limit/2))))
		}
	case value.KindText:
		all = append(all, value.Text(scramble(current.AsText(), noise)))
	case value.KindBytes:
		b := slices.Clone(current.AsBytes())
		for i := range min(len(b), 8) {
			b[i] ^= byte(noise >> (8 * i))
		}
		all = append(all, value.Bytes(b))
	}
	return slices.DeleteFunc(all, current.Equal)
}

// scramble replaces the first letters and digits of text with others of their class. That keeps the length, and the
// shape of a UUID, a code or an address.
func scramble(text string, noise uint64) string {
	classes := []string{"0123456789", "abcdef", "ghijklmnopqrstuvwxyz", "ABCDEF", "GHIJKLMNOPQRSTUVWXYZ"}
	return strings.Map(func(r rune) rune {
		class := classes[0]
		if i := slices.IndexFunc(classes, func(c string) bool { return strings.ContainsRune(c, r) }); i >= 0 {
			class = classes[i]
		} else if r <= math.MaxInt8 {
			return r
		}
		if noise == 0 {
			return r
		}
		n := uint64(len(class))
		r, noise = rune(class[noise%n]), noise/n
		return r
	}, text)
}

// adoptUnblocking copies the effects of an unblocking update, the intent in, to the shadow, so that they do not count as edits. The
// changed fields lose their versions, so that the pact's values are written if the row is restored. applied is true if the read
// shows the update, or if the system has reported its success.
func adoptUnblocking(p *plan.Planner, in *plan.Intent) (applied bool) {
	writes := in.Fields.Get(crdt.FieldLifecycle).Writes
	// If nobody has touched the row since the update, every change is an effect of the update.
	untouched := in.State == plan.IntentDone && in.Receipt.Revision == p.Rec.Revision
	for _, f := range p.Sys.Binding.Fields() {
		locals := p.Locals(f)
		observed, complete := model.TupleOf(p.Rec.Fields, locals)
		if !complete || p.Shadow.Field(f).Observed.Matches(p.Rec.Fields, locals) {
			continue
		}
		if written, ok := writes.Only(locals); untouched || ok && len(model.ChangedValues(written, p.Rec.Fields)) == 0 {
			p.EditShadow().Fields.Set(f, shadow.Field{Observed: shadow.ValuesOf(observed), WroteMillis: model.Millis(p.Rec.Updated)})
			applied = true
		}
	}
	return applied || in.State == plan.IntentDone
}
