package configfile

import (
	"cmp"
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
	l := settingList{doc: f.Doc}
	l.addValue(reflect.ValueOf(f.value), "")
	return l.all, nil
}

// settingList collects the settings of a document.
type settingList struct {
	doc *yamlfile.Document
	all []Setting
}

// addValue adds every setting in v, in field order.
func (l *settingList) addValue(v reflect.Value, path string) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Pointer && !v.IsNil():
		l.addValue(v.Elem(), path)
	case t == reflect.TypeFor[yamlfile.Node]():
		l.addNode(v.Interface().(yamlfile.Node), path)
	case t == reflect.TypeFor[SecretFile]():
		l.add(path, "*** (in "+v.Interface().(SecretFile).File+")")
	case t.Kind() == reflect.Struct && !yamlfile.IsParsed(t):
		for _, key := range yamlfile.Keys(t) {
			l.addValue(v.FieldByIndex(key.Index), yamlfile.Join(path, key.Name))
		}
	case t.Kind() == reflect.Map && v.Len() > 0:
		values := map[string]reflect.Value{}
		for key, value := range v.Seq2() {
			values[key.String()] = value
		}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			l.addValue(values[name], yamlfile.Join(path, name))
		}
	default:
		l.add(path, displayValue(v))
	}
}

// addNode is like addValue for a part of the file that has no Go type.
func (l *settingList) addNode(n yamlfile.Node, path string) {
	switch n.Shape() {
	case yamlfile.Mapping:
		for _, e := range n.Entries() {
			l.addNode(e.Value, e.Value.Path)
		}
	case yamlfile.List:
		var items []any
		for _, item := range n.Items() {
			v, _ := item.Scalar()
			items = append(items, v)
		}
		l.add(path, items)
	default:
		v, _ := n.Scalar() // nil if there is no value
		l.add(path, v)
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

func (l *settingList) add(path string, value any) {
	origin, _ := l.doc.Origin(path)
	l.all = append(l.all, Setting{Key: strings.ReplaceAll(path[1:], "/", "."), Value: value, Origin: cmp.Or(origin, "default")})
}
