package sqltable

import (
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// A session is in UTC, so that the text of a point in time is unambiguous. But defaults and triggers must see the time of day that
// they see in the application's sessions. So each statement that changes a row runs in the connection's zone; see Definition.InZone.

// inZone returns a statement that changes a row so that it runs in the connection's zone.
func (l *Layout) inZone(statement string) string {
	if l.InZone == nil {
		return statement
	}
	return l.InZone(statement, time.Now())
}

// isShifted reports whether a statement of inZone reads and prints the column's texts in another zone than a query does.
func (l *Layout) isShifted(c *sqlkit.Column) bool {
	return l.InZone != nil && c.Kind == sqlkit.TimestampTZ
}

// writtenParam returns the expression for a column's text in a statement of inZone, or else plain. The server converts the text,
// so the value is right in whichever zone the statement runs.
func (l *Layout) writtenParam(c *sqlkit.Column, text, plain string) string {
	if !l.isShifted(c) || text == "" || strings.HasPrefix(text, literal.ZeroDate) {
		return plain
	}
	return "CONVERT_TZ(?, '+00:00', @@session.time_zone)"
}

// matchWritten is Match for the key of the row that a statement of inZone changes.
func (l *Layout) matchWritten(key connectors.Key) (condition string, args []any) {
	condition, args = l.Match(l.Key, key)
	if l.InZone == nil || len(args) == 0 {
		return condition, args
	}
	terms := make([]string, len(l.Key))
	for i, c := range l.Key {
		text, _ := args[i].(string)
		terms[i] = c.Quoted + " = " + l.writtenParam(c, text, l.placeholder(c))
	}
	return strings.Join(terms, " AND "), args
}
