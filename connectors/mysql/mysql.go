// Package mysql syncs the rows of InnoDB tables in MySQL 8 and MariaDB. Package sqltable describes its
// records.
//
// Changes come from the binary log or from polling. In both modes records are read from the table; the
// binary log supplies only their keys, and the times of edits.
//
// Rare cases and quirks:
//   - MySQL returns the elements of a set in the order of the column's definition. Setup says so if the other
//     column can have another order.
//   - On MySQL, a key column that the binding does not write must be AUTO_INCREMENT.
//   - Only the next sweep finds a change that is made with sql_log_bin = 0, by an XA transaction, by a transaction
//     that is committing at the moment the agent starts to list the table, or by one that waits over a second for a
//     semisynchronous replica.
//   - The default collation lets "us" refer to "US", which PostgreSQL refuses.
//   - For the time zone SYSTEM, the connector takes a zone with the same offsets in January and July.
//   - MariaDB accepts no offset above +13:00, so in such a zone the defaults of Entente's writes are in UTC.
//   - A key's text may have 2,800 bytes.
//
// Within connectors, it may import connectors and kit/...
package mysql

import (
	"cmp"
	"context"
	"database/sql"
	sqldriver "database/sql/driver"
	"net"
	"strconv"

	driver "github.com/go-sql-driver/mysql"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// Values of Options.Mode.
const (
	ModeBinlog = "binlog"
	ModePoll   = "poll"
)

// Values of Options.ZeroDates.
const (
	zeroDatesKeep   = "keep"
	zeroDatesAsNull = "as_null"
)

// Options are the settings of a connection.
type Options struct {
	Mode           string `yaml:"mode" enum:"binlog,poll" doc:"how changes are read: from the binary log, or by polling, which needs no replication rights but reads every table at every poll; default binlog"`
	MaxConnections int    `yaml:"max_connections" doc:"most sessions for queries, in addition to one for replication; default 4"`
	TimeZone       string `yaml:"time_zone" doc:"zone of the times in datetime columns, which have none, such as Europe/Berlin or +08:00; default the server's time_zone"`
	ZeroDates      string `yaml:"zero_dates" enum:"keep,as_null" doc:"as_null reads 0000-00-00 as NULL, and writes it for NULL in a NOT NULL column, except in a unique index; default keep"`
}

// Scope selects a table and its rows.
type Scope = sqltable.Scope

// Spec returns the description of the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "mysql",
		Title:         "MySQL and MariaDB",
		Summary:       "Rows of MySQL and MariaDB tables, from the binary log or by polling.",
		Group:         connectors.GroupDatabases,
		Address:       "mysql://HOST:3306/DATABASE",
		Setup:         connectors.Setup{Logo: connectors.Logo{Color: "#4479a1", Icon: "mysql", Wide: true}, Address: connectors.AddressDatabase},
		Tier:          connectors.TierReal,
		TestedAgainst: "real MySQL 8.4 and MariaDB 10.11 servers",
		Preparation: []string{
			"Turn on the binary log with full rows, which is the default in MySQL 8.",
			"Create a user that only Entente uses, with REPLICATION SLAVE, REPLICATION CLIENT and PROCESS, and the rights to read and write the tables.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{sqlkit.Object},
		Auth:    []connectors.AuthMethod{connectors.AuthBasic},
		Open:    open,
	}
}

// connection is one user in one database.
type connection struct {
	*sqltable.DB
	options Options
	server  sqlkit.Server
	guard   netguard.Guard
	binlog  binlog // unused in ModePoll
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	server, err := sqlkit.ParseServer(env, "3306", "mysql", "mariadb")
	if err != nil {
		return nil, err
	}
	o := connectors.Settings[Options](env.Options)
	o.Mode, o.MaxConnections = cmp.Or(o.Mode, ModeBinlog), cmp.Or(o.MaxConnections, 4)
	switch {
	case o.Mode != ModeBinlog && o.Mode != ModePoll:
		return nil, env.BadSetting("options.mode", "unknown mode %q; use binlog or poll", o.Mode)
	case o.ZeroDates != "" && o.ZeroDates != zeroDatesKeep && o.ZeroDates != zeroDatesAsNull:
		return nil, env.BadSetting("options.zero_dates", "unknown value %q; use keep or as_null", o.ZeroDates)
	case o.MaxConnections < 2 || o.MaxConnections > 1000:
		return nil, env.BadSetting("options.max_connections", "must be between 2 and 1000")
	}
	zone, err := sqlkit.NewZone(env.Name, o.TimeZone)
	if err != nil {
		return nil, err
	}
	c := &connection{options: o, server: server, guard: netguard.New(server.Host, env.Network.AllowPrivate)}
	c.binlog.conn, c.binlog.feed = c, sqlkit.NewFeed(env.Timeout, &c.binlog)
	connector, err := c.connector(env)
	if err != nil {
		return nil, env.BadSetting("url", "%v", err)
	}
	pool := sql.OpenDB(connector)
	pool.SetMaxOpenConns(o.MaxConnections)
	pool.SetMaxIdleConns(o.MaxConnections)
	pool.SetConnMaxIdleTime(env.Timeout)
	c.DB = sqltable.NewDB(env, pool, dialect{zone, o.ZeroDates == zeroDatesAsNull, &cache.Value[[]sqltable.Row]{TTL: sqlkit.LayoutTTL}})
	return c, nil
}

func (c *connection) address() string {
	return net.JoinHostPort(c.server.Host, strconv.Itoa(int(c.server.Port)))
}

func (c *connection) connector(env connectors.Env) (sqldriver.Connector, error) {
	config := driver.NewConfig()
	config.Net, config.Addr, config.DBName, config.User = "tcp", c.address(), c.server.Database, env.Auth.Username
	config.TLS, config.DialFunc, config.Logger = c.server.TLS, c.guard.DialContext, &driver.NopLogger{}
	config.ReadTimeout, config.WriteTimeout = 2*env.Timeout, 2*env.Timeout // COMMIT and ROLLBACK take no context
	config.InterpolateParams, config.ClientFoundRows = true, true
	seconds := int(env.Timeout.Seconds()) + 1
	// These make values and errors independent of the server's defaults. wait_timeout makes the server
	// release the locks of a client that vanished.
	config.Params = map[string]string{
		"sql_mode": "'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION'", "time_zone": "'+00:00'", "lc_messages": "'en_US'",
		agentVariable: "1", "autocommit": "1", "foreign_key_checks": "1", "sql_select_limit": "18446744073709551615",
		"innodb_lock_wait_timeout": "1", "lock_wait_timeout": strconv.Itoa(seconds), "wait_timeout": strconv.Itoa(2 * seconds),
	}
	err := config.Apply(driver.Charset("utf8mb4", ""), driver.BeforeConnect(func(_ context.Context, config *driver.Config) error {
		config.Passwd = env.Auth.Secret.Reveal()
		return nil
	}))
	if err != nil {
		return nil, err
	}
	return driver.NewConnector(config)
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	t, err := c.Table(cfg)
	if err != nil {
		return nil, err
	}
	if c.options.Mode == ModePoll {
		return t, nil
	}
	logged := &binlogTable{Table: t, conn: c, signal: make(chan struct{}, 1)}
	t.Images = logged.images
	return logged, nil
}

// Close implements connectors.Connection.
func (c *connection) Close() error {
	c.binlog.feed.Close()
	return c.DB.Close()
}
