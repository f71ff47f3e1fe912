package sqltable

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// Scope selects a table and its rows.
type Scope struct {
	Table      string                       `yaml:"table,required" doc:"name of a table in the connection's database, without quotes"`
	Key        []string                     `yaml:"key" doc:"NOT NULL columns with a unique index that identify a row; default the primary key"`
	Filter     string                       `yaml:"filter" setup:"file" doc:"SQL condition on the table's columns; other rows are neither read nor written"`
	Counters   []string                     `yaml:"counters" doc:"numeric columns that are changed by adding a difference, for numbers that add up"`
	NoRefs     []string                     `yaml:"no_refs" doc:"foreign key columns that are synced as their values and not as references; * for all"`
	Refs       []string                     `yaml:"refs" doc:"columns without a foreign key that are synced as references, each as COLUMN=TABLE"`
	Cascades   []string                     `yaml:"cascades" doc:"foreign keys, each as TABLE.COLUMN, through which Entente's deletes may remove or change the rows that refer to this table; * for all"`
	Children   map[string]sqlkit.ChildScope `yaml:"children" doc:"child tables whose rows are the items of a field, by the field's name: {lines: {table: order_lines, parent: order_id}}"`
	Triggers   string                       `yaml:"triggers" enum:"skip,run" doc:"whether the table's triggers run for Entente's writes; with skip, nothing is written while one would; default skip"`
	StableKeys bool                         `yaml:"stable_keys" doc:"a key names the same record even after the table was emptied or rebuilt, so no key counts as reused"`
	FirstName  string                       `yaml:"first_name" setup:"file" doc:"name that a renamed table had when it was first synced; without it, the rename looks like a restore"`
	// The agent reads these; see package agent/binding/tables.
	UnsharedColumns []string `yaml:"unshared_columns" setup:"file" doc:"columns that are not reported when they differ from a pact that describes the table"`
	UnsharedTables  []string `yaml:"unshared_tables" setup:"file" doc:"tables of the connection that are not reported as new or unbound; * stands for all that the pact lacks"`
}

// Table is an object that finds changes by polling.
type Table struct {
	*sqlkit.Table[*Layout]
	// Images, unless it is nil, returns what the database's log has about rows that are being read. Set it before the first call.
	Images func(keys []connectors.Key) sqlkit.Images

	db       *DB
	scope    Scope
	savedKey atomic.Pointer[[]keyColumn]
}

// Table opens an object whose scope is a [Scope]. It does no I/O.
func (db *DB) Table(cfg connectors.ObjectConfig) (*Table, error) {
	scope := connectors.Settings[Scope](cfg.Scope)
	if err := sqlkit.ValidateScope(db.Env.Name, cfg.Type, scope.Filter, scope.Key, scope.Children); err != nil {
		return nil, err
	}
	if err := sqlkit.ValidateTriggers(db.Env.Name, scope.Triggers); err != nil {
		return nil, err
	}
	if scope.Table == "" || strings.ContainsAny(scope.Table, "`\x00") {
		return nil, db.Env.BadSetting("scope.table", "name a table, without quotes")
	}
	t := &Table{db: db, scope: scope}
	t.Table = sqlkit.NewTable(sqlkit.TableConfig{
		Env: db.Env, Name: scope.Table, Owner: fmt.Sprintf("%.20s_%s", cfg.Name, sqlkit.Digest(cmp.Or(scope.FirstName, scope.Table), cfg.Name)),
		StateKey: "table_" + sqlkit.Digest(cfg.Name), Counters: scope.Counters, Cascades: scope.Cascades, Quote: QuoteName,
	}, executor{t})
	return t, nil
}

// Check implements connectors.Checker.
func (t *Table) Check(ctx context.Context) error {
	l, err := t.Reload(ctx)
	if err != nil {
		return t.Fail("check", err)
	}
	problems := []error{l.CheckScope(t.scope.Counters, t.scope.NoRefs)}
	if warning := l.Details[l.Key[0].Name].KeyWarning; warning != "" && len(l.Key) == 1 && !t.scope.StableKeys {
		problems = append(problems, sqlkit.Misconfigured("%s", warning))
	}
	for _, l := range l.Family() {
		_, err := t.db.Query(ctx, l.selectSQL("1 = 0"))
		if err != nil && t.db.Classify(err).Class == connectors.ClassInvalid {
			err = sqlkit.Problem(connectors.ClassInvalid, "scope.filter", "%s", t.db.Classify(err).Message)
		}
		problems = append(problems, err)
	}
	return t.Fail("check", sqlkit.JoinProblems(t.db.Classify, problems))
}

// CheckWrites implements connectors.WriteChecker with statements that match no row.
func (t *Table) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	const op = "check writes to"
	l, err := t.Reload(ctx)
	if err != nil {
		return "", t.Fail(op, err)
	}
	statements := l.emptyWrites(needs.Fields, needs.Deletes)
	for i, c := range l.Children {
		if needs.Deletes || slices.Contains(needs.Fields, c.Field) {
			statements = append(statements, l.ChildLayouts[i].emptyWrites(nil, true)...)
		}
	}
	statements = append(statements, emptyCorrelationWrites...)
	if !l.HasCorrelations && t.db.syntax.CheckCorrelations != "" {
		statements = append(statements, t.db.syntax.CheckCorrelations)
	}
	problems := []error{l.CheckTriggers()}
	for _, statement := range statements {
		refusal, err := sqlkit.Memoize(ctx, t.Env.Name, statement, []string{}, func() (error, error) {
			return t.db.transact(ctx, sqlkit.DryRun, func(ctx context.Context, s Session) error { return s.exec(ctx, statement) }), nil
		})
		err = cmp.Or(err, refusal)
		// The first write creates the correlations table. MariaDB names a required column that is not among the fields.
		if err != nil && !t.db.failure(err).Stale && t.db.failure(err).Columns == nil {
			problems = append(problems, err)
		}
	}
	return "", t.Fail(op, sqlkit.JoinProblems(t.db.Classify, problems))
}

// emptyWrites returns statements that need the privileges for writing the fields, or all columns if
// fields is nil, and change nothing.
func (l *Layout) emptyWrites(fields []string, deletes bool) (statements []string) {
	var names, sets []string
	for _, c := range l.Selected(connectors.Selection{Fields: fields}) {
		if !c.ReadOnly {
			names, sets = append(names, c.Quoted), append(sets, c.Quoted+" = "+c.Quoted)
		}
	}
	const none = " WHERE 1 = 0"
	if list := strings.Join(names, ", "); list != "" {
		statements = []string{
			"INSERT INTO " + l.Quoted + " (" + list + ") SELECT " + list + " FROM " + l.Quoted + none,
			"UPDATE " + l.Quoted + " SET " + strings.Join(sets, ", ") + none,
		}
	}
	if deletes {
		statements = append(statements, "DELETE FROM "+l.Quoted+none)
	}
	return statements
}
