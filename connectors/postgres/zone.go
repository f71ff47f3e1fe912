package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// A session is in UTC, so that the text of a point in time is unambiguous. But a default such as now() in a timestamp column must see
// the time of day that it sees in the application's sessions, and so must a BEFORE trigger. A write therefore changes to the
// connection's zone for each row, after it has converted the row's values, and changes back in RETURNING. Parameters, the filter and
// results are thus in UTC, and no call is added.

const (
	// toUTC is an expression that returns the transaction to UTC.
	toUTC = "set_config('timezone', 'UTC', true)"
	// resetZoneSQL does that after a batch, because RETURNING is not evaluated for a row that a trigger has skipped.
	resetZoneSQL = "SET LOCAL timezone = 'UTC'"
)

// zoneFor is sqlkit.Zone.For with the role's zone as the default.
func zoneFor(ctx context.Context, s session, zone *sqlkit.Zone, t sqlkit.ColumnType) (*time.Location, error) {
	return zone.For(t, func() (sqlkit.ServerZone, error) {
		return sqlkit.ServerZoneOf(s.query(ctx, zoneSQL, sqlkit.ProbeJanuary, sqlkit.ProbeJuly))
	})
}

// needsZone reports whether st evaluates a default or runs a trigger, in a connection whose zone is not UTC.
func (st *statement) needsZone() bool {
	l := st.layout
	if l.zone == time.UTC || !st.leavesRow() || st.lockSQL != "" {
		return false
	}
	runs := func(t sqlkit.Trigger) bool {
		return t.Effect == sqlkit.TriggerRuns && slices.Contains(t.Events, st.Write.Kind)
	}
	getsDefault := func(c *sqlkit.Column) bool {
		return c.HasDefault && !c.ReadOnly && !slices.ContainsFunc(st.Values, func(a sqlkit.Assignment) bool { return a.Column == c })
	}
	return slices.ContainsFunc(l.Triggers.List, runs) || st.Write.Kind == connectors.WriteCreate && slices.ContainsFunc(l.Columns, getsDefault)
}

// selectInZone returns a query for the values, which are evaluated in UTC, that leaves the transaction in the connection's zone after each
// row. from is the query's text from FROM on, or "". The planner keeps a subquery with volatile outputs, and evaluates them after sorting.
func (l *layout) selectInZone(values []string, from string) string {
	var names, outputs []string
	for i, v := range values {
		name := "entente_value_" + strconv.Itoa(i)
		names, outputs = append(names, name), append(outputs, v+" AS "+name+", ")
	}
	// The server may not know the zone's name. A number counts hours east of UTC.
	_, offset := time.Now().In(l.zone).Zone()
	return fmt.Sprintf("SELECT %s FROM (SELECT %s AS entente_utc, %sset_config('timezone', '%g', true) AS entente_zone%s) entente_values",
		strings.Join(names, ", "), toUTC, strings.Join(outputs, ""), float64(offset)/3600, from)
}
