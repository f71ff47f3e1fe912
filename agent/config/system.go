package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Part selects one object of a connection in an agent's file.
type Part struct {
	Connection string
	// Name is the value of the connector's first scope key, as in CONNECTION:NAME.
	// Unless it is empty, it overrides that key in Scope.
	Name  string
	Scope map[string]string
	// Object is the record type. Empty selects the connector's default.
	Object string
}

// ParsePart parses CONNECTION or CONNECTION:NAME.
func ParsePart(text string) Part {
	connection, name, _ := strings.Cut(text, ":")
	return Part{Connection: connection, Name: name}
}

// PartOf returns the part of a system that a binding syncs.
func PartOf(b *binding.Binding) Part {
	return Part{Connection: b.Connection(), Object: b.Object(), Scope: b.Scope()}
}

// Connection is one connection of an agent's file, opened by itself.
type Connection struct {
	connectors.Connection
	Spec connectors.Spec
	Env  connectors.Env

	file     connectionFile
	schedule spec.Schedule
}

// OpenConnection opens one connection of an agent's file without network I/O. The
// rest of the file need not be valid. The caller closes the connection.
func OpenConnection(path, name string, rt Runtime) (*Connection, error) {
	r, err := parseAgent(path)
	if err != nil {
		return nil, err
	}
	if err := r.checkFormat(); err != nil { // the connection may replace its stored login
		return nil, err
	}
	c := r.openNamedConnection(name, rt)
	if c == nil {
		return nil, r.Err()
	}
	return c, nil
}

// System is one object of a connection, opened by itself.
type System struct {
	Site crdt.Site
	// Name is the connection's name.
	Name   string
	Scope  map[string]string
	Spec   connectors.Spec
	Env    connectors.Env
	Object connectors.Object
	// Bindings are the paths of the files and directories that the agent's file lists.
	Bindings []string
	// AgentFile is the path of the agent's file. Pact needs no other field.
	AgentFile string

	conn *Connection
}

// Close closes the system's connection.
func (s *System) Close() error { return s.conn.Close() }

// OpenScope opens another object of the system's connection without network I/O. Close closes it too.
func (s *System) OpenScope(scope map[string]string) (connectors.Object, error) {
	// A system may be named like its connection, and its stored state is that of another table.
	object, errs := s.conn.openObject(s.Name+"--other", "", scope)
	if len(errs) > 0 {
		return nil, fmt.Errorf("%w: %s", configfile.ErrInvalid, errs[0].Message)
	}
	return object, nil
}

// Connection returns the system's connection.
func (s *System) Connection() connectors.Connection { return s.conn.Connection }

// OpenSystem opens one object of a connection in an agent's file without network
// I/O. The rest of the file need not be valid, because bindings are written before
// an agent can run.
func OpenSystem(path string, part Part, rt Runtime) (*System, error) {
	r, err := parseAgent(path)
	if err != nil {
		return nil, err
	}
	out := &System{Name: part.Connection, Scope: part.Scope}
	if site, ok := r.Doc.Get("/metadata/site"); !ok {
		r.Doc.Fail("yaml.missing_key", "/metadata", "", "missing key %q", "site")
	} else if site.Decode(&out.Site) {
		if _, err := crdt.ParseSite(string(out.Site)); err != nil {
			site.Fail("config.invalid", "", "%v", err)
		}
	}
	out.AgentFile, out.Bindings = path, r.pathsAt("/bindings")
	c := r.openNamedConnection(part.Connection, rt)
	if c == nil {
		return nil, r.Err()
	}
	out.Spec, out.Env, out.conn = c.Spec, c.Env, c
	if err := cmp.Or(r.openPart(out, c, part), r.Err()); err != nil {
		return nil, errors.Join(err, out.Close())
	}
	return out, nil
}

// pathsAt resolves the paths in a list.
func (r *reader) pathsAt(at string) (paths []string) {
	for _, item := range r.Doc.Node(at).Items() {
		if p, ok := item.Text(); ok {
			paths = append(paths, r.Path(p))
		}
	}
	return paths
}

// MissingScopeError means that a [Part] has no scope, although its connector needs one.
type MissingScopeError struct {
	Connection string
	Key        string // the connector's first scope key, such as "project"
}

// Usage returns the form that the part must have, such as jira:PROJECT.
func (e *MissingScopeError) Usage() string { return e.Connection + ":" + strings.ToUpper(e.Key) }

func (e *MissingScopeError) Error() string {
	return fmt.Sprintf("connection %s needs its %s; write %s", e.Connection, e.Key, e.Usage())
}

// Unwrap returns configfile.ErrInvalid.
func (e *MissingScopeError) Unwrap() error { return configfile.ErrInvalid }

// openPart sets out.Object. It returns a *MissingScopeError, and reports other problems as findings.
func (r *reader) openPart(out *System, c *Connection, part Part) error {
	at := yamlfile.Join("/connections", part.Connection)
	keys := options.Describe(c.Spec.Scope)
	if part.Name != "" {
		if len(keys) == 0 {
			r.Fail(at, "give only the connection's name", "connector %s has no scope, but %q was given", c.Spec.Name, part.Name)
			return nil
		}
		out.Scope = map[string]string{}
		maps.Copy(out.Scope, part.Scope)
		out.Scope[keys[0].Name] = part.Name
	}
	var errs []*ScopeError
	out.Object, errs = c.openObject(part.Connection, part.Object, out.Scope)
	if len(errs) > 0 && len(out.Scope) == 0 && len(keys) > 0 && part.Object == "" {
		return &MissingScopeError{part.Connection, keys[0].Name}
	}
	for _, e := range errs {
		r.Doc.Fail("config.scope", at, e.Suggestion, "%s", e.Message)
	}
	return nil
}

// parseAgent parses an agent's file without decoding it.
func parseAgent(path string) (*reader, error) {
	src, err := readFile(path)
	if err != nil {
		return nil, err
	}
	r, err := parseText(path, src)
	if err != nil {
		return nil, err
	}
	if kind := r.Doc.Kind(); kind != configfile.KindAgent {
		r.FailValue("/kind", "use an agent's configuration file", "kind is %q", kind)
		return nil, r.Err()
	}
	return r, nil
}

// openNamedConnection decodes and opens one connection. It returns nil after
// reporting findings.
func (r *reader) openNamedConnection(name string, rt Runtime) *Connection {
	all := r.Doc.Node("/connections")
	n, ok := all.Get(name)
	if !ok {
		var known []string
		for _, e := range all.Entries() {
			known = append(known, e.Key)
		}
		r.Fail("/connections", yamlfile.DidYouMean(name, known), "the agent has no connection %q", name)
		return nil
	}
	var in connectionFile
	if !n.Decode(&in) {
		return nil
	}
	return r.openConnection(name, in, r.text("/dir"), rt)
}

// Pact loads a pact. name is either the path of a file or the name of a pact of the agent, which
// may be active, proposed or offered in an invitation.
func (s *System) Pact(name string) (*pact.Pact, error) {
	if filepath.Ext(name) != "" {
		src, err := readFile(name)
		if err != nil {
			return nil, err
		}
		p, findings := pactfile.Load(name, src)
		if p == nil {
			return nil, configfile.Invalid(findings)
		}
		return p, nil
	}
	service, err := openPacts(s.AgentFile)
	if err != nil {
		return nil, err
	}
	var known []string
	if service != nil {
		if p, _ := service.Terms(crdt.Pact(name)); p != nil && name != "" {
			return p, nil
		}
		active, _ := service.Active()
		for _, p := range active {
			known = append(known, string(p.Name))
		}
	}
	return nil, fmt.Errorf("%w: the agent has no active or proposed pact %q; %s", configfile.ErrInvalid, name,
		cmp.Or(yamlfile.DidYouMean(name, known), "no pact is active yet, so name a pact file"))
}
