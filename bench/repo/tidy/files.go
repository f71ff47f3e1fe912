package tidy

import (
	"go/ast"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"
)

// DesignRoots returns the directories that must have a DESIGN.md.
func DesignRoots() []string { return []string{"agent", "crdt", "hub"} }

// CheckDesign reports roots without DESIGN.md.
func CheckDesign(t *Tree) []Finding {
	var out findingList
	for _, root := range DesignRoots() {
		if p := root + "/DESIGN.md"; !slices.Contains(t.Paths, p) {
			out.add(p, "design", "is missing")
		}
	}
	return out
}

// Pins returns the modules that must have an exact version, because other versions lose data or do
// not build together. See docs/dependencies.md.
func Pins() map[string]string {
	return map[string]string{
		"github.com/hashicorp/raft":       "v1.7.3",
		"github.com/hashicorp/raft-wal":   "v0.4.2",
		"github.com/hashicorp/go-metrics": "v0.6.1",
		"github.com/dgraph-io/badger/v4":  "v4.9.6",
	}
}

// CheckPins reports versions in go.mod that differ from Pins, and replace directives, which would
// break go install.
func CheckPins(t *Tree) ([]Finding, error) {
	text, err := fs.ReadFile(t.fsys, "go.mod")
	if err != nil {
		return nil, err
	}
	mod, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		return nil, err
	}
	var out findingList
	for range mod.Replace {
		out.add("go.mod", "pin", "has a replace directive")
	}
	found := map[string]string{}
	for _, r := range mod.Require {
		found[r.Mod.Path] = r.Mod.Version
	}
	for module, want := range Pins() {
		if found[module] != want {
			out.add("go.mod", "pin", module+" is "+strconv.Quote(found[module])+", want "+want)
		}
	}
	return out, nil
}

// CheckTestData reports unused files in testdata directories. A file counts as used if Go code in
// the parent directory or below contains a part of its path, a matching pattern, or a test of that
// name. The recordings of all connectors belong to connectors/all.
func CheckTestData(t *Tree) []Finding {
	var out findingList
	for _, p := range t.Paths {
		owner, rest, ok := strings.Cut(p, "/testdata/")
		if !ok {
			continue
		}
		if replayed, _ := path.Match("connectors/*/testdata/recordings/*.yaml", p); replayed { // the pattern is valid
			owner = "connectors/all"
		}
		used := slices.ContainsFunc(t.Files, func(f *File) bool { return within(f.Dir, owner) && mentions(f, rest) })
		if !used {
			out.add(p, "testdata", "is not used by any test")
		}
	}
	return out
}

func mentions(f *File, rest string) bool {
	elements := strings.Split(rest, "/")
	found := false
	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec:
			return false
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil {
				found = found || slices.ContainsFunc(strings.Split(text, "/"), func(part string) bool { return matchesElement(part, elements) })
			}
		case *ast.FuncDecl:
			found = found || f.Test && n.Recv == nil && matchesElement(n.Name.Name, elements)
		}
		return !found
	})
	return found
}

// matchesElement reports whether part is a substring of a path element or a pattern that matches
// one. Extensions and parts shorter than three bytes never match.
func matchesElement(part string, elements []string) bool {
	if len(part) < 3 || part[0] == '.' || part == "testdata" {
		return false
	}
	return slices.ContainsFunc(elements, func(e string) bool {
		matched, err := path.Match(part, e)
		return err == nil && matched || strings.Contains(e, part)
	})
}
