package binding

import (
	"cmp"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// The pseudo-fields for a record's number and URL.
const (
	localNumber = "$number"
	localURL    = "$url"
)

// numberAndURLFields is the schema of the pseudo-fields.
var numberAndURLFields = []connectors.FieldSchema{
	{Name: localNumber, Label: "what people call the record", Kind: connectors.FieldText, ReadOnly: true},
	{Name: localURL, Label: "the record's page", Kind: connectors.FieldText, ReadOnly: true},
}

func (r *Rule) usesNumberOrURL() bool {
	return slices.Contains(r.Locals, localNumber) || slices.Contains(r.Locals, localURL)
}

// checkNumberOrURL requires that a rule that reads the record's number or URL is send-only.
func (l *loader) checkNumberOrURL(n yamlfile.Node, r *Rule) {
	if !r.usesNumberOrURL() {
		return
	}
	l.b.usesNumberOrURL = true
	if r.Direction != Send || len(r.Field.Writers) != 1 {
		n.Fail("binding.number_or_url", "state direction: send, with this site as the one writer in the pact",
			"a record's number and URL are its system's own: nobody else can write them")
	}
}

// UsesNumberOrURL reports whether f is derived from the record's number or URL.
func (b *Binding) UsesNumberOrURL(f crdt.Field) bool {
	r := b.fields[f]
	return r != nil && r.usesNumberOrURL()
}

// WithNumberAndURL returns a copy of rec that has its number, URL and restriction among its fields.
// It returns rec if the binding reads none of them.
func (b *Binding) WithNumberAndURL(rec *connectors.Record) *connectors.Record {
	if !b.usesNumberOrURL && !b.matchesRestricted {
		return rec
	}
	out := *rec
	out.Fields = map[string]value.Value{
		localNumber: value.Text(cmp.Or(rec.Number, string(rec.Key))), localURL: Canonical(value.Text(rec.URL)),
		localRestricted: value.Bool(rec.Restricted),
	}
	maps.Copy(out.Fields, rec.Fields)
	return &out
}

// SharesNumber reports whether the other members may see each record's number and URL.
func (b *Binding) SharesNumber() bool { return b.shareNumber }

// WriteOnly reports whether the binding is for a system that cannot be read.
func (b *Binding) WriteOnly() bool { return b.writeOnly }
