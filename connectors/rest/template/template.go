// Package template builds JSON from trees whose strings contain CEL expressions, written as ${...}.
//
// The result of an expression is data. It is never parsed or evaluated again, so it cannot change
// the structure around it. Errors contain no values.
//
// Within connectors, it may import jsonpath and kit/cellimit.
package template

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Spread is the name of a member whose value, an object, is merged into the enclosing object.
const Spread = "..."

// Vars holds the variables of an evaluation as JSON; see package jsonpath.
type Vars map[string]any

// With returns a copy of v with one more variable.
func (v Vars) With(name string, value any) Vars {
	out := make(Vars, len(v)+1)
	maps.Copy(out, v)
	out[name] = value
	return out
}

type omitted struct{}

// Omitted is the value of a variable that is not set. An expression sees it as null, and a member
// that inserts it is left out. So is a member whose expression yields an empty optional.
var Omitted any = omitted{}

// Template is a compiled tree. It is safe for concurrent use. A nil Template yields nil.
type Template struct {
	root any // like JSON, with text in place of strings
	uses map[string]bool
}

// text alternates between literals and expressions. It has one literal more.
type text struct {
	literals    []string
	expressions []*expression
}

// Compile compiles a decoded YAML or JSON tree whose expressions may use the named variables. It
// returns nil for nil.
func Compile(tree any, variables ...string) (*Template, error) {
	if tree == nil {
		return nil, nil
	}
	t := &Template{uses: map[string]bool{}}
	var err error
	t.root, err = t.compile(tree, variables)
	return t, err
}

func (t *Template) compile(tree any, variables []string) (_ any, err error) {
	switch v := tree.(type) {
	case string:
		return t.parse(v, variables)
	case int, int64:
		return json.Number(fmt.Sprint(v)), nil
	case float64:
		return json.Number(strconv.FormatFloat(v, 'f', -1, 64)), nil
	case []any:
		list := make([]any, len(v))
		for i := range v {
			if list[i], err = t.compile(v[i], variables); err != nil {
				return nil, err
			}
		}
		return list, nil
	case map[string]any:
		object := make(map[string]any, len(v))
		for _, name := range lists.SortedKeys(v) {
			if strings.Contains(name, "${") {
				return nil, fmt.Errorf("the name %q cannot contain an expression; build the object with one, as in ${{key: fields}}", name)
			}
			if object[name], err = t.compile(v[name], variables); err != nil {
				return nil, err
			}
		}
		return object, nil
	}
	return tree, nil
}

func (t *Template) parse(source string, variables []string) (text, error) {
	var out text
	for {
		literal, rest, found := strings.Cut(source, "${")
		out.literals = append(out.literals, literal)
		if !found {
			return out, nil
		}
		end := closingBrace(rest)
		if end < 0 {
			return out, fmt.Errorf("${%s lacks the closing }", rest)
		}
		e, err := compileExpression(strings.TrimSpace(rest[:end]), variables, t.uses)
		if err != nil {
			return out, err
		}
		out.expressions, source = append(out.expressions, e), rest[end+1:]
	}
}

// closingBrace returns the index of the first unmatched } outside quotes, or -1.
func closingBrace(s string) int {
	depth, quote := 0, byte(0)
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case quote != 0 && c == '\\':
			i++
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
		case c == '"' || c == '\'':
			quote = c
		case c == '{':
			depth++
		case c == '}' && depth == 0:
			return i
		case c == '}':
			depth--
		}
	}
	return -1
}

// Uses reports whether an expression refers to the variable.
func (t *Template) Uses(variable string) bool { return t != nil && t.uses[variable] }

// Eval returns the JSON of the template. A string that is a single expression yields that
// expression's value with its type. In any other string, the values are inserted as text.
func (t *Template) Eval(vars Vars) (any, error) {
	if t == nil {
		return nil, nil
	}
	v, err := eval(t.root, vars)
	if v == Omitted {
		v = nil
	}
	return v, err
}

func eval(node any, vars Vars) (any, error) {
	switch node := node.(type) {
	case text:
		if len(node.expressions) == 1 && node.literals[0] == "" && node.literals[1] == "" {
			return node.expressions[0].eval(vars)
		}
		return node.expand(vars, func(_, s string) (string, error) { return s, nil })
	case []any:
		list := make([]any, len(node))
		for i := range node {
			v, err := eval(node[i], vars)
			if err != nil {
				return nil, err
			}
			if v != Omitted {
				list[i] = v
			}
		}
		return list, nil
	case map[string]any:
		return evalObject(node, vars)
	}
	return node, nil
}

func evalObject(node map[string]any, vars Vars) (any, error) {
	object := make(map[string]any, len(node))
	for name := range node {
		v, err := eval(node[name], vars)
		if err != nil {
			return nil, err
		}
		if v != Omitted {
			object[name] = v
		}
	}
	spread := object[Spread]
	delete(object, Spread)
	if spread == nil {
		return object, nil
	}
	if _, ok := spread.(map[string]any); !ok {
		return nil, fmt.Errorf("%q must be an object, got %s", Spread, jsonpath.Shape(spread))
	}
	return jsonpath.Merge(object, spread), nil
}

// Expand evaluates a template that was compiled from a string, and passes each inserted value
// through escape, together with the text before it.
func (t *Template) Expand(vars Vars, escape func(before, value string) (string, error)) (string, error) {
	root, _ := t.root.(text)
	v, err := root.expand(vars, escape)
	if v == Omitted {
		return "", errors.New("an expression has no value")
	}
	s, _ := v.(string)
	return s, err
}

func (t text) expand(vars Vars, escape func(before, value string) (string, error)) (any, error) {
	out := t.literals[0]
	for i, e := range t.expressions {
		v, err := e.eval(vars)
		if err != nil || v == Omitted {
			return v, err
		}
		s, ok := jsonpath.Text(v)
		if !ok {
			return nil, fmt.Errorf("${%s} is %s, want a string, a number or a boolean", e.source, jsonpath.Shape(v))
		}
		if s, err = escape(out, s); err != nil {
			return nil, fmt.Errorf("${%s} %w", e.source, err)
		}
		out += s + t.literals[i+1]
	}
	return out, nil
}
