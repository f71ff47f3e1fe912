//go:build servers

package rt

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/crdt/value"
)

func testOptions(t *testing.T, s *realtest.RTServer, q *queue) {
	env := serverEnv(s)
	env.Auth.Secret = connectors.NewSecret(s.Admin.Token)
	w := connectors.Write{Kind: connectors.WriteCreate, Fields: fields{"Region": value.Text("east")}, CreateMissing: []string{"Region"}}
	wantError(t, connectors.WriteOne(t.Context(), q, w).Err, connectors.ClassDenied, "Region")
	for range 2 {
		result := connectors.WriteOne(t.Context(), openQueue(t, env, s.Queue), w)
		must(t, result.Err)
		if got := read(t, q, result.Key).Fields["Region"]; got.AsText() != "east" {
			t.Errorf("the region is %v", got)
		}
	}
	schema, err := openQueue(t, env, s.Queue).Discover(t.Context()) // rights on the queue do not reveal the options
	must(t, err)
	region, _ := schema.Field("Region")
	if labels, _ := schema.Field("Labels"); !slices.Equal(region.Values, []string{"east", "north", "south"}) || labels.Lookup != nil {
		t.Errorf("the schema has %+v and %+v", region, labels)
	}
}
