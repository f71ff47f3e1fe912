package agent

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// tablesInterval is the time between two inspections of a database that has no warnings.
	tablesInterval = time.Minute
	// columnsInterval is how often the agent looks whether a connector has noticed other columns.
	columnsInterval = time.Second
)

// tableWarnings inspects the database of a connection once, and returns warnings by the name of the system. It
// returns nil for any other connection.
func (c *Config) tableWarnings(ctx context.Context, conn Connection, bindings []*binding.Binding) (map[string][]string, error) {
	db, ok := conn.Connection.(sqlschema.Database)
	bindings = slices.DeleteFunc(slices.Clone(bindings), func(b *binding.Binding) bool {
		return b == nil || c.pact(b.Pact()) == nil || !tables.IsCopy(c.pact(b.Pact()).ViewFor(b.Record()))
	})
	if !ok || len(bindings) == 0 {
		return nil, nil
	}
	schema, err := db.Inspect(ctx)
	if err != nil {
		return nil, err
	}
	warnings := map[string][]string{}
	for _, b := range bindings {
		places, err := tables.Locate(c.pact(b.Pact()), schema, map[crdt.Type]tables.Choice{b.Record(): tables.ChoiceOf(b)})
		if err != nil {
			continue // the table is missing, which the system's own check reports
		}
		collisions, err := tables.Collisions(ctx, db, schema, places, c.Site)
		if err != nil {
			return nil, err
		}
		for _, collision := range collisions {
			text := "the ids of " + collision.Column + " " + collision.Problem
			if len(collision.Statements) > 0 {
				text += "; run entente binding prepare, or: " + strings.Join(collision.Statements, "; ")
			}
			warnings[b.System()] = append(warnings[b.System()], text)
		}
	}
	c.addDrift(warnings, schema, bindings)
	return warnings, nil
}

// addDrift adds the warnings about columns, enum values and tables that a database and its pacts do not both have.
func (c *Config) addDrift(warnings map[string][]string, schema *sqlschema.Schema, bindings []*binding.Binding) {
	var headers []*binding.Header
	for i := range c.Systems {
		headers = append(headers, c.Systems[i].header())
	}
	for _, p := range c.Pacts {
		own := slices.DeleteFunc(slices.Clone(bindings), func(b *binding.Binding) bool { return b.Pact() != p.Name })
		if len(own) == 0 {
			continue
		}
		for system, lines := range tables.FindDrift(p, schema, own, headers, c.Site).Warnings() {
			warnings[system] = append(warnings[system], lines...)
		}
	}
}

// checkTables adds the tableWarnings to the results of the systems that have passed, which come first in results.
func checkTables(ctx context.Context, c *Config, results []CheckResult) {
	for _, conn := range c.Connections {
		bindings := make([]*binding.Binding, len(c.Systems))
		for i := range c.Systems {
			if c.Systems[i].Connection == conn.Name && results[i].OK {
				bindings[i] = c.Systems[i].Binding
			}
		}
		warnings, err := c.tableWarnings(ctx, conn, bindings)
		for i, b := range bindings {
			if b != nil && err != nil {
				results[i].Warnings = append(results[i].Warnings, "its sequences and columns were not checked: "+err.Error())
			} else if b != nil {
				results[i].Warnings = append(results[i].Warnings, warnings[b.System()]...)
			}
		}
	}
}

// watchTables keeps the tableWarnings of a connection's systems current until ctx ends. It looks more often while
// there are any, so that they soon disappear once an administrator has acted.
func (a *Agent) watchTables(ctx context.Context, conn Connection) {
	if _, ok := conn.Connection.(sqlschema.Database); !ok {
		return
	}
	backoff := retry.Backoff{Min: 2 * time.Second, Max: time.Minute}
	for {
		var systems []*system
		var bindings []*binding.Binding
		for _, s := range a.systems {
			if s.config.Connection == conn.Name {
				s.Gate.Wait(ctx)
				systems, bindings = append(systems, s), append(bindings, s.binding.Load())
			}
		}
		columns := columnsOf(systems)
		warnings, err := a.config.tableWarnings(ctx, conn, bindings)
		if err != nil {
			a.config.Log.Debug("cannot inspect the tables", "connection", conn.Name, "error", err)
		} else {
			for i, s := range systems {
				s.Warnings.Store(new(warnings[bindings[i].System()]))
			}
		}
		wait := tablesInterval
		if err != nil || len(warnings) > 0 {
			wait = backoff.Next()
		}
		for ; wait > 0 && columnsOf(systems) == columns; wait -= columnsInterval {
			if !retry.Sleep(ctx, columnsInterval) {
				return
			}
		}
		if wait > 0 {
			backoff.Reset()
		}
	}
}

// columnsOf returns a text that changes when one of the systems has noticed other columns.
func columnsOf(systems []*system) string {
	var all strings.Builder
	for _, s := range systems {
		if table, ok := s.Object.(interface{ ColumnsDigest() string }); ok {
			all.WriteString(table.ColumnsDigest())
		}
	}
	return all.String()
}
