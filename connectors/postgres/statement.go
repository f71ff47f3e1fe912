package postgres

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// statement is the SQL for one write. It returns whether the written row is in
// scope and the row's key columns, or nothing if no row matched.
type statement struct {
	write  connectors.Write
	index  int // of write in its batch
	result *connectors.WriteResult
	sql    string
	params [][]byte
	fields []string // the field of each leading parameter; the key follows
}

// bind adds a field's parameter and returns its placeholder.
func (st *statement) bind(field string, param []byte) string {
	st.params, st.fields = append(st.params, param), append(st.fields, field)
	return "$" + strconv.Itoa(len(st.params))
}

// newStatement validates w and builds its SQL.
func (t *table) newStatement(l *layout, w connectors.Write) (st *statement, err error) {
	st = &statement{write: w}
	switch {
	case len(w.Deltas) > 0 && w.Kind != connectors.WriteUpdate:
		err = problem(connectors.ClassInvalid, "", "only an update can have deltas")
	case w.Kind == connectors.WriteCreate:
		st.sql, err = t.insertSQL(l, st)
	case w.Kind == connectors.WriteUpdate:
		st.sql, err = t.updateSQL(l, st)
	case w.Kind == connectors.WriteDelete:
		st.sql, err = t.whereSQL(l, st)
		st.sql = "DELETE FROM " + l.from + st.sql + t.returningSQL(l)
	default:
		err = problem(connectors.ClassInvalid, "", "a table has no child collections")
	}
	return st, err
}

func (t *table) returningSQL(l *layout) string {
	return " RETURNING " + t.filter + " IS TRUE, " + l.keyList()
}

func (t *table) insertSQL(l *layout, st *statement) (string, error) {
	fields := map[string]value.Value{}
	// The agent leaves out fields that are empty. If such a column is in the binding, is NOT NULL
	// and has no default, write the empty value of its type.
	for _, name := range st.write.Select.Fields {
		if c := l.byName[name]; c != nil && c.notNull && !c.hasDefault && c.empty() != nil {
			fields[name] = value.Null()
		}
	}
	maps.Copy(fields, st.write.Fields)
	var names, params []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		c, param, err := l.encodeField(name, fields[name])
		if err != nil {
			return "", err
		}
		names, params = append(names, c.quoted), append(params, st.bind(name, param))
	}
	if len(names) == 0 {
		return "INSERT INTO " + t.quoted + " DEFAULT VALUES" + t.returningSQL(l), nil
	}
	return fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", t.quoted, strings.Join(names, ", "), strings.Join(params, ", ")) + t.returningSQL(l), nil
}

func (t *table) updateSQL(l *layout, st *statement) (string, error) {
	var sets []string
	for _, name := range slices.Sorted(maps.Keys(st.write.Fields)) {
		c, param, err := l.encodeField(name, st.write.Fields[name])
		if err != nil {
			return "", err
		}
		sets = append(sets, c.quoted+" = "+st.bind(name, param))
	}
	for _, name := range slices.Sorted(maps.Keys(st.write.Deltas)) {
		delta := st.write.Deltas[name]
		c, param, err := l.encodeField(name, value.Int(delta.By))
		if err != nil {
			return "", err
		}
		if !slices.Contains(t.scope.Counters, name) || c.codec != (codec{kind: kindInt}) || len(delta.Add)+len(delta.Remove) > 0 {
			return "", problem(connectors.ClassInvalid, name, "a delta needs an integer column that is listed in scope.counters")
		}
		sets = append(sets, fmt.Sprintf("%[1]s = coalesce(%[1]s, 0) + %s::bigint", c.quoted, st.bind(name, param)))
	}
	where, err := t.whereSQL(l, st)
	if len(sets) == 0 {
		// Nothing changes, but the row and its revision are still checked.
		return "SELECT true, " + l.keyList() + " FROM " + l.from + where, err
	}
	return "UPDATE " + l.from + " SET " + strings.Join(sets, ", ") + where + t.returningSQL(l), err
}

// whereSQL returns the clause that selects the row of an update or a delete.
func (t *table) whereSQL(l *layout, st *statement) (string, error) {
	parts, ok := splitKey(st.write.Key, len(l.key))
	if !ok {
		return "", errNoRow()
	}
	sql := fmt.Sprintf(" WHERE %s AND (%s) = (%s)", t.filter, l.keyList(), l.keyParams(len(st.params)+1))
	for _, p := range parts {
		st.params = append(st.params, []byte(p))
	}
	if st.write.IfRevision != "" {
		st.params = append(st.params, []byte(st.write.IfRevision))
		sql += fmt.Sprintf(" AND starts_with($%d, xmin::text || '%s')", len(st.params), l.revisionPrefix(""))
	}
	return sql, nil
}

// encodeField returns a field's column and its value as a parameter.
func (l *layout) encodeField(name string, v value.Value) (*column, []byte, error) {
	c := l.byName[name]
	switch {
	case c == nil:
		return nil, nil, problem(connectors.ClassInvalid, name, "the table has no such column; restore it or remove it from the binding")
	case c.readOnly:
		return nil, nil, problem(connectors.ClassInvalid, name, "the column is GENERATED ALWAYS and cannot be written")
	case c.maxLength > 0 && utf8.RuneCountInString(v.AsText()) > c.maxLength:
		return nil, nil, problem(connectors.ClassInvalid, name, "the text is longer than the column's %d characters", c.maxLength)
	case v.IsNull() && c.notNull:
		return c, c.empty(), nil
	}
	param, err := c.encode(v)
	if err != nil {
		return nil, nil, problem(connectors.ClassInvalid, name, "%v", err)
	}
	return c, param, nil
}

// parameterContext matches the context of an error in converting a parameter:
// "unnamed portal parameter $2 = '...'". The words depend on the server's locale.
var parameterContext = regexp.MustCompile(`(?m)^[^$"']*\$(\d+)(?: = .*)?$`)

// rejection converts the server's error for st and names the field at fault.
func (st *statement) rejection(l *layout, err error) error {
	e, pg := classify(err), serverError(err)
	if !isDataError(err) {
		return e
	}
	if m := parameterContext.FindStringSubmatch(pg.Where); m != nil {
		n, _ := strconv.Atoi(m[1])
		if n < 1 || n > len(st.fields) {
			return errNoRow() // the key does not fit its columns
		}
		e.Field = st.fields[n-1]
		return e
	}
	for _, name := range []string{pg.ColumnName, l.constraints[pg.ConstraintName]} {
		if l.byName[name] != nil && (st.write.Kind == connectors.WriteCreate || slices.Contains(st.fields, name)) {
			e.Field = name
			return e
		}
	}
	if len(st.fields) == 1 && st.write.Kind == connectors.WriteUpdate {
		e.Field = st.fields[0]
	}
	return e
}

// verify checks the row that st returned and returns its key.
func (st *statement) verify(l *layout, r row) (connectors.Key, error) {
	parts := r.texts(1, len(r))
	if !r.bool(0) {
		return "", problem(connectors.ClassInvalid, "", "the written row would not match scope.filter")
	}
	if old, ok := splitKey(st.write.Key, len(l.key)); ok && st.write.Kind != connectors.WriteCreate {
		for i, c := range l.key {
			switch {
			case old[i] == parts[i]:
			case slices.Contains(st.fields, c.name):
				return "", problem(connectors.ClassInvalid, c.name, "a key column cannot be changed")
			default:
				return "", errNoRow() // another spelling of the key, such as 007 for 7
			}
		}
	}
	return joinKey(parts), nil
}
