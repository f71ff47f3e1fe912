package mysql

import (
	"context"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// maxMariaDBOffset is the greatest offset from UTC that MariaDB accepts, in seconds.
const maxMariaDBOffset = 13 * 60 * 60

// setWriteZone sets d.InZone unless the connection's zone is UTC.
func (dl dialect) setWriteZone(ctx context.Context, s sqltable.Session, d *sqltable.Definition) error {
	zone, err := dl.zoneFor(ctx, s, sqlkit.ColumnType{Dialect: sqlkit.MySQL, Name: "datetime"})
	if err != nil || zone == time.UTC {
		return err
	}
	d.InZone = func(statement string, now time.Time) string {
		// The server may lack the tables of named zones, and an offset has no hour that occurs twice.
		now = now.In(zone)
		if _, offset := now.Zone(); isMariaDB(d) && offset > maxMariaDBOffset {
			return statement
		}
		return withSetting(statement, "time_zone = '"+now.Format("-07:00")+"'")
	}
	return nil
}

// zoneFor is sqlkit.Zone.For with the server's zone as the default.
func (dl dialect) zoneFor(ctx context.Context, s sqltable.Session, t sqlkit.ColumnType) (*time.Location, error) {
	return dl.zone.For(t, func() (sqlkit.ServerZone, error) {
		return sqlkit.ServerZoneOf(s.Query(ctx, zoneSQL, sqlkit.ProbeJanuary, sqlkit.ProbeJanuary, sqlkit.ProbeJuly, sqlkit.ProbeJuly))
	})
}

// withSetting adds the value of a variable to one statement, in the form of Syntax.Unchecked. Unlike SET, that costs no call,
// and cannot outlast a statement that fails.
func withSetting(statement, setting string) string {
	const mariaDB, hint = "/*M! SET STATEMENT ", "/*+ "
	if rest, ok := strings.CutPrefix(statement, mariaDB); ok {
		return mariaDB + setting + ", " + strings.Replace(rest, hint, hint+"SET_VAR("+setting+") ", 1)
	}
	verb, rest, _ := strings.Cut(statement, " ")
	return mariaDB + setting + " FOR */ " + verb + " " + hint + "SET_VAR(" + setting + ") */ " + rest
}
