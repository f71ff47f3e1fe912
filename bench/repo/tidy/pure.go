package tidy

import (
	"go/ast"
	"slices"
	"strings"
)

// PurePackages returns the package trees that must be deterministic: no clock, randomness,
// goroutines, I/O or logging.
func PurePackages() []string {
	return []string{
		"crdt", "proto/ledger", "proto/identity",
		"agent/keys/keyring", "agent/core", "agent/store/table", "agent/store/shadow", "agent/store/outbox", "agent/store/localfeed", "agent/binding",
		"proto/platform/lists", "hub/state", "hub/health",
	}
}

// impureExceptions returns the packages and files within those trees that are exempt.
func impureExceptions() []string {
	return []string{
		"crdt/crdttest", "crdt/formattest", "agent/binding/pactfile", "agent/binding/bindingfile", "agent/binding/builtin", "agent/binding/v02", "hub/health/metrics_node.go",
		"proto/identity/authority", "proto/identity/agenttoken",
	}
}

// impureImports returns the imports that pure packages must not have.
func impureImports() []string {
	return []string{
		"os", "os/exec", "os/signal", "io/ioutil", "net", "net/http", "net/rpc", "syscall", "unsafe",
		"log", "log/slog", "math/rand", "math/rand/v2", "crypto/rand", "expvar", "embed", "plugin",
		"google.golang.org/grpc", "github.com/dgraph-io/badger/v4", "github.com/hashicorp/raft",
	}
}

// impureCalls returns the forbidden functions of packages that are otherwise allowed.
func impureCalls() map[string][]string {
	return map[string][]string{
		"time":    {"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"},
		"fmt":     {"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"},
		"runtime": {"Caller", "Callers", "NumGoroutine", "GC", "Stack"},
	}
}

// CheckPure reports forbidden imports, functions and go statements in pure packages, except in
// tests.
func CheckPure(t *Tree) []Finding {
	var out findingList
	for _, f := range t.Files {
		if !withinAny(f.Dir, PurePackages()) || f.Test || withinAny(f.Path, impureExceptions()) {
			continue
		}
		find := func(n ast.Node, message string) {
			out.add(f.position(n), "pure", message)
		}
		imports := f.imports()
		for _, spec := range f.AST.Imports {
			if p := strings.Trim(spec.Path.Value, `"`); slices.Contains(impureImports(), p) {
				find(spec, "imports "+p)
			}
		}
		for _, n := range nodesOf[*ast.GoStmt](f) {
			find(n, "starts a goroutine")
		}
		for _, n := range nodesOf[*ast.SelectorExpr](f) {
			x, ok := n.X.(*ast.Ident)
			if !ok || x.Obj != nil { // x.Obj is set for a local name, not for a package
				continue
			}
			for pkg, names := range impureCalls() {
				if imports[pkg] == x.Name && slices.Contains(names, n.Sel.Name) {
					find(n, "uses "+pkg+"."+n.Sel.Name)
				}
			}
		}
	}
	return out
}
