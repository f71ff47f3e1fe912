package expr

import (
	"slices"

	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// access is one use of the variable `it`.
type access struct {
	name string               // of the member, or "" if the expression may read any
	expr celast.NavigableExpr // such as it.NAME, it["NAME"] or has(it.NAME)
}

func isIt(e celast.NavigableExpr) bool { return e.Kind() == celast.IdentKind && e.AsIdent() == "it" }

func isCall(e celast.Expr, functions ...string) bool {
	return e.Kind() == celast.CallKind && slices.Contains(functions, e.AsCall().FunctionName())
}

// textLiteral returns the value of e if that is a string literal.
func textLiteral(e celast.Expr) (string, bool) {
	text, ok := e.AsLiteral().(types.String)
	return string(text), ok
}

func (p *Program) accesses() (all []access) {
	for _, it := range celast.MatchDescendants(celast.NavigateAST(p.ast), isIt) {
		a := access{expr: it}
		switch parent, ok := it.Parent(); {
		case ok && parent.Kind() == celast.SelectKind:
			a = access{parent.AsSelect().FieldName(), parent}
		case ok && isCall(parent, operators.Index, operators.OptIndex, operators.OptSelect):
			name, _ := textLiteral(parent.AsCall().Args()[1])
			a = access{name, parent}
		}
		all = append(all, a)
	}
	return all
}

// Names returns the sorted members of `it` that the expression names, as it.NAME, it["NAME"] or
// it.?NAME. The caller must not modify them.
func (p *Program) Names() []string { return p.names }

// Reads reports whether the result can depend on a member of `it`. That is true of every member if
// the expression computes a name or loops over `it`.
func (p *Program) Reads(name string) bool { return p.readsAny || slices.Contains(p.names, name) }

func (p *Program) findNames() {
	for _, a := range p.accesses() {
		if a.name == "" {
			p.readsAny = true
		} else {
			p.names = append(p.names, a.name)
		}
	}
	slices.Sort(p.names)
	p.names = slices.Compact(p.names)
}
