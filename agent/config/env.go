package config

import (
	"encoding"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// envPrefix starts the names of environment variables that override a file. For example,
// ENTENTE_CONNECTIONS_DESK_URL overrides connections.desk.url. Lists are comma-separated, and empty
// variables are ignored. Secrets cannot be set this way, because the configuration only contains
// their paths.
const envPrefix = "ENTENTE_"

// Environment variables that replace the default of a flag.
const (
	FileEnv      = "ENTENTE_CONFIG"     // the configuration file of an agent or hub node
	LogLevelEnv  = "ENTENTE_LOG_LEVEL"  // --log-level
	LogFormatEnv = "ENTENTE_LOG_FORMAT" // --log-format
)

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

// applyEnv overrides values at and below the path at. t is the type that they will be decoded into.
func (r *reader) applyEnv(at string, t reflect.Type) {
	if r.doc.Root().Shape() != yamlfile.Mapping {
		return
	}
	walkLeaves(r.doc, t, at, func(path string, t reflect.Type) {
		name := envName(path)
		other, taken := r.envPaths[name]
		r.envPaths[name] = path
		text := getenv(name)
		if text == "" {
			return
		}
		r.doc.Override(path, "environment "+name, t, text)
		if taken && other != path {
			r.doc.Fail("config.invalid", path, "set the key in the file, or rename one of the entries", "the variable also stands for %s", other)
		}
	})
}

// applyOptionsEnv overrides the options of the connection at a path, whose keys depend on its
// connector. It returns the options, which may be absent.
func (r *reader) applyOptionsEnv(at string, spec connectors.Spec) yamlfile.Node {
	if spec.Options != nil {
		r.applyEnv(at+"/options", reflect.TypeOf(spec.Options))
	}
	n, _ := r.doc.Get(at + "/options")
	return n
}

// openAny decodes the file of an agent or hub node, with all overrides, into an *agentFile or a
// *hubFile.
func openAny(path string, specs map[string]connectors.Spec) (*reader, any, error) {
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if doc, _ := yamlfile.Parse(path, src); doc != nil && doc.Kind() == KindHub {
		in := new(hubFile)
		r, err := open(path, KindHub, in)
		return r, in, err
	}
	in := new(agentFile)
	r, err := open(path, KindAgent, in)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range sortedKeys(in.Connections) {
		c := in.Connections[name]
		c.Options = r.applyOptionsEnv(yamlfile.Join("/connections", name), specs[c.Connector])
		in.Connections[name] = c
	}
	return r, in, nil
}

// EnvWarnings returns a message for each ENTENTE_* variable that sets nothing in the configuration
// file at path. The messages contain no values. specs may be nil for a hub node. If the file is
// invalid, which loading it reports, there are no messages.
func EnvWarnings(path string, specs map[string]connectors.Spec) (warnings []string) {
	r, _, err := openAny(path, specs)
	if err != nil {
		return nil
	}
	known := append(sortedKeys(r.envPaths), FileEnv, LogLevelEnv, LogFormatEnv, ContextEnv)
	if name, ok := strings.CutPrefix(r.text(atKeySource), "env:"); ok {
		known = append(known, name)
	}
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
	case t == reflect.TypeFor[yamlfile.Node](), t.Kind() == reflect.Interface:
		// It has no type yet; see applyOptionsEnv.
	case t.Kind() == reflect.Struct:
		for _, f := range reflect.VisibleFields(t) {
			if name := yamlKey(f); name != "" {
				walkLeaves(doc, f.Type, yamlfile.Join(path, name), fn)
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
