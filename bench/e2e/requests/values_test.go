//go:build servers && long

package requests

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/crdt/value"
)

// locals are values of fields that a ticket's form in simkit.Tracker lacks, by their names in a binding.
type locals = map[string]value.Value

// asUser returns the site's connector, signed in as one of its users.
func (c *site) asUser() connectors.Object {
	s := c.setup
	s.Helper()
	specs, err := all.Specs()
	s.must(err)
	spec := specs[c.Connector]
	env := connectors.Env{Name: "user", URL: c.Connect[1], RatePerSecond: 1000, Auth: connectors.Auth{Method: connectors.AuthToken}}
	switch {
	case c.Redmine != nil:
		env.Auth.Secret = connectors.NewSecret(c.Redmine.Human.Token)
	case c.RT != nil:
		env.Auth.Secret = connectors.NewSecret(c.RT.Human.Token)
	default:
		env.Auth = c.Sim.Definition.UserAuth
		env.Options, _ = options.Parse(spec.Options, c.Sim.Definition.Options) // the agent has accepted them
	}
	conn, err := spec.Open(env)
	s.must(err)
	s.Cleanup(func() { s.must(conn.Close()) })
	scope, _ := options.Parse(spec.Scope, c.Scope)
	object, err := conn.Object(connectors.ObjectConfig{Name: "user", Scope: scope})
	s.must(err)
	return object
}

// write makes a write as a user, and returns the ticket's key.
func (c *site) write(w connectors.Write) connectors.Key {
	c.setup.Helper()
	result := connectors.WriteOne(c.setup.Context(), c.asUser().(connectors.Sink), w)
	c.setup.must(result.Err)
	return result.Key
}

func (c *site) set(key connectors.Key, name string, v value.Value) {
	c.setup.Helper()
	c.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: locals{name: v}})
}

// awaitRecord waits until check accepts a ticket as the connector reads it.
func (c *site) awaitRecord(key connectors.Key, what string, check func(*connectors.Record) error) {
	c.setup.Helper()
	source := c.asUser().(connectors.Source)
	rig.Eventually(c.setup, what+" at "+c.name, func() error {
		time.Sleep(400 * time.Millisecond) // leave a real system time for its agent
		rec, err := connectors.ReadOne(c.setup.Context(), source, key, connectors.Selection{})
		if err != nil {
			return err
		}
		return check(&rec)
	})
}

func (c *site) awaitValue(key connectors.Key, name string, want value.Value) {
	c.setup.Helper()
	c.awaitRecord(key, name, func(rec *connectors.Record) error {
		if got := rec.Fields[name]; !got.Equal(want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
}

// share creates a ticket at Acme, and returns its key and that of its copy.
func (s *setup) share(title string) (original, copied connectors.Key) {
	s.Helper()
	original = s.acme.create(fields{"title": title})
	return original, s.globex.await(title).Key
}
