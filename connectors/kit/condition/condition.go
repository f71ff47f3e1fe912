// Package condition finds the values that a scope's condition in JQL, WIQL or SOQL requires, so that a
// connector can give them to the records that it creates. Without them, a new record would be outside
// the scope, and the agent could not read it again.
//
// Within connectors, it may import connectors.
package condition

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// Term requires that a field has one of some values.
type Term struct {
	// Field is spelled as in the condition, without quotes or enclosing brackets.
	Field  string
	Values []string // not empty
}

var token = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.|'')*'|\[[^\]]*\]|[\pL\pN_@.-]+(?:\[\d+\])?|[!<>=~]+|&&|\|\||\S`)

// Terms returns the comparisons with =, IN, CONTAINS, INCLUDES and UNDER that a condition requires. Of
// alternatives that are joined with OR, it uses the first. It leaves out all other comparisons, and
// those with a function, a variable or an empty value.
func Terms(condition string) []Term { return terms(token.FindAllString(condition, -1)) }

func terms(tokens []string) (all []Term) {
	if parts := split(split(tokens, "or", "||")[0], "and", "&&"); len(parts) > 1 || len(parts[0]) < len(tokens) {
		for _, part := range parts {
			all = append(all, terms(part)...)
		}
		return all
	}
	if len(tokens) < 3 {
		return nil
	}
	if tokens[0] == "(" {
		return terms(tokens[1 : len(tokens)-1])
	}
	if !isOneOf(tokens[1], "=", "in", "contains", "includes", "under") {
		return nil
	}
	operands := tokens[2:]
	if len(operands) > 2 && operands[0] == "(" {
		operands = operands[1 : len(operands)-1]
	}
	t := Term{Field: unquote(tokens[0])}
	for _, operand := range split(operands, ",") {
		if len(operand) != 1 || isOneOf(operand[0], "empty", "null", `""`, "''") || strings.ContainsAny(operand[0][:1], "@[") {
			return nil
		}
		t.Values = append(t.Values, unquote(operand[0]))
	}
	return []Term{t}
}

// split divides tokens at the separators that are outside parentheses.
func split(tokens []string, separators ...string) (parts [][]string) {
	depth, start := 0, 0
	for i, t := range tokens {
		switch {
		case t == "(":
			depth++
		case t == ")":
			depth--
		case depth == 0 && isOneOf(t, separators...):
			parts, start = append(parts, tokens[start:i]), i+1
		}
	}
	return append(parts, tokens[start:])
}

func isOneOf(word string, words ...string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(w, word) })
}

func unquote(text string) string {
	if len(text) < 2 || !strings.ContainsAny(text[:1], `"'[`) {
		return text
	}
	if text[0] == '[' {
		return text[1 : len(text)-1]
	}
	// An area path has backslashes that escape nothing.
	return strings.NewReplacer(`\'`, "'", `\"`, `"`, `\\`, `\`, "''", "'").Replace(text[1 : len(text)-1])
}

// Satisfy returns the fields of a create, changed so that f meets t: a set gets another element, and
// an empty field gets a value. A field that has a value is left alone, and so is one that cannot be
// written or whose kind is not supported. Satisfy does not modify fields.
func (t Term) Satisfy(fields map[string]value.Value, f *connectors.FieldSchema) map[string]value.Value {
	text, current := t.Values[0], fields[f.Name]
	if i := slices.IndexFunc(f.Values, func(v string) bool { return strings.EqualFold(v, text) }); i >= 0 {
		text = f.Values[i]
	}
	v := value.Text(text)
	switch elements := connectors.Elements(current); {
	case f.ReadOnly:
		return fields
	case f.Kind == connectors.FieldSet && !slices.ContainsFunc(elements, func(e string) bool { return isOneOf(e, t.Values...) }):
		v = connectors.SetOf(append(elements, text))
	case !current.IsNull():
		return fields
	case f.Kind == connectors.FieldBool:
		v = value.Bool(isOneOf(text, "true", "1"))
	case f.Kind == connectors.FieldNumber:
		var ok bool
		if v, ok = value.ParseDecimal(text); !ok {
			return fields
		}
	case !slices.Contains([]connectors.FieldKind{connectors.FieldText, connectors.FieldEnum, connectors.FieldPerson, connectors.FieldRef}, f.Kind):
		return fields
	}
	out := map[string]value.Value{}
	maps.Copy(out, fields)
	out[f.Name] = v
	return out
}
