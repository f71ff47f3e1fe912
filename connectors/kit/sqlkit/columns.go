package sqlkit

import (
	"strconv"

	"github.com/entente-sync/entente/connectors"
)

// Types returns the types of the columns and of the child tables. Call it only once l is loaded.
func (l *Layout) Types() *connectors.Columns { return l.types() }

func (l *Layout) describeTypes() *connectors.Columns {
	all := &connectors.Columns{Types: map[string]connectors.ColumnType{}}
	var parts []string
	for _, table := range l.tables() {
		for _, c := range table.Columns {
			parts = append(append(parts, c.Name, c.columnType.Name, strconv.Itoa(c.Serial), strconv.FormatBool(c.NotNull)), c.columnType.Labels...)
		}
	}
	all.Digest = Digest(parts...)
	for _, c := range l.Columns {
		all.Dialect = string(c.columnType.Dialect)
		all.Types[c.Name] = connectors.ColumnType{Name: c.columnType.Name, Class: c.class(), Serial: c.Serial}
	}
	for _, child := range l.Children {
		all.Types[child.Field] = connectors.ColumnType{Name: Join(child.Layout.Columns, func(c *Column) string {
			return c.columnType.Name + " " + strconv.Itoa(c.Serial)
		})}
	}
	return all
}

func (c *Column) class() connectors.ColumnClass {
	switch s := c.columnType.shape(); {
	case s.array:
	case s.family == familyInt, s.family == familyDecimal && s.places == 0 && s.digits > 0:
		return connectors.ColumnInteger
	case s.family == familyDecimal, s.family == familyFloat:
		return connectors.ColumnFraction
	case s.family == familyText, s.family == familyEnum:
		return connectors.ColumnText
	case s.family == familyDate, s.family == familyTimestamp:
		return connectors.ColumnTime
	case s.family == familyBool:
		return connectors.ColumnBool
	}
	return connectors.ColumnOther
}

// checkColumns returns why w does not apply to a table with the columns of l, or nil.
func (l *Layout) checkColumns(w *connectors.Write) error {
	if w.IfColumns != "" && w.IfColumns != l.Types().Digest {
		return Problem(connectors.ClassConflict, "", "the table's columns have changed since the write was planned")
	}
	return nil
}
