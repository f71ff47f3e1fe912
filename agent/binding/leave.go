package binding

import (
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt/value"
)

// The values of the on_out_of_scope key.
const (
	outOfScopeDetach = "detach"
	outOfScopeKeep   = "keep"
)

var outOfScopeValues = []string{outOfScopeDetach, outOfScopeKeep}

// The values of the on_delete key.
const (
	deleteHold   = "hold"
	deleteIgnore = "ignore"
	deleteDelete = "delete"
)

var deleteValues = []string{deleteHold, deleteIgnore, deleteDelete}

// onDeleteFile is the mapping form of on_delete.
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

// OnDelete returns the policy for records that were deleted elsewhere. The caller must not modify
// it.
func (b *Binding) OnDelete() OnDelete { return b.onDelete }

// KeepsOutOfScope reports whether records keep syncing after they stop satisfying the match.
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

// onDelete loads the on_delete key.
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
