package tidy

import (
	"go/ast"
	"slices"
)

// CheckEnvelopes reports code of the agent and the command line that creates or opens an envelope
// without package agent/keys/keyring. Such code would send or accept a value that is not encrypted.
func CheckEnvelopes(t *Tree) []Finding {
	var out findingList
	for _, f := range t.Files {
		if !withinAny(f.Dir, []string{"agent", "cmd"}) || f.Test || withinAny(f.Dir, []string{"agent/keys/keyring", "agent/keys/keyringtest"}) {
			continue
		}
		imports := f.imports()
		forbidden := map[string][]string{
			imports[Module+"/crdt"]:      {"Plain", "OpenPlain", "SplitEnvelope"},
			imports[Module+"/crdt/seal"]: {"NewCipher", "NewFileCipher"},
		}
		for _, sel := range nodesOf[*ast.SelectorExpr](f) {
			if x, ok := sel.X.(*ast.Ident); ok && slices.Contains(forbidden[x.Name], sel.Sel.Name) {
				out.add(f.position(sel), "envelope", "uses "+x.Name+"."+sel.Sel.Name+" instead of the keyring")
			}
		}
	}
	return out
}
