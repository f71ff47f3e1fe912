package binding

import (
	"slices"

	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/yamlfile"
)

// format reads in what form the system keeps a text; without the key a text crosses
// as it stands.
func (l *loader) format(n yamlfile.Node, r *rule, in *fieldFile) bool {
	if in.Format == "" {
		return true
	}
	path := n.Path + "/format"
	var known []string
	for _, f := range markup.Formats() {
		known = append(known, string(f))
	}
	switch {
	case r.field.Type != pact.TypeRichText && r.field.Type != pact.TypeComments:
		l.doc.Fail("binding.format", path, "remove the key, or make the pact's field richtext", "%s has no markup", r.field.Type)
		if word, ok := n.Get("format"); ok {
			word.FixedWithout()
		}
	case !slices.Contains(known, in.Format):
		l.doc.FailWord("binding.format", path, in.Format, known, "format %q is not known", in.Format)
	case in.Map.Shape() != yamlfile.Absent || in.Read.Shape() != yamlfile.Absent || len(r.locals) != 1:
		l.doc.Fail("binding.format", path, "keep one of them", "a text with markup stands in one field, without map and without read")
	default:
		r.format = markup.Format(in.Format)
		return true
	}
	return false
}

// fromMarkup turns what the system shows into the pact's CommonMark.
func (r *rule) fromMarkup(v value.Value) (value.Value, *Problem) {
	if r.format == "" || v.IsNull() {
		return v, nil
	}
	text, err := markup.Read(r.format, v.AsText())
	if err != nil {
		return value.Null(), &Problem{
			Code: CodeInvalid, Message: "the text cannot be read as " + string(r.format) + ": " + err.Error(),
			Suggestion: "state the format that the system really uses",
		}
	}
	return canonical(value.Text(text)), nil
}

// respelled is v as fromMarkup would say it.
func (r *rule) respelled(v value.Value) value.Value {
	if r.format == "" || v.IsNull() {
		return v
	}
	if text, err := markup.Canonical(v.AsText()); err == nil {
		return canonical(value.Text(text))
	}
	return v
}

// toMarkup turns CommonMark into what the system wants. local is what it shows now:
// parts that only this system knows come back from there.
func (r *rule) toMarkup(out []value.Value, local map[string]value.Value) *Problem {
	if r.format == "" || out[0].IsNull() {
		return nil
	}
	text, err := markup.Write(r.format, out[0].AsText(), local[r.locals[0]].AsText())
	if err != nil {
		return &Problem{Code: CodeInvalid, Message: err.Error()}
	}
	out[0] = value.Text(text)
	return nil
}

// Merge reads an edit of field f: had is the pact's value that the system showed as
// before, after what it shows now. Where a system shows less than the pact has (plain
// text of a text with markup), the edit is taken into what the pact has; elsewhere it
// is Get of after.
func (b *Binding) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *Problem) {
	r := b.fields[f]
	if r == nil || r.format != markup.Plain || had.Kind() != value.KindText {
		return b.Get(f, after)
	}
	name := r.locals[0]
	text, err := markup.Merge(had.AsText(), before[name].AsText(), after[name].AsText())
	if err != nil {
		return value.Null(), r.blame(&Problem{Code: CodeInvalid, Message: err.Error()})
	}
	v := canonical(value.Text(text))
	if err := r.check.Check(v); err != nil {
		return value.Null(), r.blame(&Problem{Code: CodeInvalid, Message: err.Error()})
	}
	return v, nil
}
