package mysqltest

import (
	"context"
	"database/sql"
	"fmt"

	"github.com/entente-sync/entente/connectors"
)

// Password is the password of every database's user.
const Password = "correct horse battery"

// Database is a database that is set up for syncing.
type Database struct {
	Server *Server
	// Name is the name of the database and of the connector's user.
	Name string
	// Admin connects as root. A statement may consist of several.
	Admin *sql.DB
}

// NewDatabase creates a database, runs schema in it, and creates a user that has the grants of
// docs/connectors/mysql.md for the named tables. The caller calls Close.
func (s *Server) NewDatabase(ctx context.Context, schema string, tables ...string) (*Database, error) {
	d := &Database{Server: s, Name: fmt.Sprintf("db%d", s.databases.Add(1))}
	if err := s.Exec(ctx, "CREATE DATABASE "+d.Name); err != nil {
		return nil, err
	}
	var err error
	if d.Admin, err = s.admin(d.Name); err != nil {
		return nil, err
	}
	setup := fmt.Sprintf(`%[1]s; CREATE USER %[2]s IDENTIFIED BY '%[3]s'; GRANT REPLICATION SLAVE, REPLICATION CLIENT, PROCESS ON *.* TO %[2]s;
		GRANT CREATE, SELECT, INSERT, UPDATE, DELETE ON entente_correlations TO %[2]s`, schema, d.Name, Password)
	for _, table := range tables {
		setup += "; GRANT SELECT, INSERT, UPDATE, DELETE, TRIGGER ON `" + table + "` TO " + d.Name
	}
	if _, err := d.Admin.ExecContext(ctx, setup); err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// Close closes Admin. The database stays until the server is closed.
func (d *Database) Close() { _ = d.Admin.Close() }

// URL returns the connector's URL for the database at addr, which is Server.Addr or that of a proxy.
func (d *Database) URL(addr string) string {
	return "mysql://" + addr + "/" + d.Name + "?sslmode=disable"
}

// Env returns the settings of a connection with default options.
func (d *Database) Env() connectors.Env {
	return connectors.Env{
		Name: "db", URL: d.URL(d.Server.Addr),
		Auth: connectors.Auth{Method: connectors.AuthBasic, Username: d.Name, Secret: connectors.NewSecret(Password)},
	}
}
