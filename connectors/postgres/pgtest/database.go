package pgtest

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/entente-sync/entente/connectors"
)

// Password is the password of every database's role.
const Password = "correct horse battery"

// grants are the statements of docs/connectors/postgres.md, for a role named entente.
const grants = `
CREATE ROLE entente LOGIN REPLICATION PASSWORD '` + Password + `';
CREATE SCHEMA entente AUTHORIZATION entente;
GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO entente;
CREATE PUBLICATION entente FOR TABLE TABLES WITH (publish_via_partition_root = true)`

// Database is a database that is set up for syncing.
type Database struct {
	Server *Server
	// Name is the name of the database, and of the connector's role, which is not
	// a superuser and owns none of the tables.
	Name string
	// Admin connects as the superuser.
	Admin *pgxpool.Pool
}

// NewDatabase creates a database, runs schema in it, and creates a role that can
// sync the named tables. The caller calls Close.
func (s *Server) NewDatabase(ctx context.Context, schema string, tables ...string) (*Database, error) {
	d := &Database{Server: s, Name: fmt.Sprintf("db%d", s.databases.Add(1))}
	if err := s.Exec(ctx, "CREATE DATABASE "+d.Name+" STRATEGY file_copy"); err != nil {
		return nil, err
	}
	var err error
	if d.Admin, err = pgxpool.New(ctx, "postgres://postgres@"+s.Addr+"/"+d.Name+"?sslmode=disable&pool_max_conns=8"); err != nil {
		return nil, err
	}
	setup := strings.NewReplacer(
		"TABLES", strings.Join(tables, ", "), "ROLE entente", "ROLE "+d.Name, "TO entente", "TO "+d.Name, "AUTHORIZATION entente", "AUTHORIZATION "+d.Name,
	).Replace(grants)
	if _, err := d.Admin.Exec(ctx, schema+";"+setup); err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// Close closes Admin. The database stays until the server is closed.
func (d *Database) Close() { d.Admin.Close() }

// URL returns the connector's URL for the database at addr, which is Server.Addr
// or the address of a Proxy.
func (d *Database) URL(addr string) string {
	return "postgres://" + addr + "/" + d.Name + "?sslmode=disable"
}

// Env returns the settings of a connection with default options.
func (d *Database) Env() connectors.Env {
	return connectors.Env{
		Name: "db", URL: d.URL(d.Server.Addr),
		Auth: connectors.Auth{Method: connectors.AuthBasic, Username: d.Name, Secret: connectors.NewSecret(Password)},
	}
}

// KillSessions terminates all server processes of the connector's role.
func (d *Database) KillSessions(ctx context.Context) error {
	return d.Server.Exec(ctx, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '"+d.Name+"'")
}
