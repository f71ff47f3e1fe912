package expr

import (
	"fmt"
	"slices"
	"strings"

	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// This file analyzes a condition without evaluating it. Program.Tests lists how the condition uses each field. For example,
// `"partner" in it.labels && it.group != "HR"` has two tests: an element of labels equals "partner", and, negated, group equals
// "HR". Callers use the tests to check the literals against the system, or to find the label that would share a ticket.

// A Comparison is how a [Test] compares a value with its literals.
type Comparison string

// The values of Comparison.
const (
	Unknown    Comparison = "" // any change of the value may change the result
	Equals     Comparison = "=="
	StartsWith Comparison = "startsWith"
	EndsWith   Comparison = "endsWith"
	Contains   Comparison = "contains"
)

// Holds reports whether text passes the comparison with literal.
func (c Comparison) Holds(text, literal string) bool {
	switch c {
	case StartsWith:
		return strings.HasPrefix(text, literal)
	case EndsWith:
		return strings.HasSuffix(text, literal)
	case Contains:
		return strings.Contains(text, literal)
	default:
		return text == literal
	}
}

// A Test is one use of a field in a condition.
type Test struct {
	// Field is the member of `it` that is tested. It is "" if the expression may read any member.
	Field      string
	Comparison Comparison
	// Literals has the values that the field is compared with. Any one of them passes the comparison. Null appears as "".
	Literals []string
	// Element is true if the field is a list, and any one of its elements may pass the comparison.
	Element bool
	// Negated is true if passing the comparison can only make the condition false, as with !=. If Negated is false, passing the
	// comparison can only make the condition true.
	Negated bool
}

// Tests returns a test for every use of `it` in a condition. The test's Comparison is Unknown unless the use is a comparison
// with literals whose result passes only through !, && and ||.
func (p *Program) Tests() (all []Test) {
	for _, a := range p.accesses() {
		test, result := comparisonOf(a.expr)
		for test.Comparison != Unknown {
			parent, ok := result.Parent()
			if !ok {
				break
			}
			switch result = parent; {
			case isCall(parent, operators.LogicalNot):
				test.Negated = !test.Negated
			case !isCall(parent, operators.LogicalOr) && !isCall(parent, operators.LogicalAnd):
				test.Comparison = Unknown
			}
		}
		if test.Comparison == Unknown || a.name == "" {
			test = Test{}
		}
		test.Field = a.name
		all = append(all, test)
	}
	return all
}

// comparisonOf returns the test that compares e with literals, and the enclosing expression that yields the comparison's result.
// The test is zero if e is used in another way.
func comparisonOf(e celast.NavigableExpr) (Test, celast.NavigableExpr) {
	if e.Kind() == celast.SelectKind && e.AsSelect().IsTestOnly() {
		return Test{Comparison: Equals, Literals: []string{""}, Negated: true}, e
	}
	parent, ok := e.Parent()
	switch {
	case !ok:
		return Test{}, e
	case isCall(parent, "lowerAscii", "upperAscii", "trim"):
		return comparisonOf(parent)
	case parent.Kind() == celast.ComprehensionKind && parent.AsComprehension().IterRange().ID() == e.ID():
		return existsTest(parent), parent
	case parent.Kind() != celast.CallKind || len(parent.Children()) != 2:
		return Test{}, e
	}
	other, first := parent.Children()[0], parent.Children()[0].ID() == e.ID()
	if first {
		other = parent.Children()[1]
	}
	test, literals := Test{Comparison: Equals}, []celast.NavigableExpr{other}
	switch name := parent.AsCall().FunctionName(); {
	case name == operators.Equals, name == operators.NotEquals:
		test.Negated = name == operators.NotEquals
	case name == operators.In && !first:
		test.Element = true
	case name == operators.In && other.Kind() == celast.ListKind:
		literals = other.Children()
	case first && slices.Contains([]Comparison{StartsWith, EndsWith, Contains}, Comparison(name)):
		test.Comparison = Comparison(name)
	default:
		return Test{}, e
	}
	for _, literal := range literals {
		switch v := literal.AsLiteral().(type) {
		case types.Null:
			test.Literals = append(test.Literals, "")
		case types.String, types.Bool, types.Int:
			test.Literals = append(test.Literals, fmt.Sprint(v.Value()))
		default:
			return Test{}, e
		}
	}
	return test, parent
}

// existsTest returns the test of a loop of the form LIST.exists(x, COMPARISON).
func existsTest(e celast.NavigableExpr) Test {
	loop := e.AsComprehension()
	uses := celast.MatchDescendants(e, func(e celast.NavigableExpr) bool { return e.AsIdent() == loop.IterVar() })
	if len(uses) != 1 || !isCall(loop.LoopStep(), operators.LogicalOr) {
		return Test{}
	}
	test, result := comparisonOf(uses[0])
	if test.Negated || test.Element || result.ID() != loop.LoopStep().AsCall().Args()[1].ID() {
		return Test{}
	}
	test.Element = true
	return test
}
