package tidy_test

import (
	"go/ast"
	"os"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/repo/tidy"
)

// TestEachAgentTableHasOneOwner checks that exactly one package uses each table of the registry.
func TestEachAgentTableHasOneOwner(t *testing.T) {
	tree, err := tidy.Load(os.DirFS("../../../agent"))
	if err != nil {
		t.Fatal(err)
	}
	var tables []string
	users := map[string][]string{}
	for _, f := range tree.Files {
		if f.Test {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.ValueSpec:
				if f.Path == "store/table/registry.go" && n.Names[0].IsExported() {
					tables = append(tables, n.Names[0].Name)
				}
			case *ast.SelectorExpr:
				if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "table" && !slices.Contains(users[n.Sel.Name], f.Dir) {
					users[n.Sel.Name] = append(users[n.Sel.Name], f.Dir)
				}
			}
			return true
		})
	}
	if len(tables) == 0 {
		t.Fatal("found no tables")
	}
	for _, name := range tables {
		if len(users[name]) != 1 {
			t.Errorf("table.%s is used by %v, want exactly one package", name, users[name])
		}
	}
}
