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

// A deleted row may block the writes that its own delete waits for, by a unique value or by a foreign key. The agent
// then updates the row first. That update is never sent, and is undone if the row is restored.

// planUnblocking returns the update that must precede the next attempt to delete the row in rc, if any.
func planUnblocking(p *plan.Planner, d *plan.RemoteDeletion) map[string]value.Value {
	writes := map[string]value.Value{}
	if !p.Sys.Capabilities.Conditional {
		return writes
	}
	p.Do(plan.OfferUniqueValues)
	for _, constraint := range d.Claimed {
		maps.Copy(writes, freeUniqueValue(p, constraint, uint64(p.Self.NextIntent)))
	}
	if p.Attempts%2 == 0 { // a system that rejects the update must still get the delete
		return writes
	}
	for _, name := range d.DeadTargets { // such a target may refer to this row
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

// mayOverwrite reports whether f can be changed without changing other rows, as ON UPDATE CASCADE would.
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

// freeUniqueValue returns the local values that change one field of a unique constraint, or nil if none can change.
// Each seed gives another result, because the system may reject any.
func freeUniqueValue(p *plan.Planner, constraint []crdt.Field, seed uint64) map[string]value.Value {
	b := p.Sys.Binding
	for _, name := range slices.Backward(constraint) { // the first fields tend to name a group, such as a tenant
		f, ok := p.Pact.Field(name)
		if !ok || !mayOverwrite(p, f) {
			continue
		}
		var candidates []value.Value
		if isNullable(f) {
			candidates = append(candidates, value.Null())
		}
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
	const goldenRatio = 0x9e3779b97f4a7c15
	noise := bits.RotateLeft64((seed+1)*goldenRatio, 32)
	switch current.Kind() {
	case value.KindInt:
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

// adoptUnblocking keeps the effects of the update in from counting as edits, and reports whether the read shows it.
// The fields lose their versions, so that a restore writes the pact's values.
func adoptUnblocking(p *plan.Planner, in *plan.Intent) (applied bool) {
	writes := in.Fields.Get(crdt.FieldLifecycle).Writes
	untouched := in.State == plan.IntentDone && in.Receipt.Revision == p.Rec.Revision // any change is an effect of the update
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
