package tidy_test

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/entente-sync/entente/bench/repo/tidy"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Each method of an agent's admin API is either open to viewers or writes the audit log. The check
// follows calls by name, so it finds a forgotten audit call, but not a path that bypasses one.
func TestEveryChangeIsAudited(t *testing.T) {
	tree, err := loadRepository()
	if err != nil {
		t.Fatal(err)
	}
	graph, changes := newCallGraph(tree), 0
	protoregistry.GlobalFiles.RangeFilesByPackage(adminv1.File_entente_admin_v1_agent_proto.Package(), func(file protoreflect.FileDescriptor) bool {
		if strings.Contains(file.Path(), "/hub") { // a hub has no audit log, and its console only viewers
			return true
		}
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				m := methods.Get(j)
				if m.Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
					continue
				}
				if changes++; !graph.audits(string(m.Name())) {
					t.Errorf("%s does not write the audit log: call RecordCaller, or mark it NO_SIDE_EFFECTS", m.FullName())
				}
			}
		}
		return true
	})
	if changes < 20 {
		t.Errorf("found only %d methods with side effects", changes)
	}
}

func TestMissingAuditIsFound(t *testing.T) {
	tree, err := tidy.Load(fstest.MapFS{
		"agent/a/a.go": {Data: []byte("package a\nfunc (s S) Good() { s.help() }\nfunc (s S) help() { s.log.RecordCaller() }\nfunc (s S) Bad() { s.Bad() }")},
		"agent/b/b.go": {Data: []byte("package b\nfunc (s S) Other() { s.help() }")},
	})
	if err != nil {
		t.Fatal(err)
	}
	graph := newCallGraph(tree)
	for method, want := range map[string]bool{"Good": true, "Bad": false, "Other": false, "Missing": false} {
		if got := graph.audits(method); got != want {
			t.Errorf("audits(%s) = %t, want %t", method, got, want)
		}
	}
}

// callGraph has the names that each function calls, by directory and function name.
type callGraph map[string]map[string][]string

const auditCall = "RecordCaller"

func newCallGraph(tree *tidy.Tree) callGraph {
	graph := callGraph{}
	for _, f := range tree.Files {
		if f.Test || !strings.HasPrefix(f.Path, "agent/") && !strings.HasPrefix(f.Path, "cmd/") {
			continue
		}
		if graph[f.Dir] == nil {
			graph[f.Dir] = map[string][]string{}
		}
		for _, decl := range f.AST.Decls {
			d, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			ast.Inspect(d, func(n ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok {
					graph[f.Dir][d.Name.Name] = append(graph[f.Dir][d.Name.Name], calleeName(call))
				}
				return true
			})
		}
	}
	return graph
}

// calleeName returns auditCall for every way to write the audit log: RecordCaller, service.Env.Audit,
// and a field named audit or its method Record.
func calleeName(call *ast.CallExpr) string {
	switch fun := call.Fun.(type) {
	case *ast.Ident:
		return fun.Name
	case *ast.SelectorExpr:
		name := fun.Sel.Name
		if receiver, ok := fun.X.(*ast.SelectorExpr); ok && name == "Record" {
			name = receiver.Sel.Name
		}
		if strings.EqualFold(name, "audit") {
			return auditCall
		}
		return fun.Sel.Name
	}
	return ""
}

// audits reports whether a function with the given name reaches auditCall within its package.
func (g callGraph) audits(method string) bool {
	for _, calls := range g {
		reached := []string{method}
		for i := 0; i < len(reached); i++ {
			for _, name := range calls[reached[i]] {
				if !slices.Contains(reached, name) {
					reached = append(reached, name)
				}
			}
		}
		if slices.Contains(reached, auditCall) {
			return true
		}
	}
	return false
}
