package expr

import (
	"fmt"
	"strings"

	"cel.dev/cel-go/cel"
	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types/ref"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors/kit/cellimit"
	"github.com/entente-sync/entente/crdt/value"
)

// The codes of a model.Problem from an expression.
const (
	CodeExpression = "value.expression" // the expression failed
	CodeSize       = "value.size"       // the input or result exceeds MaxBytes
)

// Program is a compiled expression over the variable `it`. It is safe for concurrent use.
type Program struct {
	key      string // the YAML key, such as "read", for messages
	source   string
	compiled cel.Program
	// strict returns a variant of the program whose comparisons fail on operands of different types. EvalBool uses it.
	strict func() (cel.Program, error)
	ast    *celast.AST
	output *cel.Type
	// names has the sorted members of `it` that the expression names.
	names []string
	// readsAny is true if the expression may read any member of `it`, for example in a loop.
	readsAny bool

	// tables has the binding's lookup tables that the expression names, or is nil.
	tables ref.Val
	// tablesText is the encoding of tables, for Definition.
	tablesText string
	// variables has the values of the variables besides `it`. With sets it.
	variables Variables
}

// Source returns the text of the expression, or "" if p is nil.
func (p *Program) Source() string {
	if p == nil {
		return ""
	}
	return p.source
}

// Eval evaluates the expression with the given value of `it`.
func (p *Program) Eval(it value.Value) (value.Value, *model.Problem) {
	size := sizeOf(it)
	for _, v := range p.variables {
		size += sizeOf(v)
	}
	if size > MaxBytes {
		return value.Null(), &model.Problem{Code: CodeSize, Message: fmt.Sprintf("%s: the input has %d bytes, limit %d", p.key, size, MaxBytes)}
	}
	out, _, err := p.compiled.Eval(p.activation(it))
	if err != nil {
		return value.Null(), p.explain(err, size)
	}
	if cellimit.Size(out, MaxBytes) > MaxBytes {
		return value.Null(), &model.Problem{Code: CodeSize, Message: fmt.Sprintf("%s: the result has more than %d bytes", p.key, MaxBytes)}
	}
	v, err := fromCEL(out, 0)
	if err != nil {
		return value.Null(), p.explain(err, size)
	}
	return v, nil
}

// EvalBool is like Eval for a condition. If the condition is true only because it compares values of different types, the result
// is a problem. For example, it.private != "true" would hold for every boolean.
func (p *Program) EvalBool(it value.Value) (bool, *model.Problem) {
	v, problem := p.Eval(it)
	if problem != nil {
		return false, problem
	}
	if v.Kind() != value.KindBool {
		return false, &model.Problem{Code: CodeExpression, Message: fmt.Sprintf("%s: returns %s, want bool", p.key, v.Kind())}
	}
	if !v.AsBool() {
		return false, nil
	}
	strict, err := p.strict()
	if err == nil {
		_, _, err = strict.Eval(p.activation(it))
	}
	if err != nil {
		return false, p.explain(err, sizeOf(it))
	}
	return true, nil
}

// EvalPartial is like EvalBool for an input in which some members are missing, because their values are unknown. assumed is the
// same input with empty values for these members.
//
// If the condition fails on `it`, but is false for assumed, the result is false without a problem. So the assumption can make
// the result false, but never true.
func (p *Program) EvalPartial(it, assumed value.Value) (bool, *model.Problem) {
	result, problem := p.EvalBool(it)
	if problem != nil {
		if result, other := p.EvalBool(assumed); !result && other == nil {
			return false, nil
		}
	}
	return result, problem
}

// EvalExact is like Eval, for results that are stored. It returns a problem instead of rounding a
// decimal that a double cannot represent.
func (p *Program) EvalExact(it value.Value) (value.Value, *model.Problem) {
	if !survivesDouble(it) || !survivesDouble(p.variables[Record]) || !survivesDouble(p.variables[Linked]) {
		return value.Null(), &model.Problem{
			Code: CodeExpression, Message: p.key + ": the number has too many digits for an expression, which would round it",
			Suggestion: "map the field without an expression",
		}
	}
	return p.Eval(it)
}

// survivesDouble reports whether every decimal in v stays the same when it is converted to a double and back.
func survivesDouble(v value.Value) bool {
	if v.Kind() == value.KindDecimal {
		back, err := fromCEL(toCEL(v), 0)
		return err == nil && back.Equal(v)
	}
	for i := range v.Len() {
		if !survivesDouble(v.At(i)) {
			return false
		}
	}
	return true
}

// explain converts an evaluation error to a problem. CEL's messages may quote field values, so the
// problem has a fixed text for each kind of error instead.
func (p *Program) explain(err error, size int) *model.Problem {
	text := err.Error()
	out := &model.Problem{
		Code: CodeExpression, Message: p.key + ": the expression failed on this value",
		Suggestion: "check optional fields with has(), and try the record in a case for entente config test",
	}
	switch {
	case strings.Contains(text, "cost limit"):
		out.Message = fmt.Sprintf("%s: the expression takes more than %d steps on an input of %d bytes", p.key, maxCost, size)
		out.Suggestion = p.costReason() + "; use a table or a simpler expression"
	case strings.Contains(text, "memory limit"):
		out.Message = fmt.Sprintf("%s: the expression exceeds its memory limit on an input of %d bytes", p.key, size)
		out.Suggestion = "its result, and that of each replace, join and format, may have at most " + maxBytesText
	case strings.HasPrefix(text, "no such key"):
		out.Message = p.key + ": the expression reads a missing field or key"
	case strings.HasPrefix(text, "no such overload"):
		out.Message = p.key + ": the expression mixes types"
		out.Suggestion = "convert with string(), int(), double()"
	}
	return out
}

// sizeOf returns the number of content bytes in v, plus one for each nested value.
func sizeOf(v value.Value) int {
	n := 1 + len(v.AsText())
	if v.Kind() == value.KindBytes {
		n += len(v.AsBytes())
	}
	for i := range v.Len() {
		n += sizeOf(v.At(i))
	}
	for _, k := range v.Keys() {
		n += len(k)
	}
	return n
}
