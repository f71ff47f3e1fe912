// Package expr compiles and evaluates the CEL expressions of bindings (https://cel.dev).
//
// A Compiler turns a YAML node into a Program, and reports mistakes as findings at their position
// in the file. An expression sees `it`, and the variables in variables.go. Evaluation is deterministic, and is limited in
// steps, memory, and the size of the input and result.
//
// Within agent, it may import core/....
package expr

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	celast "cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/entente-sync/entente/connectors/kit/cellimit"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Limits of an expression. The cost limit bounds its time and, with package cellimit, the sum of its
// allocations. CEL's memory limit counts the elements of one value.
const (
	MaxBytes        = 64 << 10 // of the input, of the result, and of each result of replace, join and format
	maxCost         = 1_000_000
	maxMemory       = 4 << 20
	maxSourceLength = 4096
	maxBytesText    = "64 KiB"
)

// Compiler compiles expressions with CEL's standard functions, the strings extension and optional
// values. None of these reads the clock.
type Compiler struct {
	// Tables has the binding's lookup tables, which expressions read as tables.NAME.
	Tables value.Value

	// variables lists the variables besides `it` and tables that expressions may use. With sets it.
	variables []string
	base      *cel.Env
	// env caches the environment for each type of `it`.
	env map[string]*cel.Env
}

var baseEnv = sync.OnceValues(func() (*cel.Env, error) {
	return cel.NewEnv(
		cel.Variable(Record, mapType()),
		cel.Variable(Previous, mapType()),
		cel.Variable(Linked, mapType()),
		cel.Variable(Worklogs, cel.ListType(mapType())),
		cel.Variable(Comments, cel.ListType(mapType())),
		cel.Variable(Tables, mapType()),
		declareSum(),
		cel.OptionalTypes(),
		cellimit.Strings(4),
		cellimit.Guard(MaxBytes),
		declareConversion(asList, replaceNull(types.NewRefValList(types.DefaultTypeAdapter, nil))),
		declareConversion(asText, replaceNull(types.String(""))),
		declareConversion(withoutNull, dropNulls),
		declareStrict(operators.Equals, strictEquals),
		declareStrict(operators.NotEquals, strictDiffers),
		declareStrict(operators.In, strictIn),
		cel.ParserExpressionSizeLimit(maxSourceLength),
		cel.ParserRecursionLimit(64),
		cel.RegexProgramSizeLimit(4096),
	)
})

// NewCompiler returns a compiler. It is not safe for concurrent use.
func NewCompiler() (Compiler, error) {
	env, err := baseEnv()
	if err != nil {
		return Compiler{}, fmt.Errorf("CEL environment: %w", err)
	}
	return Compiler{base: env, env: map[string]*cel.Env{}}, nil
}

// Condition compiles the expression at n, which returns a bool from the members of `it`. Like
// Text, Read and Write, it adds findings to n's document and returns nil on failure.
func (c Compiler) Condition(n yamlfile.Node, key string) *Program {
	return c.compile(n, key, mapType(), cel.BoolType)
}

// Text compiles an expression that returns a string from the members of `it`.
func (c Compiler) Text(n yamlfile.Node, key string) *Program {
	return c.compile(n, key, mapType(), cel.StringType)
}

// Read compiles an expression that converts local values to a pact value of type t.
func (c Compiler) Read(n yamlfile.Node, t pact.FieldType) *Program {
	return c.compile(n, "read", mapType(), readTypes(t)...)
}

// Write compiles an expression that converts a pact value of type t to local values.
func (c Compiler) Write(n yamlfile.Node, t pact.FieldType) *Program {
	return c.compile(n, "write", pactType(t))
}

// Value compiles source, which is the text at n or a part of it. `it` may have any type, or be empty.
func (c Compiler) Value(n yamlfile.Node, key, source string) *Program {
	return c.compileSource(n, key, source, cel.DynType)
}

// Test is like Condition for an `it` of any type.
func (c Compiler) Test(n yamlfile.Node, key string) *Program {
	return c.compile(n, key, cel.DynType, cel.BoolType)
}

// CompileCondition is like Compiler.Condition for an expression that is not in a file.
func CompileCondition(source, key string) (*Program, error) {
	c, err := NewCompiler()
	if err != nil {
		return nil, err
	}
	env, err := c.envFor(mapType())
	if err != nil {
		return nil, err
	}
	ast, issues := env.Compile(source)
	if issues.Err() != nil {
		first := issues.Errors()[0]
		message, _, _ := strings.Cut(first.Message, "\n")
		return nil, fmt.Errorf("column %d: %s", first.Location.Column()+1, message)
	}
	if got := ast.OutputType(); !assignable(got, []*cel.Type{cel.BoolType}) {
		return nil, fmt.Errorf("returns %s, want bool", got)
	}
	return newProgram(env, ast, key)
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
	return c.compileSource(n, key, source, it, want...)
}

// compileSource is like compile for the given source. It also warns of an expression that may be too expensive.
func (c Compiler) compileSource(n yamlfile.Node, key, source string, it *cel.Type, want ...*cel.Type) *Program {
	env, err := c.envFor(it)
	if err != nil {
		n.Fail("binding.expression", "", "%s: %s", key, err)
		return nil
	}
	ast, issues := env.Compile(source)
	if issues.Err() != nil {
		for _, e := range issues.Errors() {
			m := explainCompileError(source, e.Location.Line(), e.Location.Column(), e.Message, it.Kind() == types.MapKind)
			n.FailAt(n.InnerPosition(m.line, m.column), "binding.expression", m.suggestion, "%s: %s", key, m.message)
			if strings.HasPrefix(e.Message, "Syntax error") {
				break // later errors are usually consequences
			}
		}
		return nil
	}
	if got := ast.OutputType(); !assignable(got, want) {
		n.Fail("binding.expression", typeSuggestion(want), "%s returns %s, want %s", key, got, typeNames(want))
		return nil
	}
	p, err := newProgram(env, ast, key)
	if err != nil {
		n.Fail("binding.expression", "", "%s: %s", key, err)
		return nil
	}
	if !c.bind(n, p) {
		return nil
	}
	// The estimate is unbounded if CEL does not know the size of some result. That alone is no reason for a warning, so an
	// unbounded estimate counts only for nested loops.
	if steps, err := env.EstimateCost(ast, costEstimator{}); err == nil && steps.Max > maxCost && (steps.Max < math.MaxUint64 || p.loopDepth() > 1) {
		n.Warn("binding.expression", "use a table, or fewer loops", "%s: for typical values (texts of %d bytes, lists of %d elements) it may take %d steps, but the limit is %d: %s",
			key, typicalTextBytes, typicalListLength, steps.Max, maxCost, p.costReason())
	}
	return p
}

// typeSuggestion suggests how to make an expression return one of the types.
func typeSuggestion(types []*cel.Type) string {
	if len(types) == 1 && types[0].Kind() == cel.BoolKind {
		return "write a condition, such as it.NAME == VALUE"
	}
	return "convert with string(), int(), double(), timestamp()"
}

// newProgram prepares a checked expression for evaluation, with its limits and its conversions of empty values.
func newProgram(env *cel.Env, ast *cel.Ast, key string) (*Program, error) {
	plan := func(renamed map[string]string) (cel.Program, error) {
		converted, err := convertEmpty(env, ast, renamed)
		if err != nil {
			return nil, err
		}
		return env.Program(converted, cellimit.Cost(), cel.CostLimit(maxCost), cel.MemoryLimit(maxMemory), cel.CustomDecoratorV2(sortMaps))
	}
	run, err := plan(nil)
	if err != nil {
		return nil, err
	}
	p := &Program{key: key, source: ast.Source().Content(), compiled: run, ast: ast.NativeRep(), output: ast.OutputType()}
	p.strict = sync.OnceValues(func() (cel.Program, error) { return plan(strictOperators) })
	p.names = p.NamesIn("it")
	// The name "" stands for a use of `it` that may read any member. It sorts first.
	if slices.Contains(p.names, "") {
		p.names, p.readsAny = p.names[1:], true
	}
	return p, nil
}

// The sizes that cost estimates assume.
const (
	typicalListLength = 100
	typicalTextBytes  = 4096
)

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

// loopDepth returns how deeply the loops of the expression are nested.
func (p *Program) loopDepth() int {
	deepest := 0
	for _, e := range p.find(celast.KindMatcher(celast.ComprehensionKind)) {
		depth := 0
		for up, ok := e, true; ok; up, ok = up.Parent() {
			if up.Kind() == celast.ComprehensionKind {
				depth++
			}
		}
		deepest = max(deepest, depth)
	}
	return deepest
}

// costReason explains what makes the expression expensive.
func (p *Program) costReason() string {
	switch deepest := p.loopDepth(); {
	case deepest > 1:
		return fmt.Sprintf("%d loops are nested: the cost is the product of their sizes", deepest)
	case deepest == 1:
		return "it loops over all elements: the cost grows with their number and size"
	}
	return "it processes long texts: the cost grows with their length"
}
