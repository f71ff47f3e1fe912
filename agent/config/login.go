package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// LoadConnection returns the settings of one connection in an agent's file. It reads
// only the files that this connection names, and works while the agent is running.
func LoadConnection(path, name string, rt Runtime) (connectors.Spec, connectors.Env, error) {
	var in agentFile
	r, err := open(path, &in)
	if err != nil {
		return connectors.Spec{}, connectors.Env{}, err
	}
	if err := r.checkFormat(); err != nil {
		return connectors.Spec{}, connectors.Env{}, err
	}
	file, ok := in.Connections[name]
	if !ok {
		r.Doc.Fail("config.invalid", "/connections", yamlfile.DidYouMean(name, sortedKeys(in.Connections)), "there is no connection %q", name)
		return connectors.Spec{}, connectors.Env{}, r.Err()
	}
	c := r.openConnection(name, file, in.Dir, rt)
	if c == nil {
		return connectors.Spec{}, connectors.Env{}, r.Err()
	}
	return c.spec, c.env, c.conn.Close()
}

// LoginScopes returns the OAuth scopes that the login of a connection asks for. They are auth.scopes if
// that is set. Otherwise they cover the given objects, or else those of the connection's bindings, or
// else all. An object that the connector lacks is an error.
func (f *AgentFiles) LoginScopes(spec connectors.Spec, env connectors.Env, objects []string) ([]string, error) {
	for _, object := range objects {
		if !slices.Contains(spec.Objects, object) {
			return nil, fmt.Errorf("connector %s has no object %q; choose from %s", spec.Name, object, strings.Join(spec.Objects, ", "))
		}
	}
	scopes := slices.Clone(env.Auth.OAuth.Scopes)
	if _, set := f.Document.Get(yamlfile.Join("/connections", env.Name) + "/auth/scopes"); set || spec.ObjectScopes == nil {
		return scopes, nil
	}
	if len(objects) == 0 {
		for _, b := range f.Bindings {
			if b.Connection() == env.Name {
				objects = append(objects, cmp.Or(b.Object(), spec.Objects[0]))
			}
		}
	}
	for _, object := range spec.Objects {
		if len(objects) == 0 || slices.Contains(objects, object) {
			scopes = append(scopes, spec.ObjectScopes[object]...)
		}
	}
	slices.Sort(scopes)
	return slices.Compact(scopes), nil
}
