//go:build servers

package redmine

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/crdt/value"
)

func testNames(t *testing.T, s *realtest.RedmineServer, p *project) {
	env := serverEnv(s)
	env.Auth.Secret = connectors.NewSecret(s.Admin.Token)
	admin, key := openProject(t, env, s.Project), userCreates(t, s, map[string]any{"subject": "names"})
	for _, field := range namedFields {
		w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields{field: value.Text("1.0")}}
		wantError(t, connectors.WriteOne(t.Context(), p, w).Err, connectors.ClassInvalid, field)
		w.CreateMissing = []string{field}
		wantError(t, connectors.WriteOne(t.Context(), p, w).Err, connectors.ClassDenied, field)
		for _, name := range []string{"1.0", "2.0"} {
			w.Fields[field] = value.Text(name)
			must(t, connectors.WriteOne(t.Context(), admin, w).Err)
		}
		must(t, update(t, p, key, fields{field: value.Text("1.0")}).Err)
		must(t, update(t, p, key, fields{field: value.Null()}).Err)

		var history []string
		for _, c := range read(t, openProject(t, serverEnv(s), s.Project), key).History {
			if c.Field == field {
				history = append(history, c.New.AsText())
			}
		}
		schema, err := p.Discover(t.Context())
		must(t, err)
		if f, _ := schema.Field(field); !slices.Equal(f.Values, []string{"1.0", "2.0"}) || !slices.Equal(history, []string{"1.0", "2.0", "1.0", ""}) {
			t.Errorf("%s has the values %q and the history %q", field, f.Values, history)
		}
	}
}
