package expr

import (
	"slices"

	"cel.dev/cel-go/cel"
	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file makes empty fields easy to use in expressions. Connectors report every empty field as null, so `"x" in it.labels`
// would fail for a ticket without labels. convertEmpty therefore rewrites the expression: null becomes an empty list wherever a
// list is expected, and an empty text wherever a text is expected.
//
// The rewriting depends only on the expression. So a test case without the system's schema has the same result as the agent.

// The functions that convertEmpty inserts. An expression cannot spell their names.
const (
	asList      = "@as_list"      // null becomes []
	asText      = "@as_text"      // null becomes ""
	withoutNull = "@without_null" // a map loses its null members, for has(it.NAME) and it.?NAME
)

// textMethods lists the functions whose receiver is a text.
var textMethods = []string{
	"contains", "startsWith", "endsWith", "matches", "lowerAscii", "upperAscii", "trim", "split", "replace", "indexOf", "lastIndexOf", "reverse",
}

func declareConversion(name string, convert func(ref.Val) ref.Val) cel.EnvOption {
	return cel.Function(name, cel.Overload(name, []*cel.Type{cel.DynType}, cel.DynType, cel.UnaryBinding(convert)))
}

func replaceNull(empty ref.Val) func(ref.Val) ref.Val {
	return func(v ref.Val) ref.Val {
		if v == types.NullValue {
			return empty
		}
		return v
	}
}

func dropNulls(v ref.Val) ref.Val {
	m, ok := v.(traits.Mapper)
	if !ok {
		return v
	}
	out := map[ref.Val]ref.Val{}
	for it := m.Iterator(); it.HasNext() == types.True; {
		if key := it.Next(); m.Get(key) != types.NullValue {
			out[key] = m.Get(key)
		}
	}
	return types.NewRefValMap(types.DefaultTypeAdapter, out)
}

// conversionFor returns the name of the conversion that e needs in case it is null, given how e is used. For example, the
// operand of size() needs asList. The result is "" if no conversion applies.
func conversionFor(e celast.NavigableExpr) string {
	parent, ok := e.Parent()
	switch {
	case !ok:
		return ""
	case isVariable(e, "it", Record, Previous, Linked) && testsPresence(parent):
		return withoutNull
	case e.Type().Kind() != types.DynKind:
		return ""
	case parent.Kind() == celast.ComprehensionKind && parent.AsComprehension().IterRange().ID() == e.ID():
		return asList
	case parent.Kind() != celast.CallKind:
		return ""
	}
	operands := parent.Children()
	first := operands[0].ID() == e.ID()
	switch name := parent.AsCall().FunctionName(); {
	case name == "size", name == "join" && first, name == operators.In && !first:
		return asList
	case first && slices.Contains(textMethods, name), name == operators.In && slices.ContainsFunc(operands[1].Children(), isEmptyText):
		return asText
	case name == operators.Equals, name == operators.NotEquals, name == operators.Add:
		for _, operand := range operands {
			switch operand.Type().Kind() {
			case types.ListKind:
				return asList
			case types.StringKind:
				return asText
			}
		}
	}
	return ""
}

func isEmptyText(e celast.NavigableExpr) bool {
	return e.AsLiteral() == types.String("")
}

// testsPresence reports whether e has the form has(x.NAME), x.?NAME or x[?KEY].
func testsPresence(e celast.Expr) bool {
	return e.Kind() == celast.SelectKind && e.AsSelect().IsTestOnly() || isCall(e, operators.OptSelect, operators.OptIndex)
}

// convertEmpty returns a copy of the checked expression with the conversions of conversionFor inserted. It also replaces each
// function that is a key of renamed by the function that renamed gives for it.
func convertEmpty(env *cel.Env, checked *cel.Ast, renamed map[string]string) (*cel.Ast, error) {
	conversions := map[int64]string{}
	for _, e := range celast.MatchDescendants(celast.NavigateAST(checked.NativeRep()), celast.AllMatcher()) {
		if name := conversionFor(e); name != "" {
			conversions[e.ID()] = name
		}
	}
	if len(conversions)+len(renamed) == 0 {
		return checked, nil
	}
	parsed, issues := env.Parse(checked.Source().Content()) // a copy with the same IDs
	if issues.Err() != nil {
		return nil, issues.Err()
	}
	factory, id := celast.NewExprFactory(), celast.MaxID(parsed.NativeRep())
	celast.PostOrderVisit(parsed.NativeRep().Expr(), celast.NewExprVisitor(func(e celast.Expr) {
		if name, ok := renamed[e.AsCall().FunctionName()]; ok {
			e.SetKindCase(factory.NewCall(e.ID(), name, e.AsCall().Args()...))
		}
		if name, ok := conversions[e.ID()]; ok {
			id++
			operand := factory.NewUnspecifiedExpr(id)
			operand.SetKindCase(e)
			e.SetKindCase(factory.NewCall(e.ID(), name, operand))
		}
	}))
	converted, issues := env.Check(parsed)
	return converted, issues.Err()
}

// FailsIfEmpty returns the sorted members of `it` for which an empty value would make the expression fail, as in it.total > 5.
// It omits a member that the expression tests for being empty anywhere, as in it.total != null.
func (p *Program) FailsIfEmpty() []string {
	failing, guarded := map[string]bool{}, map[string]bool{}
	for _, a := range p.accesses() {
		parent, hasParent := a.expr.Parent()
		switch {
		case a.name == "":
		case testsPresence(a.expr), hasParent && isCall(parent, "size"):
			guarded[a.name] = true
		case hasParent && isCall(parent, operators.Equals, operators.NotEquals):
			guarded[a.name] = guarded[a.name] || slices.ContainsFunc(parent.Children(), func(e celast.NavigableExpr) bool {
				return e.Type().Kind() == types.NullTypeKind || isEmptyText(e)
			})
		case hasParent && (isCall(parent, operators.In) || parent.Kind() == celast.ListKind), conversionFor(a.expr) != "":
		default:
			failing[a.name] = true
		}
	}
	return slices.DeleteFunc(lists.SortedKeys(failing), func(name string) bool { return guarded[name] })
}
