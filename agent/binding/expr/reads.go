package expr

import (
	"slices"

	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
)

// access is one use of a variable.
type access struct {
	// name is the member that is read, or "" if the expression may read any member.
	name string
	expr celast.NavigableExpr // such as it.NAME, it["NAME"] or has(it.NAME)
}

func isCall(e celast.Expr, functions ...string) bool {
	return e.Kind() == celast.CallKind && slices.Contains(functions, e.AsCall().FunctionName())
}

// find returns the parts of the expression that match.
func (p *Program) find(matches celast.ExprMatcher) []celast.NavigableExpr {
	return celast.MatchDescendants(celast.NavigateAST(p.ast), matches)
}

func (p *Program) accesses() []access { return p.accessesOf("it") }

// accessesOf returns every use of a variable in the expression.
func (p *Program) accessesOf(variable string) (all []access) {
	for _, it := range p.find(func(e celast.NavigableExpr) bool { return isVariable(e, variable) }) {
		a := access{expr: it}
		if parent, ok := it.Parent(); ok && (parent.Kind() == celast.SelectKind || isCall(parent, operators.Index, operators.OptIndex, operators.OptSelect)) {
			a = access{memberOf(parent), parent}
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
