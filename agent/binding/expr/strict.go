package expr

import (
	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// In CEL, values of different types are unequal, so it.private != "true" holds for every boolean, and would
// share every record. A condition that is true is therefore evaluated again with comparisons that fail
// on such operands.

// strictOperators maps operators to the functions that replace them in that second evaluation. An expression cannot spell the
// names of these functions.
var strictOperators = map[string]string{operators.Equals: "@strict_equals", operators.NotEquals: "@strict_differs", operators.In: "@strict_in"}

func declareStrict(operator string, compare func(a, b ref.Val) ref.Val) cel.EnvOption {
	name := strictOperators[operator]
	return cel.Function(name, cel.Overload(name, []*cel.Type{cel.DynType, cel.DynType}, cel.BoolType, cel.BinaryBinding(compare)))
}

func isNumber(v ref.Val) bool {
	return v.Type() == types.IntType || v.Type() == types.UintType || v.Type() == types.DoubleType
}

// areComparable reports whether a and b have the same type, are both numbers, or include a null.
func areComparable(a, b ref.Val) bool {
	return a == types.NullValue || b == types.NullValue || a.Type().TypeName() == b.Type().TypeName() || isNumber(a) && isNumber(b)
}

func strictEquals(a, b ref.Val) ref.Val {
	if !areComparable(a, b) {
		return types.NoSuchOverloadErr()
	}
	return types.Equal(a, b)
}

func strictDiffers(a, b ref.Val) ref.Val {
	if !areComparable(a, b) {
		return types.NoSuchOverloadErr()
	}
	return types.Bool(types.Equal(a, b) != types.True)
}

// strictIn is the operator `in`. It fails if the list has elements besides null, and none of these elements is comparable with
// v.
func strictIn(v, in ref.Val) ref.Val {
	container, ok := in.(traits.Container)
	if !ok {
		return types.NoSuchOverloadErr()
	}
	mismatch := false
	if list, ok := in.(traits.Lister); ok {
		for it := list.Iterator(); it.HasNext() == types.True; {
			if element := it.Next(); element != types.NullValue {
				if mismatch = !areComparable(v, element); !mismatch {
					break
				}
			}
		}
	}
	if mismatch {
		return types.NoSuchOverloadErr()
	}
	return container.Contains(v)
}
