package config

import (
	"encoding"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// envPrefix starts the names of environment variables that override a file. For example,
// ENTENTE_CONNECTIONS_DESK_URL overrides connections.desk.url. Lists are comma-separated, and empty
// variables are ignored. Secrets cannot be set this way, because the configuration only contains
// their paths.
const envPrefix = "ENTENTE_"

// applyEnv overrides values in doc from the environment. t is the type that doc will be decoded
// into.
func applyEnv(doc *yamlfile.Document, t reflect.Type) {
	if doc.Root().Shape() != yamlfile.Mapping {
		return
	}
	walkLeaves(doc, t, "", func(path string, t reflect.Type) {
		name := envName(path)
		if text := os.Getenv(name); text != "" {
			doc.Override(path, "environment "+name, t, text)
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

// walkLeaves calls fn for each key of t that holds a scalar or a list. In maps, it visits only the
// entries that doc contains.
func walkLeaves(doc *yamlfile.Document, t reflect.Type, path string, fn func(path string, t reflect.Type)) {
	switch {
	case t.Kind() == reflect.Pointer:
		walkLeaves(doc, t.Elem(), path, fn)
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
			if name := yamlKey(t.Field(i)); name != "" {
				walkLeaves(doc, t.Field(i).Type, yamlfile.Join(path, name), fn)
			}
		}
	case t.Kind() == reflect.Map:
		n, _ := doc.Get(path) // an absent node has no entries
		for _, e := range n.Entries() {
			walkLeaves(doc, t.Elem(), e.Value.Path, fn)
		}
	default:
		fn(path, t)
	}
}

// yamlKey returns the YAML key of a struct field, or "".
func yamlKey(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	return name
}
