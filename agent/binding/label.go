package binding

import (
	"maps"

	"github.com/entente-sync/entente/connectors"
)

// WithoutMatch returns a copy of b that selects every record.
func WithoutMatch(b *Binding) *Binding {
	out := *b
	out.match = nil
	return &out
}

// MissingLabel returns a label that a user could add to rec so that it satisfies the match, and the local field for the label.
// With the match `"partner" in it.labels`, it returns "labels" and "partner". field is "" if rec satisfies the match already, or
// if no single label that the match names is enough.
func MissingLabel(b *Binding, rec *connectors.Record) (field, label string) {
	local := b.WithNumberAndURL(rec).Fields
	if matches, _ := b.InScope(local); matches || b.match == nil {
		return "", ""
	}
	for _, test := range b.match.Tests() {
		current, read := local[test.Field]
		if !read || !test.Element || test.Negated {
			continue
		}
		for _, label := range test.Literals {
			labeled := maps.Clone(local)
			labeled[test.Field] = connectors.SetOf(append(connectors.Elements(current), label))
			if matches, problem := b.InScope(labeled); matches && problem == nil {
				return test.Field, label
			}
		}
	}
	return "", ""
}
