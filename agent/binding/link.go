package binding

import (
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/pact"
)

// withTextRefs returns f with a reference type replaced by the corresponding text type. A binding
// sees a reference as the local key of the target record; the core converts between keys and record
// IDs.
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

// checkRef rejects the keys that a reference field cannot have.
func (l *loader) checkRef(n yamlfile.Node, in *fieldFile) bool {
	if in.Map.Shape() == yamlfile.Absent && in.Default.Shape() == yamlfile.Absent && in.Except.Shape() == yamlfile.Absent && in.Unmapped == "" {
		return true
	}
	n.Fail("binding.ref", "keep field and direction, and read and write where the system does not show bare keys",
		"a link names records: it has no map, default, except or unmapped")
	return false
}
