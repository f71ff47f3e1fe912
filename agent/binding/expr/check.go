package expr

import (
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file checks the types in an expression. When a binding is loaded, the types of the system's fields are unknown, so
// it.NAME may have any type. CheckFields, CheckValue and ResultFits repeat the check once the system's schema is known.

// pactType returns the CEL type of a pact value.
func pactType(t pact.FieldType) *cel.Type {
	switch t {
	case pact.TypeNumber:
		return cel.IntType
	case pact.TypeDecimal:
		return cel.DoubleType
	case pact.TypeBool:
		return cel.BoolType
	case pact.TypeDateTime:
		return cel.TimestampType
	}
	return cel.StringType
}

// localType returns the CEL type of a local field, or dyn if the type depends on the value.
func localType(k connectors.FieldKind) *cel.Type {
	switch k {
	case connectors.FieldText, connectors.FieldRichText, connectors.FieldEnum, connectors.FieldPerson, connectors.FieldDate,
		connectors.FieldRef:
		return cel.StringType
	case connectors.FieldBool:
		return cel.BoolType
	case connectors.FieldTime:
		return cel.TimestampType
	case connectors.FieldSet, connectors.FieldRefs:
		return cel.ListType(cel.StringType)
	}
	return cel.DynType
}

// readTypes returns the result types that a read expression may have for a field of type t.
func readTypes(t pact.FieldType) []*cel.Type {
	switch t {
	case pact.TypeNumber, pact.TypeDecimal:
		return []*cel.Type{cel.IntType, cel.UintType, cel.DoubleType}
	case pact.TypeDateTime:
		return []*cel.Type{cel.TimestampType, cel.StringType}
	}
	return []*cel.Type{pactType(t)}
}

// writeTypes returns the result types that fit a local field of kind k. Nil means any.
func writeTypes(k connectors.FieldKind) []*cel.Type {
	if k == connectors.FieldNumber {
		return []*cel.Type{cel.IntType, cel.UintType, cel.DoubleType}
	}
	if t := localType(k); t != cel.DynType {
		return []*cel.Type{t}
	}
	return nil
}

// assignable reports whether the type got is acceptable: it is among want, is an optional of a type in want, is null, or is
// unknown until run time. An empty want accepts every type.
func assignable(got *cel.Type, want []*cel.Type) bool {
	if got.Kind() == types.OpaqueKind && got.TypeName() == "optional_type" && len(got.Parameters()) == 1 {
		got = got.Parameters()[0]
	}
	fitsAnyType := got.Kind() == types.DynKind || got.Kind() == types.NullTypeKind || got.Kind() == types.TypeParamKind
	return len(want) == 0 || fitsAnyType || lists.ContainsBy(want, (*cel.Type).Kind, got.Kind())
}

func typeNames(ts []*cel.Type) string {
	return strings.Join(lists.Map(ts, (*cel.Type).String), " or ")
}

// Member is an occurrence of it.NAME in an expression.
type Member struct {
	Name         string
	Line, Column int // as in CEL: lines count from 1, columns from 0
}

// Members returns the occurrences of it.NAME in the expression.
func (p *Program) Members() []Member {
	var out []Member
	for _, e := range p.find(func(e celast.NavigableExpr) bool {
		return e.Kind() == celast.SelectKind && e.AsSelect().Operand().AsIdent() == "it"
	}) {
		at := p.ast.SourceInfo().GetStartLocation(e.ID()) // the position of the dot
		out = append(out, Member{e.AsSelect().FieldName(), at.Line(), at.Column() + 1})
	}
	return out
}

// CheckMembers reports whether the expression at n uses only the known members of `it`. It adds a finding for each unknown
// member. It returns false for a nil Program.
func (p *Program) CheckMembers(n yamlfile.Node, known ...string) (ok bool) {
	if p == nil {
		return false
	}
	ok = true
	for _, member := range p.Members() {
		if !slices.Contains(known, member.Name) {
			n.FailAt(n.InnerPosition(member.Line, member.Column), "binding.expression", yamlfile.DidYouMean(member.Name, known),
				"%s: it.%s does not exist", p.key, member.Name)
			ok = false
		}
	}
	return ok
}

// CheckFields returns the type errors of the expression if the members of `it` are local fields of
// the given kinds. Comparisons with null are allowed.
func (p *Program) CheckFields(kinds map[string]connectors.FieldKind) []string {
	declared := []cel.EnvOption{cel.Variable("it", mapType())}
	for _, name := range lists.SortedKeys(kinds) {
		declared = append(declared, cel.Variable("it."+name, localType(kinds[name]))) // CEL prefers the variable "it.NAME" to the member NAME of "it"
	}
	return slices.DeleteFunc(p.typeErrors(declared...), func(message string) bool { return strings.Contains(message, "null") })
}

// CheckValue returns the type errors of a read expression if it.value is a local field of kind k.
func (p *Program) CheckValue(k connectors.FieldKind) []string {
	return p.typeErrors(cel.Variable("it", cel.MapType(cel.StringType, localType(k))))
}

// ResultFits returns the result type of a write expression, and whether it fits a local field of kind k.
func (p *Program) ResultFits(k connectors.FieldKind) (resultType string, ok bool) {
	return p.output.String(), assignable(p.output, writeTypes(k))
}

// typeErrors compiles the expression again with the given variables, and returns its errors.
func (p *Program) typeErrors(variables ...cel.EnvOption) (messages []string) {
	c, err := NewCompiler()
	if err != nil {
		return []string{err.Error()}
	}
	env, err := c.base.Extend(variables...)
	if err != nil {
		return []string{err.Error()}
	}
	_, issues := env.Compile(p.source)
	for _, e := range issues.Errors() {
		message, _, _ := strings.Cut(e.Message, "\n")
		messages = append(messages, message)
	}
	return messages
}

// UsesOfIt counts the occurrences of the variable `it`.
func (p *Program) UsesOfIt() int {
	return len(p.accesses())
}
