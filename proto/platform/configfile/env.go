package configfile

import (
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// envPrefix starts the names of environment variables that override a file. For example,
// ENTENTE_CONNECTIONS_DESK_URL overrides connections.desk.url. Lists are comma-separated, and empty
// variables are ignored. Secrets cannot be set this way, because the configuration only contains
// their paths.
const envPrefix = "ENTENTE_"

const codeEnvUnknown = "config.env_unknown"

// serviceLink matches the NAME=VALUE pairs that Kubernetes adds for each Service in a pod's
// namespace. They have our prefix if the Service's name starts with "entente".
var serviceLink = regexp.MustCompile(`^\w+_(SERVICE_HOST=|SERVICE_PORT(_\w+)?=\d+$|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)`)

// getenv returns the value of a variable, or "" if it is a service link.
func getenv(name string) string {
	text := os.Getenv(name)
	if serviceLink.MatchString(name + "=" + text) {
		return ""
	}
	return text
}

// ClearEnv removes all ENTENTE_* variables from the environment of this process.
func ClearEnv() error {
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, envPrefix) {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// ApplyEnv overrides values at and below the path at. t is the type that they will be decoded into.
func (f *File) ApplyEnv(at string, t reflect.Type) {
	if f.Doc.Root().Shape() != yamlfile.Mapping {
		return
	}
	if f.envPaths == nil {
		f.envPaths = map[string]string{}
	}
	WalkLeaves(f.Doc, t, at, func(path string, t reflect.Type) {
		name := EnvName(path)
		other, taken := f.envPaths[name]
		f.envPaths[name] = path
		text := getenv(name)
		if text == "" {
			return
		}
		f.Doc.Override(path, "environment "+name, t, text)
		if taken && other != path {
			f.Fail(path, "set the key in the file, or rename one of the entries", "the variable also stands for %s", other)
		}
	})
}

// EnvWarnings returns a message for each ENTENTE_* variable that sets nothing in the file and is not one
// of others. The messages contain no values.
func (f *File) EnvWarnings(others ...string) (warnings []string) {
	known := append(slices.Sorted(maps.Keys(f.envPaths)), others...)
	for _, pair := range slices.Sorted(slices.Values(os.Environ())) {
		name, _, _ := strings.Cut(pair, "=")
		if !strings.HasPrefix(name, envPrefix) || getenv(name) == "" || slices.Contains(known, name) {
			continue
		}
		warning := codeEnvUnknown + ": the variable " + name + " matches no setting and is ignored"
		if hint := yamlfile.DidYouMean(name, known); hint != "" {
			warning += "; " + hint
		}
		warnings = append(warnings, warning)
	}
	return warnings
}

// EnvName returns the variable that overrides the key at a path, such as "/hub/addresses".
func EnvName(path string) string {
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

// WalkLeaves calls fn for each key of t that holds a scalar or a list. In maps, it visits only the
// entries that doc contains.
func WalkLeaves(doc *yamlfile.Document, t reflect.Type, path string, fn func(path string, t reflect.Type)) {
	switch {
	case t.Kind() == reflect.Pointer:
		WalkLeaves(doc, t.Elem(), path, fn)
	case yamlfile.IsParsed(t):
		fn(path, t)
	case t == reflect.TypeFor[yamlfile.Node](), t.Kind() == reflect.Interface:
		// It has no type yet. The caller applies the overrides once it knows the type.
	case t.Kind() == reflect.Struct:
		for _, key := range yamlfile.Keys(t) {
			WalkLeaves(doc, key.Type, yamlfile.Join(path, key.Name), fn)
		}
	case t.Kind() == reflect.Map:
		for _, e := range doc.Node(path).Entries() {
			WalkLeaves(doc, t.Elem(), e.Value.Path, fn)
		}
	default:
		fn(path, t)
	}
}
