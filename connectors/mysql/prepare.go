package mysql

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// grants are the privileges of the connection's user, including those of its active roles.
type grants struct {
	account string // as SQL
	lines   [][]string
}

// grantLine matches the privileges, the database and the table in a line of SHOW GRANTS.
var grantLine = regexp.MustCompile("^GRANT (.+?) ON (\\*|`(?:[^`]|``)+`)\\.(\\*|`(?:[^`]|``)+`) TO ")

// readGrants uses SHOW GRANTS, because information_schema leaves out the privileges of roles. Unless the quoted name
// table is "", it skips the grants on other tables.
func readGrants(ctx context.Context, query func(context.Context, string, ...any) ([]sqltable.Row, error), table string) (grants, error) {
	account, err := currentAccount(ctx, query)
	if err != nil {
		return grants{}, err
	}
	g := grants{account: account}
	rows, err := query(ctx, "SHOW GRANTS")
	for _, r := range rows {
		if !strings.Contains(r.Text(0), table+" TO ") && !strings.Contains(r.Text(0), "* TO ") {
			continue
		}
		if m := grantLine.FindStringSubmatch(r.Text(0)); m != nil {
			g.lines = append(g.lines, m[1:])
		}
	}
	return g, err
}

// currentAccount returns the connection's user as SQL.
func currentAccount(ctx context.Context, query func(context.Context, string, ...any) ([]sqltable.Row, error)) (string, error) {
	rows, err := query(ctx, "SELECT CURRENT_USER()")
	if err != nil {
		return "", err
	}
	at := strings.LastIndex(rows[0].Text(0), "@")
	return sqltable.Quote(rows[0].Text(0)[:at]) + "@" + sqltable.Quote(rows[0].Text(0)[at+1:]), nil
}

// likeToRegexp converts a quoted pattern of LIKE, which a grant on a whole database may have.
var likeToRegexp = strings.NewReplacer(`\\_`, "_", `\\%`, "%", "_", ".", "%", ".*")

// has reports whether the user has a privilege on a table. "*" stands for all databases or tables.
func (g grants) has(privilege, database, table string) bool {
	quoted := sqltable.Quote(table)
	return slices.ContainsFunc(g.lines, func(line []string) bool {
		if line[2] != "*" && line[2] != quoted {
			return false
		}
		privileges := strings.Split(line[0], ", ")
		if !slices.Contains(privileges, privilege) && !slices.Contains(privileges, "ALL PRIVILEGES") {
			return false
		}
		if line[1] == "*" || database == "*" {
			return line[1] == "*"
		}
		if line[2] != "*" {
			return line[1] == sqltable.Quote(database)
		}
		matches, _ := regexp.MatchString("^"+likeToRegexp.Replace(regexp.QuoteMeta(line[1]))+"$", sqltable.Quote(database))
		return matches
	})
}

// grant returns the statement that adds the missing ones of the privileges, if any.
func (g grants) grant(privileges []string, database, table string) []string {
	missing := lists.Without(privileges, func(p string) bool { return g.has(p, database, table) })
	on := sqltable.Quote(database) + "." + sqltable.Quote(table)
	if len(missing) == 0 {
		return nil
	}
	if database == "*" {
		on = "*.*"
	}
	return []string{"GRANT " + strings.Join(missing, ", ") + " ON " + on + " TO " + g.account}
}

// Access implements sqlschema.Database.
func (c *connection) Access(ctx context.Context, uses []sqlschema.Use) (out sqlschema.Script, err error) {
	const op = "read the privileges"
	g, err := readGrants(ctx, c.Query, "")
	if err != nil {
		return out, c.FailSetup(op, err)
	}
	for _, u := range uses {
		privileges := u.Privileges()
		if u.SkipsTriggers { // without it, the table's triggers are invisible
			privileges = append(privileges, "TRIGGER")
		}
		out.Statements = append(out.Statements, g.grant(privileges, c.server.Database, u.Table.Name)...)
	}
	if slices.ContainsFunc(uses, sqlschema.Use.Changes) {
		out.Statements = append(out.Statements, g.grant([]string{"CREATE", "SELECT", "INSERT", "UPDATE", "DELETE"}, c.server.Database, sqltable.CorrelationsTable)...)
	}
	var global []string
	if slices.ContainsFunc(uses, func(u sqlschema.Use) bool { return !u.StableKeys || u.Changes() }) {
		global = append(global, "PROCESS")
	}
	if c.options.Mode == ModeBinlog {
		global = append(global, "REPLICATION SLAVE")
		if !g.has("BINLOG MONITOR", "*", "*") { // MariaDB's name for it
			global = append(global, "REPLICATION CLIENT")
		}
		rows, err := c.Query(ctx, "SELECT @@log_bin AND @@GLOBAL.binlog_format = 'ROW' AND @@GLOBAL.binlog_row_image = 'FULL'")
		if err != nil {
			return out, c.FailSetup(op, err)
		}
		if rows[0].Int(0) != 1 {
			out.Remarks = append(out.Remarks, "the server needs log_bin, binlog_format = ROW and binlog_row_image = FULL in its configuration; or change the setting Mode to poll")
		}
	}
	out.Statements = append(out.Statements, g.grant(global, "*", "*")...)
	return out, nil
}
