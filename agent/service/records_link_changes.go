package service

import (
	"cmp"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// reachesOthers reports whether a system's change of a field may be written to another system. A partner's rules are unknown.
func (e *Env) reachesOthers(system *System, f crdt.Field) bool {
	return len(system.Pact.Members) > 1 || slices.ContainsFunc(e.SystemsFor(system.RecordKey(crdt.RecordID{})), func(other *System) bool {
		return other.Name != system.Name && other.Binding.Receives(f)
	})
}

// describeWrite returns the local fields that a write changes, with values as the system's users read them. rec is the record
// before the write, or nil.
func describeWrite(system *System, rec *connectors.Record, written map[string]value.Value) (changes []*adminv1.LinkFieldChange) {
	before, after := cmp.Or(rec, &connectors.Record{}).Fields, map[string]value.Value{}
	maps.Copy(after, before)
	maps.Copy(after, written)
	for _, name := range lists.SortedKeys(written) {
		change := &adminv1.LinkFieldChange{System: system.Name, Field: name, Label: localSchema(system, name).Label, Value: readableValue(system, name, after)}
		if rec != nil {
			change.Old = readableValue(system, name, before)
		}
		if rec == nil || !before[name].Equal(after[name]) {
			changes = append(changes, change)
		}
	}
	return changes
}

// readableValue returns one of the local fields of a record. A choice has its label, and a formatted text is in the pact's markup,
// because the system's own may be JSON or HTML.
func readableValue(system *System, name string, fields map[string]value.Value) *adminv1.FieldValue {
	b := system.adaptedBinding()
	for _, f := range system.Pact.Fields {
		if f.Type != pact.TypeRichText || !slices.Contains(b.Fields(), f.Name) || !slices.Equal(b.Locals(f.Name), []string{name}) {
			continue
		}
		if text, problem := b.Get(f.Name, model.Pick(fields, []string{name})); problem == nil {
			return Value(text)
		}
	}
	out := Value(fields[name])
	out.Text = cmp.Or(localSchema(system, name).ValueLabels[out.Text], out.Text)
	return out
}
