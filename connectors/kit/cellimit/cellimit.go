// Package cellimit bounds the memory of CEL expressions (https://cel.dev).
//
// CEL checks its limits after each call, and counts most calls as one step. So one call of replace could allocate
// gigabytes, and so could many calls that each copy a long text. [Guard] refuses the former before it allocates, and
// [Cost] makes the latter count as steps.
//
// It imports nothing else of connectors.
package cellimit

import (
	"errors"
	"regexp"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/ext"
)

// ErrTooLarge is the error of a call that [Guard] refuses.
var ErrTooLarge = errors.New("memory limit exceeded")

// Strings returns CEL's strings extension in the given version, with a limit on the digits that format writes.
func Strings(version uint32) cel.EnvOption {
	return ext.Strings(ext.StringsVersion(version), ext.StringsMaxPrecision(100))
}

// A sizer returns about how many bytes or elements the result of a call has. It may stop counting above limit.
type sizer func(args []ref.Val, limit int) int

// sizerOf returns nil unless the function's result can be far larger than the memory of its arguments.
func sizerOf(function string) sizer {
	switch function {
	case "replace":
		return replacedSize
	case "regex.replace":
		return regexReplacedSize
	case "join":
		return joinedSize
	case "split":
		return func(args []ref.Val, _ int) int { return atMost(strings.Count(text(args[0]), text(args[1])), args[2:]) }
	case "format", "flatten", "toJSON", "json.encode", "yaml.encode":
		return func(args []ref.Val, limit int) (n int) {
			for _, arg := range args {
				n += Size(arg, limit)
			}
			return n
		}
	}
	return nil
}

// Guard makes functions such as replace, join and format fail with [ErrTooLarge] instead of building a result of more
// than limit bytes. It must follow the options that declare those functions.
func Guard(limit int) cel.EnvOption {
	return func(env *cel.Env) (*cel.Env, error) {
		for name, function := range env.Functions() {
			size := sizerOf(name)
			if size == nil {
				continue
			}
			bindings, err := function.Bindings()
			if err != nil {
				return nil, err
			}
			byID := map[string]*functions.Overload{}
			for _, b := range bindings {
				byID[b.Operator] = b
			}
			for _, o := range function.OverloadDecls() {
				original, declare := byID[o.ID()], cel.Overload
				if o.IsMemberFunction() {
					declare = cel.MemberOverload
				}
				guarded := cel.FunctionBinding(func(args ...ref.Val) ref.Val {
					if size(args, limit) > limit {
						return types.WrapErr(ErrTooLarge)
					}
					return call(original, args)
				})
				if env, err = cel.Function(name, declare(o.ID(), o.ArgTypes(), o.ResultType(), guarded))(env); err != nil {
					return nil, err
				}
			}
		}
		return env, nil
	}
}

func call(o *functions.Overload, args []ref.Val) ref.Val {
	switch {
	case len(args) == 1 && o.Unary != nil:
		return o.Unary(args[0])
	case len(args) == 2 && o.Binary != nil:
		return o.Binary(args[0], args[1])
	}
	return o.Function(args...)
}

func text(v ref.Val) string {
	s, _ := v.(types.String)
	return string(s)
}

// atMost applies the optional last argument of replace and split, which limits their matches unless it is negative.
func atMost(matches int, optional []ref.Val) int {
	for _, arg := range optional {
		if n, ok := arg.(types.Int); ok && n >= 0 && n < types.Int(matches) {
			return int(n)
		}
	}
	return matches
}

func replacedSize(args []ref.Val, _ int) int {
	s, old, replacement := text(args[0]), text(args[1]), text(args[2])
	return len(s) + atMost(strings.Count(s, old), args[3:])*(len(replacement)-len(old))
}

// regexReplacedSize assumes that each backslash in the replacement inserts the whole match.
func regexReplacedSize(args []ref.Val, limit int) int {
	s, replacement := text(args[0]), text(args[2])
	size := func(matches, matchedBytes int) int {
		return len(s) + atMost(matches, args[3:])*len(replacement) + strings.Count(replacement, `\`)*matchedBytes
	}
	if most := size(len(s)+1, len(s)); most <= limit {
		return most
	}
	pattern, err := regexp.Compile(text(args[1]))
	if err != nil {
		return 0 // the call reports it
	}
	matches := 0
	rest := pattern.ReplaceAllStringFunc(s, func(string) string {
		matches++
		return ""
	})
	return size(matches, len(s)-len(rest))
}

func joinedSize(args []ref.Val, limit int) int {
	separator := 0
	if len(args) > 1 {
		separator = len(text(args[1]))
	}
	n := -separator
	for it := args[0].(traits.Lister).Iterator(); n <= limit && it.HasNext() == types.True; {
		n += separator + len(text(it.Next()))
	}
	return n
}

// Size returns the bytes of the texts in v, plus one for v and for each value in it. It stops counting above limit. A
// list that contains another twice counts it twice, so the result is the size of a copy, and not the memory of v.
func Size(v ref.Val, limit int) int {
	n := 1
	switch v := v.(type) {
	case types.String:
		n += len(v)
	case types.Bytes:
		n += len(v)
	case *types.Optional:
		if v.HasValue() {
			return Size(v.GetValue(), limit)
		}
	case traits.Mapper:
		for it := v.Iterator(); n <= limit && it.HasNext() == types.True; {
			key := it.Next()
			n += len(text(key)) + Size(v.Get(key), limit-n)
		}
	case traits.Lister:
		for it := v.Iterator(); n <= limit && it.HasNext() == types.True; {
			n += Size(it.Next(), limit-n)
		}
	}
	return n
}

// bytesPerStep is also the memory of an element of a list.
const bytesPerStep = 16

// Cost counts a step for every 16 bytes that a call allocates, so that cel.CostLimit also limits the sum of all results.
// Calls for which a library has its own formula keep that.
func Cost() cel.ProgramOption { return cel.CostTracking(allocations{}) }

type allocations struct{}

// CallCost implements cost.ActualCostEstimator.
func (allocations) CallCost(function, _ string, args []ref.Val, result ref.Val) *uint64 {
	var steps int
	switch result := result.(type) {
	case types.String:
		if len(args) == 1 && args[0].Type() == types.StringType && isConversion(function) {
			return nil
		}
		steps = len(result) / bytesPerStep
	case types.Bytes:
		steps = len(result) / bytesPerStep
	case traits.MutableLister: // a loop has appended one element
		return nil
	case traits.Lister:
		if function != operators.Add && function != "split" {
			return nil
		}
		size, _ := result.Size().(types.Int)
		steps = int(size)
	default:
		return nil
	}
	return new(1 + uint64(steps))
}

// isConversion reports whether a function returns a text without copying it. The names of the functions that a compiler
// inserts start with @.
func isConversion(function string) bool {
	return function == "string" || function == "dyn" || strings.HasPrefix(function, "@")
}
