// Package jsonpath reads and writes values in decoded JSON by paths such as "labels[*].name".
// Unlike the queries of RFC 9535, a path can also build the document that it would read.
//
// JSON is nil, bool, json.Number, string, []any or map[string]any. Errors describe the shape of a
// document and never contain its values.
//
// It imports nothing else of connectors.
package jsonpath

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Path is a parsed path. The empty Path selects the whole document.
type Path []step

type stepKind uint8

const (
	member  stepKind = iota // .name or ["name"]
	element                 // [0], or [-1] for the last
	each                    // [*]
	match                   // [name=value]: the first element with that member
)

type step struct {
	kind  stepKind
	name  string
	index int
	value any // of a match: a string or a json.Number
}

var stepSyntax = regexp.MustCompile(`^(?:\.([^.\[\]]+)|\.?\[(?:"([^"]*)"|(-?\d{1,4})|(\*)|([^=\]]+)=(?:"([^"]*)"|(\d+)|([^\]]+)))\])`)

// Parse parses a path. "." and "" select the whole document.
func Parse(text string) (Path, error) {
	if text == "" || text == "." {
		return nil, nil
	}
	if text == "$" || strings.HasPrefix(text, "$.") || strings.HasPrefix(text, "$[") {
		return nil, errors.New(`a path has no leading "$"; write data.items, or "." for the whole value`)
	}
	var p Path
	for rest := "." + strings.TrimPrefix(text, "."); rest != ""; {
		m := stepSyntax.FindStringSubmatch(rest)
		switch {
		case m == nil:
			return nil, fmt.Errorf(`the path is malformed at %q; its steps are .name, ["name"], [0], [*] and [name=value]`, rest)
		case m[3] != "":
			index, _ := strconv.Atoi(m[3]) // the pattern allows only small numbers
			p = append(p, step{kind: element, index: index})
		case m[4] != "":
			p = append(p, step{kind: each})
		case m[7] != "":
			p = append(p, step{kind: match, name: m[5], value: json.Number(m[7])})
		case m[5] != "":
			p = append(p, step{kind: match, name: m[5], value: m[6] + m[8]})
		default:
			p = append(p, step{name: m[1] + m[2]})
		}
		rest = rest[len(m[0]):]
	}
	return p, nil
}

// Member returns the path of one member, whatever characters its name has.
func Member(name string) Path { return Path{{name: name}} }

// Names reports whether a step of p selects the member name.
func (p Path) Names(name string) bool {
	return slices.ContainsFunc(p, func(s step) bool { return s.kind == member && s.name == name })
}

// Parent returns p without its last step.
func (p Path) Parent() Path { return p[:max(0, len(p)-1)] }

// ErrMissing is wrapped by the error for an object that lacks a member of a path.
var ErrMissing = errors.New("no member")

// Get returns the value at p. It is nil if the path leads through null or to an element that an
// array does not have.
func (p Path) Get(v any) (any, error) {
	if len(p) == 0 || v == nil {
		return v, nil
	}
	s, rest := p[0], p[1:]
	list, isList := v.([]any)
	if s.kind == member {
		object, isObject := v.(map[string]any)
		child, ok := object[s.name]
		switch {
		case ok:
			return rest.Get(child)
		case isObject, isList && len(list) == 0: // PHP encodes an empty object as []
			return nil, fmt.Errorf("%w %q in %s", ErrMissing, s.name, Shape(v))
		}
		return nil, fmt.Errorf("want an object with the member %q, got %s", s.name, Shape(v))
	}
	if !isList {
		return nil, fmt.Errorf("want an array, got %s", Shape(v))
	}
	if s.kind != each {
		if i := s.find(list); i >= 0 {
			return rest.Get(list[i])
		}
		return nil, nil
	}
	all := make([]any, len(list))
	for i, e := range list {
		var err error
		if all[i], err = rest.Get(e); err != nil {
			// ErrMissing is not wrapped, because the whole array must not count as absent.
			return nil, errors.New("in an element: " + err.Error())
		}
	}
	return all, nil
}

// Seek reads JSON from r up to the colon before the value at p, and returns what it has read beyond that. It reports
// false if there is no such value, or if p has other steps than members.
func (p Path) Seek(r io.Reader) (ahead io.Reader, ok bool) {
	d := json.NewDecoder(r)
	for _, s := range p {
		if token, _ := d.Token(); token != json.Delim('{') || s.kind != member {
			return nil, false
		}
		for name, _ := d.Token(); name != s.name; name, _ = d.Token() {
			if _, isName := name.(string); !isName || d.Decode(new(json.RawMessage)) != nil {
				return nil, false
			}
		}
	}
	return d.Buffered(), len(p) > 0
}

// find returns the index that an element or match step selects, or -1.
func (s step) find(list []any) int {
	switch {
	case s.kind == match:
		want, _ := Text(s.value)
		return slices.IndexFunc(list, func(e any) bool {
			object, _ := e.(map[string]any)
			got, ok := Text(object[s.name])
			return ok && got == want
		})
	case s.index >= len(list):
		return -1
	case s.index < 0:
		return max(-1, len(list)+s.index)
	}
	return s.index
}

// Set returns doc with v at p, and creates the objects and elements on the way. It may change doc.
// For [*], v is an array whose elements replace the existing ones.
func (p Path) Set(doc, v any) any {
	if len(p) == 0 {
		return v
	}
	s, rest := p[0], p[1:]
	list, _ := doc.([]any)
	switch s.kind {
	case member:
		object, ok := doc.(map[string]any)
		if !ok {
			object = map[string]any{}
		}
		object[s.name] = rest.Set(object[s.name], v)
		return object
	case each:
		values, _ := v.([]any)
		list = make([]any, len(values))
		for i, e := range values {
			list[i] = rest.Set(nil, e)
		}
		return list
	}
	i := s.find(list)
	switch {
	case i >= 0:
	case s.kind == match:
		i, list = len(list), append(list, map[string]any{s.name: s.value})
	default:
		i = max(0, s.index)
		list = append(list, make([]any, i+1-len(list))...)
	}
	list[i] = rest.Set(list[i], v)
	return list
}

// Merge returns over merged into base: objects member by member, while other values replace. It
// changes neither argument.
func Merge(base, over any) any {
	a, isObject := base.(map[string]any)
	b, ok := over.(map[string]any)
	if !isObject || !ok {
		return over
	}
	out := make(map[string]any, len(a)+len(b))
	maps.Copy(out, a)
	for name, v := range b {
		out[name] = Merge(a[name], v)
	}
	return out
}

// Text returns a string, a number or a boolean as text. ok is false for other values.
func Text(v any) (text string, ok bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}
