package configfile

import (
	"encoding"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Setting is the effective value of one key, and its source.
type Setting struct {
	Key string `json:"key"` // such as hub.addresses
	// Value is nil if the key is unset. Secrets are masked with ***.
	Value any `json:"value"`
	// Origin is FILE:LINE, "environment NAME" or "default".
	Origin string `json:"origin"`
}

// Settings lists the keys of a file from Open, with the values that its struct has now.
func (f *File) Settings() ([]Setting, error) {
	if err := f.Err(); err != nil {
		return nil, err
	}
	var out []Setting
	flatten(f.Doc, reflect.ValueOf(f.value), "", &out)
	return out, nil
}

// flatten appends every setting in v to out, in field order.
func flatten(doc *yamlfile.Document, v reflect.Value, path string, out *[]Setting) {
	t := v.Type()
	switch {
	case t.Kind() == reflect.Pointer && !v.IsNil():
		flatten(doc, v.Elem(), path, out)
		return
	case t == reflect.TypeFor[yamlfile.Node]():
		flattenNode(doc, v.Interface().(yamlfile.Node), path, out)
		return
	case t == reflect.TypeFor[SecretFile]():
		appendSetting(doc, path, "*** (in "+v.Interface().(SecretFile).File+")", out)
		return
	case t.Kind() == reflect.Struct && !reflect.PointerTo(t).Implements(textType):
		for i := range t.NumField() {
			if name := yamlKey(t.Field(i)); name != "" {
				flatten(doc, v.Field(i), yamlfile.Join(path, name), out)
			}
		}
		return
	case t.Kind() == reflect.Map && v.Len() > 0:
		names := map[string]reflect.Value{}
		for _, key := range v.MapKeys() {
			names[key.String()] = v.MapIndex(key)
		}
		for _, name := range slices.Sorted(maps.Keys(names)) {
			flatten(doc, names[name], yamlfile.Join(path, name), out)
		}
		return
	}
	appendSetting(doc, path, displayValue(v), out)
}

// flattenNode is like flatten for a part of the file that has no Go type.
func flattenNode(doc *yamlfile.Document, n yamlfile.Node, path string, out *[]Setting) {
	switch n.Shape() {
	case yamlfile.Mapping:
		for _, e := range n.Entries() {
			flattenNode(doc, e.Value, e.Value.Path, out)
		}
	case yamlfile.List:
		var items []any
		for _, item := range n.Items() {
			v, _ := item.Scalar()
			items = append(items, v)
		}
		appendSetting(doc, path, items, out)
	case yamlfile.Scalar:
		v, _ := n.Scalar()
		appendSetting(doc, path, v, out)
	default:
		appendSetting(doc, path, nil, out)
	}
}

// displayValue returns v as it would be written in a file, or nil if it is unset.
func displayValue(v reflect.Value) any {
	if v.IsZero() && v.Kind() != reflect.Bool {
		return nil
	}
	switch one := v.Interface().(type) {
	case time.Duration:
		return one.String()
	case encoding.TextMarshaler:
		if text, err := one.MarshalText(); err == nil {
			return string(text)
		}
	}
	switch {
	case v.Kind() == reflect.String:
		return maskUserinfo(v.String())
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.String:
		texts := make([]string, v.Len())
		for i := range texts {
			texts[i] = maskUserinfo(v.Index(i).String())
		}
		return texts
	}
	return v.Interface()
}

// maskUserinfo masks the user name and password in a URL. Either may be a token.
func maskUserinfo(text string) string {
	scheme, rest, isURL := strings.Cut(text, "://")
	end := len(rest)
	if _, err := url.Parse(text); err == nil { // in an invalid URL, mask up to the last @
		if i := strings.IndexAny(rest, "/?#"); i >= 0 {
			end = i
		}
	}
	at := strings.LastIndexByte(rest[:end], '@')
	if !isURL || at < 0 {
		return text
	}
	return scheme + "://***" + rest[at:]
}

func appendSetting(doc *yamlfile.Document, path string, value any, out *[]Setting) {
	origin, ok := doc.Origin(path)
	if !ok {
		origin = "default"
	}
	*out = append(*out, Setting{Key: strings.ReplaceAll(path[1:], "/", "."), Value: value, Origin: origin})
}
