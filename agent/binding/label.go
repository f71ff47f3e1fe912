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

// MissingLabel returns a local set field, and an element of it that would make rec satisfy the match. field is ""
// if rec satisfies it already, or if no label that the match names is enough.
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
