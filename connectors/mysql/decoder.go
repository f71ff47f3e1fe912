package mysql

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// change is the change of a row in the binary log.
type change struct {
	table *loggedTable
	// row holds the values of the row's key columns, and record those of table.recordKey.
	row, record sqltable.Row
	deleted     bool
	// moved is set with deleted if an update has changed the key. It has the new values of table.recordKey.
	moved sqltable.Row
	at    time.Time
	// image is nil for a delete, and for the row of a child table.
	image *sqlkit.Image
	// gap is set in place of the other fields if the log does not identify the changed rows. It holds the reason.
	gap string
	// cascade is set in place of the other fields if the change may have started the action of a foreign key.
	cascade effects
}

// loggedTable is a synced table or one of its child tables.
type loggedTable struct {
	*sqltable.Layout
	// recordKey has the columns that hold the key of a row's record.
	recordKey []*sqlkit.Column
	child     bool
	names     []string // of Columns
	// mention matches the table's name in a statement.
	mention *regexp.Regexp
}

// decoder turns events into the changes of one table and its child tables. It is safe for concurrent use.
type decoder struct {
	tables   []*loggedTable
	cascades *cascades
	owner    string // of the table's entries in the correlations table; set only for a subscription
}

func newDecoder(l *sqltable.Layout, c *cascades) *decoder {
	d := &decoder{cascades: c}
	for i, member := range l.Family() {
		t := &loggedTable{Layout: member, recordKey: l.Key, child: i > 0, mention: wordPattern(member.Table)}
		t.names = lists.Map(member.Columns, func(c *sqlkit.Column) string { return c.Name })
		if t.child {
			t.recordKey = []*sqlkit.Column{l.Children[i-1].Parent}
		}
		d.tables = append(d.tables, t)
	}
	return d
}

func wordPattern(name string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(^|[^\w$])` + regexp.QuoteMeta(name) + `($|[^\w$])`)
}

// checkLoggedKeys verifies that logText can convert all key columns.
func checkLoggedKeys(l *sqltable.Layout) error {
	for _, t := range newDecoder(l, nil).tables {
		for _, c := range slices.Concat(t.Key, t.recordKey) {
			if c.Kind == sqlkit.Other || !t.Details[c.Name].Keyable {
				return sqlkit.Misconfigured("key column %s of table %s has a type that is not read from the binary log; change the setting Mode to poll", c.Name, t.Table)
			}
		}
	}
	return nil
}

func (t *loggedTable) is(m *replication.TableMapEvent) bool {
	return string(m.Table) == t.Table && string(m.Schema) == t.Database
}

func nameOf(m *replication.TableMapEvent) tableName {
	return tableName{string(m.Schema), string(m.Table)}
}

// needsRows reports whether decode looks at the rows of an event.
func (d *decoder) needsRows(e *replication.RowsEvent) bool {
	if a := d.cascades.ancestors[nameOf(e.Table)]; a != nil && a.referenced != nil && isUpdate(e) {
		return true
	}
	return slices.ContainsFunc(d.tables, func(t *loggedTable) bool { return t.is(e.Table) })
}

func isUpdate(e *replication.RowsEvent) bool {
	return e.Type() != replication.EnumRowsEventTypeInsert && e.Type() != replication.EnumRowsEventTypeDelete
}

// decode returns the changes in an event.
func (d *decoder) decode(e *replication.BinlogEvent, clock *transactionClock) (changes []change) {
	switch event := e.Event.(type) {
	case *replication.TransactionPayloadEvent:
		for _, inner := range event.Events {
			changes = append(changes, d.decode(inner, clock)...)
		}
	case *replication.QueryEvent:
		for _, t := range d.tables {
			if isNamedIn(event, t.Database, t.mention) {
				return statementGap(t.Table)
			}
		}
		for name, a := range d.cascades.ancestors {
			if isNamedIn(event, name.database, a.mention) {
				return statementGap(name.table)
			}
		}
	case *replication.RowsEvent:
		for _, t := range d.tables {
			if t.is(event.Table) {
				changes = append(changes, t.rowChanges(event, time.Unix(int64(e.Header.Timestamp), 0).UTC(), clock.timeOf(e))...)
			}
		}
		if e := d.cascadeOf(event); e != 0 {
			changes = append(changes, change{cascade: e})
		}
	}
	return changes
}

func statementGap(table string) []change {
	return []change{{gap: "table " + table + " was truncated or altered, or was changed by a statement that was not logged as rows"}}
}

// cascadeOf returns what foreign keys may have done to the table because of an event.
func (d *decoder) cascadeOf(e *replication.RowsEvent) effects {
	a := d.cascades.ancestors[nameOf(e.Table)]
	if e.Type() == replication.EnumRowsEventTypeDelete {
		if a != nil {
			return a.onDelete | d.cascades.onAnyDelete
		}
		if string(e.Table.Table) == sqltable.CorrelationsTable {
			return 0
		}
		return d.cascades.onAnyDelete
	}
	if a == nil || !isUpdate(e) {
		return 0
	}
	changed := a.referenced == nil
	for i := 0; i+1 < len(e.Rows) && !changed; i += 2 {
		old, current := e.Rows[i], e.Rows[i+1]
		changed = slices.ContainsFunc(a.referenced, func(n int) bool { return n >= len(old) || !reflect.DeepEqual(old[n], current[n]) })
	}
	if !changed {
		return 0
	}
	return a.onUpdate
}

// harmless matches the logged statements that change neither rows nor columns.
var harmless = regexp.MustCompile(`(?i)^(BEGIN|COMMIT|ROLLBACK|SAVEPOINT|XA|GRANT|REVOKE|ANALYZE|FLUSH)\b`)

// isNamedIn reports whether a statement may have changed a table. A false alarm only costs a listing.
func isNamedIn(e *replication.QueryEvent, database string, table *regexp.Regexp) bool {
	return !harmless.Match(e.Query) && table.Match(e.Query) && (string(e.Schema) == database || wordPattern(database).Match(e.Query))
}

// rowChanges returns the changes in a rows event. An update of the key deletes the old key.
func (t *loggedTable) rowChanges(e *replication.RowsEvent, at time.Time, when eventTime) (changes []change) {
	update := isUpdate(e)
	for i := range e.Rows {
		row, rowOK := t.logTexts(e, i, t.Key)
		record, recordOK := t.logTexts(e, i, t.recordKey)
		if !rowOK || !recordOK {
			return append(changes, change{gap: "a change of table " + t.Table + " in the binary log lacks the key; binlog_row_image must be FULL"})
		}
		if record[0] == nil {
			continue // a child row without a parent
		}
		// The rows of an update alternate between the old and the new image.
		old := e.Type() == replication.EnumRowsEventTypeDelete || update && i%2 == 0
		c := change{table: t, row: row, record: record, deleted: old && !t.child, at: at}
		if !old && !t.child {
			c.image = t.imageOf(e, i, record, when)
		}
		if last := len(changes) - 1; update && !old && last >= 0 && slices.EqualFunc(changes[last].record, record, bytes.Equal) {
			changes = changes[:last]
		} else if update && !old && !t.child {
			changes[last].moved = record
		}
		changes = append(changes, c)
	}
	return changes
}

// logTexts returns columns of the row at an index of e. It reports false if the log left one out.
func (t *loggedTable) logTexts(e *replication.RowsEvent, index int, columns []*sqlkit.Column) (sqltable.Row, bool) {
	texts := make(sqltable.Row, len(columns))
	for i, c := range columns {
		n := t.Details[c.Name].Ordinal
		if n >= len(e.Rows[index]) || index < len(e.SkippedColumns) && slices.Contains(e.SkippedColumns[index], n) {
			return nil, false
		}
		texts[i] = logText(c, e.Rows[index][n])
	}
	return texts, true
}

// logText returns a value of the log as a query would, except that a text has the column's character set.
func logText(c *sqlkit.Column, v any) []byte {
	var text []byte
	switch v := v.(type) {
	case nil:
		return nil
	case []byte:
		text = append([]byte{}, v...)
	case string:
		text = []byte(v)
	default:
		// By default the log does not say whether an integer is unsigned.
		if n := reflect.ValueOf(v); n.CanInt() && strings.Contains(c.Type, "unsigned") {
			bits := n.Type().Bits()
			if strings.HasPrefix(c.Type, "mediumint") {
				bits = 24
			}
			return strconv.AppendUint(nil, uint64(n.Int())&(math.MaxUint64>>(64-bits)), 10) //nolint:gosec // reinterprets the bits
		}
		return fmt.Append(nil, v)
	}
	if c.Kind != sqlkit.Bytes {
		return text
	}
	var size int
	if _, err := fmt.Sscanf(c.Type, "binary(%d)", &size); err == nil && len(text) < size { // the log omits the padding
		text = append(text, make([]byte, size-len(text))...)
	}
	return text
}

// keyOf returns the key with the logged texts of the columns. The server converts other character sets.
func (t *loggedTable) keyOf(ctx context.Context, s sqltable.Session, columns []*sqlkit.Column, texts sqltable.Row) (connectors.Key, error) {
	texts = slices.Clone(texts)
	for i, c := range columns {
		charset := t.Details[c.Name].Charset
		isASCII := !slices.ContainsFunc(texts[i], func(b byte) bool { return b >= utf8.RuneSelf })
		if charset == "" || strings.HasPrefix(charset, "utf8") || isASCII && (charset == "ascii" || strings.HasPrefix(charset, "latin")) {
			continue
		}
		rows, err := s.Query(ctx, "SELECT CONVERT(UNHEX(?) USING "+sqltable.Quote(charset)+")", hex.EncodeToString(texts[i]))
		if err != nil {
			return "", err
		}
		texts[i] = rows[0][0]
	}
	return sqltable.KeyOf(columns, texts), nil
}
