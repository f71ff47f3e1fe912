package check

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// TableWarnings inspects the database of a connection once, and returns warnings by the name of the system. It
// returns nil for any other connection.
func TableWarnings(ctx context.Context, c *spec.Config, conn spec.Connection, bindings []*binding.Binding) (map[string][]string, error) {
	schema, bindings, err := inspect(ctx, c, conn, bindings)
	if err != nil {
		return nil, err
	}
	warnings := map[string][]string{}
	for _, b := range bindings {
		collisions, err := findCollisions(ctx, conn.Connection.(sqlschema.Database), schema, c.Pact(b.Pact()), b, tables.Role{Site: c.Site})
		if err != nil {
			return nil, err
		}
		for _, collision := range collisions {
			warnings[b.System()] = append(warnings[b.System()], describeCollision(collision))
		}
	}
	_ = addRestartedSequences(ctx, c, schema, bindings, warnings) // the other database's own check reports that it is down
	for _, drift := range findDrift(c, schema, bindings) {
		if warning := drift.Warning(); warning != "" {
			system := drift.Bound[0].Binding.System()
			warnings[system] = append(warnings[system], warning)
		}
	}
	return warnings, nil
}

// inspect returns the bindings that copy a table of a database, and if there are any, its schema.
func inspect(ctx context.Context, c *spec.Config, conn spec.Connection, bindings []*binding.Binding) (*sqlschema.Schema, []*binding.Binding, error) {
	db, ok := conn.Connection.(sqlschema.Database)
	bindings = lists.Filter(bindings, func(b *binding.Binding) bool { return isCopy(c, b) })
	if !ok || len(bindings) == 0 {
		return nil, nil, nil
	}
	schema, err := db.Inspect(ctx)
	return schema, bindings, err
}

// isCopy reports whether b, which may be nil, binds a table with its primary key to an active pact.
func isCopy(c *spec.Config, b *binding.Binding) bool {
	return b != nil && c.Pact(b.Pact()) != nil && tables.IsCopy(c.Pact(b.Pact()).ViewFor(b.Record()))
}

// findCollisions checks the sequences of a binding's table, which has a role in p.
func findCollisions(ctx context.Context, db sqlschema.Database, schema *sqlschema.Schema, p *pact.Pact, b *binding.Binding, role tables.Role) ([]tables.Collision, error) {
	places, err := tables.Locate(p, schema, map[crdt.Type]tables.Choice{b.Record(): tables.ChoiceOf(b)})
	if err != nil {
		return nil, nil //nolint:nilerr // the table is missing, which the system's own check reports
	}
	return tables.Collisions(ctx, db, schema, places, role)
}

func describeCollision(c tables.Collision) string {
	text := "the ids of " + c.Column + " " + c.Problem
	if len(c.Statements) > 0 {
		text += "; run: " + strings.Join(c.Statements, "; ")
	}
	return text
}

// TableDrift is like [TableWarnings], but returns the drift of the database from each of its pacts.
func TableDrift(ctx context.Context, c *spec.Config, conn spec.Connection, bindings []*binding.Binding) ([]*tables.Drift, error) {
	schema, bindings, err := inspect(ctx, c, conn, bindings)
	if err != nil {
		return nil, err
	}
	return findDrift(c, schema, bindings), nil
}

// findDrift finds the columns, enum values and tables that a database and its pacts do not both have.
func findDrift(c *spec.Config, schema *sqlschema.Schema, bindings []*binding.Binding) (all []*tables.Drift) {
	var headers []*binding.Header
	for i := range c.Systems {
		headers = append(headers, c.Systems[i].BindingHeader())
	}
	for _, p := range c.Pacts {
		own := lists.FilterBy(bindings, (*binding.Binding).Pact, p.Name)
		if len(own) == 0 {
			continue
		}
		all = append(all, tables.FindDrift(p, schema, own, headers, c.Site))
	}
	return all
}

// checkTables adds the TableWarnings to the results of the systems that have passed, which come first in results.
func checkTables(ctx context.Context, c *spec.Config, results []*report) {
	for _, conn := range c.Connections {
		bindings := make([]*binding.Binding, len(c.Systems))
		for i := range c.Systems {
			if c.Systems[i].Connection == conn.Name && results[i].canSync() {
				bindings[i] = c.Systems[i].Binding
			}
		}
		warnings, err := TableWarnings(ctx, c, conn, bindings)
		for i, b := range bindings {
			if b != nil && err != nil {
				results[i].remark(problem.Warning, "its sequences and columns were not checked: "+err.Error())
			} else if b != nil {
				results[i].remark(problem.Warning, warnings[b.System()]...)
			}
		}
	}
}

// checkKeptLogs warns once for each database whose log can fill its disk. results is as for checkTables. A setup needs no such check,
// because it shows the warning with its statements.
func checkKeptLogs(ctx context.Context, c *spec.Config, results []*report) {
	for _, conn := range c.Connections {
		keeper, ok := conn.Connection.(sqlschema.LogKeeper)
		i := slices.IndexFunc(c.Systems, func(s spec.System) bool { return s.Connection == conn.Name })
		if !ok || i < 0 || !results[i].canSync() {
			continue
		}
		if kept, err := keeper.KeptLog(ctx); err != nil {
			results[i].remark(problem.Warning, "the limit of its log was not checked: "+err.Error())
		} else if kept != nil && kept.Risk != "" {
			results[i].remark(problem.Warning, kept.Risk)
		}
	}
}

// CompleteFailure adds all else that the table of s lacks to the failure of a poll, if that needs an administrator. A poll stops at
// the first obstacle, so the administrator would otherwise learn of the next one only after removing it. s must have its Binding.
func CompleteFailure(ctx context.Context, c *spec.Config, s *spec.System, failure *connectors.Error) *connectors.Error {
	if !s.Capabilities().Table || failure.Class != connectors.ClassDenied && !sqlkit.IsMisconfigured(failure) {
		return failure
	}
	problems := []error{failure}
	if checker, ok := s.Object.(connectors.Checker); ok {
		problems = append(problems, checker.Check(ctx))
	}
	if checker, ok := s.Object.(connectors.WriteChecker); ok {
		if needs := needsOf(c, s); len(needs.Fields) > 0 || needs.Deletes {
			_, err := checker.CheckWrites(ctx, needs)
			problems = append(problems, err)
		}
	}
	copyOf := func(err error) *connectors.Error {
		if e, ok := errors.AsType[*connectors.Error](err); ok {
			return new(*e)
		}
		return &connectors.Error{Message: err.Error()}
	}
	return copyOf(sqlkit.JoinProblems(copyOf, problems))
}
