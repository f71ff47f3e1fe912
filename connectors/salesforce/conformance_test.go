package salesforce

import (
	"context"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

// TestConformance runs without contract.Wrap, because Salesforce publishes no
// description of these operations. TestSimulatorMatchesRecordings stands in for it.
func TestConformance(t *testing.T) {
	t.Run("case", func(t *testing.T) {
		t.Parallel()
		d := newDriver(t, map[string]string{
			"external_id_field": "Entente_Id__c", "link_field": "Partner_Ticket__c", "restricted_field": "Confidential__c",
			"history_fields": "Subject,Status,Priority,Owner", "where": "Origin = null OR Origin != 'Phone'",
		})
		d.Fields = conformance.Fields{
			Text: "Subject", Long: "Description", Enum: "Priority", EnumValues: [2]string{"Low", "High"},
			Person: "Owner", PersonRef: "bob@example.com",
		}
		d.Scope.UnknownKey = "500Dn9999999999IAA"
		anyCase := conformance.UsersOf(openAs(t, d.Scope.Env, "alice", Scope{}))
		users := &d.Scope.Users
		edit := func(fields values) func(context.Context, connectors.Key) error {
			return func(ctx context.Context, key connectors.Key) error { return anyCase.Edit(ctx, key, fields) }
		}
		users.Restrict = edit(values{"Confidential__c": value.Bool(true)})
		users.MoveOut, users.MoveBack = edit(values{"Origin": value.Text("Phone")}), edit(values{"Origin": value.Text("Web")})
		d.Scope.Outside = func(ctx context.Context) (connectors.Key, error) {
			return anyCase.Create(ctx, values{"Origin": value.Text("Phone")})
		}
		conformance.Run(t, d)
	})
	for _, kind := range []string{"lead", "contact"} {
		t.Run("people-as-"+kind, func(t *testing.T) {
			t.Parallel()
			scope := bindings("contact", nil)[0].Scope
			if scope["new_people"] = kind; kind == "lead" {
				scope["external_id_field"] = "Entente_Id__c"
			}
			d := newDriver(t, scope)
			d.Except, d.Scope.Users.DeleteEntry = nil, nil // people have no comments or files
			d.Fields = conformance.Fields{Text: "LastName", Long: "Description", Enum: "LeadSource", EnumValues: [2]string{"Web", "Other"}}
			d.Scope.UnknownKey = "003Dn9999999999IAA"
			conformance.Run(t, d)
		})
	}
	t.Run("custom-object", func(t *testing.T) {
		t.Parallel()
		d := newDriver(t, map[string]string{"sobject": "Shipment__c"})
		d.Fields = conformance.Fields{
			Text: "Name", Long: "Notes__c", Set: "Tags__c", Number: "Quantity__c",
			Enum: "Stage__c", EnumValues: [2]string{"Packed", "Sent"}, Person: "Driver__r",
		}
		d.Scope.UnknownKey = "a01Dn9999999999IAA"
		d.Scope.Other = &connectors.ObjectConfig{Scope: Scope{SObject: "Account"}}
		conformance.Run(t, d)
	})
}

func clientCredentials(user, secret string) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthClientCredentials, ClientID: user, Secret: connectors.NewSecret(secret), OAuth: Spec().OAuth}
}

func newDriver(t *testing.T, scope map[string]string) conformance.Driver {
	def := salesforcesim.Definition()
	def.Scope, def.SyncAuth = scope, clientCredentials("sync", "sync-secret")
	d, sim := conformance.Simulated(t, Spec(), def, simkit.Config{Quota: -1, Company: simkit.Example}, nil)
	d.ListingDelay = time.Millisecond // the simulator has no lag; see TestChanges for what happens after the overlap
	bad := clientCredentials("sync", "wrong-secret")
	d.Scope.BadAuth = &bad
	d.Except = map[string]string{"attachment-empty": "Salesforce does not store empty files"}
	bot := openAs(t, d.Scope.Env, "sync", Scope{})
	d.Scope.Users.DeleteEntry = func(ctx context.Context, _ connectors.Key, c connectors.Collection, id string) (err error) {
		if c == connectors.Attachments {
			if id, err = bot.documentOf(ctx, id); err != nil {
				return err
			}
		}
		sim.Use(func(tracker simkit.Tracker) { err = tracker.(*salesforcesim.Org).Delete(connectors.Key(id), false) })
		return err
	}
	return d
}

func openAs(t testing.TB, env connectors.Env, user string, scope Scope) *object {
	t.Helper()
	env.Auth = clientCredentials(user, user+"-secret")
	return openObject(t, env, scope)
}

func openObject(t testing.TB, env connectors.Env, scope Scope) *object {
	t.Helper()
	conn, err := open(env)
	check(t, err)
	t.Cleanup(func() { check(t, conn.Close()) })
	o, err := conn.Object(connectors.ObjectConfig{Scope: scope})
	check(t, err)
	return o.(*object)
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
