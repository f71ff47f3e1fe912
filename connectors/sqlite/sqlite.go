// Package sqlite syncs the rows of tables in an SQLite database file, by polling. Package sqltable
// describes its records.
//
// Rare cases and quirks:
//   - SQLite fails a transaction that reads first if anybody writes meanwhile, unless it began with BEGIN
//     IMMEDIATE.
//   - DECIMAL_TEXT is compared and sorted as text.
//   - Another database's date gets only the day of a time in a DATE column.
//
// Within connectors, it may import connectors and kit/...
package sqlite

import (
	"cmp"
	"database/sql"
	"fmt"
	"net/url"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// Options are the settings of a connection.
type Options struct {
	TimeZone string `yaml:"time_zone" doc:"zone of the times in DATETIME columns that have none, such as Europe/Berlin or +08:00; default UTC, as in CURRENT_TIMESTAMP"`
}

// Scope selects a table and its rows.
type Scope = sqltable.Scope

// Spec returns the description of the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:    "sqlite",
		Title:   "SQLite",
		Summary: "Rows of tables in an SQLite file, by polling.",
		Group:   connectors.GroupDatabases,
		Setup: connectors.Setup{
			Logo: connectors.Logo{Color: "#0f5a80", Icon: "sqlite"}, Address: connectors.AddressDatabaseFile,
			AddressHelp: "such as {url}/NAME.db, after you have put the database into {dir} on Entente's machine",
		},
		Tier:          connectors.TierReal,
		TestedAgainst: "real SQLite database files",
		Preparation: []string{
			"Turn on write-ahead logging, and give your application a busy timeout.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{sqlkit.Object},
		Auth:    []connectors.AuthMethod{connectors.AuthNone},
		Open:    open,
	}
}

// busyTimeout is how long a statement waits for another program's lock. A context cannot end that wait.
const busyTimeout = 2 * time.Second

type connection struct{ *sqltable.DB }

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	u, err := url.Parse(env.URL)
	if err != nil || u.Scheme != "file" || u.Host != "" || len(u.Path) < 2 || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return nil, env.BadSetting("url", "want file:///ABSOLUTE/PATH")
	}
	if env.Auth.Method != connectors.AuthNone {
		return nil, env.BadSetting("auth.method", "an SQLite file has no users; remove auth")
	}
	zone, err := literal.ParseZone(cmp.Or(connectors.Settings[Options](env.Options).TimeZone, "UTC"))
	if err != nil {
		return nil, env.BadSetting("options.time_zone", "%v", err)
	}
	// With mode=rw a missing file is an error, and not a new, empty database. See https://sqlite.org/uri.html.
	// Outside WAL mode, only EXTRA keeps a power cut from rolling back the last commit, which would look like a user's edit.
	// See https://sqlite.org/pragma.html#pragma_synchronous.
	u.RawQuery = fmt.Sprintf("mode=rw&_txlock=immediate&_pragma=busy_timeout(%d)&_pragma=foreign_keys(1)&_pragma=synchronous(EXTRA)",
		busyTimeout.Milliseconds())
	pool := sql.OpenDB(file{u})
	// SQLite has one writer at a time, and waiting for the pool is cheaper than its busy loop. The short
	// lifetime makes the connector notice a file that was replaced.
	pool.SetMaxOpenConns(1)
	pool.SetConnMaxLifetime(sqlkit.LayoutTTL)
	return connection{sqltable.NewDB(env, pool, dialect{zone, u.Path})}, nil
}

// Object implements connectors.Connection.
func (c connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	t, err := c.Table(cfg)
	if err != nil {
		return nil, err
	}
	return t, nil
}
