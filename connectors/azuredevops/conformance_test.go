package azuredevops

import (
	"context"
	"net/http"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestConformance(t *testing.T) {
	runConformance(t, azuredevopssim.Services(), "bob@example.com", func(h http.Handler) http.Handler { return validated(t, h) })
}

func runConformance(t *testing.T, def simkit.Definition, person string, wrap func(http.Handler) http.Handler) {
	def.Scope["area"] = webArea
	d, sim := conformance.Simulated(t, Spec(), def, simkit.Config{Quota: -1, Admin: true}, wrap)
	d.Fields = conformance.Fields{
		Text: fieldTitle, Long: description, Set: fieldTags, Number: "Microsoft.VSTS.Scheduling.Effort",
		Enum: fieldState, EnumValues: [2]string{"To Do", "Doing"}, Person: "System.AssignedTo", PersonRef: person,
	}
	d.Except = map[string]string{"webhook-signed": "service hooks carry a secret but no signature of the body; see TestServiceHooks"}
	d.Scope.Other = &connectors.ObjectConfig{Name: "other", Scope: Scope{Project: azuredevopssim.Project, Area: securityArea}}
	d.Scope.Notifications = func() (n int) {
		sim.Use(func(tracker simkit.Tracker) { n = tracker.(*azuredevopssim.Organization).Notifications })
		return n
	}

	env := d.Scope.Env
	env.Auth = def.UserAuth
	alice := openObject(t, env, Scope{Project: azuredevopssim.Project})
	move := func(area string) func(context.Context, connectors.Key) error {
		return func(ctx context.Context, key connectors.Key) error {
			return connectors.WriteOne(ctx, alice, update(key, values{fieldArea: value.Text(area)})).Err
		}
	}
	users := &d.Scope.Users
	users.MoveOut, users.MoveBack = move(securityArea), move(webArea)
	users.DeleteEntry = func(ctx context.Context, key connectors.Key, c connectors.Collection, entry string) error {
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: key, Collection: c, Entry: connectors.EntryInput{Key: entry}}
		return connectors.WriteOne(ctx, alice, w).Err
	}
	conformance.Run(t, d)
}
