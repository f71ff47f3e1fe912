package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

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
	if f.Document.Has(yamlfile.Join("/connections", env.Name)+"/auth/scopes") || spec.ObjectScopes == nil {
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
	return lists.SortedSet(scopes), nil
}
