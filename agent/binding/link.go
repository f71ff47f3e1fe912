package binding

import (
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/pact"
)

// A link names another record of the pact. A binding says of it only which record of
// this system that is, by its local key as text: only the agent knows which record of
// the pact has which key here, and turns the one into the other.

// withTextRefs is f as a binding speaks of its values: the local keys of links are texts.
func withTextRefs(f *pact.Field) *pact.Field {
	out := *f
	switch f.Type {
	case pact.TypeRef:
		out.Type = pact.TypeText
	case pact.TypeRefSet:
		out.Type = pact.TypeTextSet
	default:
		return f
	}
	return &out
}

// checkRef checks what a link cannot have.
func (l *loader) checkRef(n yamlfile.Node, in *fieldFile) bool {
	if in.Map.Shape() == yamlfile.Absent && in.Default.Shape() == yamlfile.Absent && in.Except.Shape() == yamlfile.Absent && in.Unmapped == "" {
		return true
	}
	n.Fail("binding.ref", "keep field and direction, and read and write where the system does not show bare keys",
		"a link names records: it has no map, default, except or unmapped")
	return false
}
