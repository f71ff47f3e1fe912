package expr

import (
	"fmt"
	"slices"

	"cel.dev/cel-go/cel"
	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file handles the variables that an expression can have besides `it`, such as record.NAME. Compiler.With allows them for
// an expression, and Program.With supplies their values.

// The variables besides `it`. All expressions have Tables; see [Compiler.With] for the others.
const (
	Record   = "record"   // the fields of the record that the value comes from
	Previous = "previous" // the value of each field before its last change
	Linked   = "linked"   // the records that this record refers to
	Worklogs = "worklogs" // the list of the record's worklogs
	Comments = "comments" // the list of the record's last comments
	Tables   = "tables"   // the binding's lookup tables
)

// Variables has the values of variables by name.
type Variables map[string]value.Value

// places says where in a binding each variable is available, for messages.
var places = [][2]string{
	{Record, "read with direction: send, write without read, and on_change"},
	{Previous, "on_change"},
	{Linked, "write without read, and on_change"},
	{Worklogs, "read with direction: send"},
	{Comments, "read with direction: send"},
}

// With returns a compiler whose expressions may use the given variables.
func (c Compiler) With(variables ...string) Compiler {
	c.variables = variables
	return c
}

// bind gives p the lookup tables that it names. It reports whether p uses only the variables and tables that are available, and
// adds findings if not. A member of record, previous or linked must be named literally, because the agent loads only the members
// that an expression names.
func (c Compiler) bind(n yamlfile.Node, p *Program) (ok bool) {
	ok = true
	fail := func(suggestion, format string, args ...any) {
		n.Fail("binding.expression", suggestion, "%s: %s", p.key, fmt.Sprintf(format, args...))
		ok = false
	}
	for _, place := range places {
		switch name := place[0]; {
		case !p.Uses(name):
		case !slices.Contains(c.variables, name):
			fail("it is available in "+place[1], "%s is not available here", name)
		case name != Worklogs && name != Comments && slices.Contains(p.NamesIn(name), ""):
			fail("write "+name+".NAME", "%s needs the name of a field", name)
		}
	}
	used := map[string]value.Value{}
	for _, name := range p.NamesIn(Tables) {
		var known bool
		if used[name], known = c.Tables.Get(name); !known {
			fail("write tables.NAME, and add that table under tables", "there is no table %q", name)
		}
	}
	if len(used) > 0 {
		p.tables, p.tablesText = toCEL(value.Map(used)), string(value.Map(used).Append(nil))
	}
	return ok
}

// Definition returns a text that changes with the expression and with the tables that it uses. p may be nil.
func (p *Program) Definition() string {
	if p == nil {
		return ""
	}
	return p.source + p.tablesText
}

// Uses reports whether the expression uses the given variable.
func (p *Program) Uses(variable string) bool { return len(p.accessesOf(variable)) > 0 }

// NamesIn is like Names for another variable. "" stands for a use without a name.
func (p *Program) NamesIn(variable string) (names []string) {
	for _, a := range p.accessesOf(variable) {
		names = append(names, a.name)
	}
	return lists.SortedSet(names)
}

// Selects reports whether the expression reads a member with that name from any value.
func (p *Program) Selects(name string) bool {
	return len(p.find(func(e celast.NavigableExpr) bool { return memberOf(e) == name })) > 0
}

// memberOf returns NAME if e has the form x.NAME, x.?NAME or x["NAME"], and otherwise "".
func memberOf(e celast.Expr) string {
	if isCall(e, operators.Index, operators.OptIndex, operators.OptSelect) {
		name, _ := e.AsCall().Args()[1].AsLiteral().(types.String)
		return string(name)
	}
	if e.Kind() != celast.SelectKind {
		return ""
	}
	return e.AsSelect().FieldName()
}

// isVariable reports whether e is one of the named variables. It is false for a loop's variable that has the same name.
func isVariable(e celast.NavigableExpr, names ...string) bool {
	if e.Kind() != celast.IdentKind || !slices.Contains(names, e.AsIdent()) {
		return false
	}
	for inner := e; ; {
		outer, ok := inner.Parent()
		if !ok {
			return true
		}
		if loop := outer.AsComprehension(); outer.Kind() == celast.ComprehensionKind && loop.IterVar() == e.AsIdent() && loop.IterRange().ID() != inner.ID() {
			return false
		}
		inner = outer
	}
}

// activation returns the values of all variables for one evaluation.
func (p *Program) activation(it value.Value) map[string]any {
	all := map[string]any{"it": toCEL(it)}
	if p.tables != nil {
		all[Tables] = p.tables
	}
	for name, v := range p.variables {
		all[name] = toCEL(v)
	}
	return all
}

// With returns a copy of p whose variables have the given values.
func (p *Program) With(variables Variables) *Program {
	out := *p
	out.variables = variables
	return &out
}

// declareSum declares LIST.sum(), which leaves out empty elements. CEL has no other way to add up a list.
func declareSum() cel.EnvOption {
	return cel.Function("sum", cel.MemberOverload("list_sum", []*cel.Type{cel.ListType(cel.DynType)}, cel.DynType, cel.UnaryBinding(func(list ref.Val) ref.Val {
		var total ref.Val = types.IntZero
		for it := list.(traits.Lister).Iterator(); it.HasNext() == types.True && !types.IsError(total); {
			switch n := it.Next(); {
			case n == types.NullValue:
			case !isNumber(n):
				return types.NoSuchOverloadErr()
			case n.Type() == total.Type():
				total = total.(traits.Adder).Add(n)
			default:
				total = total.ConvertToType(types.DoubleType).(traits.Adder).Add(n.ConvertToType(types.DoubleType))
			}
		}
		return total
	})))
}
