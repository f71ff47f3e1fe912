package yamlfile

import (
	"encoding"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Decode stores the node's value in out, which must be a pointer. It adds a finding to the document
// for each error, and returns false if there was one.
//
// Struct fields need a tag, `yaml:"name"` or `yaml:"name,required"`; other fields are ignored,
// except that those of an embedded struct are promoted. Decode supports structs, pointers, slices,
// maps with string keys, strings, booleans, numbers, time.Duration ("30s"), Node,
// encoding.TextUnmarshaler and any, which gets nil, a result of Scalar, a []any or a map[string]any.
// It never converts between strings and numbers or booleans. A slice with the tag `yaml:"name,single"`
// also accepts one element in place of the list.
func (n Node) Decode(out any) (ok bool) { return n.decode(out) }

func (n Node) decode(out any, skip ...string) bool {
	before := len(n.doc.findings)
	n.decodeValue(reflect.ValueOf(out).Elem(), skip)
	return len(n.doc.findings) == before
}

var (
	anyType      = reflect.TypeFor[any]()
	nodeType     = reflect.TypeFor[Node]()
	durationType = reflect.TypeFor[time.Duration]()
)

func (n Node) decodeValue(v reflect.Value, skip []string) {
	switch t, kind := v.Type(), v.Kind(); {
	case t == nodeType:
		v.Set(reflect.ValueOf(n))
	case t == anyType:
		n.decodeAny(v)
	case n.Shape() == Null:
		n.Fail("yaml.value", "add a value or remove the key", "has no value")
	case t == durationType:
		n.decodeDuration(v)
	case IsParsed(t):
		n.decodeText(v)
	case kind == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		n.decodeValue(v.Elem(), nil)
	case kind == reflect.Struct:
		n.decodeStruct(v, skip)
	case kind == reflect.Slice:
		n.decodeSlice(v)
	case kind == reflect.Map:
		n.decodeMap(v)
	default:
		n.decodeScalar(v)
	}
}

func (n Node) decodeAny(v reflect.Value) {
	switch n.Shape() {
	case List:
		var list []any
		n.Decode(&list)
		v.Set(reflect.ValueOf(list))
	case Mapping:
		var mapping map[string]any
		n.Decode(&mapping)
		v.Set(reflect.ValueOf(mapping))
	case Scalar:
		scalar, ok := n.Scalar()
		if !ok {
			n.Fail("yaml.value", "", "the number is out of range")
			return
		}
		v.Set(reflect.ValueOf(scalar))
	}
}

// Want reports whether the node has the given shape, and adds a finding if not.
func (n Node) Want(shape Shape) bool {
	if n.Shape() == shape {
		return true
	}
	suggestion := ""
	raw := n.Raw()
	switch {
	case shape == Mapping && keyWithoutSpace.MatchString(raw):
		suggestion = "add a space after the colon"
	case shape == Mapping && n.Shape() == List:
		suggestion = "write KEY: VALUE, without dashes"
	case shape == Mapping:
		suggestion = "write KEY: VALUE, or {KEY: VALUE}"
	case shape == List && raw != "":
		suggestion = "write " + clip("["+raw+"]")
	case shape == List:
		suggestion = "write [A, B], or one element per line after a dash"
	case shape == Scalar:
		suggestion = "write a single value"
	}
	n.Fail("yaml.value", suggestion, "is %s, want %s", n.Shape(), shape)
	return false
}

// keyWithoutSpace matches "key:value", which YAML reads as one string.
var keyWithoutSpace = regexp.MustCompile(`^[a-z_]+:\S`)

func (n Node) decodeStruct(v reflect.Value, skip []string) {
	if !n.Want(Mapping) {
		return
	}
	keys := Keys(v.Type())
	byName, names := map[string]Key{}, slices.Clone(skip)
	for _, key := range keys {
		byName[key.Name], names = key, append(names, key.Name)
	}
	for _, e := range n.Entries() {
		key, known := byName[e.Key]
		switch {
		case key.single && e.Value.Shape() != List:
			list := v.FieldByIndex(key.Index)
			list.Set(reflect.MakeSlice(key.Type, 1, 1))
			e.Value.decodeValue(list.Index(0), nil)
		case known:
			e.Value.decodeValue(v.FieldByIndex(key.Index), nil)
		case !slices.Contains(skip, e.Key):
			e.Value.UnknownKey(e.Key, names)
		}
	}
	for _, key := range keys {
		if _, ok := n.Get(key.Name); ok || !key.required {
			continue
		}
		suggestion := ""
		if doc := key.Tag.Get("doc"); doc != "" {
			suggestion = "add " + key.Name + ": " + doc
		}
		n.Fail("yaml.missing_key", suggestion, "missing key %q", key.Name)
	}
}

// Key is a field of a struct that has a yaml tag. Its Name is that in the tag.
type Key struct {
	reflect.StructField
	required, single bool
}

// Keys returns the keys of the struct type t, including those of embedded structs.
func Keys(t reflect.Type) (keys []Key) {
	for _, f := range reflect.VisibleFields(t) {
		if name, option, _ := strings.Cut(f.Tag.Get("yaml"), ","); name != "" {
			f.Name = name
			keys = append(keys, Key{f, option == "required", option == "single"})
		}
	}
	return keys
}

// IsParsed reports whether the values of t are parsed from a text, as durations are.
func IsParsed(t reflect.Type) bool {
	return t == durationType || reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// UnknownKey adds a finding that the node's key is not one of known.
func (n Node) UnknownKey(key string, known []string) {
	n.FailKey("yaml.unknown_key", DidYouMean(key, known), "unknown key %q", clip(key))
}

// FailKey adds a finding at the key of the node.
func (n Node) FailKey(code, suggestion, format string, args ...any) {
	n.FailAt(n.doc.keys[n.Path], code, suggestion, format, args...)
}

func (n Node) decodeSlice(v reflect.Value) {
	if !n.Want(List) {
		return
	}
	items := n.Items()
	v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
	for i, item := range items {
		item.decodeValue(v.Index(i), nil)
	}
}

func (n Node) decodeMap(v reflect.Value) {
	if v.Type().Key().Kind() != reflect.String {
		panic(fmt.Sprintf("yamlfile: %s: keys must be text", v.Type())) // a bug in the caller
	}
	if !n.Want(Mapping) {
		return
	}
	v.Set(reflect.MakeMap(v.Type()))
	for _, e := range n.Entries() {
		element := reflect.New(v.Type().Elem()).Elem()
		e.Value.decodeValue(element, nil)
		v.SetMapIndex(reflect.ValueOf(e.Key).Convert(v.Type().Key()), element)
	}
}

func (n Node) decodeDuration(v reflect.Value) {
	d, err := time.ParseDuration(n.AsText())
	if err != nil {
		n.Fail("yaml.value", `write it with a unit: "30s", "5m", "1h"`, "is not a duration")
		return
	}
	v.SetInt(int64(d))
}

func (n Node) decodeText(v reflect.Value) {
	text, ok := n.Text()
	if !ok {
		n.Fail("yaml.value", "write text", "is %s, want text", n.describe())
		return
	}
	if err := v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text)); err != nil {
		n.Fail("yaml.value", "", "%s", err)
	}
}

func (n Node) decodeScalar(v reflect.Value) {
	if !n.Want(Scalar) {
		return
	}
	got, ok := n.Scalar()
	if !ok {
		n.Fail("yaml.value", "", "the number is out of range")
		return
	}
	switch v.Kind() {
	case reflect.String:
		if s, fits := got.(string); fits {
			v.SetString(s)
		} else {
			n.Fail("yaml.value", "quote it", "is %s, want text", n.describe())
		}
	case reflect.Bool:
		if b, fits := got.(bool); fits {
			v.SetBool(b)
		} else {
			n.Fail("yaml.value", "write true or false", "is %s, want a boolean", n.describe())
		}
	default:
		n.decodeNumber(v, got)
	}
}

func (n Node) decodeNumber(v reflect.Value, got any) {
	i, isInt := got.(int64)
	f, isFloat := got.(float64)
	switch {
	case v.CanInt() && isInt && !v.OverflowInt(i):
		v.SetInt(i)
	case v.CanUint() && isInt && i >= 0 && !v.OverflowUint(uint64(i)):
		v.SetUint(uint64(i))
	case v.CanFloat() && isFloat:
		v.SetFloat(f)
	case v.CanFloat() && isInt:
		v.SetFloat(float64(i))
	case (v.CanInt() || v.CanUint()) && isInt:
		n.Fail("yaml.value", "", "the number is out of range")
	case v.CanInt() || v.CanUint():
		n.failNotNumber("a whole number")
	case v.CanFloat():
		n.failNotNumber("a number")
	default:
		panic(fmt.Sprintf("yamlfile: cannot decode into %s", v.Type())) // a bug in the caller
	}
}

// failNotNumber adds a finding for a value that should be a number. For a text such as "v1", it
// suggests the digits.
func (n Node) failNotNumber(want string) {
	digits := strings.Trim(n.yaml.Value, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ %")
	if _, err := strconv.ParseUint(digits, 10, 32); err != nil {
		digits = "digits only"
	}
	n.Fail("yaml.value", "write "+digits, "is %s, want %s", n.describe(), want)
}

func (n Node) describe() string {
	if v, ok := n.Scalar(); ok {
		switch v.(type) {
		case string:
			return "text"
		case bool:
			return "a boolean"
		}
		return "a number"
	}
	return n.Shape().String()
}
