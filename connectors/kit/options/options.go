// Package options reads the struct tags of a connector's Options and Scope
// types, as described at connectors.Spec. Validation, the reference docs and
// "entente connector list" are generated from the result.
//
// It imports nothing else of connectors.
package options

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Option describes one setting.
type Option struct {
	Name string `json:"name"`
	// Type is text, boolean, integer, number, duration, list or mapping.
	Type     string   `json:"type"`
	Required bool     `json:"required,omitempty"`
	Values   []string `json:"values,omitempty"` // the allowed values; nil means any
	Doc      string   `json:"doc"`
	// FileOnly, from the tag `setup:"file"`, means that the admin API must not set the option, because it
	// is raw SQL, runs code, names a path of the host, or takes over a resource of another program.
	FileOnly bool `json:"-"`
	// Target, from the tag `setup:"target"`, means that the option selects the server or the account
	// whose records a connection reaches.
	Target bool `json:"-"`

	index int // of the struct field
}

// Describe lists the settings of a struct in declaration order. It returns nil
// for nil.
func Describe(prototype any) []Option {
	if prototype == nil {
		return nil
	}
	var all []Option
	for f := range reflect.TypeOf(prototype).Fields() {
		name, flag, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if name == "" {
			continue
		}
		o := Option{Name: name, Type: typeName(f.Type), Required: flag == "required", Doc: f.Tag.Get("doc"), index: f.Index[0]}
		o.FileOnly, o.Target = f.Tag.Get("setup") == "file", f.Tag.Get("setup") == "target"
		if enum := f.Tag.Get("enum"); enum != "" {
			o.Values = strings.Split(enum, ",")
		}
		all = append(all, o)
	}
	return all
}

// restField returns the index of the field with the tag `yaml:",rest"`, or nil.
func restField(prototype any) []int {
	if prototype != nil {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(prototype)) {
			if f.Tag.Get("yaml") == ",rest" {
				return f.Index
			}
		}
	}
	return nil
}

// AcceptsAnyKey reports whether [Parse] collects unknown keys instead of rejecting them.
func AcceptsAnyKey(prototype any) bool { return restField(prototype) != nil }

func typeName(t reflect.Type) string {
	switch zero := reflect.Zero(t); {
	case t.Kind() == reflect.Pointer:
		return typeName(t.Elem())
	case t == reflect.TypeFor[time.Duration]():
		return "duration"
	case t.Kind() == reflect.String:
		return "text"
	case t.Kind() == reflect.Bool:
		return "boolean"
	case zero.CanInt(), zero.CanUint():
		return "integer"
	case zero.CanFloat():
		return "number"
	case t.Kind() == reflect.Slice:
		return "list"
	}
	return "mapping"
}

// Problem is an invalid setting.
type Problem struct {
	Key     string
	Message string
	// Got is a misspelled key or value, and Known lists the valid ones, for a
	// suggestion. Both are empty for other problems.
	Got   string
	Known []string
}

// Error returns the key and the message.
func (p Problem) Error() string { return p.Key + ": " + p.Message }

// Parse builds a value of the prototype's type from settings given as text. List
// elements are separated by commas. The key of a setting within a mapping is its path,
// such as "children/lines/table". Parse reports unknown keys, missing required keys and
// invalid values. For a nil prototype the value is nil and every key is unknown.
func Parse(prototype any, settings map[string]string) (any, []Problem) {
	all, given := Describe(prototype), group(settings)
	var problems []Problem
	var names []string
	for _, o := range all {
		names = append(names, o.Name)
	}
	rest := map[string]string{}
	for _, key := range lists.SortedKeys(given) {
		switch {
		case slices.Contains(names, key):
		case AcceptsAnyKey(prototype):
			for below, text := range given[key] {
				rest[strings.TrimSuffix(key+"/"+below, "/")] = text
			}
		default:
			problems = append(problems, Problem{Key: key, Message: fmt.Sprintf("unknown key %q", key), Got: key, Known: names})
		}
	}
	if prototype == nil {
		return nil, problems
	}
	misspelled := len(problems) > 0
	v := reflect.New(reflect.TypeOf(prototype)).Elem()
	if len(rest) > 0 {
		v.FieldByIndex(restField(prototype)).Set(reflect.ValueOf(rest))
	}
	for _, o := range all {
		if given[o.Name] != nil {
			problems = append(problems, parseSetting(v.Field(o.index), o.Name, given[o.Name])...)
		} else if o.Required && !misspelled {
			problems = append(problems, Problem{Key: o.Name, Message: fmt.Sprintf("missing required key %q (%s)", o.Name, o.Doc)})
		}
	}
	return v.Interface(), append(problems, CheckValues(v.Interface())...)
}

// group splits each key after its first element. The rest is "" for a single value.
func group(settings map[string]string) map[string]map[string]string {
	groups := map[string]map[string]string{}
	for key, text := range settings {
		first, rest, _ := strings.Cut(key, "/")
		if groups[first] == nil {
			groups[first] = map[string]string{}
		}
		groups[first][rest] = text
	}
	return groups
}

// parseSetting sets v from one result of group.
func parseSetting(v reflect.Value, key string, given map[string]string) (problems []Problem) {
	switch text, single := given[""]; {
	case single && set(v, text):
	case single:
		return []Problem{{Key: key, Message: fmt.Sprintf("%q is not a valid %s", text, typeName(v.Type()))}}
	case v.Kind() == reflect.Struct:
		var parsed any
		parsed, problems = Parse(v.Interface(), given)
		v.Set(reflect.ValueOf(parsed))
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		entries := group(given)
		for _, name := range lists.SortedKeys(entries) {
			element := reflect.New(v.Type().Elem()).Elem()
			problems = append(problems, parseSetting(element, name, entries[name])...)
			v.SetMapIndex(reflect.ValueOf(name).Convert(v.Type().Key()), element)
		}
	default:
		return []Problem{{Key: key, Message: "a mapping is not a valid " + typeName(v.Type())}}
	}
	for i := range problems {
		problems[i].Key = key + "/" + problems[i].Key
	}
	return problems
}

func set(v reflect.Value, text string) bool {
	switch {
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return set(v.Elem(), text)
	case v.Type() == reflect.TypeFor[time.Duration]():
		d, err := time.ParseDuration(text)
		v.SetInt(int64(d))
		return err == nil
	case v.Kind() == reflect.String:
		v.SetString(text)
		return true
	case v.Kind() == reflect.Bool:
		v.SetBool(text == "true")
		return text == "true" || text == "false"
	case v.CanInt():
		n, err := strconv.ParseInt(text, 10, v.Type().Bits())
		v.SetInt(n)
		return err == nil
	case v.CanUint():
		n, err := strconv.ParseUint(text, 10, v.Type().Bits())
		v.SetUint(n)
		return err == nil
	case v.CanFloat():
		f, err := strconv.ParseFloat(text, v.Type().Bits())
		v.SetFloat(f)
		return err == nil
	case v.Kind() == reflect.Slice:
		for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
			element := reflect.New(v.Type().Elem()).Elem()
			if !set(element, strings.TrimSpace(part)) {
				return false
			}
			v.Set(reflect.Append(v, element))
		}
		return true
	}
	return false
}

// CheckValues reports the settings whose value is not listed in their enum tag.
// The empty text is always allowed, because it selects the default.
func CheckValues(settings any) []Problem {
	var problems []Problem
	for _, o := range Describe(settings) {
		if o.Values == nil {
			continue
		}
		field := reflect.ValueOf(settings).Field(o.index)
		values := []reflect.Value{field}
		if field.Kind() == reflect.Slice {
			values = nil
			for _, element := range field.Seq2() {
				values = append(values, element)
			}
		}
		for _, v := range values {
			if text := v.String(); text != "" && !slices.Contains(o.Values, text) {
				problems = append(problems, Problem{Key: o.Name, Message: fmt.Sprintf("unknown value %q", text), Got: text, Known: o.Values})
			}
		}
	}
	return problems
}
