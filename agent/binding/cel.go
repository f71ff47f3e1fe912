package binding

import (
	"fmt"
	"strings"

	"cel.dev/cel-go/cel"
	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/ext"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt/value"
)

// Limits of an expression. CEL's cost limit bounds time and its memory limit counts elements, so
// the sizes of the input and the result are limited separately.
const (
	MaxBytes        = 64 << 10 // of the input, and of the result
	maxCost         = 1_000_000
	maxMemory       = 4 << 20
	maxSourceLength = 4096
	maxBytesText    = "64 KiB"
)

// Program is a compiled expression over the variable `it`. It is safe for concurrent use.
type Program struct {
	key      string // the YAML key, such as "read", for messages
	compiled cel.Program
	ast      *celast.AST
	output   *cel.Type
}

// Compiler compiles expressions with CEL's standard functions, the strings extension and optional
// values. None of these reads the clock.
type Compiler struct {
	base *cel.Env
	env  map[string]*cel.Env // by the type of `it`
}

func NewCompiler() (Compiler, error) {
	env, err := cel.NewEnv(
		cel.OptionalTypes(),
		ext.Strings(ext.StringsVersion(4)),
		cel.ParserExpressionSizeLimit(maxSourceLength),
		cel.ParserRecursionLimit(64),
		cel.RegexProgramSizeLimit(4096),
	)
	if err != nil {
		return Compiler{}, fmt.Errorf("CEL environment: %w", err)
	}
	return Compiler{env, map[string]*cel.Env{}}, nil
}

// envFor returns the environment in which `it` has the given type.
func (c Compiler) envFor(it *cel.Type) (*cel.Env, error) {
	if env, ok := c.env[it.String()]; ok {
		return env, nil
	}
	env, err := c.base.Extend(cel.Variable("it", it))
	if err != nil {
		return nil, fmt.Errorf("CEL environment: %w", err)
	}
	c.env[it.String()] = env
	return env, nil
}

// mapType returns the type of an `it` that has named members.
func mapType() *cel.Type { return cel.MapType(cel.StringType, cel.DynType) }

// compile compiles the expression at n, in which `it` has the given type. The result must have one
// of the types in want, if there are any; dyn is accepted and checked at run time. On failure,
// compile adds findings to n's document and returns nil.
func (c Compiler) compile(n yamlfile.Node, key string, it *cel.Type, want ...*cel.Type) *Program {
	source, ok := n.Text()
	if !ok {
		n.Fail("binding.expression", "write a CEL expression, in quotes", "%s is %s, want a CEL expression", key, n.Shape())
		return nil
	}
	env, err := c.envFor(it)
	if err != nil {
		n.Fail("binding.expression", "", "%s: %s", key, err)
		return nil
	}
	ast, issues := env.Compile(source)
	if issues.Err() != nil {
		for _, e := range issues.Errors() {
			explainCompileError(source, e.Location.Line(), e.Location.Column(), e.Message, it.Kind() == types.MapKind).report(n, key)
			if strings.HasPrefix(e.Message, "Syntax error") {
				break // later errors are usually consequences
			}
		}
		return nil
	}
	if got := ast.OutputType(); !assignable(got, want) {
		n.Fail("binding.expression", typeSuggestion(want), "%s gives %s, want %s", key, got, typeNames(want))
		return nil
	}
	p, err := newProgram(env, ast, key)
	if err != nil {
		n.Fail("binding.expression", "", "%s: %s", key, err)
		return nil
	}
	if steps, err := env.EstimateCost(ast, costEstimator{}); err == nil && steps.Max > maxCost {
		n.Warn("binding.expensive", "use a table, or fewer loops", "%s: on ordinary values (texts of %d bytes, lists of %d) it may cost %d steps, limit %d: %s",
			key, typicalTextBytes, typicalListLength, steps.Max, maxCost, p.costReason())
	}
	return p
}

// typeSuggestion suggests how to make an expression return one of the types.
func typeSuggestion(types []*cel.Type) string {
	if len(types) == 1 && types[0].Kind() == cel.BoolKind {
		return "say what must hold, such as it.NAME == VALUE"
	}
	return "convert with string(), int(), double(), timestamp()"
}

func newProgram(env *cel.Env, ast *cel.Ast, key string) (*Program, error) {
	run, err := env.Program(ast, cel.CostLimit(maxCost), cel.MemoryLimit(maxMemory), cel.CustomDecoratorV2(sortMaps))
	if err != nil {
		return nil, err
	}
	return &Program{key: key, compiled: run, ast: ast.NativeRep(), output: ast.OutputType()}, nil
}

// costEstimator estimates an expression's cost for values of typical size.
type costEstimator struct{}

// EstimateSize implements cost.Estimator.
func (costEstimator) EstimateSize(e cost.AstNode) *cost.SizeEstimate {
	switch e.Type().Kind() {
	case types.ListKind, types.MapKind:
		return &cost.SizeEstimate{Max: typicalListLength}
	case types.StringKind, types.BytesKind, types.DynKind:
		return &cost.SizeEstimate{Max: typicalTextBytes}
	}
	return nil
}

// EstimateCallCost implements cost.Estimator.
func (costEstimator) EstimateCallCost(string, string, *cost.AstNode, []cost.AstNode) *cost.CallEstimate {
	return nil
}

// Mentions reports whether the expression selects a member called name, or has name as a string
// literal.
func (p *Program) Mentions(name string) bool {
	return len(celast.MatchDescendants(celast.NavigateAST(p.ast), func(e celast.NavigableExpr) bool {
		return e.Kind() == celast.SelectKind && e.AsSelect().FieldName() == name ||
			e.Kind() == celast.LiteralKind && e.AsLiteral() == types.String(name)
	})) > 0
}

// Eval evaluates the expression with the given value of `it`.
func (p *Program) Eval(it value.Value) (value.Value, *Problem) {
	size := sizeOf(it)
	if size > MaxBytes {
		return value.Null(), &Problem{Code: CodeSize, Message: fmt.Sprintf("%s: the input has %d bytes, limit %d", p.key, size, MaxBytes)}
	}
	out, _, err := p.compiled.Eval(map[string]any{"it": toCEL(it)})
	if err != nil {
		return value.Null(), p.explain(err, size)
	}
	v, err := fromCEL(out, 0)
	if err != nil {
		return value.Null(), p.explain(err, size)
	}
	if n := sizeOf(v); n > MaxBytes {
		return value.Null(), &Problem{Code: CodeSize, Message: fmt.Sprintf("%s: the result has %d bytes, limit %d", p.key, n, MaxBytes)}
	}
	return v, nil
}

// EvalExact is like Eval, for results that are stored. It returns a problem instead of rounding a
// decimal that a double cannot represent.
func (p *Program) EvalExact(it value.Value) (value.Value, *Problem) {
	if !survivesDouble(it) {
		return value.Null(), &Problem{
			Code: CodeExpression, Message: p.key + ": the number has more digits than an expression keeps",
			Suggestion: "map the field without an expression",
		}
	}
	return p.Eval(it)
}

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

// explain converts an evaluation error to a problem. CEL's messages may quote field values, so they
// are classified and never repeated.
func (p *Program) explain(err error, size int) *Problem {
	text := err.Error()
	out := &Problem{
		Code: CodeExpression, Message: p.key + ": the expression failed on this value",
		Suggestion: "try it on the record's value; guard missing parts with has()",
	}
	switch {
	case strings.Contains(text, "cost limit"):
		out.Message = fmt.Sprintf("%s: the expression costs more than %d steps on an input of %d bytes", p.key, maxCost, size)
		out.Suggestion = p.costReason() + "; use a table or a simpler expression"
	case strings.Contains(text, "memory limit"):
		out.Message = fmt.Sprintf("%s: the expression builds more than it may hold on an input of %d bytes", p.key, size)
		out.Suggestion = "it may return at most " + maxBytesText
	case strings.HasPrefix(text, "no such key"):
		out.Message = p.key + ": the expression reads a part that is not there"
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
