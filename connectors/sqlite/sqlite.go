// Package sqlite syncs the rows of tables in an SQLite database file, by polling. Package sqltable
// describes its records.
package sqlite

import (
	"database/sql"
	"fmt"
	"net/url"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// Scope selects a table and its rows.
type Scope = sqltable.Scope

// Spec returns the description of the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "sqlite",
		Title:         "SQLite",
		Summary:       "Rows of tables in an SQLite file, by polling.",
		TestedAgainst: "real SQLite database files",
		Scope:         Scope{},
		Objects:       []string{sqlkit.Object},
		Auth:          []connectors.AuthMethod{connectors.AuthNone},
		Open:          open,
	}
}

// busyTimeout is how long a statement waits for another program's lock. A context cannot end that wait.
const busyTimeout = 2 * time.Second

type connection struct{ *sqltable.DB }

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	u, err := url.Parse(env.URL)
	if err != nil || u.Scheme != "file" || u.Host != "" || len(u.Path) < 2 || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return nil, connectors.BadSetting(env.Name, "url", "want file:///ABSOLUTE/PATH")
	}
	if env.Auth.Method != connectors.AuthNone {
		return nil, connectors.BadSetting(env.Name, "auth.method", "an SQLite file has no users; remove auth")
	}
	// With mode=rw a missing file is an error, and not a new, empty database. See https://sqlite.org/uri.html.
	u.RawQuery = fmt.Sprintf("mode=rw&_txlock=immediate&_pragma=busy_timeout(%d)&_pragma=foreign_keys(1)", busyTimeout.Milliseconds())
	pool := sql.OpenDB(file{u})
	// SQLite has one writer at a time, and waiting for the pool is cheaper than its busy loop. The short
	// lifetime makes the connector notice a file that was replaced.
	pool.SetMaxOpenConns(1)
	pool.SetConnMaxLifetime(sqlkit.LayoutTTL)
	return connection{sqltable.NewDB(env, pool, dialect{})}, nil
}

// Object implements connectors.Connection.
func (c connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	t, err := c.Table(cfg)
	if err != nil {
		return nil, err
	}
	return t, nil
}
