package binding

import (
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt/value"
)

// What a binding says of records that leave its match.
const (
	outOfScopeDetach = "detach"
	outOfScopeKeep   = "keep"
)

var outOfScopeValues = []string{outOfScopeDetach, outOfScopeKeep}

// Words of on_delete.
const (
	deleteHold   = "hold"
	deleteIgnore = "ignore"
	deleteDelete = "delete"
)

var deleteValues = []string{deleteHold, deleteIgnore, deleteDelete}

// onDeleteFile is on_delete as a mapping.
type onDeleteFile struct {
	Comment string        `yaml:"comment" doc:"comment to append to the record"`
	Set     yamlfile.Node `yaml:"set" as:"locals" doc:"local fields to set, such as a status"`
}

// OnDelete says what a system does with a record that was deleted elsewhere, where
// the pact lets that travel. The zero OnDelete asks a person.
type OnDelete struct {
	Ignore  bool                   // the record stays as it is
	Comment string                 // appended to it, "" for none
	Set     map[string]value.Value // local fields to set
	Delete  bool
}

// OnDelete returns what becomes of records that were deleted elsewhere; read-only.
func (b *Binding) OnDelete() OnDelete { return b.onDelete }

// KeepsOutOfScope reports whether records that leave the match stay shared.
func (b *Binding) KeepsOutOfScope() bool { return b.onOutOfScope == outOfScopeKeep }

func (l *loader) onOutOfScope(in *file) {
	switch in.OnOutOfScope {
	case "", outOfScopeDetach, outOfScopeKeep:
	default:
		l.doc.Fail("binding.on_out_of_scope", "/on_out_of_scope", "detach, which deletes nothing, or keep to go on sharing it", "on_out_of_scope is %q", in.OnOutOfScope)
		return
	}
	if in.OnOutOfScope != "" && in.Match.Shape() == yamlfile.Absent {
		l.doc.Warn("binding.on_out_of_scope", "/on_out_of_scope", "remove the key, or state a match", "without match no record ever leaves")
	}
	l.b.onOutOfScope = in.OnOutOfScope
}

// onDelete reads hold, ignore, delete, or a mapping of comment and set.
func (l *loader) onDelete(n yamlfile.Node) {
	const hint = "hold, ignore, delete, or {set: {FIELD: VALUE}, comment: TEXT}"
	switch n.Shape() {
	case yamlfile.Absent:
		return
	case yamlfile.Mapping:
		var in onDeleteFile
		if !n.Decode(&in) {
			return
		}
		l.b.onDelete.Comment = in.Comment
		if in.Set.Shape() != yamlfile.Absent {
			l.b.onDelete.Set = l.values(in.Set)
		}
		if in.Comment == "" && len(l.b.onDelete.Set) == 0 {
			n.Fail("binding.on_delete", hint, "says nothing to set and nothing to comment")
		}
		return
	}
	switch word, ok := n.Text(); word {
	case deleteHold:
	case deleteIgnore:
		l.b.onDelete.Ignore = true
	case deleteDelete:
		l.b.onDelete.Delete = true
	default:
		if !ok {
			word = n.Shape().String()
		}
		n.Fail("binding.on_delete", hint, "on_delete cannot be %s", word)
	}
}
