package expr

import (
	"cmp"
	"slices"
	"strconv"

	celast "cel.dev/cel-go/common/ast"
)

// This file handles paths such as it.assignment_group.name, which read a field of a referenced record. A connector returns a
// path as a single field whose name has dots. WithPaths rewrites an expression so that it reads that field.

// chain is an occurrence of it.A.B, with any number of further members.
type chain struct {
	path  string // "A.B"
	start int    // offset of the first dot in the source, in runes
}

// chains returns the occurrences of it.A.B in the expression.
func (p *Program) chains() (all []chain) {
	isMember := func(e celast.NavigableExpr) bool { return e.Kind() == celast.SelectKind && !e.AsSelect().IsTestOnly() }
	for _, a := range p.accesses() {
		at, known := p.ast.SourceInfo().GetOffsetRange(a.expr.ID())
		if !known || !isMember(a.expr) {
			continue
		}
		c := chain{a.name, int(at.Start)}
		for e, ok := a.expr.Parent(); ok && isMember(e); e, ok = e.Parent() {
			c.path += "." + e.AsSelect().FieldName()
		}
		if c.path != a.name {
			all = append(all, c)
		}
	}
	return all
}

// Paths returns "A.B" for each it.A.B in the expression.
func (p *Program) Paths() (paths []string) {
	for _, c := range p.chains() {
		paths = append(paths, c.path)
	}
	return paths
}

// WithPaths returns a condition in which it.A.B stands for it["A.B"], for each path that isField accepts. This needs the
// system's fields, because it.A.B could also be the member B of a JSON value. p may be nil.
func (p *Program) WithPaths(isField func(path string) bool) *Program {
	if p == nil {
		return nil
	}
	chains, source := p.chains(), []rune(p.source)
	slices.SortFunc(chains, func(a, b chain) int { return cmp.Compare(b.start, a.start) })
	for _, c := range chains {
		end := c.start + 1 + len(c.path) // identifiers are ASCII
		if isField(c.path) && end <= len(source) && string(source[c.start:end]) == "."+c.path {
			source = slices.Replace(source, c.start, end, []rune("["+strconv.Quote(c.path)+"]")...)
		}
	}
	if string(source) == p.source {
		return p
	}
	out, err := CompileCondition(string(source), p.key)
	// The rewritten source has become too long. p is kept, and fails when it evaluates such a path.
	if err != nil {
		return p
	}
	out.tables, out.tablesText = p.tables, p.tablesText
	return out
}

// Transforms reports whether the expression changes the case of a member of `it` or trims it, which a [Test] does not show.
func (p *Program) Transforms(name string) bool {
	return slices.ContainsFunc(p.accesses(), func(a access) bool {
		parent, ok := a.expr.Parent()
		return a.name == name && ok && len(celast.MatchDescendants(parent, func(e celast.NavigableExpr) bool {
			return isCall(e, "lowerAscii", "upperAscii", "trim")
		})) > 0
	})
}
