package config

import (
	"encoding"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// envPrefix begins the names of variables that come before what a file says:
// ENTENTE_HUB_ADDRESSES is hub.addresses, ENTENTE_CONNECTIONS_DESK_URL is connections.desk.url.
// Lists are parted by commas; an empty variable is none. No secret can come this way: files name files of secrets.
const envPrefix = "ENTENTE_"

// override puts what the environment says in the place of what a document says; t is
// the type that the document is decoded into.
func override(doc *yamlfile.Document, t reflect.Type) {
	if doc.Root().Shape() != yamlfile.Mapping {
		return
	}
	leaves(doc, t, "", func(path string, t reflect.Type) {
		name := envName(path)
		if text := os.Getenv(name); text != "" {
			doc.Put(path, "environment "+name, t, text)
		}
	})
}

func envName(path string) string {
	return envPrefix + strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' {
			return r - 'a' + 'A'
		}
		if r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' {
			return r
		}
		return '_'
	}, path[1:])
}

var (
	durationType = reflect.TypeFor[time.Duration]()
	textType     = reflect.TypeFor[encoding.TextUnmarshaler]()
)

// leaves calls fn for each key of t that takes one value, or a list of them. Of maps
// those that the document names.
func leaves(doc *yamlfile.Document, t reflect.Type, path string, fn func(path string, t reflect.Type)) {
	switch {
	case t.Kind() == reflect.Pointer:
		leaves(doc, t.Elem(), path, fn)
	case t == durationType || reflect.PointerTo(t).Implements(textType):
		fn(path, t)
	case t == reflect.TypeFor[yamlfile.Node]():
		// A connector's options: those in the file can be overridden, and keep their type.
		n, _ := doc.Get(path)
		for _, e := range n.Entries() {
			if v, ok := e.Value.Scalar(); ok && v != nil {
				fn(e.Value.Path, reflect.TypeOf(v))
			}
		}
	case t.Kind() == reflect.Struct:
		for i := range t.NumField() {
			if name := keyOf(t.Field(i)); name != "" {
				leaves(doc, t.Field(i).Type, yamlfile.Join(path, name), fn)
			}
		}
	case t.Kind() == reflect.Map:
		n, _ := doc.Get(path) // none: nothing to name
		for _, e := range n.Entries() {
			leaves(doc, t.Elem(), e.Value.Path, fn)
		}
	default:
		fn(path, t)
	}
}

// keyOf is the key of a field in a file, "" if it has none.
func keyOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	return name
}
