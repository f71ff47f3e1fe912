package template

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/ext"

	"github.com/entente-sync/entente/connectors/kit/cellimit"
	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// maxCost stops an expression that would run for about a second.
	maxCost = 5_000_000
	// maxBytes limits the result of an expression, and of each of its calls.
	maxBytes = 32 << 20
)

var baseEnv = sync.OnceValues(func() (*cel.Env, error) {
	overload := func(name string, in, out *cel.Type, f func(ref.Val) ref.Val) cel.EnvOption {
		return cel.Function(name, cel.Overload("rest_"+name, []*cel.Type{in}, out, cel.UnaryBinding(f)))
	}
	return cel.NewEnv(cel.OptionalTypes(), cel.CrossTypeNumericComparisons(true), cellimit.Strings(math.MaxUint32),
		ext.Encoders(), ext.Lists(), ext.Regex(), ext.TwoVarComprehensions(),
		overload("toHTML", cel.StringType, cel.StringType, func(v ref.Val) ref.Val {
			return types.String(strings.ReplaceAll(html.EscapeString(fmt.Sprint(v.Value())), "\n", "<br>"))
		}),
		overload("string", decimalType, cel.StringType, func(v ref.Val) ref.Val { return v.ConvertToType(types.StringType) }),
		overload("double", decimalType, cel.DoubleType, func(v ref.Val) ref.Val { return v.ConvertToType(types.DoubleType) }),
		overload("number", cel.StringType, cel.DynType, func(v ref.Val) ref.Val {
			d, ok := value.ParseDecimal(fmt.Sprint(v.Value()))
			if !ok {
				return types.NewErr("not a number")
			}
			return adapter{}.NativeToValue(json.Number(d.AsDecimal()))
		}),
		overload("toJSON", cel.DynType, cel.StringType, func(v ref.Val) ref.Val {
			tree, err := toJSON(v)
			if err != nil {
				return types.WrapErr(err)
			}
			b, err := json.Marshal(tree)
			if err != nil {
				return types.WrapErr(err)
			}
			return types.String(b)
		}),
		cellimit.Guard(maxBytes))
})

type expression struct {
	source    string
	program   cel.Program
	variables []string // those that it uses
}

// compileExpression compiles source and adds the variables that it refers to to uses.
func compileExpression(source string, variables []string, uses map[string]bool) (*expression, error) {
	env, err := baseEnv()
	if err != nil {
		return nil, err
	}
	var declarations []cel.EnvOption
	for _, name := range variables {
		declarations = append(declarations, cel.Variable(name, cel.DynType))
	}
	if env, err = env.Extend(declarations...); err != nil {
		return nil, err
	}
	ast, issues := env.Compile(source)
	if issues.Err() != nil {
		message, _, _ := strings.Cut(issues.Errors()[0].Message, " (in container")
		return nil, fmt.Errorf("${%s}: %s; the variables here are %s", source, message, strings.Join(variables, ", "))
	}
	e := &expression{source: source}
	for _, r := range ast.NativeRep().ReferenceMap() {
		if slices.Contains(variables, r.Name) {
			uses[r.Name], e.variables = true, append(e.variables, r.Name)
		}
	}
	e.program, err = env.Program(ast, cellimit.Cost(), cel.CostLimit(maxCost))
	return e, err
}

func (e *expression) eval(vars Vars) (any, error) {
	if v, ok := vars[e.source]; ok {
		return v, nil
	}
	activation := make(map[string]any, len(e.variables))
	for _, name := range e.variables {
		activation[name] = adapter{}.NativeToValue(vars[name])
	}
	out, _, err := e.program.Eval(activation)
	if err != nil {
		return nil, e.explain(err, vars)
	}
	if cellimit.Size(out, maxBytes) > maxBytes {
		return nil, e.explain(cellimit.ErrTooLarge, vars)
	}
	if optional, ok := out.(*types.Optional); ok && !optional.HasValue() {
		return Omitted, nil
	}
	v, err := toJSON(out)
	if err != nil {
		return nil, fmt.Errorf("${%s}: %w", e.source, err)
	}
	return v, nil
}

// explain replaces the message of an evaluation error, which may quote a value.
func (e *expression) explain(err error, vars Vars) error {
	reason := "an argument is invalid"
	switch name, missing := strings.CutPrefix(err.Error(), "no such key: "); {
	case missing && strings.Contains(e.source, name):
		reason = fmt.Sprintf("no member %q (write .?%s if it may be absent)", name, name)
	case missing:
		reason = "a member is missing"
	case strings.HasPrefix(err.Error(), "no such overload"):
		reason = "an operand has the wrong type"
	case errors.Is(err, cellimit.ErrTooLarge), strings.Contains(err.Error(), "cost limit"):
		reason = "it needs too much time or memory"
	}
	for _, name := range []string{"it", "fields"} {
		if slices.Contains(e.variables, name) {
			reason += "; " + name + " is " + jsonpath.Shape(vars[name])
		}
	}
	return fmt.Errorf("${%s}: %s", e.source, reason)
}

// adapter presents JSON to CEL without rounding numbers.
type adapter struct{}

func (a adapter) NativeToValue(v any) ref.Val {
	switch v := v.(type) {
	case omitted:
		return types.NullValue
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return types.Int(n)
		}
		return decimal(v)
	case []any:
		return types.NewDynamicList(a, v)
	case map[string]any:
		return types.NewStringInterfaceMap(a, v)
	}
	return types.DefaultTypeAdapter.NativeToValue(v)
}

func toJSON(v ref.Val) (any, error) {
	switch v := v.(type) {
	case *types.Optional:
		if !v.HasValue() {
			return nil, nil
		}
		return toJSON(v.GetValue())
	case types.Null:
		return nil, nil
	case types.Bool, types.String, decimal:
		return v.Value(), nil
	case types.Int, types.Uint:
		return json.Number(fmt.Sprint(v.Value())), nil
	case types.Double:
		if math.IsNaN(float64(v)) || math.IsInf(float64(v), 0) {
			return nil, errors.New("the result is not a finite number")
		}
		return json.Number(strconv.FormatFloat(float64(v), 'f', -1, 64)), nil
	case types.Bytes:
		return string(v), nil
	case types.Timestamp:
		return v.UTC().Format(time.RFC3339Nano), nil
	case traits.Mapper:
		object := map[string]any{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			member, err := toJSON(v.Get(key))
			if err != nil {
				return nil, err
			}
			object[fmt.Sprint(key.Value())] = member
		}
		return object, nil
	case traits.Lister:
		list := []any{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			element, err := toJSON(it.Next())
			if err != nil {
				return nil, err
			}
			list = append(list, element)
		}
		return list, nil
	}
	return nil, fmt.Errorf("JSON has no %s", v.Type().TypeName())
}

// decimal is a JSON number that is not an int64. It has no arithmetic, so that money does not
// become a float unless an expression asks for that.
type decimal json.Number

var decimalType = cel.OpaqueType("decimal")

func (decimal) Type() ref.Type { return decimalType }
func (d decimal) Value() any   { return json.Number(d) }

func (d decimal) Equal(other ref.Val) ref.Val { return types.Bool(other == ref.Val(d)) }

func (d decimal) ConvertToType(t ref.Type) ref.Val { return types.String(d).ConvertToType(t) }

func (d decimal) ConvertToNative(t reflect.Type) (any, error) {
	return types.String(d).ConvertToNative(t)
}
