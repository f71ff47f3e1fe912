package sqlkit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Object is the only object type of an SQL connector.
const Object = "row"

// Column is one column of a table.
type Column struct {
	Codec
	// Kind is the kind of the stored values or, in an array, of the elements.
	Kind         Kind
	Name, Quoted string
	// Type is the database's name for the column's type.
	Type                          string
	NotNull, HasDefault, ReadOnly bool
	// MaxLength and MaxBytes are as in connectors.FieldSchema.
	MaxLength, MaxBytes int
	// Labels are the values of an enum.
	Labels []string
	// References is the table whose primary key this column alone refers to, or "".
	References string
	// declaredTarget is the table that scope.refs names for the column, or "".
	declaredTarget string
	// Identity means GENERATED ALWAYS AS IDENTITY: an insert may give the value, but an update cannot change it.
	Identity bool
	// Serial is as in connectors.ColumnType.
	Serial int

	columnType ColumnType
	storage    connectors.Column
}

// SetType sets the column's Kind, Labels and limits, and the Codec of its values or of the elements of an
// array. zone is that of the connection.
func (c *Column) SetType(t ColumnType, zone *time.Location) {
	s := t.shape()
	c.Kind, c.storage = t.Kind(), connectors.Column{Verbatim: t.Dialect == SQLite}
	c.Codec = c.Kind
	switch {
	case s.isWall():
		t.Zone, c.storage.Zone, c.Codec = zone.String(), zone, timeCodec{c.Kind, zone, t.Dialect}
	case s.family == familyTimestamp:
		c.Codec = timeCodec{c.Kind, time.UTC, t.Dialect}
	case s.family == familyFloat:
		c.Codec = floatCodec{c.Kind, s.bits}
	case c.Kind == Decimal && s.digits > 0 && !s.isDecimalText():
		c.Codec = fixedCodec{c.Kind}
	case s.family == familyEnum:
		c.Labels = t.Labels
	case s.family == familyText && !s.array:
		c.MaxLength = s.characters
		if t.Dialect == MySQL && strings.HasPrefix(t.Collation, "utf8") {
			c.MaxBytes = s.bytes
		}
	}
	keepsZeros := s.isDecimalText() || t.Dialect == Postgres && s.family == familyDecimal && s.digits == 0
	c.storage.DropsZeros = (c.Kind == Int || c.Kind == Decimal) && !keepsZeros
	c.columnType = t
}

// ColumnType returns what the column can store.
func (c *Column) ColumnType() ColumnType {
	t := c.columnType
	t.NotNull = c.NotNull
	return t
}

// IsInteger reports whether the column's values are integers, and not references or arrays.
func (c *Column) IsInteger() bool { return c.Kind == Int && c.FieldKind() == connectors.FieldNumber }

// checkCounter returns why the database cannot add to the column exactly, or nil.
func (c *Column) checkCounter() error {
	if c.IsInteger() {
		return nil
	}
	switch s := c.columnType.shape(); {
	case s.family != familyDecimal || s.base == "money" || c.FieldKind() != connectors.FieldNumber:
		return errors.New("it is neither an integer nor a decimal")
	case s.Dialect == SQLite:
		return errors.New("SQLite calculates with decimals as floats, which rounds them")
	}
	return nil
}

// isCaseSensitive reports whether c, which may be nil, is a text whose collation distinguishes case.
func (c *Column) isCaseSensitive() bool {
	if c == nil {
		return false
	}
	s := c.columnType.shape()
	return s.family == familyText && !s.ignoresCase()
}

// Read decodes a text of the column, and abbreviates the value if sel asks for that.
func (c *Column) Read(raw []byte, sel connectors.Selection) value.Value {
	v := c.Decode(raw)
	if len(raw) > value.InlineBytesMax/2 && slices.Contains(sel.Abbreviate, c.Name) {
		return v.Abbreviated()
	}
	return v
}

// Index is a unique index.
type Index struct {
	Columns []string
	Primary bool
}

// Layout is a snapshot of a table's definition. It is immutable once it is loaded.
type Layout struct {
	// Table is the table's name for messages.
	Table string
	// Name locates the table in the catalog.
	Name TableName
	// Server changes when another server takes over the database. It is "" if the database does not show that.
	Server  string
	Columns []*Column // in table order
	ByName  map[string]*Column
	Key     []*Column
	// Unique lists the unique indexes that could serve as a key, sorted by their columns.
	Unique []Index
	// Constraints maps the names of unique indexes and other constraints to their columns.
	Constraints map[string][]string
	// Children are the child tables, sorted by field.
	Children []*Child
	// Contents is a digest that changes when rows may have changed without being listed: the table
	// was replaced or rewritten, or lost a column, or an enum's labels or the filter changed.
	Contents string
	Storage  Storage
	// HasCorrelations means that the correlations table exists.
	HasCorrelations bool
	Triggers        Triggers

	types func() *connectors.Columns
}

// Describer is the object of an SQL connector.
type Describer interface {
	// Describe returns the table's current definition, which says more than connectors.Schema.
	Describe(ctx context.Context) (*Layout, error)
}

// NewLayout returns the layout of a table without columns.
func NewLayout(table string) *Layout {
	l := &Layout{Table: table, ByName: map[string]*Column{}, Constraints: map[string][]string{}}
	l.types = sync.OnceValue(l.describeTypes)
	return l
}

// Add appends a column whose type is set.
func (l *Layout) Add(c *Column) {
	l.Columns, l.ByName[c.Name] = append(l.Columns, c), c
}

// SetReferences makes the foreign keys references, except for those in the scope's setting no_refs. It does the same for the columns
// in the setting refs, whose items have the form COLUMN=TABLE. Those need no constraint, so Column.References stays as it is.
func (l *Layout) SetReferences(refs, noRefs []string) error {
	for _, c := range l.Columns {
		if c.References != "" && !slices.Contains(noRefs, c.Name) && !slices.Contains(noRefs, "*") {
			c.Codec, c.Labels, c.MaxLength, c.MaxBytes = reference{}, nil, 0, 0
		}
	}
	for _, item := range refs {
		name, table, _ := strings.Cut(item, "=")
		c := l.ByName[name]
		if c == nil || table == "" {
			return Misconfigured("the setting Refs has %q; write COLUMN=TABLE, with a column of table %s", item, l.Table)
		}
		c.Codec, c.Labels, c.MaxLength, c.MaxBytes, c.declaredTarget = reference{}, nil, 0, 0, table
	}
	return nil
}

// SetKey makes the named columns the key, or the primary key if there are none.
func (l *Layout) SetKey(names []string, indexes []Index) error {
	l.Unique = slices.SortedFunc(slices.Values(indexes), func(a, b Index) int { return slices.Compare(a.Columns, b.Columns) })
	want := slices.Sorted(slices.Values(names))
	i := slices.IndexFunc(indexes, func(index Index) bool {
		return len(want) == 0 && index.Primary || len(want) > 0 && slices.Equal(slices.Sorted(slices.Values(index.Columns)), want)
	})
	switch {
	case i < 0 && len(want) == 0:
		return Misconfigured("table %s has no primary key; add one, or name unique columns in the setting Key", l.Table)
	case i < 0:
		return Misconfigured("table %s has no unique index on exactly the columns of the setting Key (%s)", l.Table, strings.Join(want, ", "))
	case len(want) == 0:
		names = indexes[i].Columns
	}
	for _, name := range names {
		c := l.ByName[name]
		if c == nil || !c.NotNull {
			return Misconfigured("key column %s of table %s must be NOT NULL", name, l.Table)
		}
		l.Key = append(l.Key, c)
	}
	return nil
}

// KeyList returns the key columns as an SQL list.
func (l *Layout) KeyList() string {
	return Join(l.Key, func(c *Column) string { return c.Quoted })
}

// Has reports whether a column or a child table has the name.
func (l *Layout) Has(field string) bool { return l.ByName[field] != nil || l.Child(field) != nil }

// HasAll reports whether l has all the fields.
func (l *Layout) HasAll(fields []string) bool {
	return !slices.ContainsFunc(fields, func(name string) bool { return !l.Has(name) })
}

// Selected returns the columns that sel asks for.
func (l *Layout) Selected(sel connectors.Selection) []*Column {
	return lists.Filter(l.Columns, func(c *Column) bool { return sel.HasField(c.Name) })
}

// ListingID returns the text that a cursor stores; the cursor expires when it differs. It changes with
// l.Contents and when a selected column disappears or returns.
func (l *Layout) ListingID(sel connectors.Selection) string {
	return Digest(append(lists.Without(sel.Fields, l.Has), l.Contents)...)
}

// Schema describes the columns and the child tables.
func (l *Layout) Schema() connectors.Schema {
	var fields []connectors.FieldSchema
	for _, c := range l.Columns {
		f := connectors.FieldSchema{
			Name: c.Name, Label: c.Name, Kind: c.FieldKind(), Values: slices.Clone(c.Labels), MaxLength: c.MaxLength, MaxBytes: c.MaxBytes,
			ReadOnly: c.ReadOnly, Required: c.NotNull && !c.HasDefault,
		}
		f.Column = new(c.storage)
		f.Column.NotNull, f.Column.HasDefault = c.NotNull, c.HasDefault
		if f.Kind == connectors.FieldRef {
			f.Target = cmp.Or(c.declaredTarget, c.References)
		}
		fields = append(fields, f)
	}
	for _, c := range l.Children {
		fields = append(fields, c.schema())
	}
	slices.SortFunc(fields, func(a, b connectors.FieldSchema) int { return strings.Compare(a.Name, b.Name) })
	return connectors.Schema{Fields: fields, Columns: l.Types()}
}

// CheckScope verifies that the columns in the scope's settings counters and no_refs exist.
func (l *Layout) CheckScope(counters, noRefs []string) error {
	for _, name := range counters {
		c := l.ByName[name]
		if c == nil {
			return Problem(connectors.ClassInvalid, "scope.counters", "the table has no column %q", name)
		}
		if err := c.checkCounter(); err != nil {
			return Problem(connectors.ClassInvalid, "scope.counters", "column %q cannot add up, because %v", name, err)
		}
	}
	for _, name := range noRefs {
		field, column, _ := strings.Cut(name, ".")
		if c := l.Child(field); name == "*" || l.ByName[name] != nil || c != nil && c.Layout.ByName[column] != nil {
			continue
		}
		return Problem(connectors.ClassInvalid, "scope.no_refs", "the table has no column %q", name)
	}
	return nil
}

// Assignment is a value for one column.
type Assignment struct {
	Column *Column
	// Text is nil for NULL.
	Text []byte
	// Delta means that Text is a number to add to the column.
	Delta bool
}

// Assignments validates w and returns its values, without those of child tables. counters lists the
// columns that take deltas.
func (l *Layout) Assignments(w connectors.Write, counters []string) ([]Assignment, error) {
	switch {
	case w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate && w.Kind != connectors.WriteDelete:
		return nil, Problem(connectors.ClassInvalid, "", "a table has no comments or attachments")
	case len(w.Deltas) > 0 && w.Kind != connectors.WriteUpdate:
		return nil, Problem(connectors.ClassInvalid, "", "only an update can have deltas")
	case w.Kind == connectors.WriteDelete:
		return nil, nil
	}
	names := make([]string, 0, 16)
	for name := range w.Fields {
		names = append(names, name)
	}
	if w.Kind == connectors.WriteCreate {
		// The agent leaves empty fields out of a create. If such a column is in the binding, is NOT NULL
		// and has no default, write the empty value of its type.
		for _, name := range w.Select.Fields {
			if c := l.ByName[name]; c != nil && c.NotNull && !c.HasDefault && c.Empty() != nil {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	list := make([]Assignment, 0, len(w.Fields)+len(w.Deltas))
	for _, name := range slices.Compact(names) {
		if l.Child(name) != nil {
			continue
		}
		a, err := l.assign(name, w.Fields[name])
		if err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	if len(w.Deltas) == 0 {
		return list, nil
	}
	for _, name := range lists.SortedKeys(w.Deltas) {
		a, err := l.assignDelta(name, w.Deltas[name], counters)
		if err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	return list, nil
}

func (l *Layout) assignDelta(name string, delta connectors.Delta, counters []string) (Assignment, error) {
	by, isValid := value.Int(delta.By), true
	if delta.ByDecimal != "" {
		by, isValid = value.ParseDecimal(delta.ByDecimal)
	}
	a, err := l.assign(name, by)
	if err != nil {
		return a, err
	}
	if !isValid || !slices.Contains(counters, name) || a.Column.checkCounter() != nil || len(delta.Add)+len(delta.Remove) > 0 {
		return a, Problem(connectors.ClassInvalid, name, "a delta needs an integer or decimal column that is listed in the setting Counters")
	}
	if _, fraction, ok := strings.Cut(by.AsDecimal(), "."); ok {
		if s := a.Column.columnType.shape(); s.keptPlaces() >= 0 && len(fraction) > s.keptPlaces() {
			return a, errTooNarrow(name, "the column would round the amount that is added")
		}
	}
	a.Delta = true
	return a, nil
}

func (l *Layout) assign(name string, v value.Value) (Assignment, error) {
	if literal.KindOf(v) == literal.Null {
		v = value.Null()
	}
	c := l.ByName[name]
	switch {
	case c == nil:
		return Assignment{}, Problem(connectors.ClassInvalid, name, "the table has no such column; restore it or remove it from the sync")
	case c.ReadOnly:
		return Assignment{}, Problem(connectors.ClassInvalid, name, "the column is GENERATED ALWAYS and cannot be written")
	case c.MaxLength > 0 && utf8.RuneCountInString(v.AsText()) > c.MaxLength:
		return Assignment{}, errTooNarrow(name, fmt.Sprintf("the text is longer than the column's %d characters", c.MaxLength))
	case c.columnType.Dialect == Postgres && c.Kind.HasDate() && isZeroDate(v):
		return Assignment{}, Problem(connectors.ClassInvalid, name, "PostgreSQL has no zero date; %s", adviceZeroDates)
	case v.IsNull() && c.NotNull:
		return Assignment{Column: c, Text: c.Empty()}, nil
	}
	text, err := c.Encode(v)
	if err != nil {
		return Assignment{}, Problem(connectors.ClassInvalid, name, "%v", err)
	}
	return Assignment{Column: c, Text: text}, nil
}
