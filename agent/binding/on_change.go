package binding

import (
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// maxNoteBytes limits the template of a note.
const maxNoteBytes = 1000

var placeholder = regexp.MustCompile(`\{[^{}\s]*\}`)

// ChangeNote is an element of the key on_change: a note for a record's users when another system changes a field.
type ChangeNote struct {
	Field crdt.Field
	// To has the new values that get the note. If it is empty, all do.
	To []string
	// Template is CommonMark with placeholders; see [ChangeNote.Text].
	Template string
}

// Applies reports whether a change to v gets the note.
func (n *ChangeNote) Applies(v value.Value) bool {
	return len(n.To) == 0 || slices.Contains(n.To, v.AsText())
}

// Fields returns the fields that the template shows.
func (n *ChangeNote) Fields() (names []crdt.Field) {
	for _, p := range placeholder.FindAllString(n.Template, -1) {
		if name := strings.Trim(p, "{}"); name != sharedSite {
			names = append(names, crdt.Field(name))
		}
	}
	return names
}

// Text returns the template with site in place of {$site}, and the element of values in place of each {FIELD}.
func (n *ChangeNote) Text(site string, values map[crdt.Field]string) string {
	return placeholder.ReplaceAllStringFunc(n.Template, func(p string) string {
		if name := strings.Trim(p, "{}"); name != sharedSite {
			return values[crdt.Field(name)]
		}
		return site
	})
}

// onChange loads the key on_change.
func (l *loader) onChange(list yamlfile.Node) {
	if list.Shape() == yamlfile.Absent || !list.Want(yamlfile.List) {
		return
	}
	if l.b.readOnly || l.b.writeOnly {
		list.FailKey("binding.invalid", "remove on_change", "a binding with read_only or write_only cannot add notes")
	}
	for _, item := range list.Items() {
		var in onChangeFile
		if !item.Decode(&in) {
			continue
		}
		note := ChangeNote{Field: crdt.Field(in.Field), Template: strings.TrimSpace(in.Note)}
		at, _ := item.Get("field")
		if f := l.shownField(at, note.Field); f != nil {
			if note.To = changedTo(in.To, f); f.Type.IsSet() {
				at.Fail("binding.invalid", "name a field with one value", "on_change cannot follow %s, which is a %s", f.Name, f.Type)
			}
		}
		at, _ = item.Get("note")
		if note.Template == "" || len(note.Template) > maxNoteBytes {
			at.Fail("binding.invalid", "", "the note must have 1 to %d bytes", maxNoteBytes)
		}
		for _, name := range note.Fields() {
			l.shownField(at, name)
		}
		l.b.onChange = append(l.b.onChange, note)
	}
}

// shownField returns a field that a note can show, or adds a finding at n and returns nil.
func (l *loader) shownField(n yamlfile.Node, name crdt.Field) *pact.Field {
	f, known := l.pact.Field(name)
	switch {
	case !known:
		n.Fail("binding.pact", yamlfile.DidYouMean(string(name), append(l.fieldNames(), sharedSite)), "%s has no field %q", l.describeRecord(), name)
	case !isTestable(f):
		n.Fail("binding.invalid", "name another field", "a note cannot show %s, which is a %s", name, f.Type)
	default:
		return f
	}
	return nil
}

// changedTo loads the key to, which is one value of the enum f or a list of them.
func changedTo(n yamlfile.Node, f *pact.Field) (values []string) {
	items := n.Items()
	if n.Shape() != yamlfile.List && n.Shape() != yamlfile.Absent {
		items = []yamlfile.Node{n}
	}
	for _, item := range items {
		text, _ := item.Text()
		if len(f.Choices()) == 0 {
			item.Fail("binding.invalid", "remove to", "to applies only to a field with fixed values, and %s is a %s", f.Name, f.Type)
		} else if !slices.Contains(f.Choices(), text) {
			item.Fail("binding.invalid", yamlfile.DidYouMean(text, f.Choices()), "in the sync, %s is never %q", f.Name, text)
		}
		values = append(values, text)
	}
	return values
}
