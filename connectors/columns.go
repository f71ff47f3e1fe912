package connectors

// Columns has the types of a table's columns at one time. It is immutable.
type Columns struct {
	// Digest changes whenever a column does.
	Digest string
	// Dialect is the name of the connector whose database has the types.
	Dialect string
	// Types has the type of each column, and of each field that stands for a child table.
	Types map[string]ColumnType
}

// GetDigest returns c.Digest, or "" if c is nil.
func (c *Columns) GetDigest() string {
	if c == nil {
		return ""
	}
	return c.Digest
}

// ColumnType is the type of one column.
type ColumnType struct {
	// Name is the type as the database prints it, such as numeric(10,2).
	Name  string
	Class ColumnClass
	// Serial changes when another column takes the name. It is 0 if the database does not show that.
	Serial int
}

// ColumnClass is a group of types whose values have the same form. Agents store these numbers.
type ColumnClass uint32

// The values of ColumnClass.
const (
	ColumnOther    ColumnClass = 0
	ColumnInteger  ColumnClass = 1
	ColumnFraction ColumnClass = 2 // a decimal with places, or a float
	ColumnText     ColumnClass = 3 // also an enum
	ColumnTime     ColumnClass = 4 // a date, with or without a time of day
	ColumnBool     ColumnClass = 5
)
