package binding

import (
	"cmp"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file handles pseudo-fields, whose names begin with "$". They present a record's number, URL, restriction, worklogs and
// comments to the binding as if these were local fields. WithNumberAndURL adds them to a record.

// The pseudo-fields for a record's number and URL. A binding reads them like local fields, although
// they are not in the system's schema.
const (
	localNumber = "$number"
	localURL    = "$url"
)

// numberAndURLFields is the schema of the pseudo-fields.
var numberAndURLFields = []connectors.FieldSchema{
	{Name: localNumber, Label: "Ticket number", Kind: connectors.FieldText, ReadOnly: true},
	{Name: localURL, Label: "Web address", Kind: connectors.FieldText, ReadOnly: true},
}

func readsNumberOrURL(r *mapping.Rule) bool {
	return slices.Contains(r.Locals, localNumber) || slices.Contains(r.Locals, localURL)
}

// checkNumberOrURL requires that a rule that reads the record's number or URL is send-only.
func (l *loader) checkNumberOrURL(n yamlfile.Node, r *mapping.Rule) {
	if !readsNumberOrURL(r) {
		return
	}
	l.b.usesNumberOrURL = true
	if r.Direction != mapping.Send || len(r.Field.Writers) != 1 {
		n.Fail("binding.direction", "set direction: send, and make this site the field's only writer in the pact",
			"$number and $url are read-only, so the field can only be sent")
	}
}

// UsesNumberOrURL reports whether f is derived from the record's number or URL.
func (b *Binding) UsesNumberOrURL(f crdt.Field) bool {
	return readsNumberOrURL(ruleOf(b, f))
}

// WithNumberAndURL returns a copy of rec that has its number, URL, restriction and entries among its fields.
// It returns rec if the binding reads none of them.
func (b *Binding) WithNumberAndURL(rec *connectors.Record) *connectors.Record {
	if !b.usesNumberOrURL && !b.matchesRestricted && len(b.readEntries) == 0 {
		return rec
	}
	out := *rec
	out.Fields = map[string]value.Value{
		localNumber: value.Text(cmp.Or(rec.Number, string(rec.Key))), localURL: mapping.Canonical(value.Text(rec.URL)),
		localRestricted: value.Bool(rec.Restricted),
	}
	for _, c := range b.readEntries {
		out.Fields[model.EntriesField(c)] = entriesOf(b, rec, c)
	}
	maps.Copy(out.Fields, rec.Fields)
	return &out
}

// localRestricted is the pseudo-field under which match sees Record.Restricted, which marks records
// such as private issues.
const localRestricted = "$restricted"

// IsRestricted reports whether rec must stay at its site because it is restricted and the binding
// does not set share_restricted. That takes precedence over match and on_out_of_scope.
func (b *Binding) IsRestricted(rec *connectors.Record) bool {
	return rec.Restricted && !b.keys.ShareRestricted
}

// matchInput returns the fields that match sees. A record without $restricted, as in a test case,
// is not restricted.
func matchInput(b *Binding, local map[string]value.Value) map[string]value.Value {
	local = withNamesOfMatch(b, local)
	if _, given := local[localRestricted]; given || !b.matchesRestricted {
		return local
	}
	input := map[string]value.Value{localRestricted: value.Bool(false)}
	maps.Copy(input, local)
	return input
}

func isPseudoField(name string) bool {
	return name == localNumber || name == localURL || name == localRestricted || mapping.IsEntriesField(name)
}
