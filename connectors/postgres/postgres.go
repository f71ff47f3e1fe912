// Package postgres syncs the rows of PostgreSQL tables. It supports PostgreSQL 15
// and later.
//
// An object is one table. A record is a row, its key is the text of the key
// columns, and its revision is derived from xmin, the transaction that wrote the
// row. Changes come from a logical replication slot per connection, or from polling
// xmin. In both modes records are read from the table and never from the WAL, so
// they are current and include TOAST values that an update did not touch.
//
// All values cross the wire in PostgreSQL's text format, under the fixed
// sessionSettings. A key therefore has the same text in the WAL and in a query.
//
// Rare cases and quirks:
//   - The WAL does not show that a partition was truncated, detached or dropped. A check of the catalog does,
//     within seconds.
//   - If the agent's own insert gets a key that another record had before a TRUNCATE, that record loses its link
//     and opens a record.replaced hold.
//   - The key columns are remembered in the agent's directory. A change of the key is not noticed if that directory
//     is lost at the same time.
//   - Adding or removing a partition, or dropping a column, makes the agent list the table again. Every partition's
//     replica identity must include the key; entente doctor names those that do not.
//   - Adding or renaming a value of an enum also makes the agent list the table again. A renamed value syncs as an
//     edit of each row that has it, so rename or add it in the other sites' enums too.
//   - A row that leaves scope.filter, or that row security hides, opens a hold at the next sweep. Use the binding's
//     match for rows that come and go.
//   - A counter opens a hold if its row is deleted and inserted again under another generated id with a different
//     number.
//   - If the agent inserts rows with keys that it has used before, as after TRUNCATE, the server may log a
//     duplicate key in entente.correlations. The writes succeed.
//   - A row trigger AFTER UPDATE runs when that statement has updated all its rows. If it overwrites a column that
//     the same statement wrote in another row, the new value counts as the stored form of the agent's write and is
//     not sent.
//   - With --renumber, a row that is inserted with the id of one that another site deleted is held. Give it a new
//     id.
//   - An existing copy whose columns round or pad values differs from its source. Each such row is held as
//     key.collision, unless the binding has on_initial_sync.
//   - A new trigger may run for the agent's writes during its first five seconds.
//   - A pooler in transaction mode is recognized by two connections that get the same server process, or one that gets two.
//     Other clients of the same role can hide that, so the test of a connection may pass by chance.
//   - Creating the slot waits for open write transactions.
//   - When polling, an open write transaction makes each poll list again all rows that changed since it began.
//   - Unique values do not become free in a rotation of over 500 rows, or in a column that accepts no temporary
//     value.
//   - Two agents that sync the same table must use different system names.
//
// Within connectors, it may import connectors and kit/...
package postgres

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// Values of Options.Mode.
const (
	ModeLogical = "logical"
	ModePoll    = "poll"
)

// Values of Options.SkipOrigins.
const (
	SkipOwn = "own"
	SkipAll = "all"
)

// Options are the settings of a connection.
type Options struct {
	Mode           string `yaml:"mode" enum:"logical,poll" doc:"how changes are read: logical replication, or polling, which needs no replication rights but reads every table at every poll; default logical"`
	Publication    string `yaml:"publication" doc:"publication that contains the synced tables; default entente"`
	Slot           string `yaml:"slot" setup:"file" doc:"name of the replication slot, which all tables share; by default derived from the database, Entente and the connection"`
	Schema         string `yaml:"schema" doc:"schema in which Entente keeps its correlations table; default entente"`
	SkipOrigins    string `yaml:"skip_origins" enum:"own,all" doc:"which writes are not synced: only the sync's own, or also all that have a replication origin, such as those of a subscription; default own"`
	MaxWALMB       int    `yaml:"max_wal_mb" doc:"megabytes of WAL that the slot may retain before Entente drops it and lists the tables again; default 10240"`
	MaxConnections int    `yaml:"max_connections" doc:"most sessions for queries, in addition to one for replication; default 4"`
	TimeZone       string `yaml:"time_zone" doc:"zone of the times in timestamp columns, which have none, such as Europe/Berlin or +08:00; default the role's timezone on the server"`
}

// Scope selects a table and its rows.
type Scope struct {
	Table      string                       `yaml:"table,required" doc:"table as schema.name, without quotes; the default schema is public"`
	Key        []string                     `yaml:"key" doc:"NOT NULL columns with a unique index that identify a row; default the primary key"`
	Filter     string                       `yaml:"filter" setup:"file" doc:"SQL condition on the table's columns; other rows are neither read nor written"`
	Counters   []string                     `yaml:"counters" doc:"numeric columns that are changed by adding a difference, for shared fields of type counter"`
	NoRefs     []string                     `yaml:"no_refs" doc:"foreign key columns that are synced as their values and not as references; * for all"`
	Refs       []string                     `yaml:"refs" doc:"columns without a foreign key that are synced as references, each as COLUMN=TABLE"`
	Cascades   []string                     `yaml:"cascades" doc:"foreign keys, each as TABLE.COLUMN, through which Entente's deletes may remove or change the rows that refer to this table; * for all"`
	Children   map[string]sqlkit.ChildScope `yaml:"children" doc:"child tables whose rows are the items of a field, by the field's name: {lines: {table: order_lines, parent: order_id}}"`
	Triggers   string                       `yaml:"triggers" enum:"skip,run" doc:"whether the table's triggers run for Entente's writes; with skip, nothing is written while one would; default skip"`
	StableKeys bool                         `yaml:"stable_keys" doc:"a key names the same record even after the table was truncated or rebuilt, so no key counts as reused"`
	FirstName  string                       `yaml:"first_name" setup:"file" doc:"name that a renamed table had when it was first synced; without it, the rename looks like a restore"`
	// The agent reads these; see package agent/binding/tables.
	UnsharedColumns []string `yaml:"unshared_columns" setup:"file" doc:"columns that are not reported when they differ from a pact that describes the table"`
	UnsharedTables  []string `yaml:"unshared_tables" setup:"file" doc:"tables of the connection that are not reported as new or unbound; * stands for all that the pact lacks"`
}

// Spec returns the description of the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "postgres",
		Title:         "PostgreSQL",
		Summary:       "Rows of PostgreSQL tables, by logical replication or polling.",
		Group:         connectors.GroupDatabases,
		Address:       "postgres://HOST:5432/DATABASE",
		Setup:         connectors.Setup{Logo: connectors.Logo{Color: "#336791", Icon: "postgresql"}, Address: connectors.AddressDatabase},
		Tier:          connectors.TierReal,
		TestedAgainst: "real PostgreSQL 15 and 17 servers",
		Preparation: []string{
			"Set wal_level to logical, and restart the server.",
			"Create a role that only Entente uses, with LOGIN and REPLICATION, and the rights to read and write the tables.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{sqlkit.Object},
		Auth:    []connectors.AuthMethod{connectors.AuthBasic},
		Open:    open,
	}
}

// parseOptions validates the options of env and fills in the defaults.
func parseOptions(env connectors.Env) (Options, error) {
	o := connectors.Settings[Options](env.Options)
	o.Mode = cmp.Or(o.Mode, ModeLogical)
	o.Publication = cmp.Or(o.Publication, "entente")
	o.Schema = cmp.Or(o.Schema, "entente")
	o.SkipOrigins = cmp.Or(o.SkipOrigins, SkipOwn)
	o.MaxWALMB = cmp.Or(o.MaxWALMB, 10240)
	o.MaxConnections = cmp.Or(o.MaxConnections, 4)
	switch {
	case o.Mode != ModeLogical && o.Mode != ModePoll:
		return o, env.BadSetting("options.mode", "unknown mode %q; use logical or poll", o.Mode)
	case o.SkipOrigins != SkipOwn && o.SkipOrigins != SkipAll:
		return o, env.BadSetting("options.skip_origins", "unknown value %q; use own or all", o.SkipOrigins)
	case o.Slot != "" && !validSlot.MatchString(o.Slot):
		return o, env.BadSetting("options.slot", "use at most 63 lower-case letters, digits and underscores")
	case o.MaxWALMB < 0:
		return o, env.BadSetting("options.max_wal_mb", "must be positive")
	case o.MaxConnections < 2 || o.MaxConnections > 1000:
		return o, env.BadSetting("options.max_connections", "must be between 2 and 1000")
	}
	return o, nil
}

// validSlot matches the names that PostgreSQL allows for replication slots.
var validSlot = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

// parseScope validates the scope of cfg and qualifies its table.
func parseScope(system string, cfg connectors.ObjectConfig) (Scope, error) {
	s := connectors.Settings[Scope](cfg.Scope)
	s.Table = qualify(s.Table)
	if schema, name, _ := strings.Cut(s.Table, "."); schema == "" || name == "" || strings.ContainsAny(s.Table, "\"\x00") {
		return s, connectors.BadSetting(system, "scope.table", "name a table as schema.name, without quotes")
	}
	if err := sqlkit.ValidateTriggers(system, s.Triggers); err != nil {
		return s, err
	}
	return s, sqlkit.ValidateScope(system, cfg.Type, s.Filter, s.Key, s.Children)
}

// qualify adds the default schema to a table's name.
func qualify(table string) string {
	if strings.Contains(table, ".") {
		return table
	}
	return "public." + table
}

// uniqueName returns a valid slot name that shows name, and differs for each context.
func uniqueName(name string, context ...string) string {
	readable := strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToLower(name))
	return fmt.Sprintf("entente_%.40s_%s", readable, sqlkit.Digest(append(context, name)...))
}
