package mysql

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// The standard views of information_schema hide the foreign keys of the tables on which the user has no privilege. InnoDB's own views
// show all of them to a user with PROCESS. See https://dev.mysql.com/doc/refman/8.4/en/information-schema-innodb-foreign-table.html.

// referrersSQL has a row for each column of the foreign keys that refer to a table. Its verbs are the prefix of the views, and the
// database and the name of the referring table and of the target.
const referrersSQL = `SELECT f.ID, %[2]s, %[3]s, FOR_COL_NAME, REF_COL_NAME, TYPE FROM information_schema.%[1]s f JOIN information_schema.%[1]s_COLS c ON c.ID = f.ID
	WHERE LOWER(%[4]s) = LOWER(?) AND LOWER(%[5]s) = LOWER(?) AND (@@lower_case_table_names > 0 OR HEX(%[4]s) = HEX(?) AND HEX(%[5]s) = HEX(?)) ORDER BY f.ID, POS`

// referrersQuery returns referrersSQL for a server. The views name a table as DATABASE/TABLE, and MariaDB encodes both parts as file names.
func referrersQuery(isMariaDB bool) string {
	view, decode := "INNODB_FOREIGN", "CONVERT(%s USING utf8mb4)"
	if isMariaDB {
		view, decode = "INNODB_SYS_FOREIGN", "CONVERT(CONVERT(CAST(%s AS BINARY) USING filename) USING utf8mb4)"
	}
	args := []any{view}
	for _, name := range []string{"FOR_NAME", "REF_NAME"} {
		args = append(args, fmt.Sprintf(decode, "SUBSTRING_INDEX("+name+", '/', 1)"), fmt.Sprintf(decode, "SUBSTRING("+name+", LOCATE('/', "+name+") + 1)"))
	}
	return fmt.Sprintf(referrersSQL, args...)
}

// referentialAction converts two bits of the column TYPE.
func referentialAction(bits int) sqlkit.Action {
	return map[int]sqlkit.Action{1: sqlkit.Cascade, 2: sqlkit.Clear}[bits&3]
}

func (dl dialect) ForeignKeys(ctx context.Context, s sqltable.Session, d *sqltable.Definition, table sqlkit.TableName) (all []sqlkit.ForeignKey, err error) {
	rows, err := s.Query(ctx, referrersQuery(isMariaDB(d)), table.Schema, table.Name, table.Schema, table.Name)
	if dl.isDenied(err) {
		grant, err := grantTo(ctx, s, "PROCESS ON *.*")
		return []sqlkit.ForeignKey{{OnDelete: sqlkit.Cascade, OnUpdate: sqlkit.Clear, Grant: grant}}, err
	}
	if err != nil {
		return nil, err
	}
	for i, r := range rows {
		if i == 0 || r.Text(0) != rows[i-1].Text(0) {
			all = append(all, sqlkit.ForeignKey{
				Table: sqlkit.TableName{Schema: r.Text(1), Name: r.Text(2)}, OnDelete: referentialAction(r.Int(5)), OnUpdate: referentialAction(r.Int(5) >> 2),
			})
		}
		k := &all[len(all)-1]
		k.Columns, k.Targets = append(k.Columns, r.Text(3)), append(k.Targets, r.Text(4))
	}
	for i, k := range all {
		from := sqltable.QuoteName(k.Table.Schema, k.Table.Name)
		_, err := s.Query(ctx, "SELECT "+sqlkit.Join(k.Columns, sqltable.Quote)+" FROM "+from+" WHERE 1 = 0")
		if dl.isDenied(err) {
			all[i].Grant, err = grantTo(ctx, s, "SELECT ON "+from)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (dl dialect) isDenied(err error) bool {
	f := dl.Classify(err)
	return f != nil && f.Err.Class == connectors.ClassDenied
}

// grantTo returns the statement that gives the connection's user a privilege.
func grantTo(ctx context.Context, s sqltable.Session, privilege string) (string, error) {
	account, err := currentAccount(ctx, s.Query)
	return "GRANT " + privilege + " TO " + account, err
}

// counterOption matches a table's counter in SHOW CREATE TABLE, which unlike information_schema is never cached.
var counterOption = regexp.MustCompile(`\n\) ENGINE=\w+ AUTO_INCREMENT=(\d+)`)

// spareIDs is how many ids NextID leaves to the inserts that run before the update has raised the counter. No statement can reserve one.
const spareIDs = 100

func (dialect) NextID(ctx context.Context, s sqltable.Session, d *sqltable.Definition, key *sqlkit.Column, skip int) (int64, error) {
	if !d.Details[key.Name].AutoIncrement {
		return 0, sqlkit.ErrNoSequence()
	}
	rows, err := s.Query(ctx, "SHOW CREATE TABLE "+sqltable.Quote(d.Table))
	if err != nil {
		return 0, err
	}
	next := int64(1)
	if m := counterOption.FindStringSubmatch(rows[0].Text(1)); m != nil {
		if next, err = strconv.ParseInt(m[1], 10, 63); err != nil {
			return 0, sqlkit.ErrNoSequence()
		}
	}
	if rows, err = s.Query(ctx, "SELECT @@GLOBAL.auto_increment_increment, @@GLOBAL.auto_increment_offset"); err != nil {
		return 0, err
	}
	step, offset := rows[0].Int64(0), rows[0].Int64(1)
	return (next/step+spareIDs+int64(skip))*step + offset, nil
}
