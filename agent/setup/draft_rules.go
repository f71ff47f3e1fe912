package setup

import (
	"bytes"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// A draft begins as the text of a ready binding, or of matched fields. Draft.parse makes trees of that text, each choice of the user
// changes those, and Draft.print makes the final text.

// parse sets r.rules from r.Text.
func (r *Draft) parse() (err error) {
	r.rules, err = ruletree.ParseFile(r.Text)
	r.printed = slices.Clone(r.rules)
	return err
}

// print sets r.Text from r.rules. The findings move along with their keys, and those of a removed binding are dropped.
func (r *Draft) print() {
	before, text := yamlfile.Split(r.Text), r.rules.Bytes()
	if bytes.Equal(text, r.Text) {
		return
	}
	after := yamlfile.Split(text)
	var moved []yamlfile.Finding
	for _, f := range r.Findings {
		old := slices.IndexFunc(before, func(document []byte) bool { return f.Line <= bytes.Count(document, []byte("\n")) })
		i := slices.Index(r.rules, r.printed[max(old, 0)])
		if i < 0 {
			continue
		}
		if document, _ := yamlfile.Parse("", after[i]); document != nil { // it is nil only if the file is too large
			f.Line, f.Column = document.At(f.Path).Line, document.At(f.Path).Column
		}
		moved = append(moved, f)
	}
	r.Text, r.Findings, r.printed = text, moved, slices.Clone(r.rules)
}

// addRule sets the rule of a field in one of the draft's bindings. The field then counts as matched.
func (r *Draft) addRule(rules ruletree.Rules, field crdt.Field, rule any) {
	rules.SetRule(string(field), rule)
	for i, m := range r.Matches {
		r.Matches[i].Certain = m.Certain || m.Field == field || strings.HasSuffix(string(m.Field), "."+string(field))
	}
}
