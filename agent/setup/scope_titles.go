package setup

import (
	"bytes"
	"encoding/json"
	"maps"
	"strings"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
)

// stateScopeTitles is the key under which a connection's state has the titles of its scopes, as a JSON object.
const stateScopeTitles = "scope-titles"

// rememberTitles stores the titles of the scopes whose values mean nothing to users, so that a system can be named
// without calling it. titles is a result of connectors.ScopeLister. A failure only costs the name.
func rememberTitles(spec connectors.Spec, state connectors.State, titles map[string]string) {
	keys := options.Describe(spec.Scope)
	if len(keys) == 0 || spec.Group == connectors.GroupDatabases {
		return
	}
	titles = maps.Clone(titles)
	maps.DeleteFunc(titles, func(value, _ string) bool { return !names.IsOpaque(keys[0].Name, value) })
	content, _ := json.Marshal(titles) // strings are always valid
	if old, _ := state.Get(stateScopeTitles); len(titles) > 0 && !bytes.Equal(old, content) {
		_ = state.Set(stateScopeTitles, content)
	}
}

// knownTitles returns ConnectionInfo.ScopeTitles. It omits the scopes that no binding uses, because viewers may not list those.
func knownTitles(files *config.AgentFiles, connection string, spec connectors.Spec) map[string]string {
	keys := options.Describe(spec.Scope)
	var all map[string]string
	if content, err := stateOf(files, connection).Get(stateScopeTitles); err != nil || json.Unmarshal(content, &all) != nil || len(keys) == 0 {
		return nil
	}
	used := map[string]string{}
	for _, b := range files.Bindings {
		if value := b.Scope()[keys[0].Name]; b.Connection() == connection && all[value] != "" {
			used[value] = strings.ToValidUTF8(all[value], "?")
		}
	}
	return used
}
