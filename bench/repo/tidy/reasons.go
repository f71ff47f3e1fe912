package tidy

import (
	"go/ast"
	"go/token"
	"strconv"
	"strings"
)

// CheckReasons reports Reason constants in hub and proto that are missing from the table of
// reasons, which agents need to handle them.
func CheckReasons(t *Tree, known func(code string) bool) []Finding {
	var out findingList
	for _, f := range t.Files {
		if f.Test || !within(f.Dir, "hub") && !within(f.Dir, "proto") {
			continue
		}
		for _, spec := range nodesOf[*ast.ValueSpec](f) {
			if len(spec.Values) != len(spec.Names) {
				continue
			}
			for i, name := range spec.Names {
				lit, ok := spec.Values[i].(*ast.BasicLit)
				if !ok || lit.Kind != token.STRING || !strings.HasPrefix(name.Name, "Reason") {
					continue
				}
				if code, err := strconv.Unquote(lit.Value); err == nil && !known(code) {
					out.add(f.position(spec), "reason", code+" is not in the table of package wire")
				}
			}
		}
	}
	return out
}
